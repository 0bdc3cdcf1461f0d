//! The bindings of the configs in the folder.

use super::manifest::Manifest;
use crate::config::binding;
use guardian_client::api::BindingField;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeSet;

impl Manifest {
    /// The binding of a config. Uses the pattern that equals the key, or else the longest matching `PREFIX*`.
    pub fn binding(&self, key: &str) -> Result<BindingField> {
        // A pulled manifest has an entry for each key, so the patterns are looked up and not tried.
        let of_prefix = |end| self.bindings.get_key_value(&format!("{}*", key.get(..end)?));
        match self.bindings.get_key_value(key).or_else(|| (0..=key.len()).rev().find_map(of_prefix)) {
            None => Ok(BindingField::Missing),
            Some((_, None)) => Ok(BindingField::Null),
            Some((pattern, Some(schema))) => binding(schema)
                .map_err(|error| Failure::usage(format!("the binding of `{pattern}`: {error}"))),
        }
    }

    /// As [`Self::binding`], for a config that is a flag or a segment if it has the `built_in` schema. Only an entry with
    /// its key changes that.
    pub fn binding_over(&self, key: &str, built_in: Option<&String>) -> Result<BindingField> {
        let binding = self.binding(key)?;
        let is_other =
            |schema: &String| !matches!(&binding, BindingField::Named(named) if named.name == *schema);
        let is_skipped = built_in.is_some_and(is_other) && !self.bindings.contains_key(key);
        Ok(if is_skipped { BindingField::Missing } else { binding })
    }

    /// The patterns that match none of these keys.
    pub fn unused_bindings(&self, keys: &[&String]) -> Vec<&String> {
        let keys: BTreeSet<&str> = keys.iter().map(|key| key.as_str()).collect();
        let is_used = |pattern: &str| {
            let least = pattern.strip_suffix('*').unwrap_or(pattern);
            keys.range(least..).next().is_some_and(|key| fits(pattern, key))
        };
        self.bindings.keys().filter(|pattern| !is_used(pattern)).collect()
    }
}

fn fits(pattern: &str, key: &str) -> bool {
    pattern.strip_suffix('*').map_or(key == pattern, |prefix| key.starts_with(prefix))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_most_specific_pattern_applies() {
        let mut manifest = Manifest::new("p");
        for (pattern, schema) in
            [("*", Some("any")), ("web*", Some("web@3")), ("web.old", None), ("web.old*", Some("x"))]
        {
            manifest.bindings.insert(pattern.to_owned(), schema.map(str::to_owned));
        }
        for (key, schema) in
            [("db", binding("any")), ("web.new", binding("web@3")), ("web.old", Ok(BindingField::Null))]
        {
            assert_eq!(manifest.binding(key).expect("valid"), schema.expect("valid"), "{key}");
        }
        assert_eq!(Manifest::new("p").binding("db").expect("valid"), BindingField::Missing);
    }

    #[test]
    fn only_its_key_gives_a_flag_another_schema() {
        let mut manifest = Manifest::new("p");
        for (pattern, schema) in [("a.*", Some("limits")), ("a.named", Some("limits")), ("b.*", None)] {
            manifest.bindings.insert(pattern.to_owned(), schema.map(str::to_owned));
        }
        let flag = "guardian.flag".to_owned();
        let of_flag = |key| manifest.binding_over(key, Some(&flag)).expect("valid");
        assert_eq!([of_flag("a.cart"), of_flag("b.cart")], [BindingField::Missing, BindingField::Missing]);
        assert_eq!(of_flag("a.named"), binding("limits").expect("valid"));
        assert_eq!(manifest.binding_over("a.pool", None).expect("valid"), binding("limits").expect("valid"));
    }
}
