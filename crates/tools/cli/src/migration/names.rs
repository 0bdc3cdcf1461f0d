//! Converts names of other systems to config keys.

use crate::folder::texts::KEY_MARKS;
use crate::output::{inert, note};
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeMap;

/// The keys of an import, with the original names.
#[derive(Debug, Default)]
pub struct Names {
    /// The original names by environment and key.
    names: BTreeMap<(String, String), String>,
}

impl Names {
    /// The key for `rest`, the name without its prefix. Fails if another name maps to the same key.
    pub fn key(&mut self, environment: &str, name: &str, rest: &str) -> Result<String> {
        let key = key(rest);
        if key.is_empty() {
            return Err(Failure::usage(format!("{name:?} has no letter or digit for a key")));
        }
        match self.names.insert((environment.to_owned(), key.clone()), name.to_owned()) {
            None => Ok(key),
            Some(other) => {
                let clash = format!("{other:?} and {name:?} would both be the config {environment}/{key}");
                Err(Failure::usage(clash)
                    .advise("rename one of them, or import them separately with --strip-prefix"))
            }
        }
    }

    /// Prints the names that differ from their keys by more than the prefix.
    pub fn print(&self, prefix: &str) {
        for ((environment, key), name) in &self.names {
            if name.strip_prefix(prefix) != Some(key) {
                note(&inert(&format!("{name} becomes {environment}/{key}")));
            }
        }
    }
}

/// Converts a name to a valid key. Characters that are not allowed become hyphens. Each part between slashes is then
/// trimmed to begin and end with a letter or digit.
fn key(name: &str) -> String {
    let part = |part: &str| {
        let part: String = part
            .chars()
            .map(|c| if c.is_ascii_alphanumeric() || KEY_MARKS.contains(c) { c } else { '-' })
            .collect();
        part.trim_matches(|c| KEY_MARKS.contains(c)).to_owned()
    };
    let parts: Vec<String> = name.split('/').map(part).filter(|part| !part.is_empty()).collect();
    parts.join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_become_the_nearest_keys() {
        for (name, expected) in [
            ("web/limits.v1", "web/limits.v1"),
            ("/app//web page/", "app/web-page"),
            (".hidden/_x_", "hidden/x"),
            ("größe", "gr--e"),
            ("///", ""),
        ] {
            assert_eq!(key(name), expected, "{name}");
        }
    }

    #[test]
    fn two_names_with_one_key_are_refused() {
        let mut names = Names::default();
        names.key("e", "/a b", "/a b").expect("the first");
        names.key("f", "/a b", "/a b").expect("another environment");
        let clash = names.key("e", "a-b", "a-b").expect_err("the same key");
        assert!(clash.message().contains("\"/a b\" and \"a-b\""), "{}", clash.message());
    }
}
