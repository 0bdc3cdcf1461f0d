//! Documents as values of a template, and values as text. The engine prints Python's `True` and `None`, and its numbers
//! have no text. Here they get the spelling of the documents.

use exact_json::JsonNode;
use minijinja::value::{Object, ObjectRepr, Tuple, ValueKind};
use minijinja::{Error, ErrorKind, State, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

/// Maximum nesting of a value that is printed. A namespace can contain itself.
const NESTING_MAX: usize = 128;
/// The number of converted items that count as one instruction.
const ITEMS_PER_FUEL: usize = 16;

/// Text that is printed as it is, also inside a list. Arithmetic with it fails.
#[derive(Debug)]
struct Verbatim(String);

impl Object for Verbatim {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }

    fn render(self: &Arc<Self>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The texts of the documents' floats, by their bits. A template calculates with floats. When it prints a float that has
/// one text in the documents, it prints that text.
#[derive(Debug, Default)]
pub struct NumberTexts(BTreeMap<u64, BTreeSet<String>>);

impl NumberTexts {
    /// Records the floats of a document.
    pub fn add(&mut self, node: &JsonNode<'_>) {
        match node {
            JsonNode::Scalar(text) => {
                if let Some(number) = float(text) {
                    self.0.entry(number.to_bits()).or_default().insert((*text).to_owned());
                }
            }
            JsonNode::Array(items) => items.iter().for_each(|item| self.add(item)),
            JsonNode::Object(members) => members.iter().for_each(|member| self.add(&member.value)),
        }
    }

    /// Converts a document to a value, after all documents were added. Members keep their order.
    pub fn value(&self, node: &JsonNode<'_>) -> Value {
        match node {
            JsonNode::Scalar("null") => Value::from(()),
            JsonNode::Scalar("true") => Value::from(true),
            JsonNode::Scalar("false") => Value::from(false),
            JsonNode::Scalar(text) if text.starts_with('"') => {
                Value::from(serde_json::from_str::<String>(text).unwrap_or_default())
            }
            JsonNode::Scalar(text) => {
                let is_printed_exactly = |number: &f64| {
                    self.text(*number).is_some() || node.equals(&JsonNode::Scalar(&format!("{number:e}")))
                };
                let whole = text.parse::<i128>().ok().map(Value::from);
                let number = whole.or_else(|| float(text).filter(is_printed_exactly).map(Value::from));
                number.unwrap_or_else(|| Value::from_object(Verbatim((*text).to_owned())))
            }
            JsonNode::Array(items) => items.iter().map(|item| self.value(item)).collect(),
            JsonNode::Object(members) => Value::from_pairs(
                members.iter().map(|member| (member.name().into_owned(), self.value(&member.value))),
            ),
        }
    }

    /// A copy of the value that prints its booleans, nulls and numbers as the documents have them, between two `mark`s.
    pub fn spelled(&self, state: &State<'_, '_>, value: &Value, mark: &str) -> Result<Value, Error> {
        self.spelled_at(state, value, mark, 0)
    }

    fn spelled_at(
        &self,
        state: &State<'_, '_>,
        value: &Value,
        mark: &str,
        depth: usize,
    ) -> Result<Value, Error> {
        if value.is_undefined() {
            // Fails for a missing value, but not for the result of an `if` without `else`.
            minijinja::filters::string(state, value)?;
        }

        if let Some(text) = self.scalar_text(value) {
            return Ok(Value::from_object(Verbatim([mark, text, mark].concat())));
        }
        if value.is_kwargs() || !matches!(value.kind(), ValueKind::Map | ValueKind::Seq | ValueKind::Iterable)
        {
            return Ok(value.clone());
        }

        if depth > NESTING_MAX {
            return Err(Error::new(ErrorKind::InvalidOperation, "the value is nested too deeply"));
        }
        let is_map = value.kind() == ValueKind::Map;
        let mut items = Vec::new();
        for (at, item) in value.try_iter()?.enumerate() {
            state.consume_fuel(u64::from(at % ITEMS_PER_FUEL == 0))?;
            let inner = if is_map { value.get_item(&item)? } else { item };
            items.push(self.spelled_at(state, &inner, mark, depth + 1)?);
        }

        Ok(if is_map {
            Value::from_pairs(value.try_iter()?.zip(items))
        } else if value.is_tuple() {
            Value::from_object(Tuple::new(items))
        } else {
            Value::from(items)
        })
    }

    /// The text of a scalar, if the engine may print another one.
    fn scalar_text<'a>(&'a self, value: &'a Value) -> Option<&'a str> {
        match value.kind() {
            ValueKind::Bool => Some(if value.is_true() { "true" } else { "false" }),
            ValueKind::None => Some("null"),
            ValueKind::Number if !value.is_integer() => self.text(f64::try_from(value.clone()).ok()?),
            _ => large_number(value),
        }
    }

    fn text(&self, number: f64) -> Option<&str> {
        self.0.get(&number.to_bits()).filter(|texts| texts.len() == 1)?.first().map(String::as_str)
    }
}

/// The text of a document's number that no type of the engine can represent.
pub fn large_number(value: &Value) -> Option<&str> {
    value.downcast_object_ref::<Verbatim>().map(|verbatim| verbatim.0.as_str())
}

/// The nearest float of a JSON scalar that is a number with a fraction or an exponent.
fn float(json: &str) -> Option<f64> {
    json.parse().ok().filter(|_| json.contains(['.', 'e', 'E']))
}
