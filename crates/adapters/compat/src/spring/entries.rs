//! Flattens documents as Spring flattens YAML: `db.url`, `hosts[0]`, `routes[/a]`.

use super::budget::{RenderFault, WorkBudget};
use super::names::NameStyle;
use exact_json::JsonNode;
use std::collections::BTreeMap;

/// The name that Spring gives to a document that is not an object.
pub(super) const WHOLE: &str = "document";
/// Spring reads `null` and an empty list as the empty string.
const EMPTY: &str = "\"\"";

/// Values by their names, in the order in which the names first came.
#[derive(Debug)]
pub(super) struct NamedValues<T> {
    values: Vec<(String, T)>,
    positions: BTreeMap<String, usize>,
}

/// Scalars and whole lists. They are the units in which one source overrides another.
pub(super) type SpringEntries<'a> = NamedValues<&'a JsonNode<'a>>;
/// Scalars, as JSON.
pub(super) type SpringProperties<'a> = NamedValues<&'a str>;

impl<T> Default for NamedValues<T> {
    fn default() -> Self {
        Self { values: Vec::new(), positions: BTreeMap::new() }
    }
}

impl<T: Copy> NamedValues<T> {
    pub(super) fn insert(&mut self, name: &str, value: T) {
        if let Some(at) = self.positions.get(name) {
            self.values[*at].1 = value;
        } else {
            self.positions.insert(name.to_owned(), self.values.len());
            self.values.push((name.to_owned(), value));
        }
    }

    pub(super) fn get(&self, name: &str) -> Option<T> {
        self.positions.get(name).map(|at| self.values[*at].1)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&str, T)> {
        self.values.iter().map(|(name, value)| (name.as_str(), *value))
    }

    pub(super) fn len(&self) -> usize {
        self.values.len()
    }

    pub(super) fn filtered(&self, keep: impl Fn(&str) -> bool) -> Self {
        let mut kept = Self::default();
        self.iter().filter(|(name, _)| keep(name)).for_each(|(name, value)| kept.insert(name, value));
        kept
    }
}

impl<'a> SpringEntries<'a> {
    pub(super) fn of_document(
        document: &'a JsonNode<'a>,
        style: NameStyle,
        budget: &mut WorkBudget,
    ) -> Result<Self, RenderFault> {
        let name = if matches!(document, JsonNode::Object(_)) { "" } else { WHOLE };
        let mut entries = Self::default();
        walk(document, &mut name.to_owned(), false, style, budget, &mut |name, value| {
            entries.insert(name, value);
        })?;
        Ok(entries)
    }

    /// The members of an object in a list, named as after the index.
    pub(super) fn of_item(
        item: &'a JsonNode<'a>,
        style: NameStyle,
        budget: &mut WorkBudget,
    ) -> Result<Self, RenderFault> {
        let mut entries = Self::default();
        walk(item, &mut "_".to_owned(), false, style, budget, &mut |name, value| {
            let name = name.strip_prefix("_.").or(name.strip_prefix('_')).unwrap_or(name);
            entries.insert(name, value);
        })?;
        Ok(entries)
    }

    /// The same values with a name for each item of a list.
    pub(super) fn properties(
        &self,
        style: NameStyle,
        budget: &mut WorkBudget,
    ) -> Result<SpringProperties<'a>, RenderFault> {
        let mut properties = SpringProperties::default();
        for (name, value) in self.iter() {
            let mut add = |name: &str, value: &'a JsonNode<'a>| properties.insert(name, scalar(value));
            walk(value, &mut name.to_owned(), true, style, budget, &mut add)?;
        }
        Ok(properties)
    }
}

/// The JSON of a scalar or an empty list. A number keeps its text.
pub(super) fn scalar<'a>(value: &JsonNode<'a>) -> &'a str {
    match value {
        JsonNode::Scalar(json) if !value.is_null() => json,
        _ => EMPTY,
    }
}

/// The text of a JSON scalar, without quotes and escapes.
pub(super) fn unquoted(json: &str) -> String {
    serde_json::from_str(json).unwrap_or_else(|_| json.to_owned())
}

pub(super) fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// Passes each value with its name to `found`. An empty object has no value.
fn walk<'a>(
    node: &'a JsonNode<'a>,
    name: &mut String,
    enters_lists: bool,
    style: NameStyle,
    budget: &mut WorkBudget,
    found: &mut impl FnMut(&str, &'a JsonNode<'a>),
) -> Result<(), RenderFault> {
    let length = name.len();
    match node {
        JsonNode::Object(members) => {
            // Spring's binder confuses names such as `a-b` and `AB`, so the style must know which have such a twin.
            let mut spellings = BTreeMap::<_, usize>::new();
            for member in members {
                *spellings.entry(relaxed(&member.name())).or_default() += 1;
            }

            members.iter().try_for_each(|member| {
                let own = member.name();
                style.append(name, &own, spellings.len() < members.len() && spellings[&relaxed(&own)] > 1);
                walk(&member.value, name, enters_lists, style, budget, found)?;
                name.truncate(length);
                Ok(())
            })
        }
        JsonNode::Array(items) if enters_lists && !items.is_empty() => {
            items.iter().enumerate().try_for_each(|(at, item)| {
                name.extend(["[", &at.to_string(), "]"]);
                walk(item, name, enters_lists, style, budget, found)?;
                name.truncate(length);
                Ok(())
            })
        }
        _ => budget.spend(length).map(|()| found(name, node)),
    }
}

/// What Spring's binder compares of a name outside brackets.
fn relaxed(member: &str) -> String {
    member.to_ascii_lowercase().replace(['-', '_'], "")
}
