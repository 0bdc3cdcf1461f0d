//! Finds the sub-schemas of a document, their URIs and anchors.

use super::{Linker, LocatedSchema, Location, hides_siblings, id_keyword};
use crate::value::{Json, Member, member};
use crate::{dialect, keywords, reference, uri};
use application::ports::Violation;
use domain::Dialect;

impl<'v> Linker<'v> {
    /// Registers the schema at `pointer` and its sub-schemas. `around` is the dialect of the enclosing schema.
    /// Recursion is bounded by the nesting limit.
    pub(super) fn scan(
        &mut self,
        document: usize,
        schema: &'v Json,
        pointer: String,
        part: usize,
        around: Dialect,
    ) -> Result<(), Violation> {
        let location = (document, pointer);
        if self.places.contains_key(&location) {
            return Ok(());
        }
        let dialect = self.dialect_of(schema, &location, around)?;
        let Json::Object(members) = schema else {
            self.places.insert(location, LocatedSchema { json: schema, dialect, resource: part, node: None });
            return Ok(());
        };
        let part = self.identify(members, &location, part, dialect)?;
        let dialect = self.imposed.get(&location).copied().unwrap_or(dialect);
        self.places
            .insert(location.clone(), LocatedSchema { json: schema, dialect, resource: part, node: None });
        for (end, inner) in keywords::held(members, dialect) {
            self.scan(document, inner, format!("{}{end}", location.1), part, dialect)?;
        }
        Ok(())
    }

    /// The dialect of a schema whose enclosing schema has the dialect `around`.
    fn dialect_of(&self, schema: &Json, location: &Location, around: Dialect) -> Result<Dialect, Violation> {
        let Some(asked) = schema.get("$schema") else { return Ok(around) };
        let document = location.0;
        let at = uri::join(&location.1, "$schema");
        match dialect::meant(asked, around) {
            None => Err(dialect::unknown(&at)),
            Some(named) if named == around || self.is_lenient(document) => Ok(named),
            Some(_) => Err(self.wrong(
                document,
                &at,
                "$schema",
                "a sub-schema must have the dialect of the whole schema",
            )),
        }
    }

    /// Registers the URI and the anchors of a schema. Returns the schema resource that the schema belongs to.
    fn identify(
        &mut self,
        members: &'v [Member],
        location: &Location,
        mut part: usize,
        own: Dialect,
    ) -> Result<usize, Violation> {
        let (document, pointer) = location;
        if hides_siblings(own) && member(members, "$ref").is_some() {
            return Ok(part);
        }

        let keyword = id_keyword(own);
        if let Some(id) = member(members, keyword).and_then(Json::as_str) {
            let at = uri::join(pointer, keyword);
            let Some((address, fragment)) = uri::resolve(&self.parts[part].address, id) else {
                return Err(self.wrong(*document, &at, keyword, "is not a URI reference"));
            };
            if reference::is_meant(&address) {
                let message = "URIs that begin with schema: are reserved for the schemas of the project";
                return Err(self.wrong(*document, &at, keyword, message));
            }

            // The first release accepted an id that repeats the URI of its resource. Such an id starts no new one.
            let repeats_base = self.is_lenient(*document) && address == self.parts[part].address;
            if !id.starts_with('#') && !repeats_base {
                if pointer.is_empty() {
                    self.parts[part].address.clone_from(&address);
                } else {
                    part = self.part(location.clone(), address.clone());
                }
                self.name(address, part, pointer, own)?;
            }
            if !fragment.is_empty() {
                self.anchor(part, fragment, location, keyword)?;
            }
        }

        for keyword in ["$anchor", "$dynamicAnchor"] {
            let Some(name) = member(members, keyword).and_then(Json::as_str) else { continue };
            if hides_siblings(own) {
                continue;
            }
            self.anchor(part, name.to_owned(), location, keyword)?;
            if keyword == "$dynamicAnchor" {
                self.parts[part].dynamic.insert(name.to_owned(), location.clone());
            }
        }

        if matches!(member(members, "$recursiveAnchor"), Some(Json::Bool(true)))
            && self.parts[part].root == *location
        {
            self.parts[part].recursive = true;
        }
        Ok(part)
    }

    fn anchor(
        &mut self,
        part: usize,
        name: String,
        location: &Location,
        keyword: &str,
    ) -> Result<(), Violation> {
        match self.parts[part].anchors.insert(name, location.clone()) {
            Some(other) if other != *location && !self.is_lenient(location.0) => {
                let message = "another part of the schema has the same anchor";
                Err(self.wrong(location.0, &uri::join(&location.1, keyword), keyword, message))
            }
            _ => Ok(()),
        }
    }
}
