//! TOML 1.0. It has no null, and its numbers have 64 bits.

use crate::document::{Leaf, leaves};
use exact_json::{JsonNode, NESTING_MAX, compact, parse};
use guardian_client::api::Document;
use toml::Value;

/// Converts a document. The error is the reason why TOML cannot express it.
pub fn write(document: &Document) -> Result<String, String> {
    let text = compact(document.as_str(), NESTING_MAX).map_err(|error| error.to_string())?;
    let Some(root @ JsonNode::Object(_)) = parse(&text) else {
        return Err("only an object can be written as TOML".to_owned());
    };
    let table = value(&root).map_err(|(json, reason)| {
        let place = leaves(document, true).iter().find(|leaf| leaf.json == json).map(Leaf::pointer);
        format!("{} is {reason}, which TOML cannot express", place.unwrap_or_default())
    })?;
    toml::to_string(&table).map_err(|error| error.to_string())
}

/// The error has the text of the first scalar that TOML does not have, and a description of it.
fn value<'a>(node: &JsonNode<'a>) -> Result<Value, (&'a str, &'static str)> {
    match node {
        JsonNode::Object(members) => {
            let members =
                members.iter().map(|member| Ok((member.name().into_owned(), value(&member.value)?)));
            members.collect::<Result<_, _>>().map(Value::Table)
        }
        JsonNode::Array(items) => items.iter().map(value).collect::<Result<_, _>>().map(Value::Array),
        JsonNode::Scalar(json) => scalar(json).map_err(|reason| (*json, reason)),
    }
}

fn scalar(json: &str) -> Result<Value, &'static str> {
    match json {
        "null" => Err("null"),
        "true" | "false" => Ok(Value::Boolean(json == "true")),
        _ if json.starts_with('"') => Ok(Value::String(serde_json::from_str(json).unwrap_or_default())),
        _ if json.contains(['.', 'e', 'E']) => {
            let is_exact =
                |near: &f64| JsonNode::Scalar(json).equals(&JsonNode::Scalar(&format!("{near:e}")));
            json.parse()
                .ok()
                .filter(is_exact)
                .map(Value::Float)
                .ok_or("a number that a 64-bit float would round")
        }
        _ => json.parse().map(Value::Integer).map_err(|_| "an integer outside the signed 64-bit range"),
    }
}
