//! Finds what an exception names in vain, because an earlier exception matches first.

use super::{PolicyException, PolicyRules};
use crate::{ConfigKey, EnvironmentName, SchemaName};
use std::fmt;

/// An exception that never applies to something that it names.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ShadowedException {
    /// Its number, from 1.
    pub number: usize,
    /// The number of the exception that applies instead.
    pub earlier: usize,
    /// The first such thing, such as `the prefix ui.pay.`.
    pub scope: String,
}

impl fmt::Display for ShadowedException {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { number, earlier, scope } = self;
        write!(f, "exception {number} never applies to {scope}, because exception {earlier} matches first")
    }
}

impl PolicyRules {
    /// Empty if the exceptions are not valid, since their size is then unbounded.
    pub fn shadowed_exceptions(&self) -> Vec<ShadowedException> {
        if self.exception_fault().is_some() {
            return Vec::new();
        }
        let all = self.exceptions();
        let shadowed = |(index, later): (usize, &PolicyException)| {
            all[..index].iter().zip(1..).find_map(|(exception, earlier)| {
                Some(ShadowedException { number: index + 1, earlier, scope: exception.shadow_on(later)? })
            })
        };
        all.iter().enumerate().filter_map(shadowed).collect()
    }

    /// The exceptions that seem meant for a config with this key and this schema, but come too late: those that name
    /// the key, and those that demand more than the first match. A first match that names the key itself, or only a
    /// part of what the later one matches, is taken as intended.
    pub fn shadowed_for(
        &self,
        environment: &EnvironmentName,
        key: &ConfigKey,
        schema: Option<&SchemaName>,
    ) -> Vec<ShadowedException> {
        let mut matching =
            self.exceptions().iter().enumerate().filter(|(_, exception)| exception.covers(key, schema));
        let Some((first_index, first)) = matching.next() else { return Vec::new() };
        let applied = self.exception_clause(first_index);

        let is_meant = |(index, later): &(usize, &PolicyException)| {
            let is_stricter = || applied.demands_less_than(self.exception_clause(*index), environment);
            (later.keys.contains(key) || (!first.keys.contains(key) && is_stricter()))
                && later.shadow_on(first).is_none()
        };
        let shadowed = |(index, _): (usize, _)| ShadowedException {
            number: index + 1,
            earlier: first_index + 1,
            scope: format!("the key {key}"),
        };
        matching.filter(is_meant).map(shadowed).collect()
    }
}

impl PolicyException {
    /// The first key, prefix or schema of `later` whose configs this exception all matches.
    fn shadow_on(&self, later: &Self) -> Option<String> {
        if self.schema.is_some() && self.schema != later.schema {
            return None;
        }
        if !self.names_keys() {
            return self.schema.as_ref().map(|schema| format!("the schema {schema}"));
        }

        let covers = |text: &str| self.prefixes.iter().any(|prefix| text.starts_with(prefix));
        if let Some(key) = later.keys.iter().find(|key| self.keys.contains(*key) || covers(key.as_str())) {
            return Some(format!("the key {key}"));
        }
        later.prefixes.iter().find(|prefix| covers(prefix)).map(|prefix| format!("the prefix {prefix}"))
    }
}
