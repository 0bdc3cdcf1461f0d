//! Keeps secret values out of state folders and of reasons.
//!
//! In a copy on disk, a config with secret values is *withheld*: it has its metadata, but no document. It thus still
//! exists for the rules that remove and retain configs. Whatever passes documents to an application must refuse it.

use super::ConfigsByKey;
use guardian_client::api::{Document, WatchPut};
use std::sync::Arc;

/// Ends a reason whose details are left out, because they may quote a secret value.
pub const DETAILS_WITHHELD: &str = "(details_withheld)";
/// The only secret pointer of a withheld config. No server sends it, because it is not a JSON pointer.
const WITHHELD: &str = "withheld";

/// Whether a config has secret values, or is withheld.
pub fn has_secrets(config: &WatchPut) -> bool {
    !config.content.secrets().is_empty()
}

pub fn is_withheld(config: &WatchPut) -> bool {
    config.content.secrets() == [WITHHELD]
}

/// The key of the first config that is withheld.
pub fn first_withheld(configs: &ConfigsByKey) -> Option<&str> {
    configs.iter().find(|(_, config)| is_withheld(config)).map(|(key, _)| key.as_str())
}

/// Removes the documents that have secret values.
pub fn withhold(configs: &mut ConfigsByKey) {
    for config in configs.values_mut().filter(|config| has_secrets(config)) {
        Arc::make_mut(config).content =
            Document::from_checked("null".into()).with_secrets(vec![WITHHELD.to_owned()]);
    }
}

/// Gives withheld configs their documents again, if `known` has the same versions.
pub fn refill(configs: &mut ConfigsByKey, known: &ConfigsByKey) {
    for (key, config) in configs.iter_mut().filter(|(_, config)| is_withheld(config)) {
        if let Some(same) = known.get(key).filter(|known| known.meta == config.meta) {
            *config = same.clone();
        }
    }
}

/// Why a withheld config cannot be used.
pub fn not_stored(key: &str) -> String {
    format!("{key} has secret values, which only a node can supply (secrets_not_stored)")
}
