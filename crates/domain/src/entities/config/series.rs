//! The numbers of new versions. They are consecutive, except that after a restore they jump above all earlier numbers,
//! and that a new config starts above the versions that were purged in its environment.

use crate::State;
use crate::{ConfigId, NumberGaps, Version};

impl State {
    /// The version numbers that a live or deleted config skips.
    pub fn version_gaps(&self, id: &ConfigId) -> NumberGaps {
        self.versions(id).1
    }

    /// The config's gaps after `version` is written: the existing gaps, plus a new one if `version` skips numbers.
    pub(crate) fn gaps_before(&self, id: &ConfigId, version: Version) -> NumberGaps {
        let (last, gaps) = self.versions(id);
        gaps.continued(last.0, version.0)
    }

    /// The number after `last` in a series of versions. The first version after a restore is at least the revision of
    /// the restore. No client can have seen that number: the restore's revision is above all earlier revisions, and a
    /// version is never greater than the revision that created it.
    pub(crate) fn next_number(&self, last: u64) -> u64 {
        (last + 1).max(self.header.gaps.resumed_at())
    }

    /// The last version of a config, and the numbers that it skips.
    fn versions(&self, id: &ConfigId) -> (Version, NumberGaps) {
        if let Some(config) = self.config(id) {
            return (config.version, config.gaps.clone());
        }
        self.retired_config(id).map_or_default(|retired| (retired.version, retired.gaps))
    }
}
