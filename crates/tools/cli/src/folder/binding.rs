//! The bindings of the configs in the folder.

use super::manifest::Manifest;
use crate::config::binding;
use guardian_client::api::BindingField;
use guardian_toolkit::failure::{Failure, Result};

impl Manifest {
    /// The binding of a config. Uses the pattern that equals the key, or else the longest matching `PREFIX*`.
    pub fn binding(&self, key: &str) -> Result<BindingField> {
        let fitting = self.bindings.iter().filter(|(pattern, _)| fits(pattern, key));
        // An exact key wins over any prefix. Among prefixes, the longest wins.
        match fitting.max_by_key(|(pattern, _)| (!pattern.ends_with('*'), pattern.len())) {
            None => Ok(BindingField::Missing),
            Some((_, None)) => Ok(BindingField::Null),
            Some((pattern, Some(schema))) => binding(schema)
                .map_err(|error| Failure::usage(format!("the binding of `{pattern}`: {error}"))),
        }
    }

    /// The patterns that match none of these keys.
    pub fn unused_bindings(&self, keys: &[&String]) -> Vec<&String> {
        self.bindings.keys().filter(|pattern| !keys.iter().any(|key| fits(pattern, key))).collect()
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
}
