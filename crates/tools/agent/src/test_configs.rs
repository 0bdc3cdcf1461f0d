//! Configs for tests.

use guardian_client::api::{Document, WatchPut};
use serde_json::json;

/// The config `key` with the revision as its document.
pub fn config(key: &str, revision: u64) -> WatchPut {
    let text = json!({"project": "p", "environment": "e", "key": key, "version": 1, "revision": revision,
        "schema": null, "message": "", "created_at": "", "updated_at": "", "updated_by": "", "content": null});
    let mut put: WatchPut = serde_json::from_str(&text.to_string()).expect("a config");
    put.content = Document::from_value(&revision).expect("a number");
    put
}
