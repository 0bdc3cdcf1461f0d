//! Selects a part of a document by its JSON Pointer (RFC 6901). The text of the part is unchanged.

use guardian_client::api::Document;
use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// The value at a pointer; `None` if there is none. The empty pointer is the whole document.
pub fn at(document: &Document, pointer: &str) -> Option<Document> {
    let mut text = document.as_str();
    let names = match pointer.strip_prefix('/') {
        Some(rest) => rest.split('/').collect(),
        None if pointer.is_empty() => Vec::new(),
        None => return None,
    };
    for name in names {
        text = child(text, &name.replace("~1", "/").replace("~0", "~"))?;
    }
    Document::new(text).ok()
}

fn child<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    if let Ok(items) = serde_json::from_str::<Vec<&RawValue>>(text) {
        return items.get(name.parse::<usize>().ok()?).map(|item| item.get());
    }
    let members: BTreeMap<String, &RawValue> = serde_json::from_str(text).ok()?;
    members.get(name).map(|member| member.get())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_has_the_text_of_the_document() {
        let document = Document::new(r#"{"a/b": [1.10, {"~": null}], "": 2}"#).expect("JSON");
        for (pointer, expected) in [
            ("", Some(document.as_str())),
            ("/a~1b/0", Some("1.10")),
            ("/a~1b/1/~0", Some("null")),
            ("/", Some("2")),
            ("/a", None),
            ("/a~1b/2", None),
            ("a", None),
        ] {
            assert_eq!(at(&document, pointer).as_ref().map(Document::as_str), expected, "{pointer}");
        }
    }
}
