//! Environment variables from the values of configs.

use crate::document::leaves;
use crate::failure::{Failure, Result};
use guardian_client::api::Document;
use std::collections::BTreeMap;

/// Maximum size of a variable on Linux (`MAX_ARG_STRLEN`), including its name and the terminating NUL byte.
const BYTES_MAX: usize = 128 * 1024;

/// Environment variables, each with the source of its value: the config and the position in its document.
#[derive(Clone, Debug, Default)]
pub struct Variables {
    values: BTreeMap<String, (String, String)>,
}

impl Variables {
    /// Adds the values of a config: `port` in the config `web` becomes `WEB_PORT`, or `PORT` if `with_key` is false.
    /// The value of a list is its JSON text. `null` is skipped.
    pub fn add(&mut self, key: &str, document: &Document, with_key: bool) -> Result {
        for leaf in leaves(document, false) {
            let is_empty_document = !with_key && leaf.path.is_empty() && leaf.json == "{}";
            if leaf.is_null() || is_empty_document {
                continue;
            }
            let origin = match (key, leaf.pointer()) {
                ("", pointer) => pointer,
                (_, pointer) if pointer.is_empty() => format!("config {key}"),
                (_, pointer) => format!("{pointer} in config {key}"),
            };
            let parts = with_key.then_some(key).into_iter().chain(leaf.names());
            let name = name(&parts.collect::<Vec<_>>().join("_"));
            let value = leaf.plain();
            check(&name, &value, &origin)?;
            if let Some((other, _)) = self.values.get(&name) {
                let clash = format!("{other} and {origin} both map to the variable {name}");
                return Err(Failure::usage(clash).advise("select fewer configs, or rename one"));
            }
            self.values.insert(name, (origin, value));
        }
        Ok(())
    }

    /// Names and values.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.values.iter().map(|(name, (_, value))| (name.as_str(), value.as_str()))
    }

    /// Names and values, with the source of each value.
    pub fn with_origins(&self) -> impl Iterator<Item = (&str, &str, &str)> {
        self.values.iter().map(|(name, (origin, value))| (name.as_str(), value.as_str(), origin.as_str()))
    }

    /// Fails if the system would refuse to start a command with these variables and those of this process. A restart
    /// must know this before it stops the running command.
    pub fn check_total(&self) -> Result {
        let limit = operating_system::environment::bytes_max();
        let inherited = std::env::vars_os()
            .filter(|(name, _)| !name.to_str().is_some_and(|name| self.values.contains_key(name)))
            .map(|(name, value)| name.len() + value.len());
        let sizes = self.iter().map(|(name, value)| name.len() + value.len()).chain(inherited);
        // Each variable also needs `=`, a NUL byte and a pointer.
        let total: usize = sizes.map(|bytes| bytes + 2 + size_of::<usize>()).sum();
        if total > limit {
            let total = total.div_ceil(1024);
            let limit = limit / 1024;
            let large =
                format!("the variables have {total} KiB together; a command can get at most {limit} KiB");
            return Err(Failure::usage(large).advise("select fewer configs, or let the agent write files"));
        }
        Ok(())
    }
}

/// The text in upper case, with `_` in place of characters that are not letters or digits.
fn name(text: &str) -> String {
    text.chars().map(|c| if c.is_ascii_alphanumeric() { c.to_ascii_uppercase() } else { '_' }).collect()
}

fn check(name: &str, value: &str, origin: &str) -> Result {
    if name.is_empty() || name.starts_with(|c: char| c.is_ascii_digit()) {
        return Err(Failure::usage(format!(
            "{origin} cannot become a variable: `{name}` is not a valid name"
        )));
    }
    if value.contains('\0') {
        return Err(Failure::usage(format!("{origin} contains a NUL byte, which variables cannot hold")));
    }
    if name.len() + value.len() + 2 > BYTES_MAX {
        let size = value.len() / 1024;
        return Err(Failure::usage(format!("{origin} has {size} KiB; a variable can have at most 128 KiB")));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn check(
        configs: &[(&str, Value)],
        with_key: bool,
        expected: std::result::Result<&[(&str, &str)], &str>,
    ) {
        let mut variables = Variables::default();
        let added = configs.iter().try_for_each(|(key, value)| {
            variables.add(key, &Document::from_value(value).expect("JSON"), with_key)
        });
        match (added, expected) {
            (Ok(()), Ok(expected)) => assert_eq!(variables.iter().collect::<Vec<_>>(), expected),
            (Err(failure), Err(part)) => assert!(failure.message().contains(part), "{}", failure.message()),
            (added, _) => panic!("{configs:?}: {added:?}"),
        }
    }

    #[test]
    fn values_become_variables() {
        let web = json!({"port": 80, "tls": {"on": true, "old-name": null}, "hosts": ["a", "b"]});
        let expected = [("WEB_HOSTS", r#"["a","b"]"#), ("WEB_PORT", "80"), ("WEB_TLS_ON", "true")];
        check(&[("web", web)], true, Ok(&expected));
        check(&[("web", json!({"port": 80}))], false, Ok(&[("PORT", "80")]));
        check(&[("checkout.mode", json!("a b"))], true, Ok(&[("CHECKOUT_MODE", "a b")]));
        check(&[("empty", json!({}))], false, Ok(&[]));
    }

    #[test]
    fn numbers_keep_their_text() {
        let mut variables = Variables::default();
        let document = Document::new(r#"{"price": 1.10, "limit": 18446744073709551616}"#).expect("JSON");
        variables.add("a", &document, false).expect("two variables");
        let expected = [("LIMIT", "18446744073709551616"), ("PRICE", "1.10")];
        assert_eq!(variables.iter().collect::<Vec<_>>(), expected);
    }

    #[test]
    fn values_that_cannot_be_variables_are_refused() {
        check(
            &[("a.b", json!(1)), ("a", json!({"b": 2}))],
            true,
            Err("config a.b and /b in config a both map to the variable A_B"),
        );
        check(&[("a", json!("x".repeat(BYTES_MAX)))], true, Err("128 KiB"));
        check(&[("a", json!({"8080": 1}))], false, Err("valid name"));
        check(&[("a", json!("x\0y"))], true, Err("NUL byte"));
    }
}
