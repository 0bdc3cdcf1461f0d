//! The body of a read that found something.

use super::key_name::KvName;
use super::query::{KvForm, KvQuery};
use crate::wire::{JSON, TEXT, response};
use application::Error;
use application::drop_in::{KeySelection, ProjectReading, SELECTED_BYTES_MAX, SelectedKey};
use axum::response::Response;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use domain::Content;
use drop_in::{DropInCall, DropInError, LIGHT_BYTES_PER_BYTE};
use http::StatusCode;
use serde::Serialize;
use std::borrow::Cow;

/// The most that an indented entry needs besides its key and its value, in bytes.
const ENTRY_BYTES: usize = 192;

/// An entry as Consul writes it.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct KvEntry {
    lock_index: u64,
    key: String,
    flags: u64,
    /// In Base64; `None` if it is empty.
    value: Option<String>,
    /// The same as `modify_index`: the state does not have the revision that created a config.
    create_index: u64,
    modify_index: u64,
}

/// The response for a selection that has keys, without Consul's headers.
pub(super) async fn found(
    call: &DropInCall<'_>,
    reading: &ProjectReading<'_>,
    selection: KeySelection,
    name: &KvName,
    query: &KvQuery,
) -> Result<Response, DropInError> {
    let name = name.clone();
    let form = query.form.clone();
    let is_pretty = query.is_pretty;

    // The estimate includes the growth by Base64, which makes four bytes of every three.
    let per_key = ENTRY_BYTES + name.spelling.escape_default().count();
    let mut bytes: usize =
        selection.keys().iter().map(|selected| per_key + selected.key.as_str().len()).sum();
    let has_values = !matches!(form, KvForm::Keys { .. });
    if has_values {
        bytes += selection.bytes.min(SELECTED_BYTES_MAX) / 3 * 4;
    }
    call.host.reserve(bytes).await?;

    let configs = if has_values { reading.documents(&selection).await? } else { Vec::new() };
    let media_type = if matches!(form, KvForm::Raw) { TEXT } else { JSON };
    let build = move || {
        let keys = selection.keys();
        let mut documents = configs.iter().filter_map(|config| {
            let at = keys.binary_search_by(|selected| selected.key.cmp(&config.id.key)).ok()?;
            Some((&keys[at], config.content.as_ref()?))
        });
        match form {
            KvForm::Raw => Ok(documents.next().map_or_default(|(_, document)| value(document).into_owned())),
            KvForm::Keys { separator } => json(&listed(keys, &name, &separator), is_pretty),
            KvForm::Entry | KvForm::Entries => {
                let entries = documents.map(|(selected, document)| entry(selected, document, &name));
                json(&entries.collect::<Vec<_>>(), is_pretty)
            }
        }
    };

    let body = call
        .work(bytes / LIGHT_BYTES_PER_BYTE, build)
        .await?
        .map_err(|error| Error::Internal(error.into()))?;
    Ok(response(StatusCode::OK, media_type, body))
}

/// The text of a string, and the JSON of any other document.
fn value(document: &Content) -> Cow<'_, str> {
    let json = document.as_str();
    let text = json.starts_with('"').then(|| serde_json::from_str(json).ok()).flatten();
    text.map_or(Cow::Borrowed(json), Cow::Owned)
}

fn entry(selected: &SelectedKey, document: &Content, name: &KvName) -> KvEntry {
    let value = value(document);
    KvEntry {
        lock_index: 0,
        key: name.spelled(&selected.key),
        flags: 0,
        value: (!value.is_empty()).then(|| BASE64_STANDARD.encode(value.as_bytes())),
        create_index: selected.revision.0,
        modify_index: selected.revision.0,
    }
}

/// The keys, each up to the end of the first separator after the prefix.
fn listed(keys: &[SelectedKey], name: &KvName, separator: &str) -> Vec<String> {
    let cut = |selected: &SelectedKey| {
        let mut key = name.spelled(&selected.key);
        let rest = key.get(name.asked_bytes..).filter(|_| !separator.is_empty());
        if let Some(at) = rest.and_then(|rest| rest.find(separator)) {
            key.truncate(name.asked_bytes + at + separator.len());
        }
        key
    };
    let mut keys: Vec<String> = keys.iter().map(cut).collect();
    keys.dedup();
    keys
}

fn json(body: &impl Serialize, is_pretty: bool) -> serde_json::Result<String> {
    if is_pretty { serde_json::to_string_pretty(body) } else { serde_json::to_string(body) }
}
