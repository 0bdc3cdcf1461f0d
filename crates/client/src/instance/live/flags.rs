//! The flags that providers evaluate. Each is parsed at its first evaluation, and again only after it has changed.

use super::document::LiveDocument;
use super::running::RunningConfigs;
use super::values::ReasonsByKey;
use flag_rules::Flag;
use parking_lot::RwLock;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

/// A writer holds the lock only to swap the pointer.
#[derive(Default)]
pub(super) struct PublishedFlags(RwLock<Arc<FlagTable>>);

#[derive(Default)]
pub(super) struct FlagTable {
    /// Also the configs that are no flags.
    pub(super) entries: BTreeMap<String, Arc<FlagEntry>>,
    pub(super) withheld: ReasonsByKey,
}

pub(super) struct FlagEntry {
    pub(super) document: LiveDocument,
    rules: OnceLock<Option<Box<Flag>>>,
}

impl PublishedFlags {
    pub(super) fn current(&self) -> Arc<FlagTable> {
        self.0.read().clone()
    }

    pub(super) fn publish(&self, running: &RunningConfigs) {
        let earlier = self.current();
        let entries = running.flags().into_iter().map(|(key, document)| {
            let known = earlier.entries.get(&key).filter(|entry| entry.document == document).cloned();
            (key, known.unwrap_or_else(|| Arc::new(FlagEntry { document, rules: OnceLock::new() })))
        });

        let table = FlagTable { entries: entries.collect(), withheld: running.values.withheld.clone() };
        *self.0.write() = Arc::new(table);
    }
}

impl FlagEntry {
    /// `None` if the document is no flag that this release knows.
    pub(super) fn rules(&self) -> Option<&Flag> {
        self.rules.get_or_init(|| Flag::parse(self.document.as_str()).ok().map(Box::new)).as_deref()
    }
}
