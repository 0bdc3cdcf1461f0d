//! Chooses the configs of a start that got none in time: the stale ones of a node, or those of the cache.

use super::ConfigSource;
use super::cache_file::CachedConfigs;
use super::running::RunningConfigs;
use super::values::DocumentSet;
use crate::{Error, InstanceOptions, Selection, SnapshotState, StaleConfigs};
use std::time::Duration;

pub(super) struct OutageStart {
    pub(super) waited: Duration,
    pub(super) stale: Result<StaleConfigs, Error>,
    pub(super) cached: Result<CachedConfigs, String>,
}

impl OutageStart {
    /// Takes the cache only if it is newer, and warns in either case.
    pub(super) fn choose(
        self,
        options: InstanceOptions,
        selection: Selection,
    ) -> Result<(RunningConfigs, ConfigSource), Error> {
        let delay = format!("no configs have arrived from Guardian within {:?}", self.waited);
        let cached_revision = self.cached.as_ref().map_or(0, CachedConfigs::newest_revision);

        let cause = match self.stale {
            Ok(stale) if stale.revision >= cached_revision => {
                let StaleConfigs { node, revision, .. } = &stale;
                options.notify(&format!(
                    "{delay}, so the application starts with the stale configs of {node} at revision {revision}"
                ));
                let configs = SnapshotState::of_stale(stale);
                let mut running = RunningConfigs::new(options, selection, DocumentSet::of(&configs));
                running.fallbacks = self.cached.map_or_default(|cached| cached.fallbacks());
                running.note_state(&configs);
                running.left_out = running.values.withheld.clone();
                return Ok((running, ConfigSource::Stale));
            }
            Ok(stale) => format!("{delay} ({} has only revision {})", stale.node, stale.revision),
            Err(failures) => format!("{delay} ({failures})"),
        };

        let cached = self.cached.map_err(|fault| Error::NotStarted(format!("{cause}, and {fault}")))?;
        options.notify(&format!("{cause}, so the application starts from the cache"));
        let mut running = RunningConfigs::new(options, selection, cached.documents());
        running.values.withheld = cached.withheld();
        running.left_out = cached.withheld();
        running.fallbacks = cached.fallbacks();
        Ok((running, ConfigSource::Cache))
    }
}
