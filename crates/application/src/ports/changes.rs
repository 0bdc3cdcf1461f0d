//! Reads changes to configs: the changes after a position, and a signal for new ones.
//!
//! Watchers have no queue. Each watcher keeps its position and continues from there, no matter how long it was
//! disconnected.

use async_trait::async_trait;
use domain::{ConfigId, ConfigRevision, EnvironmentId, KeyFilter, Revision, Version};
use std::fmt;
use std::sync::Arc;

/// Maximum number of changes that one read returns.
pub const CHANGES_READ_MAX: usize = 64;
/// A read stops once the documents of the returned changes exceed this size, in bytes.
pub const CHANGES_READ_BYTES_MAX: usize = 256 * 1024;
/// Maximum number of changes, of any environment, that one read examines.
pub const CHANGES_EXAMINED_MAX: usize = 1024;

/// A position in the change order: a revision, and the index of a change within it, from 0.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct ChangePosition {
    pub revision: Revision,
    /// The index of the change in its revision.
    pub index: u32,
}

impl ChangePosition {
    /// The position after all changes in the revision.
    pub fn end_of(revision: Revision) -> Self {
        Self { revision, index: u32::MAX }
    }

    /// Whether the position is at the end of a revision rather than inside it.
    pub fn is_end(self) -> bool {
        self.index == u32::MAX
    }
}

/// A part of the log of changes to all configs, without their documents.
#[derive(Clone, Debug)]
pub struct LoggedChanges {
    /// The version that each change made, the newest first. It may have been pruned since.
    pub changes: Vec<(ChangePosition, ConfigId, Version)>,
    /// The log has all changes from this revision on, and none before it.
    pub retained_from: Revision,
}

/// The changes that a watcher requests.
#[derive(Clone, Copy, Debug)]
pub struct ChangeQuery<'a> {
    pub environment: &'a EnvironmentId,
    pub filter: &'a KeyFilter,
    /// The position after which to start.
    pub after: ChangePosition,
    /// The last revision to read. This node must have stored that revision already.
    pub through: Revision,
}

impl ChangeQuery<'_> {
    fn cover(&self, id: &ConfigId) -> bool {
        id.environment == self.environment.name
            && id.project == self.environment.project
            && self.filter.covers(&id.key)
    }
}

/// A change to a config.
#[derive(Clone, Debug)]
pub struct ConfigChange {
    /// Its position in the change order.
    pub position: ChangePosition,
    /// Whether it is the last change in its revision that matches the query.
    pub last_of_revision: bool,
    /// The version that the change created.
    pub config: Arc<ConfigRevision>,
}

/// The result of one read.
#[derive(Clone, Debug)]
pub enum Changes {
    /// The requested changes from `after` to `up_to`, in order; may be empty. There is more to read unless
    /// `up_to` is the end of the revision `through`.
    Retained {
        changes: Vec<ConfigChange>,
        /// The position up to which all changes were examined.
        up_to: ChangePosition,
    },
    /// Some changes after the position were pruned.
    Gone,
}

/// Selects the changes that match a query. The caller passes every change to [`Self::offer`], in order.
#[derive(Debug)]
pub struct ChangeSelector<'a> {
    wanted: &'a ChangeQuery<'a>,
    picked: Vec<ConfigChange>,
    bytes: usize,
    examined: usize,
    at: ChangePosition,
    cut: bool,
    gone: bool,
}

impl<'a> ChangeSelector<'a> {
    /// An empty selection.
    pub fn new(wanted: &'a ChangeQuery<'a>) -> Self {
        let at = wanted.after;
        Self { wanted, picked: Vec::new(), bytes: 0, examined: 0, at, cut: false, gone: false }
    }

    /// Offers the next change.
    ///
    /// - `load` loads the version that the change created, or returns `None` if that version was pruned.
    /// - Returns `false` once the selection is full.
    pub fn offer<E>(
        &mut self,
        position: ChangePosition,
        id: &ConfigId,
        load: impl FnOnce() -> Result<Option<Arc<ConfigRevision>>, E>,
    ) -> Result<bool, E> {
        if position.revision > self.wanted.through {
            return Ok(false);
        }

        let full = self.picked.len() >= CHANGES_READ_MAX || self.bytes >= CHANGES_READ_BYTES_MAX;
        let enough = full || self.examined >= CHANGES_EXAMINED_MAX;
        // Stop here only at the start of a new revision. Within a revision, keep examining, to find out whether the
        // last selected change is the last match in that revision.
        if enough && position.revision > self.at.revision {
            self.cut = true;
            return Ok(false);
        }

        self.examined += 1;
        if self.wanted.cover(id) {
            if let Some(before) =
                self.picked.last_mut().filter(|last| last.position.revision == position.revision)
            {
                before.last_of_revision = false;
            }
            // `self.at` stays before this change, so the next read begins with it.
            if full {
                self.cut = true;
                return Ok(false);
            }

            // Skipping a pruned version would leave a gap that the watcher cannot see.
            let Some(config) = load()? else {
                self.gone = true;
                return Ok(false);
            };
            self.bytes += config.content.as_ref().map_or(0, |content| content.as_str().len());
            self.picked.push(ConfigChange { position, last_of_revision: true, config });
        }
        self.at = position;
        Ok(true)
    }

    /// The position of the last examined change; the next offered change must come after this position.
    pub fn at(&self) -> ChangePosition {
        self.at
    }

    /// The result, once all changes were offered or [`Self::offer`] returned false.
    pub fn finish(self) -> Changes {
        if self.gone {
            return Changes::Gone;
        }
        // Unless a limit ended the read, every change through that revision was offered.
        let up_to = if self.cut { self.at } else { ChangePosition::end_of(self.wanted.through) };
        Changes::Retained { changes: self.picked, up_to }
    }
}

/// Notifies one watcher of changes in an environment.
#[async_trait]
pub trait ChangeSignal: Send + fmt::Debug {
    /// The last revision that may have changed the environment. In any view taken before this call, all changes to the
    /// environment are at or before this revision.
    fn newest(&self) -> Revision;

    /// Waits for a change to the environment, or to the rights to read it. Returns immediately if there was such a
    /// change since the last call, or since the signal was created.
    ///
    /// - Returns `false` if the node is stopping and no more notifications will come.
    /// - Cancel-safe: dropping the future loses no notification.
    async fn changed(&mut self) -> bool;
}
