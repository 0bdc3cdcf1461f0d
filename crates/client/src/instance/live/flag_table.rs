//! The flags that run. Each is parsed at its first evaluation, and again only after it has changed.

use super::document::LiveDocument;
use super::running::RunningConfigs;
use super::values::ReasonsByKey;
use crate::instance::flag_use::EvaluationMark;
use arc_swap::{ArcSwap, Guard};
use flag_rules::Flag;
use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

/// A reader takes no lock, and writes to no memory that another thread reads.
#[derive(Default)]
pub(super) struct PublishedFlags(ArcSwap<FlagTable>);

#[derive(Default)]
pub(super) struct FlagTable {
    /// Also the configs that are no flags.
    pub(super) entries: HashMap<String, Arc<FlagEntry>, foldhash::fast::RandomState>,
    pub(super) withheld: ReasonsByKey,
}

pub(super) struct FlagEntry {
    pub(super) document: LiveDocument,
    rules: OnceLock<Option<Box<Flag>>>,
    /// Set at its first evaluation.
    pub(super) mark: OnceLock<EvaluationMark>,
}

impl PublishedFlags {
    pub(super) fn current(&self) -> Guard<Arc<FlagTable>> {
        self.0.load()
    }

    pub(super) fn publish(&self, running: &RunningConfigs) {
        let earlier = self.current();
        let entries = running.flags().into_iter().map(|(key, document)| {
            let known = earlier.entries.get(&key).filter(|entry| entry.document == document).cloned();
            (
                key,
                known.unwrap_or_else(|| {
                    Arc::new(FlagEntry { document, rules: OnceLock::new(), mark: OnceLock::new() })
                }),
            )
        });

        let table = FlagTable { entries: entries.collect(), withheld: running.values.withheld.clone() };
        self.0.store(Arc::new(table));
    }
}

impl FlagEntry {
    /// `None` if the document is no flag that this release knows.
    pub(super) fn rules(&self) -> Option<&Flag> {
        self.rules.get_or_init(|| Flag::parse(self.document.as_str()).ok().map(Box::new)).as_deref()
    }
}
