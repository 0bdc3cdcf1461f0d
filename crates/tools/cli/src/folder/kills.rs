//! Keeps the kills of the server. A folder from before a kill looks like one that ends it, so only `flag on` does.

use super::files::DocumentFile;
use super::server::{ServerConfig, ServerConfigs};
use crate::flag::has_kill;
use crate::output::{compact, inert, note};
use guardian_client::api::{Document, LayerModeBody};
use std::collections::BTreeMap;

/// Puts the server's kills around the rules of the files, and says so.
pub fn keep_kills(environment: &str, files: &mut BTreeMap<String, DocumentFile>, configs: &ServerConfigs) {
    for (key, file) in files {
        let Some(effective) = configs.killed.get(key) else { continue };
        let own = configs.own.get(key).map(|stored| &stored.content).filter(|layer| has_kill(layer));
        let (killed, layer) = (compact(own.unwrap_or(effective).as_str()), compact(file.content.as_str()));
        let is_merged = file.mode == LayerModeBody::Merge;
        let documents = exact_json::parse(&killed).zip(exact_json::parse(&layer));
        let documents =
            documents.filter(|(_, layer)| own.is_some() || flag_rules::overrides_kill(layer, is_merged));
        if let Some(text) =
            documents.and_then(|(killed, layer)| flag_rules::with_kill_of(&killed, &layer, is_merged))
        {
            file.content = Document::from_checked(text.into()).with_secrets(file.content.secrets().to_vec());
            report(environment, key);
        }
    }
}

/// Whether `--prune` must leave the layer, and says so. A kill of an inherited flag makes a layer that no file has.
pub(super) fn keeps_layer(environment: &str, key: &str, stored: &ServerConfig) -> bool {
    let is_killed = has_kill(&stored.content);
    if is_killed {
        report(environment, key);
    }
    is_killed
}

fn report(environment: &str, key: &str) {
    note(&inert(&format!(
        "note: {environment}/{key} stays killed. To end the kill: guardian flag on {key} --env {environment}"
    )));
}
