//! `guardian schema get --bundle`: a schema and those that it uses, as one document for code generators.
//!
//! Generators understand few kinds of references. So each target becomes a definition at the top, and ids and anchors
//! are left out. Numbers and the order of members stay as written.

mod index;

use exact_json::JsonNode;
use guardian_client::ProjectClient;
use guardian_client::api::{Document, SchemaVersionBody, operations};
use guardian_toolkit::failure::Result;
use index::{DEFINITIONS, SchemaHolder, SchemaIndex, SchemaPlace, children, member, text_of};
use serde_json::Value;

/// Reads the versions that a schema uses, directly or not, and bundles them with it.
pub async fn of(project: &ProjectClient, root: SchemaVersionBody) -> Result<Document> {
    let mut wanted = root.uses.clone();
    let mut schemas = vec![root];
    while let Some(used) = wanted.pop() {
        if !schemas.iter().any(|known| known.item.name == used.name && known.item.version == used.version) {
            let call = project.request(operations::get_schema_version(&used.name, used.version));
            let schema: SchemaVersionBody = call.json().await?;
            wanted.extend(schema.uses.clone());
            schemas.push(schema);
        }
    }
    let writer = BundleWriter { index: &SchemaIndex::new(&schemas)?, definitions: Vec::new() };
    Ok(Document::from_checked(writer.document()?.into()))
}

struct BundleWriter<'a> {
    index: &'a SchemaIndex<'a>,
    /// The targets of the references so far, with their names in the bundle.
    definitions: Vec<(String, SchemaPlace)>,
}

impl BundleWriter<'_> {
    fn document(mut self) -> Result<String> {
        let top = SchemaPlace::default();
        let keyword = self.index.definitions_keyword();
        let root = self.index.node(&top)?;
        if let JsonNode::Scalar(boolean) = root {
            return Ok((*boolean).to_owned());
        }
        // The schema's own definitions come first, so that they keep their names.
        for (name, _) in member(root, keyword).map_or_default(children) {
            self.reference_to(top.child(keyword).child(&name));
        }
        let mut members = vec![pair("$schema", &quoted(self.index.dialect()))];
        members.extend(self.keywords(root, &top)?);
        let mut written = Vec::new();
        while let Some((name, place)) = self.definitions.get(written.len()).cloned() {
            written.push(pair(&name, &self.schema(self.index.node(&place)?, &place)?));
        }
        if !written.is_empty() {
            members.push(pair(keyword, &object(&written)));
        }
        Ok(object(&members))
    }

    /// The text of a schema, or of a list of schemas.
    fn schema(&mut self, node: &JsonNode<'_>, place: &SchemaPlace) -> Result<String> {
        match node {
            JsonNode::Scalar(_) => Ok(node.text()),
            JsonNode::Array(_) => self.collection(node, place),
            JsonNode::Object(_) => Ok(object(&self.keywords(node, place)?)),
        }
    }

    /// The text of a list or a map of schemas.
    fn collection(&mut self, node: &JsonNode<'_>, place: &SchemaPlace) -> Result<String> {
        let is_list = matches!(node, JsonNode::Array(_));
        let mut items = Vec::new();
        for (name, item) in children(node) {
            let text = self.schema(item, &place.child(&name))?;
            items.push(if is_list { text } else { pair(&name, &text) });
        }
        Ok(if is_list { format!("[{}]", items.join(",")) } else { object(&items) })
    }

    fn keywords(&mut self, node: &JsonNode<'_>, place: &SchemaPlace) -> Result<Vec<String>> {
        let mut members = Vec::new();
        for (keyword, value) in children(node) {
            if let Some(text) = text_of(value).filter(|_| self.index.is_reference(&keyword)) {
                let target = self.index.resolve(place, &keyword, &text)?;
                let reference = target.map_or(text, |target| self.reference_to(target));
                // Without anchors, a dynamic reference acts as a plain one.
                let keyword = if member(node, "$ref").is_some() { &keyword } else { "$ref" };
                members.push(pair(keyword, &quoted(&reference)));
            } else if !self.index.is_identifier(&keyword) && !DEFINITIONS.contains(&keyword.as_str()) {
                let text = match SchemaHolder::of(&keyword) {
                    Some(SchemaHolder::Direct) => self.schema(value, &place.child(&keyword))?,
                    Some(SchemaHolder::ByName) => self.collection(value, &place.child(&keyword))?,
                    None => value.text(),
                };
                members.push(pair(&keyword, &text));
            }
        }
        Ok(members)
    }

    /// The local reference to a place, which becomes a definition.
    fn reference_to(&mut self, place: SchemaPlace) -> String {
        if place == SchemaPlace::default() {
            return "#".to_owned();
        }
        let keyword = self.index.definitions_keyword();
        if let Some((name, _)) = self.definitions.iter().find(|(_, known)| *known == place) {
            return format!("#/{keyword}/{name}");
        }
        let stem = self.index.name_of(&place).replace(|c: char| !c.is_ascii_alphanumeric(), "_");
        let mut name = stem.clone();
        let mut number = 1;
        while name.is_empty() || self.definitions.iter().any(|(known, _)| *known == name) {
            number += 1;
            name = format!("{stem}_{number}");
        }
        self.definitions.push((name.clone(), place));
        format!("#/{keyword}/{name}")
    }
}

fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

fn pair(name: &str, json: &str) -> String {
    format!("{}:{json}", quoted(name))
}

fn object(pairs: &[String]) -> String {
    format!("{{{}}}", pairs.join(","))
}
