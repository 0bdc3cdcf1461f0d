//! The conflicts of a promotion.

use crate::error::{Error, PromotionConflict, PromotionConflicts};
use domain::ConfigId;
use exact_json::MergeConflict;

/// The rule of a flag. Parts of two rules make no rule, so it is merged as one value.
pub(super) const TARGETING: &str = "/targeting";
/// Maximum number of conflicts that a refusal lists. The total counts all conflicts.
const CONFLICTS_LISTED_MAX: usize = 100;
/// Maximum size of a value that a refusal quotes, in bytes.
const VALUE_BYTES_MAX: usize = 1024;

#[derive(Debug, Default)]
pub(super) struct ConflictList {
    total: u64,
    conflicts: Vec<PromotionConflict>,
}

impl ConflictList {
    /// Adds conflicting values of a config.
    pub(super) fn add(&mut self, id: &ConfigId, conflicts: Vec<MergeConflict>) {
        self.total += conflicts.len() as u64;
        let short = |text: Option<String>| text.filter(|text| text.len() <= VALUE_BYTES_MAX);
        let conflict = |MergeConflict { pointer, theirs, ours, .. }| PromotionConflict {
            key: id.key.clone(),
            pointer,
            from: short(theirs),
            to: short(ours),
            killed_in: Vec::new(),
        };
        let room = CONFLICTS_LISTED_MAX - self.conflicts.len();
        self.conflicts.extend(conflicts.into_iter().take(room).map(conflict));
    }

    /// Adds a config whose layers cannot be merged.
    pub(super) fn add_layer(&mut self, id: &ConfigId) {
        self.add(id, vec![MergeConflict { pointer: String::new(), base: None, theirs: None, ours: None }]);
    }

    /// Notes at the conflicts over a flag's targeting that this environment has killed the flag.
    pub(super) fn note_kill(&mut self, id: &ConfigId) {
        for conflict in &mut self.conflicts {
            if conflict.key == id.key && domain::is_within(TARGETING, &conflict.pointer) {
                conflict.killed_in.push(id.environment.clone());
            }
        }
    }

    /// Fails if there are conflicts.
    pub(super) fn finish(self) -> Result<(), Error> {
        let Self { total, conflicts } = self;
        if total == 0 {
            Ok(())
        } else {
            Err(Error::PromotionConflicts(PromotionConflicts { total, conflicts }))
        }
    }
}
