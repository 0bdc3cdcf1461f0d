//! Finds the targets of references among stored schemas. The server has validated them.

use exact_json::JsonNode;
use guardian_client::api::SchemaVersionBody;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use reqwest::Url;
use std::collections::BTreeMap;

pub const DEFINITIONS: [&str; 2] = ["$defs", "definitions"];

/// How a keyword holds schemas.
pub enum SchemaHolder {
    /// One schema, or a list.
    Direct,
    ByName,
}

impl SchemaHolder {
    /// `None` for a keyword that holds data.
    pub fn of(keyword: &str) -> Option<Self> {
        match keyword {
            "$defs" | "definitions" | "dependencies" | "dependentSchemas" | "patternProperties"
            | "properties" => Some(Self::ByName),
            "additionalItems"
            | "additionalProperties"
            | "allOf"
            | "anyOf"
            | "contains"
            | "contentSchema"
            | "else"
            | "if"
            | "items"
            | "not"
            | "oneOf"
            | "prefixItems"
            | "propertyNames"
            | "then"
            | "unevaluatedItems"
            | "unevaluatedProperties" => Some(Self::Direct),
            _ => None,
        }
    }
}

/// A value in one of the schemas. The default is the top of the schema that is bundled.
#[derive(Clone, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub struct SchemaPlace {
    schema: usize,
    path: Vec<String>,
}

impl SchemaPlace {
    pub fn child(&self, name: &str) -> Self {
        let mut child = self.clone();
        child.path.push(name.to_owned());
        child
    }
}

struct SchemaAnchor {
    /// Empty for `$recursiveAnchor`.
    name: String,
    resource: SchemaPlace,
    place: SchemaPlace,
    is_dynamic: bool,
}

pub struct SchemaIndex<'a> {
    schemas: &'a [SchemaVersionBody],
    roots: Vec<JsonNode<'a>>,
    /// The URI of each schema, and of each part with an id.
    resources: BTreeMap<SchemaPlace, Url>,
    anchors: Vec<SchemaAnchor>,
}

impl<'a> SchemaIndex<'a> {
    /// The first schema is the one that is bundled.
    pub fn new(schemas: &'a [SchemaVersionBody]) -> Result<Self> {
        let mut index = Self { schemas, roots: Vec::new(), resources: BTreeMap::new(), anchors: Vec::new() };
        for (at, SchemaVersionBody { item, schema, .. }) in schemas.iter().enumerate() {
            let top = SchemaPlace { schema: at, path: Vec::new() };
            let uri = Url::parse(&format!("json-schema:///{}@{}/", item.name, item.version));
            let (Some(root), Ok(uri)) = (exact_json::parse(schema.as_str()), uri) else {
                return Err(index.failure(&top, "it cannot be parsed"));
            };
            index.resources.insert(top.clone(), uri);
            index.scan(&root, &top);
            index.roots.push(root);
        }
        Ok(index)
    }

    pub fn dialect(&self) -> &str {
        &self.schemas[0].item.dialect
    }

    pub fn definitions_keyword(&self) -> &'static str {
        if self.is_before_2019() { "definitions" } else { "$defs" }
    }

    pub fn is_reference(&self, keyword: &str) -> bool {
        match keyword {
            "$recursiveRef" => self.dialect().contains("2019-09"),
            "$dynamicRef" => self.dialect().contains("2020-12"),
            _ => keyword == "$ref",
        }
    }

    pub fn is_identifier(&self, keyword: &str) -> bool {
        [self.id_keyword(), "$schema", "$anchor", "$dynamicAnchor", "$recursiveAnchor"].contains(&keyword)
    }

    pub fn node(&self, place: &SchemaPlace) -> Result<&JsonNode<'a>> {
        let found = place.path.iter().try_fold(&self.roots[place.schema], |node, name| member(node, name));
        found.ok_or_else(|| self.failure(place, "a reference points here, but there is no schema"))
    }

    /// A name for the type at a place.
    pub fn name_of(&self, place: &SchemaPlace) -> String {
        let schema = &self.schemas[place.schema].item.name;
        match place.path.last() {
            Some(last) if place.schema == 0 => last.clone(),
            Some(last) => format!("{schema}_{last}"),
            None => schema.clone(),
        }
    }

    /// The target of a reference; `None` for a meta-schema, which validators have built in.
    pub fn resolve(&self, from: &SchemaPlace, keyword: &str, text: &str) -> Result<Option<SchemaPlace>> {
        let (address, fragment) = text.split_once('#').unwrap_or((text, ""));
        let unknown = || self.failure(from, &format!("the reference {text:?} has no target"));
        let Some(mut resource) = self.resource_at(from, address) else {
            return if address.contains("://json-schema.org/") { Ok(None) } else { Err(unknown()) };
        };
        let fragment = percent_decoded(fragment).ok_or_else(unknown)?;
        let named = self.anchors.iter().filter(|anchor| anchor.name == fragment);
        match named.clone().find(|anchor| anchor.resource == resource) {
            Some(anchor) if anchor.is_dynamic && keyword != "$ref" => {
                // The outermost anchor wins. Only the top is outermost on every path.
                let rivals = named.filter(|anchor| anchor.is_dynamic);
                match rivals.clone().find(|anchor| anchor.resource == SchemaPlace::default()) {
                    Some(outermost) => Ok(Some(outermost.place.clone())),
                    None if rivals.count() == 1 => Ok(Some(anchor.place.clone())),
                    None => Err(self.failure(from, &format!("{keyword} has several possible targets"))),
                }
            }
            Some(anchor) => Ok(Some(anchor.place.clone())),
            None if fragment.is_empty() || fragment.starts_with('/') => {
                let tokens = fragment.split('/').skip(1);
                resource.path.extend(tokens.map(|token| token.replace("~1", "/").replace("~0", "~")));
                Ok(Some(resource))
            }
            None => Err(unknown()),
        }
    }

    fn resource_at(&self, from: &SchemaPlace, address: &str) -> Option<SchemaPlace> {
        if let Some(named) = address.strip_prefix("schema:") {
            let used = self.schemas[from.schema].uses.iter().find(|used| {
                (used.newest && used.name == named) || format!("{}@{}", used.name, used.version) == named
            })?;
            let mut items = self.schemas.iter().map(|schema| &schema.item);
            let schema = items.position(|item| item.name == used.name && item.version == used.version)?;
            return Some(SchemaPlace { schema, path: Vec::new() });
        }
        let around = self.resource_around(from);
        if address.is_empty() {
            return Some(around);
        }
        let wanted = self.resources[&around].join(address).ok()?;
        self.resources.iter().find(|(_, uri)| **uri == wanted).map(|(place, _)| place.clone())
    }

    fn resource_around(&self, place: &SchemaPlace) -> SchemaPlace {
        let mut around = place.clone();
        while !self.resources.contains_key(&around) && around.path.pop().is_some() {}
        around
    }

    /// Records the ids and anchors in a schema, or in a list of schemas.
    fn scan(&mut self, node: &JsonNode<'_>, place: &SchemaPlace) {
        if !self.is_before_2019() || member(node, "$ref").is_none() {
            self.identify(node, place);
        }
        for (name, inner) in children(node) {
            let place = place.child(&name);
            match SchemaHolder::of(&name) {
                Some(SchemaHolder::ByName) => {
                    for (name, schema) in children(inner) {
                        self.scan(schema, &place.child(&name));
                    }
                }
                None if matches!(node, JsonNode::Object(_)) => {}
                _ => self.scan(inner, &place),
            }
        }
    }

    fn identify(&mut self, node: &JsonNode<'_>, place: &SchemaPlace) {
        let text = |keyword| member(node, keyword).and_then(text_of);
        let id = text(self.id_keyword()).unwrap_or_default();
        let (address, fragment) = id.split_once('#').unwrap_or((&id, ""));
        if !address.is_empty()
            && let Ok(uri) = self.resources[&self.resource_around(place)].join(address)
        {
            self.resources.insert(place.clone(), uri);
        }
        let resource = self.resource_around(place);
        let is_recursive =
            resource == *place && matches!(member(node, "$recursiveAnchor"), Some(JsonNode::Scalar("true")));
        let mut add = |name: Option<String>, is_dynamic| {
            let anchor =
                |name| SchemaAnchor { name, resource: resource.clone(), place: place.clone(), is_dynamic };
            self.anchors.extend(name.map(anchor));
        };
        add(is_recursive.then(String::new), true);
        add(text("$dynamicAnchor"), true);
        add(text("$anchor"), false);
        add(percent_decoded(fragment).filter(|name| !name.is_empty()), false);
    }

    fn is_before_2019(&self) -> bool {
        self.dialect().contains("draft-0")
    }

    fn id_keyword(&self) -> &'static str {
        if self.dialect().contains("draft-04") { "id" } else { "$id" }
    }

    fn failure(&self, place: &SchemaPlace, cause: &str) -> Failure {
        let item = &self.schemas[place.schema].item;
        let path = place.path.join("/");
        let path = path.escape_debug();
        Failure::new(
            exit::FAILED,
            format!("the schema {}@{} cannot be bundled: /{path}: {cause}", item.name, item.version),
        )
    }
}

/// The members of an object, or the items of a list with their positions.
pub fn children<'n, 'a>(node: &'n JsonNode<'a>) -> Vec<(String, &'n JsonNode<'a>)> {
    match node {
        JsonNode::Scalar(_) => Vec::new(),
        JsonNode::Array(items) => items.iter().enumerate().map(|(at, item)| (at.to_string(), item)).collect(),
        JsonNode::Object(members) => {
            members.iter().map(|member| (member.name().into_owned(), &member.value)).collect()
        }
    }
}

pub fn member<'n, 'a>(node: &'n JsonNode<'a>, name: &str) -> Option<&'n JsonNode<'a>> {
    match node {
        JsonNode::Scalar(_) => None,
        JsonNode::Array(items) => items.get(name.parse::<usize>().ok()?),
        JsonNode::Object(members) => {
            members.iter().find(|member| member.name() == name).map(|member| &member.value)
        }
    }
}

pub fn text_of(node: &JsonNode<'_>) -> Option<String> {
    let JsonNode::Scalar(json) = node else { return None };
    serde_json::from_str(json).ok()
}

fn percent_decoded(text: &str) -> Option<String> {
    Some(percent_encoding::percent_decode_str(text).decode_utf8().ok()?.into_owned())
}
