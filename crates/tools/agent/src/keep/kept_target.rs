//! One target of a keeper: the configs of its accepted content, and whether the disk is known to have that content.

use crate::inspection::Inspection;
use crate::replacement::TargetWrite;
use crate::target::AgentTarget;
use futures_util::FutureExt as _;
use futures_util::future::select_all;
use guardian_toolkit::follow::{ConfigsByKey, ReplicaState};
use std::future::pending;
use std::sync::Arc;
use tokio::task::spawn_blocking;

/// A target, and what its keeper knows about its content.
pub struct KeptTarget {
    pub(super) target: Arc<AgentTarget>,
    /// The target's index on the board.
    pub(super) index: usize,
    /// The configs of the last accepted content.
    pub(super) applied: Option<Arc<ConfigsByKey>>,
    /// While the targets may have candidates: the stable configs that were accepted before. Empty if there were none.
    pub(super) fallback: Option<Arc<ConfigsByKey>>,
    /// Whether this process has checked that the content on disk matches the configs.
    pub(super) verified: bool,
    pub(super) inspection: Inspection,
}

impl KeptTarget {
    /// `applied` has the configs that the previous run wrote.
    pub fn new(target: Arc<AgentTarget>, index: usize, applied: Option<Arc<ConfigsByKey>>) -> Self {
        Self { target, index, applied, fallback: None, verified: false, inspection: Inspection::default() }
    }

    /// The target's configs in a state. Equal configs keep their `Arc`, because changes are detected by its address.
    pub(super) fn select(&self, state: &ReplicaState) -> Arc<ConfigsByKey> {
        let configs = state.select(&self.target.patterns);
        self.applied.clone().filter(|applied| **applied == configs).unwrap_or_else(|| Arc::new(configs))
    }

    /// Why the target must wait for an unreadable config. It goes on with an earlier document. A tree also goes on
    /// without one, unless that could remove a file.
    pub(super) fn blocking_error(
        &self,
        state: &ReplicaState,
        configs: &ConfigsByKey,
        changes: bool,
    ) -> Option<String> {
        let may_lack = |key: &str| {
            let is_known = self.applied.is_some() || !self.target.exists();
            self.target.is_tree() && is_known && !configs.is_empty() && !configs.contains_key(key)
        };
        let needs_all = changes && self.target.is_all_or_nothing();
        let mut errors = state.unreadable_among(&self.target.patterns);
        let error =
            errors.find(|error| needs_all || !(state.has_document(&error.key) || may_lack(&error.key)))?;
        Some(error.detail.clone())
    }

    pub(super) fn is_made_from(&self, configs: &Arc<ConfigsByKey>) -> bool {
        self.applied.as_ref().is_some_and(|applied| Arc::ptr_eq(applied, configs))
    }

    /// Whether the target is known to have the content for these configs.
    pub(super) fn has(&self, configs: &Arc<ConfigsByKey>) -> bool {
        self.verified && self.is_made_from(configs)
    }

    pub(super) async fn is_on_disk(&self, configs: &Arc<ConfigsByKey>) -> bool {
        let target = self.target.clone();
        let configs = configs.clone();
        let compare = move || {
            target.content(&configs, None).is_ok_and(|content| content.is_at(&target.path, target.attributes))
        };
        spawn_blocking(compare).await.unwrap_or_default()
    }

    pub(super) fn write(&self, configs: &Arc<ConfigsByKey>, is_checked: bool) -> TargetWrite {
        let previous = self.applied.clone().filter(|_| self.verified).zip(self.inspection.expected);
        TargetWrite { target: self.target.clone(), configs: configs.clone(), is_checked, previous }
    }
}

/// Waits until a target differs from its accepted content.
pub(super) async fn difference(targets: &mut [KeptTarget]) {
    let mut waits = Vec::new();
    for kept in targets.iter_mut().filter(|kept| kept.applied.is_some()) {
        waits.push(kept.inspection.difference(&kept.target).boxed());
    }
    if waits.is_empty() {
        return pending().await;
    }
    select_all(waits).await;
}
