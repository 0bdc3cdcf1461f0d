//! Links JSON schemas into a program: finds every sub-schema and its URI, and refuses external references.
//!
//! The evaluation uses the linked program and never reads `$id` or `$ref` again. So a check follows exactly the
//! references from which the cost bound was computed.

mod build;
mod follow;
mod patterns;
mod scan;

use crate::closure::{ClosureSchema, SchemaOrigin, UnloadedSchema};
use crate::keywords::hides_siblings;
use crate::pattern::CompiledPattern;
use crate::program::{Program, SchemaResource, SourceDocument, SubSchema, SubSchemaContent};
use crate::value::Json;
use crate::{dialect, uri, warning};
use application::ports::{SchemaWarnings, Violation};
use domain::{Dialect, SchemaUse};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The result of linking. The program is complete only if `wants` is empty.
#[derive(Debug)]
pub(crate) struct LinkedProgram {
    pub program: Program,
    /// The schemas of the project that must be loaded first.
    pub wants: Vec<UnloadedSchema>,
    /// The schema versions that the root document references.
    pub uses: BTreeSet<SchemaUse>,
    /// The refused patterns.
    pub refused: Vec<Violation>,
    /// The keywords of the root document that check nothing.
    pub warnings: SchemaWarnings,
}

/// Finds every sub-schema and resolves every reference. Refuses external references.
pub(crate) fn link(
    documents: &[ClosureSchema],
    values: &[Json],
    dialect: Dialect,
) -> Result<LinkedProgram, Violation> {
    let mut linker = Linker::default();
    linker.link(documents, values, dialect)?;
    // Only in a schema with several dialects, and only once the references are known.
    if linker.pointed_at.iter().any(|(place, dialect)| linker.places[place].dialect != *dialect) {
        linker = Linker { imposed: linker.pointed_at, ..Linker::default() };
        linker.link(documents, values, dialect)?;
    }
    let own = linker.places.iter().take_while(|((document, _), _)| *document == 0);
    let own = own.map(|((_, pointer), located)| (pointer.as_str(), (located.json, located.dialect)));
    let warnings = warning::find(&own.collect());
    let Linker { program, wants, uses, refused, .. } = linker;
    Ok(LinkedProgram { program, wants, uses, refused, warnings })
}

/// Index of a document, and a JSON Pointer in it.
type Location = (usize, String);

/// A sub-schema at a place.
#[derive(Clone, Copy, Debug)]
struct LocatedSchema<'v> {
    json: &'v Json,
    dialect: Dialect,
    resource: usize,
    node: Option<usize>,
}

/// A part of a document with its own URI (a schema resource).
#[derive(Debug)]
struct UnlinkedResource {
    root: Location,
    /// The base URI of its references.
    address: String,
    anchors: BTreeMap<String, Location>,
    dynamic: BTreeMap<String, Location>,
    recursive: bool,
}

#[derive(Debug, Default)]
struct Linker<'v> {
    program: Program,
    values: Vec<&'v Json>,
    places: BTreeMap<Location, LocatedSchema<'v>>,
    parts: Vec<UnlinkedResource>,
    addresses: BTreeMap<String, usize>,
    /// The targets of references by JSON Pointer, each with the dialect of the resource at which the pointer starts. The
    /// first release evaluates a target in that dialect, whatever `$schema` says.
    pointed_at: BTreeMap<Location, Dialect>,
    /// The `pointed_at` of an earlier pass.
    imposed: BTreeMap<Location, Dialect>,
    /// Locations that have a node but are not built yet.
    unread: Vec<Location>,
    /// Whether a dynamic reference exists.
    sought: bool,
    references_seen: usize,
    patterns: BTreeMap<String, Arc<CompiledPattern>>,
    patterns_seen: usize,
    wants: Vec<UnloadedSchema>,
    uses: BTreeSet<SchemaUse>,
    refused: Vec<Violation>,
}

impl<'v> Linker<'v> {
    fn link(
        &mut self,
        documents: &[ClosureSchema],
        values: &'v [Json],
        dialect: Dialect,
    ) -> Result<(), Violation> {
        for (document, value) in documents.iter().zip(values) {
            let known_as = match &document.is {
                None => uri::document(),
                Some((name, version)) => uri::of(name, *version),
            };
            self.add(Some(document.clone()), value, dialect, known_as)?;
        }
        // Unreferenced sub-schemas are built too, so that their errors are reported.
        let places: Vec<Location> = self.places.keys().cloned().collect();
        self.node(&(0, String::new()));
        for place in &places {
            self.node(place);
        }
        self.build_all()?;
        self.anchor_all()
    }

    fn add(
        &mut self,
        schema: Option<ClosureSchema>,
        value: &'v Json,
        dialect: Dialect,
        known_as: String,
    ) -> Result<usize, Violation> {
        let document = self.values.len();
        self.values.push(value);
        self.program.origins.push(SourceDocument { schema });
        let part = self.part((document, String::new()), known_as.clone());
        self.name(known_as, part, "", dialect)?;
        self.scan(document, value, String::new(), part, dialect)?;
        Ok(part)
    }

    fn part(&mut self, root: Location, address: String) -> usize {
        let anchors = BTreeMap::new();
        let dynamic = BTreeMap::new();
        self.parts.push(UnlinkedResource { root, address, anchors, dynamic, recursive: false });
        self.program.resources.push(SchemaResource::default());
        self.parts.len() - 1
    }

    /// Registers the URI of a schema resource. Refuses a duplicate URI, because references to it would be ambiguous.
    /// Within one lenient document, the last resource gets the URI, and the anchors of the earlier one.
    fn name(
        &mut self,
        address: String,
        part: usize,
        pointer: &str,
        dialect: Dialect,
    ) -> Result<(), Violation> {
        let (document, _) = self.parts[part].root;
        match self.addresses.insert(address, part) {
            Some(other) if self.parts[other].root.0 == document && self.is_lenient(document) => {
                self.parts[part].anchors = self.parts[other].anchors.clone();
                Ok(())
            }
            Some(other) if other != part => {
                let keyword = id_keyword(dialect);
                let message = "another schema, or another part of this schema, has the same URI";
                Err(self.wrong(document, &uri::join(pointer, keyword), keyword, message))
            }
            _ => Ok(()),
        }
    }

    /// The origin of a document. A meta-schema is as strict as a new schema.
    fn origin(&self, document: usize) -> SchemaOrigin {
        self.program.origins[document].schema.as_ref().map_or(SchemaOrigin::Submitted, |schema| schema.origin)
    }

    fn is_lenient(&self, document: usize) -> bool {
        self.origin(document).is_lenient()
    }

    /// A violation at a place.
    fn wrong(&self, document: usize, pointer: &str, keyword: &str, message: &str) -> Violation {
        match &self.program.origins[document].schema {
            Some(document) => document.fault(pointer, keyword, message),
            None => crate::violation::in_schema("", keyword, message),
        }
    }

    /// The node of the sub-schema at a known place.
    fn node(&mut self, place: &Location) -> usize {
        let number = self.program.nodes.len();
        let Some(located) = self.places.get_mut(place) else { return 0 };
        if let Some(node) = located.node {
            return node;
        }
        located.node = Some(number);
        self.program.nodes.push(SubSchema {
            document: place.0,
            pointer: place.1.clone(),
            resource: located.resource,
            content: SubSchemaContent::Always(true),
            in_place: Vec::new(),
            inner: Vec::new(),
        });
        self.unread.push(place.clone());
        number
    }

    fn build_all(&mut self) -> Result<(), Violation> {
        while let Some(place) = self.unread.pop() {
            self.build(&place)?;
        }
        Ok(())
    }

    /// Collects dynamic anchors until no new nodes appear; anchors can add sub-schemas with further anchors.
    fn anchor_all(&mut self) -> Result<(), Violation> {
        while self.sought {
            let nodes = self.program.nodes.len();
            for part in 0..self.parts.len() {
                for (name, place) in self.parts[part].dynamic.clone() {
                    let node = self.node(&place);
                    self.program.resources[part].dynamic.insert(name, node);
                }
                if self.parts[part].recursive {
                    let node = self.node(&self.parts[part].root.clone());
                    self.program.resources[part].recursive = Some(node);
                }
            }
            self.build_all()?;
            if self.program.nodes.len() == nodes {
                break;
            }
        }
        Ok(())
    }
}

/// The keyword that sets the URI of a schema.
fn id_keyword(dialect: Dialect) -> &'static str {
    if dialect == Dialect::Draft4 { "id" } else { "$id" }
}

/// The meta-schema with this URI.
fn bundled(address: &str) -> Option<&'static (String, Dialect, Json)> {
    dialect::bundled(address)
}
