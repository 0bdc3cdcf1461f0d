//! Patterns that select configs: a key, or a prefix followed by a star.

use crate::failure::{Failure, Result};
use guardian_client::Selection;
use std::fmt;

/// Maximum number of keys and prefixes of a watch.
const FILTERS_MAX: usize = 100;

/// A pattern of config keys.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Pattern {
    /// The config with this key.
    Key(String),
    /// The configs whose keys begin with this prefix.
    Prefix(String),
}

impl Pattern {
    /// Reads `KEY` or `PREFIX*`.
    pub fn parse(text: &str) -> Self {
        match text.strip_suffix('*') {
            Some(prefix) => Self::Prefix(prefix.to_owned()),
            None => Self::Key(text.to_owned()),
        }
    }

    /// Whether the pattern selects this key.
    pub fn matches(&self, key: &str) -> bool {
        match self {
            Self::Key(own) => own == key,
            Self::Prefix(prefix) => key.starts_with(prefix),
        }
    }

    /// Whether a key can match both patterns.
    pub fn overlaps(&self, other: &Self) -> bool {
        let (Self::Key(own) | Self::Prefix(own)) = self;
        let (Self::Key(text) | Self::Prefix(text)) = other;
        self.matches(text) || other.matches(own)
    }
}

impl fmt::Display for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Key(key) => f.write_str(key),
            Self::Prefix(prefix) => write!(f, "{prefix}*"),
        }
    }
}

/// Builds a watch selection that covers all these patterns.
pub fn selection<'a>(patterns: impl IntoIterator<Item = &'a Pattern>) -> Result<Selection> {
    let patterns: Vec<&Pattern> = patterns.into_iter().collect();
    let covered = |pattern: &Pattern| {
        patterns.iter().any(|other| match (other, pattern) {
            (Pattern::Prefix(prefix), Pattern::Key(key)) => key.starts_with(prefix),
            (Pattern::Prefix(prefix), Pattern::Prefix(own)) => own != prefix && own.starts_with(prefix),
            (Pattern::Key(_), _) => false,
        })
    };
    let mut keys = Vec::new();
    let mut prefixes = Vec::new();
    for pattern in patterns.iter().filter(|pattern| !covered(pattern)) {
        match pattern {
            Pattern::Prefix(prefix) if prefix.is_empty() => return Ok(Selection::all()),
            Pattern::Prefix(prefix) => prefixes.push(prefix.clone()),
            Pattern::Key(key) => keys.push(key.clone()),
        }
    }
    for names in [&mut keys, &mut prefixes] {
        names.sort_unstable();
        names.dedup();
    }
    let count = keys.len() + prefixes.len();
    if count > FILTERS_MAX {
        let many = format!(
            "{count} keys and prefixes are followed in one environment; at most {FILTERS_MAX} are possible"
        );
        return Err(Failure::usage(many).advise("use a prefix for several keys"));
    }
    Ok(Selection { keys, prefixes })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(patterns: &[&str], keys: &[&str], prefixes: &[&str]) {
        let parsed: Vec<Pattern> = patterns.iter().map(|text| Pattern::parse(text)).collect();
        let selection = selection(&parsed).expect("few patterns");
        assert_eq!((selection.keys, selection.prefixes), (texts(keys), texts(prefixes)), "{patterns:?}");
    }

    fn texts(names: &[&str]) -> Vec<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    #[test]
    fn a_watch_names_each_config_once() {
        check(&["web", "db*", "web"], &["web"], &["db"]);
        check(&["web", "web.*", "web.a", "we*"], &[], &["we"]);
        check(&["web", "*", "a*"], &[], &[]);
    }

    #[test]
    fn too_many_patterns_are_refused() {
        let patterns: Vec<Pattern> = (0..=FILTERS_MAX).map(|at| Pattern::Key(format!("k{at}"))).collect();
        assert!(selection(&patterns).expect_err("one too many").message().contains("at most 100"));
    }
}
