//! Whether a rollback or an undo returns the fleet to documents that it ran until the last change.

use super::ExaminedChange;
use crate::commit::{ChangeWarning, WarningCode};
use crate::documents::history::{Instant, as_of, layer_at};
use crate::error::Error;
use crate::layers::content_bytes;
use crate::request::yield_now;
use crate::write::newer_secrets::{is_rotation, with_secrets_of};
use domain::limits::DOCUMENT_BYTES_MAX;
use domain::{
    ChangeAction, ChangeKind, ChangeRequest, ConfigId, ConfigRevision, Ending, ReviewOutcome, Revision,
    Version,
};

/// The rollback of an older change takes stages, because the applications may have come to depend on it.
const CHANGE_AGE_MS_MAX: i64 = 24 * 60 * 60 * 1000;

/// Maximum number of versions with only new secrets that a rollback without stages can look past.
const ROTATIONS_MAX: usize = 4;

/// A recent change that a command takes back. It was no rollback, no undo and no kill.
#[derive(Clone, Copy, Debug)]
pub(super) struct RestoredChange {
    pub(super) revision: Revision,
    /// Whether the command restores all its configs.
    pub(super) is_whole: bool,
}

impl ExaminedChange<'_> {
    /// `None` unless every new version restores what one and the same change has replaced.
    pub(super) async fn restored_change(&self) -> Result<Option<RestoredChange>, Error> {
        let last_change = self.last_change().await?;
        let Some((committed, revision)) = self.committed.zip(last_change) else { return Ok(None) };
        if self.requests().any(|request| is_way_back_or_kill(request, revision)) {
            return Ok(None);
        }

        let mut count = 0;
        for new in committed.config_revisions() {
            yield_now().await;
            let restores = self.is_untouched_since(&new.id, revision)
                && match self.restores(&new, revision).await {
                    Err(Error::HistoryPruned { .. } | Error::HistoryPurged { .. }) => false,
                    restores => restores?,
                };
            if !restores {
                return Ok(None);
            }
            count += 1;
        }
        Ok(self.configs_changed_by(revision)?.map(|all| RestoredChange { revision, is_whole: all == count }))
    }

    /// The revision that the command may take back. Later rotations of a single layer do not count, because a rollback
    /// keeps their secrets.
    async fn last_change(&self) -> Result<Option<Revision>, Error> {
        let state = &self.before.state;
        let last = self.layers.first().and_then(|layer| state.layer_changed(layer));
        let ([id], Some(committed)) = (self.layers, self.committed) else { return Ok(last) };
        let Some(current) = state.config(id).filter(|_| state.marks(id).is_some()) else { return Ok(last) };

        let versions = self.before.archive.config_history(
            id,
            Some(Version(current.version.0 + 1)),
            ROTATIONS_MAX + 1,
        )?;
        let written = committed.config_revisions().next().map(|new| new.digest);
        let find = move || {
            let change = versions.windows(2).find(|pair| !is_rotation(&pair[1], &pair[0]))?;
            // With `--restore-secrets`, the rotation itself is what is taken back.
            (versions.get(1).map(|earlier| earlier.digest) != written).then_some(change[0].revision)
        };
        Ok(self.ctx.work(DOCUMENT_BYTES_MAX, find).await?.or(last))
    }

    /// The warning about a command that restores only some configs of a change.
    pub(super) fn partial_warning(&self, part: RestoredChange) -> ChangeWarning {
        let state = &self.before.state;
        let undoable = self.requests().find(|request| {
            is_applied_at(request, part.revision)
                && state.may_read_change(self.ctx.principal(), request, self.now)
                && state.require_undoable(request).is_ok()
        });
        let advice = undoable.map_or_default(|request| {
            format!("; `guardian change undo {}` restores all of them at once", request.id.number)
        });
        let message =
            format!("this restores only some configs of the last change, so it takes stages{advice}");
        ChangeWarning::new(WarningCode::PartialRollback, message)
    }

    fn requests(&self) -> impl Iterator<Item = &ChangeRequest> {
        self.layers.first().into_iter().flat_map(|layer| self.before.state.changes(&layer.project))
    }

    /// Whether the revision wrote the layer last, and no document with this layer has had another change since. Otherwise
    /// the rollback would merge the layers into a document that nobody has run.
    fn is_untouched_since(&self, layer: &ConfigId, revision: Revision) -> bool {
        let state = &self.before.state;
        let is_untouched = |below: &domain::EnvironmentId| {
            // A newer environment without a layer has the document of its base.
            let is_relinked = state.environment(below).is_some_and(|environment| {
                environment.revision < revision && environment.linked() > revision
            });
            let below = below.config(&layer.key);
            !is_relinked && (below == *layer || state.layer_changed(&below) <= Some(revision))
        };

        // `last_change` has looked at the later versions of a single layer.
        (self.layers.len() == 1 || state.layer_changed(layer) == Some(revision))
            && self
                .configs_of(layer)
                .iter()
                .all(|id| state.chain(&id.environment_id()).iter().all(is_untouched))
    }

    /// Whether the new version is the one before the revision, and that revision was an ordinary change of the last day.
    async fn restores(&self, new: &ConfigRevision, revision: Revision) -> Result<bool, Error> {
        let at = |revision| Instant { revision, time: None };
        let Some(last) = layer_at(self.before, &new.id, at(revision), &mut 0).await? else {
            return Ok(false);
        };
        let earlier = as_of(self.before, &new.id, at(Revision(revision.0.saturating_sub(1)))).await?;

        let sealed = self.before.state.config(&new.id).filter(|_| self.before.state.marks(&new.id).is_some());
        let present = sealed
            .map(|layer| self.before.archive.config_revision(&new.id, layer.version))
            .transpose()?
            .flatten();
        let is_same = match &earlier {
            Some(earlier) => {
                let with_newer_secrets = || {
                    let (present, earlier) =
                        present.as_ref()?.content.as_ref().zip(earlier.content.as_ref())?;
                    with_secrets_of(present, earlier).map(|content| content.digest())
                };
                let is_last = self.before.state.layer_changed(&new.id) == Some(revision);
                new.kind != ChangeKind::Delete
                    && new.mode == earlier.mode
                    && ((is_last && new.digest == earlier.digest) || Some(new.digest) == with_newer_secrets())
            }
            None => new.kind == ChangeKind::Delete,
        };
        let is_recent = self.now.0.saturating_sub(last.at.0) <= CHANGE_AGE_MS_MAX;
        if !is_same || !is_recent {
            return Ok(false);
        }

        let bytes = content_bytes(earlier.iter().chain([&last]));
        self.ctx.work(bytes, move || is_ordinary(earlier.as_ref(), &last)).await
    }

    /// The number of configs that the revision has written or deleted; `None` if its record is pruned. The state cannot
    /// say, because it forgets the revision of a layer that has changed again.
    fn configs_changed_by(&self, revision: Revision) -> Result<Option<usize>, Error> {
        let entries = self.before.archive.audit_entries(Revision(revision.0.saturating_sub(1)), 1)?;
        let Some(entry) = entries.first().filter(|entry| entry.revision == revision) else { return Ok(None) };

        let record = entry.read().map_err(|error| Error::Internal(error.into()))?;
        let of_configs = record.changes.iter().filter(|change| {
            matches!(change.action(), Some(ChangeAction::ConfigPut | ChangeAction::ConfigDelete))
        });
        Ok(Some(of_configs.count()))
    }
}

fn is_applied_at(request: &ChangeRequest, revision: Revision) -> bool {
    request.end.as_ref().is_some_and(|end| end.ending == Ending::Applied && end.revision == revision)
}

/// Whether the request shows that the revision was a rollback, an undo or a kill. A deletion does not show it itself.
fn is_way_back_or_kill(request: &ChangeRequest, revision: Revision) -> bool {
    let is_undo_by_guard =
        request.is_undone() && request.guard().is_some_and(|guard| guard.revision == revision);
    is_undo_by_guard
        || (is_applied_at(request, revision) && (request.is_way_back() || request.exemption.is_some()))
}

/// Whether the version `last` is no rollback, no undo and no kill. Taking one of these back would bring back the harm
/// that it has stopped.
fn is_ordinary(earlier: Option<&ConfigRevision>, last: &ConfigRevision) -> bool {
    let is_way_back = match (&last.kind, last.review_outcome.as_deref()) {
        (ChangeKind::Rollback { .. } | ChangeKind::Undelete { .. }, _)
        | (_, Some(ReviewOutcome::Exempt { .. })) => true,
        // This is how a new config is taken back in an emergency.
        (ChangeKind::Delete, Some(ReviewOutcome::Emergency { .. })) => {
            earlier.is_some_and(|earlier| earlier.kind == ChangeKind::Create)
        }
        _ => false,
    };

    let before = earlier.and_then(document);
    !is_way_back && !document(last).is_some_and(|after| flag_rules::begins_kill(before.as_ref(), &after))
}

fn document(version: &ConfigRevision) -> Option<exact_json::JsonNode<'_>> {
    exact_json::parse(version.content.as_ref()?.as_str())
}
