//! Takes targets to candidates and back. Before a candidate is written, the accepted stable configs of the targets are
//! stored on disk. They are the way back if the newest stable configs cannot be used, and after a restart.

use super::{BlockingTarget, Keeper};
use crate::board::TargetState;
use crate::replacement::WriteFailure;
use guardian_toolkit::follow::secrets::{first_withheld, not_stored, refill, withhold};
use guardian_toolkit::follow::{ConfigsByKey, Replica, ReplicaState};
use guardian_toolkit::output::note;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::spawn_blocking;

/// Stands for the candidates of an earlier process. No change request has this id.
const UNKNOWN_REQUEST: u64 = 0;

/// The file with the fallback: the configs of each target, by its path.
type StoredFallback = BTreeMap<String, Arc<ConfigsByKey>>;

impl Keeper {
    /// Gives the targets the content for `state`, which may have candidates. Rejects new candidates if that fails.
    /// Whatever happens, the content of a candidate that no longer runs is replaced.
    pub(super) async fn follow(
        &mut self,
        replica: &Replica,
        state: &ReplicaState,
    ) -> Result<(), BlockingTarget> {
        self.refill_fallback(replica);
        let patterns = || self.targets.iter().flat_map(|kept| &kept.target.patterns);
        let candidates = replica.running_for(|key| patterns().any(|pattern| pattern.matches(key)));

        let mut result = Ok(());
        if !candidates.is_empty() && !self.has_fallback() {
            result = self.store_fallback(replica).await;
        }
        if result.is_ok() {
            result = self.apply(state, replica.is_from_node()).await;
        }

        if let Err(BlockingTarget { at, reason, .. }) = &result {
            let reason = format!("{}: {reason}", self.targets[*at].target.path.display());
            if !self.written.is_subset(&candidates) {
                result = self.fall_back().await.and(result);
            }
            // This comes before the board learns of the update, so no reload happens in between.
            Replica::reject(&self.verdicts, &(&candidates - &self.written), &reason);
        } else {
            self.written = candidates;
        }

        if self.written.is_empty() && self.has_fallback() {
            self.targets.iter_mut().for_each(|kept| kept.fallback = None);
            self.folder.remove(&self.fallback_file());
        }
        result
    }

    /// Writes the stable content again if the previous process ended during a candidate.
    pub(super) async fn recover(&mut self) {
        let mut stored = match self.folder.read::<StoredFallback>(&self.fallback_file()) {
            Ok(Some((stored, _))) => stored,
            Ok(None) => return,
            Err(error) => return note(&format!("the stable content cannot be restored: {error}")),
        };
        for kept in &mut self.targets {
            kept.fallback = stored.remove(&kept.target.path.display().to_string());
        }
        self.written = [UNKNOWN_REQUEST].into();
        // After a failure, the next update tries again.
        if self.fall_back().await.is_ok() {
            // The last known good state may be older than this content, so it must not replace it.
            self.targets.iter_mut().for_each(|kept| kept.inspection.expected = None);
        }
    }

    /// Completes a fallback from disk with the secret values that a node has sent since.
    fn refill_fallback(&mut self, replica: &Replica) {
        let Some(stable) = replica.stable() else { return };
        let fallbacks = self.targets.iter_mut().filter_map(|kept| kept.fallback.as_mut());
        for configs in fallbacks.filter(|configs| first_withheld(configs).is_some()) {
            refill(Arc::make_mut(configs), &stable.configs);
        }
    }

    fn has_fallback(&self) -> bool {
        self.targets.iter().any(|kept| kept.fallback.is_some())
    }

    fn fallback_file(&self) -> String {
        let path = self.targets[0].target.path.as_os_str();
        format!("fallback.{:08x}", crc32fast::hash(path.as_encoded_bytes()))
    }

    async fn store_fallback(&mut self, replica: &Replica) -> Result<(), BlockingTarget> {
        if let Some(stable) = replica.stable() {
            // If the stable configs are rejected, the content that was accepted before is the fallback.
            let _ = self.apply(stable, replica.is_from_node()).await;
        }
        for (at, kept) in self.targets.iter().enumerate() {
            if let Some(key) = kept.applied.as_deref().and_then(first_withheld) {
                let reason = format!("the present content could not be restored: {}", not_stored(key));
                return Err(BlockingTarget { at, state: TargetState::Rejected, reason });
            }
        }
        let mut stored = StoredFallback::new();
        for kept in &mut self.targets {
            let configs = kept.fallback.insert(kept.applied.clone().unwrap_or_default());
            stored.insert(kept.target.path.display().to_string(), configs.clone());
        }
        if !self.stores_secrets {
            stored.values_mut().map(Arc::make_mut).for_each(withhold);
        }
        let is_partial = stored.values().any(|configs| first_withheld(configs).is_some());
        let folder = self.folder.clone();
        let name = self.fallback_file();
        let written =
            spawn_blocking(move || folder.write_configs(&name, &stored, Duration::ZERO, is_partial)).await;
        written.unwrap_or_else(|error| Err(error.into())).map_err(|error| {
            let reason = format!("the stable content cannot be stored: {error}");
            BlockingTarget { at: 0, state: TargetState::Rejected, reason }
        })
    }

    /// Writes the fallback. A target that had no content is removed.
    async fn fall_back(&mut self) -> Result<(), BlockingTarget> {
        for kept in self.targets.iter_mut().filter(|kept| kept.fallback.is_some()) {
            kept.applied.clone_from(&kept.fallback);
            kept.verified = false;
        }
        self.write_accepted().await.map_err(|WriteFailure { at, reason, .. }| {
            let reason = format!("the stable content cannot be restored: {reason}");
            BlockingTarget { at, state: TargetState::Rejected, reason }
        })?;
        self.written = BTreeSet::new();
        for kept in self.targets.iter_mut().filter(|kept| kept.fallback.is_some()) {
            kept.applied.take_if(|configs| configs.is_empty() && !kept.target.allow_empty);
            let version = kept.applied.as_ref().and_then(|configs| kept.target.version(configs));
            self.board.reverted(kept.index, kept.applied.clone(), version);
        }
        Ok(())
    }
}
