//! The leaves of a document: its scalar values and empty containers, with their positions. Numbers are copied as text.

use exact_json::{JsonNode, NESTING_MAX, compact, parse};
use guardian_client::api::Document;

/// A step from a value to a nested value.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum PathStep {
    /// The member of an object.
    Member(String),
    /// The item of a list, from 0.
    Item(usize),
}

/// A scalar value, an empty object or an empty list.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Leaf {
    /// The steps on the path to the value.
    pub path: Vec<PathStep>,
    /// Its JSON text.
    pub json: String,
}

impl Leaf {
    /// The path as a JSON Pointer.
    pub fn pointer(&self) -> String {
        let step = |step: &PathStep| match step {
            PathStep::Member(name) => format!("/{}", name.replace('~', "~0").replace('/', "~1")),
            PathStep::Item(at) => format!("/{at}"),
        };
        self.path.iter().map(step).collect()
    }

    /// The names of the members on the path to the value.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.path.iter().filter_map(|step| match step {
            PathStep::Member(name) => Some(name.as_str()),
            PathStep::Item(_) => None,
        })
    }

    /// The text of a string without quotes; any other value as JSON.
    pub fn plain(&self) -> String {
        serde_json::from_str(&self.json).unwrap_or_else(|_| self.json.clone())
    }

    pub fn is_null(&self) -> bool {
        self.json == "null"
    }
}

/// All leaves of a document. With `lists` false, a list counts as one value.
pub fn leaves(document: &Document, lists: bool) -> Vec<Leaf> {
    let text = compact(document.as_str(), NESTING_MAX).unwrap_or_default();
    let mut found = Vec::new();
    if let Some(root) = parse(&text) {
        collect(&root, lists, &mut Vec::new(), &mut found);
    }
    found
}

fn collect(value: &JsonNode<'_>, lists: bool, path: &mut Vec<PathStep>, found: &mut Vec<Leaf>) {
    let mut inside = |step: PathStep, inner: &JsonNode<'_>| {
        path.push(step);
        collect(inner, lists, path, found);
        path.pop();
    };
    match value {
        JsonNode::Object(members) if !members.is_empty() => {
            for member in members {
                inside(PathStep::Member(member.name().into_owned()), &member.value);
            }
        }
        JsonNode::Array(items) if lists && !items.is_empty() => {
            for (at, inner) in items.iter().enumerate() {
                inside(PathStep::Item(at), inner);
            }
        }
        leaf => found.push(Leaf { path: path.clone(), json: leaf.text() }),
    }
}
