//! Properties of an operation that follow from its method and path: whether it changes something, and whether
//! a retry is safe.

use guardian_api::operations;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::Method;

const BASE: &str = "/api/v1";
const OFREP_BASE: &str = "/compat/ofrep";
/// The characters that are encoded in a segment of a path: all but the unreserved ones (RFC 3986, section
/// 2.3). A `/` in a key is encoded.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// The path of an operation below `/api/v1`.
pub(crate) fn path(segments: &[&str]) -> String {
    below(BASE, segments)
}

/// The declared path of an operation, with the values in place of its parameters.
pub(crate) fn filled<'a>(path: &'a str, mut values: impl Iterator<Item = &'a str>) -> String {
    let segments: Vec<&str> = path
        .split('/')
        .skip(1)
        .map(|segment| if segment.starts_with('{') { values.next() } else { Some(segment) })
        .map(|segment| segment.expect("a declaration compiles only with an argument for each parameter"))
        .collect();
    below("", &segments)
}

/// The path that evaluates a feature flag.
pub(crate) fn evaluation_path(project: &str, environment: &str, key: &str) -> String {
    below(OFREP_BASE, &[project, environment, "ofrep", "v1", "evaluate", "flags", key])
}

/// Whether the path belongs to OFREP, which only reads, and has its own error bodies.
pub(crate) fn is_evaluation(path: &str) -> bool {
    path.starts_with(OFREP_BASE)
}

fn below(base: &str, segments: &[&str]) -> String {
    let mut path = base.to_owned();
    for segment in segments {
        path.push('/');
        path.extend(utf8_percent_encode(segment, ENCODED));
    }
    path
}

/// Whether the request changes something.
pub(crate) fn is_change(method: &Method, path: &str) -> bool {
    !method.is_safe() && !is_evaluation(path)
}

/// Whether the operation at a path accepts an `Idempotency-Key`. The path may have a query.
pub(crate) fn accepts_idempotency_key(method: &Method, path: &str) -> bool {
    let path = path.split('?').next().unwrap_or_default();
    let mut changes = operations::all().filter(|declared| declared.takes_idempotency_key());
    changes.any(|declared| declared.method.as_str() == method && declared.has_path(path))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;
    use yaml_serde::Value;

    /// Every operation in `openapi.yaml`, and whether it accepts the header `Idempotency-Key`.
    fn operations() -> Vec<(Method, String, bool)> {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../openapi.yaml");
        let text = std::fs::read_to_string(file).expect("openapi.yaml can be read");
        let contract: Value = yaml_serde::from_str(&text).expect("openapi.yaml is YAML");
        let mut found = Vec::new();
        for (path, operations) in contract["paths"].as_mapping().expect("paths") {
            for (method, operation) in operations.as_mapping().expect("operations") {
                let method = method.as_str().expect("a method").to_uppercase();
                let Ok(method) = Method::from_bytes(method.as_bytes()) else { continue };
                let header = "#/components/parameters/IdempotencyKeyHeader";
                let parameters = operation["parameters"].as_sequence();
                let takes =
                    parameters.is_some_and(|all| all.iter().any(|parameter| parameter["$ref"] == header));
                found.push((method, path.as_str().expect("a path").to_owned(), takes));
            }
        }
        found
    }

    #[test]
    fn idempotency_keys_are_sent_where_the_contract_allows_them() {
        let operations = operations();
        assert!(operations.iter().filter(|(_, _, takes)| *takes).count() > 10, "the contract has the header");
        for (method, path, takes) in operations {
            assert_eq!(accepts_idempotency_key(&method, &path), takes, "{method} {path}");
        }
    }

    #[test]
    fn names_are_encoded_as_one_segment() {
        assert_eq!(filled("/a/{b}/c/{d}", ["{d}", "x/y"].into_iter()), "/a/%7Bd%7D/c/x%2Fy");
        assert_eq!(path(&["projects", "a/b c"]), "/api/v1/projects/a%2Fb%20c");
        assert_eq!(path(&["projects", "größe~1.x-y_z"]), "/api/v1/projects/gr%C3%B6%C3%9Fe~1.x-y_z");
    }
}
