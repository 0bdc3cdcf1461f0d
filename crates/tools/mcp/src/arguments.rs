//! The arguments of one call, checked against the description of its tool.

use crate::answer::{ToolFailure, ToolResult};
use crate::catalogue::{ArgumentType, ToolDescription};
use serde_json::{Map, Value};

#[derive(Debug)]
pub(crate) struct ToolArguments(Map<String, Value>);

impl ToolArguments {
    /// A misspelt argument is an error, because the answer would otherwise be to another question.
    pub(crate) fn checked(tool: &ToolDescription, mut given: Map<String, Value>) -> ToolResult<Self> {
        // Models often fill the arguments that they do not need with null or an empty text.
        given.retain(|_, value| !value.is_null() && value.as_str() != Some(""));

        for (name, value) in &given {
            let Some(parameter) = tool.parameters.iter().find(|parameter| parameter.name == name) else {
                let known: Vec<_> = tool.parameters.iter().map(|parameter| parameter.name).collect();
                return Err(usage(format!(
                    "{} has no argument {name}; it has {}",
                    tool.name,
                    known.join(", ")
                )));
            };
            let rule = match parameter.kind {
                ArgumentType::Text if !value.is_string() => "a string; pass JSON as text".to_owned(),
                ArgumentType::Number if whole_number(value).is_none() => "a whole number".to_owned(),
                ArgumentType::OneOf(values) if !values.iter().any(|known| value == known) => {
                    format!("one of {}", values.join(", "))
                }
                ArgumentType::Text | ArgumentType::Number | ArgumentType::OneOf(_) => continue,
            };
            return Err(usage(format!("{name} must be {rule}")));
        }

        let required = tool.parameters.iter().filter(|parameter| parameter.is_required);
        match required.map(|parameter| parameter.name).find(|name| !given.contains_key(*name)) {
            Some(name) => Err(missing(name)),
            None => Ok(Self(given)),
        }
    }

    pub(crate) fn text(&self, name: &str) -> Option<&str> {
        self.0.get(name).and_then(Value::as_str)
    }

    pub(crate) fn number(&self, name: &str) -> Option<u64> {
        self.0.get(name).and_then(whole_number)
    }

    pub(crate) fn needed_text(&self, name: &str) -> ToolResult<&str> {
        self.text(name).ok_or_else(|| missing(name))
    }

    pub(crate) fn needed_number(&self, name: &str) -> ToolResult<u64> {
        self.number(name).ok_or_else(|| missing(name))
    }

    /// The names of the arguments that were given.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }
}

pub(crate) fn usage(message: impl Into<String>) -> ToolFailure {
    ToolFailure::Usage(message.into())
}

fn missing(name: &str) -> ToolFailure {
    usage(format!("the argument {name} is missing"))
}

/// In JSON Schema, `1.0` is an integer too.
fn whole_number(value: &Value) -> Option<u64> {
    // A float with a fraction of zero is printed without one.
    value.as_u64().or_else(|| value.as_f64()?.to_string().parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fraction_of_zero_is_a_whole_number() {
        let read = |text| whole_number(&serde_json::from_str(text).expect("JSON"));
        assert_eq!(["1", "1.0", "1e2"].map(read), [Some(1), Some(1), Some(100)]);
        assert_eq!(["1.5", "-1", "1e30", "\"1\""].map(read), [None; 4]);
    }
}
