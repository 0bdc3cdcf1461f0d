//! Reads the usual query, in which nothing is escaped, without decoding or copying it. An operation has several groups of
//! parameters, and each reads the query. Escapes, lists and all errors are left to the general parser.

use serde::de::DeserializeOwned;
use serde::de::value::{Error, MapDeserializer};

/// The names and values; `None` if the query needs decoding.
pub(super) fn pairs(query: &str) -> Option<impl Iterator<Item = (&str, &str)>> {
    let is_plain = !query.bytes().any(|byte| matches!(byte, b'%' | b'+'));
    let pairs = query.split('&').filter(|pair| !pair.is_empty());
    is_plain.then(|| pairs.map(|pair| pair.split_once('=').unwrap_or((pair, ""))))
}

/// A group of parameters; `None` if the general parser must decide.
pub(super) fn group<T: DeserializeOwned>(query: &str) -> Option<T> {
    T::deserialize(MapDeserializer::<_, Error>::new(pairs(query)?)).ok()
}

#[cfg(test)]
mod tests {
    use super::{group, pairs};
    use serde::Deserialize;

    #[derive(Debug, Default, Deserialize, PartialEq)]
    #[serde(default)]
    struct SampleQuery {
        a: String,
        b: Option<String>,
        c: Vec<String>,
        d: u8,
    }

    #[test]
    fn a_query_is_read_as_the_general_parser_reads_it() {
        let parts =
            ["", "=", "a", "a=", "a=1=2", "a=x+y", "%61=1", "a=%31", "b=", "b=1", "c=1", "d=1", "e=a"];
        for query in parts.iter().flat_map(|first| parts.map(|second| format!("{first}&{second}"))) {
            if let Some(found) = group::<SampleQuery>(&query) {
                assert_eq!(serde_html_form::from_str(&query).ok(), Some(found), "{query}");
            }
            if let Some(found) = pairs(&query) {
                let found: Vec<_> = found.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
                assert_eq!(serde_html_form::from_str(&query).ok(), Some(found), "{query}");
            }
        }
        assert_eq!(group::<SampleQuery>("e=1&a=2").expect("a plain query").a, "2");
    }
}
