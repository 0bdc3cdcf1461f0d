//! JSON objects that are changed member by member. The order of members and the text of values stay unchanged.

use exact_json::{JsonNode, NESTING_MAX, compact, parse};
use guardian_client::api::Document;
use guardian_toolkit::document;
use guardian_toolkit::failure::{Failure, Result};
use serde_json::Value;

/// The members of an object: their names, and their values as compact JSON.
#[derive(Clone, Debug, Default)]
pub struct TextObject(Vec<(String, String)>);

impl TextObject {
    /// Reads compact JSON; `None` if it is no object.
    pub fn parse(text: &str) -> Option<Self> {
        let JsonNode::Object(members) = parse(text)? else { return None };
        Some(Self(members.iter().map(|member| (member.name().into_owned(), member.value.text())).collect()))
    }

    /// The members of a document; none if it is no object.
    pub fn of(document: &Document) -> Result<Self> {
        Ok(Self::parse(&compact_text(document)?).unwrap_or_default())
    }

    /// Reads the value of an option: JSON, `@FILE`, or `-` for standard input.
    pub fn argument(option: &str, value: &str) -> Result<Self> {
        let advice =
            format!("{option} takes a JSON object, @FILE with JSON, YAML or TOML, or - for standard input");
        let text = document::argument(value).and_then(|document| compact_text(&document));
        let text = text.map_err(|failure| failure.during(option).advise(&advice))?;
        Self::parse(&text)
            .ok_or_else(|| Failure::usage(format!("{option}: it is not an object")).advise(advice))
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.members().find(|(own, _)| *own == name).map(|(_, value)| value)
    }

    /// A member that is a string.
    pub fn string(&self, name: &str) -> Option<String> {
        serde_json::from_str(self.get(name)?).ok()
    }

    /// A member that is an object; empty if there is none.
    pub fn object(&self, name: &str) -> Self {
        self.get(name).and_then(Self::parse).unwrap_or_default()
    }

    pub fn members(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    pub fn names(&self) -> Vec<&str> {
        self.members().map(|(name, _)| name).collect()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Changes a member in its place, or appends it.
    pub fn set(&mut self, name: &str, value: impl Into<String>) {
        match self.0.iter_mut().find(|(own, _)| own == name) {
            Some((_, old)) => *old = value.into(),
            None => self.0.push((name.to_owned(), value.into())),
        }
    }

    pub fn remove(&mut self, name: &str) {
        self.0.retain(|(own, _)| own != name);
    }

    /// The object as compact JSON.
    pub fn text(&self) -> String {
        let members: Vec<_> =
            self.members().map(|(name, value)| format!("{}:{value}", quoted(name))).collect();
        format!("{{{}}}", members.join(","))
    }
}

/// A text as a JSON string.
pub fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

/// The compact JSON of the value in `NAME=VALUE`. What is not JSON is a string, unless it begins like JSON: a missing
/// bracket must not turn an object into a string.
pub fn loose_value(text: &str) -> Result<String> {
    match user_files::json::strict(text) {
        Ok(json) => compact_text(&Document::from_checked(json.into())),
        Err(error) if text.trim_start().starts_with(['{', '[', '"']) => {
            Err(error.in_file("the value").into())
        }
        Err(_) => Ok(quoted(text)),
    }
}

fn compact_text(document: &Document) -> Result<String> {
    compact(document.as_str(), NESTING_MAX).map_err(|error| Failure::usage(error.to_string()))
}
