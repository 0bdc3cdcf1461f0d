//! How an offer differs from the previous one, as far as the counts of routes depend on it.

use super::ledger::ConfigOffer;
use super::routes::RunningChange;
use crate::flag::FLAG_SCHEMA;
use crate::snapshot::SnapshotState;
use guardian_api::{Document, SchemaRefBody};

impl ConfigOffer {
    pub(super) fn change_from(&self, earlier: &Self) -> RunningChange {
        // A candidate that becomes stable gets another revision, but keeps its document.
        let mut keys =
            if earlier.number == 0 { Vec::new() } else { self.configs.differing_keys(&earlier.configs) };
        keys.retain(|key| document(&self.configs, key) != document(&earlier.configs, key));
        let has_other_documents = !keys.is_empty();
        keys.retain(|key| self.configs.item(key).is_some_and(|item| is_flag(item.schema.as_ref())));

        let is_stable = |request: &u64| {
            let mut configs = earlier.stable.candidates().configs(*request);
            configs.all(|(key, put)| put.map(|put| &put.content) == document(&self.stable, key))
        };
        RunningChange {
            has_other_documents,
            flags: keys,
            candidates: self.candidates.iter().map(|request| (*request, self.flags_of(*request))).collect(),
            promoted: earlier.candidates.iter().copied().filter(is_stable).collect(),
        }
    }

    fn flags_of(&self, request: u64) -> Vec<String> {
        let configs = self.stable.candidates().configs(request);
        let flags = configs.filter(|(_, put)| put.is_some_and(|put| is_flag(put.meta.schema.as_ref())));
        flags.map(|(key, _)| key.to_owned()).collect()
    }
}

fn document<'s>(state: &'s SnapshotState, key: &str) -> Option<&'s Document> {
    state.item(key).map(|item| &item.content)
}

fn is_flag(schema: Option<&SchemaRefBody>) -> bool {
    schema.is_some_and(|schema| schema.name == FLAG_SCHEMA)
}
