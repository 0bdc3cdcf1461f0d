//! Warns when a value is sealed at a place where readers have seen plaintext. Backups keep that too.

use super::{is_within, mask, places};
use crate::optional_read::unless_refused;
use crate::output::note;
use futures_util::StreamExt as _;
use guardian_client::EnvironmentClient;
use guardian_client::api::{Document, HistoryVersion, operations};
use guardian_toolkit::document::{self, leaves};
use guardian_toolkit::failure::Result;

/// Maximum number of earlier versions that are read.
pub const VERSIONS_MAX: usize = 20;
/// What an earlier version shows for its plaintext to a caller who may not read secrets.
pub const WITHHELD: &str = r#""guardian:secret:v1:withheld""#;

/// Checks the pointers that this version has sealed.
pub async fn check_written(environment: &EnvironmentClient, key: &str, version: u64) {
    // The response of the write also lists inherited secrets.
    if version > 1
        && let Ok(Some(layer)) = layer(environment, key, version).await
    {
        check(environment, key, version - 1, layer.secrets().to_vec()).await;
    }
}

/// Checks the pointers that the next version will seal.
pub async fn check_planned(environment: &EnvironmentClient, key: &str, pointers: Vec<String>) {
    if let Some(Ok(newest)) = environment.history(key).next().await {
        check(environment, key, newest.version, pointers).await;
    }
}

/// Checks whether the version of a rollback is from before its values were sealed.
pub async fn check_restored(environment: &EnvironmentClient, key: &str, version: u64) {
    let Ok(config) = environment.config(key).await else { return };
    let secrets = config.content.secrets();
    if !secrets.is_empty()
        && let Ok(Some(layer)) = layer(environment, key, version).await
    {
        let exposed = places(secrets.iter().filter(|pointer| has_plaintext(&layer, pointer)));
        if !exposed.is_empty() {
            note(&format!(
                "warning: {key}: version {version} has {exposed} in plaintext, so every reader could see this \
                 value. Rotate it."
            ));
        }
    }
}

/// Goes back from `newest`, until each pointer was seen sealed or in plaintext.
async fn check(environment: &EnvironmentClient, key: &str, newest: u64, mut pointers: Vec<String>) {
    let mut exposed = Vec::new();
    for version in (1..=newest).rev().take(VERSIONS_MAX) {
        if pointers.is_empty() {
            break;
        }
        let Ok(Some(layer)) = layer(environment, key, version).await else { continue };
        exposed.extend(pointers.extract_if(.., |pointer| has_plaintext(&layer, pointer)));
        pointers.retain(|pointer| !layer.secrets().iter().any(|sealed| is_within(pointer, sealed)));
    }
    warn(key, &exposed);
}

/// The own layer of a version; `None` if it is pruned, or the caller may not read it.
pub async fn layer(environment: &EnvironmentClient, key: &str, version: u64) -> Result<Option<Document>> {
    let call = environment.request(operations::get_config_version(key, version));
    Ok(unless_refused(call.json::<HistoryVersion>().await)?.and_then(|version| version.content))
}

/// Whether the document has something at the pointer that is neither ciphertext nor a placeholder.
pub fn has_plaintext(document: &Document, pointer: &str) -> bool {
    let found = document::at(document, pointer).map_or_default(|value| leaves(&value, true));
    found.iter().any(|leaf| {
        leaf.json == WITHHELD
            || !leaf.is_null()
                && !mask::is_ciphertext(&leaf.json)
                && !exact_json::is_placeholder(&leaf.plain())
    })
}

/// Prints the warning, if there are pointers.
pub fn warn(config: &str, pointers: &[String]) {
    if !pointers.is_empty() {
        note(&format!(
            "warning: {config}: the earlier plaintext of {} stays in backups, and every reader could see it. If \
             it is still valid, rotate it.",
            places(pointers)
        ));
    }
}
