//! Every request body has a constructor. Without one, a new field would break each program that builds the body.

use crate::sources::rust_files;
use std::path::PathBuf;

/// The request bodies without a constructor. A request is a struct that refuses unknown fields, and is no line of an
/// export.
fn without_constructor(files: &[(PathBuf, String)]) -> Vec<&str> {
    let constructors = files.iter().find(|(path, _)| path.ends_with("constructors.rs"));
    let (_, constructors) = constructors.expect("the crate has constructors");
    let items = files.iter().flat_map(|(_, text)| text.split("\n#[serde(deny_unknown_fields)]\n").skip(1));
    let structs = items
        .filter_map(|rest| rest.lines().find(|line| !line.starts_with("#["))?.strip_prefix("pub struct "));
    let names = structs.filter_map(|rest| rest.split(' ').next()).filter(|name| !name.ends_with("Line"));
    let has_one = |name: &str| {
        constructors.contains(&format!("    {name}(")) || constructors.contains(&format!("impl {name} {{"))
    };
    names.filter(|name| !has_one(name)).collect()
}

#[test]
fn every_request_body_has_a_constructor() {
    let mut files = rust_files("crates/api/src");
    assert_eq!(without_constructor(&files), Vec::<&str>::new());
    files.push((
        "new.rs".into(),
        "\n#[serde(deny_unknown_fields)]\n#[serde(default)]\npub struct NewFlag {}".to_owned(),
    ));
    assert_eq!(without_constructor(&files), ["NewFlag"], "the check can fail");
}
