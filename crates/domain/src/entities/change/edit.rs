//! What a change request remembers so that it alters only the values that its author changed (ADR 0058).
//!
//! The domain cannot read documents. The proposer works out the edit of each write, and judges it against later
//! versions. This module only stores what it has found.

use super::outcome::ExemptionKind;
use super::target::EarlierStep;
use crate::{
    Actor, ChangeRequest, ConfigId, Digest, EnvironmentName, EnvironmentOrder, Revision, RolloutPlan,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// When a request starts without a further command. A scheduled request always does.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum RequestStart {
    /// Somebody must apply it.
    #[default]
    Manual,
    /// In its turn, if it lacks no approval and meets no freeze at its submission. Otherwise as `Manual`.
    IfReady,
    /// As `IfReady`, for an author who has not asked for a request. It is refused like the plain change, unless only
    /// locks or the stages of automatic policies are in the way of that.
    Automatic,
    /// In its turn, once it is approved and no freeze holds it.
    WhenReady,
}

/// The terms of a request that came with format version 7.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct EditTerms {
    /// Whether its writes have [edits](crate::LayerEdit). If not, it is stale after any change to its targets.
    pub has_edits: bool,
    pub start: RequestStart,
    /// For a temporary change: how long it lasts once it is applied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duration_ms: Option<u64>,
    /// For a kill or a rollback, which makes the other requests on its keys stale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stop: Option<ExemptionKind>,
    /// For the change of a folder: the marks that its configs get.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<FileMarkChange>,
    /// For a change to several environments: those in which instances read it. The state does not know the instances.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub read_in: BTreeSet<EnvironmentName>,
}

/// The digest of the file that a config comes from; `None` if the file is gone.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct FileMarkChange {
    pub id: ConfigId,
    pub file: Option<Digest>,
}

/// The state of a request that came with format version 7.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct RequestEdit {
    /// `start` is `Manual` or `WhenReady` here.
    pub terms: EditTerms,
    /// The rolling and queued requests on whose documents it was built, in their order. It does not wait for them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub builds_on: Vec<EarlierStep>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rebase: Option<RebaseMark>,
    /// Why it is stale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub overtaken: Option<OvertakingChange>,
    /// The marks that `terms.files` have replaced. The undo of its guard restores them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier_files: Vec<FileMarkChange>,
    /// For the request of the system that ends a temporary change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ends: Option<TemporaryValues>,
    /// See [`ChangeRequest::given_plan`]; `None` if the request has that plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub given_plan: Option<Box<RolloutPlan>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub order: EnvironmentOrder,
}

/// The last time that the stored command of a request was replaced by its merge with newer documents.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct RebaseMark {
    pub revision: Revision,
    /// The digest of the request with that command. Approvals still name the first digest.
    pub digest: Digest,
}

/// The change that has made a request stale.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct OvertakingChange {
    pub kind: OvertakeKind,
    pub layer: ConfigId,
    /// The value that both have changed; empty for the whole config.
    pub pointer: String,
    /// Its author; `None` if the history no longer shows it.
    pub by: Option<Actor>,
    /// Its request, if it had one.
    pub number: Option<u64>,
    /// The version of the layer that it made, if any.
    pub version: Option<crate::Version>,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum OvertakeKind {
    /// It has changed a value of the request.
    Edit,
    Kill,
    Rollback,
    Emergency,
    /// It was not applied, and the request has made a value from one of its values.
    Failed,
    /// It was aborted or undone, and the request sets the same values.
    Repeated,
}

/// What a temporary change has set, as far as nobody has written it since.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct TemporaryValues {
    pub author: Actor,
    /// The request of the temporary change, if it had one.
    pub number: Option<u64>,
    pub values: Vec<TemporaryValue>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct TemporaryValue {
    pub layer: ConfigId,
    pub pointer: String,
    /// The digest of the temporary value. Any other value there is somebody else's.
    pub digest: Digest,
}

impl ChangeRequest {
    /// Whether it is judged by its values, and merged with newer documents. A rollback without stages is not: the merge
    /// could give a document that nobody has run.
    pub fn has_edits(&self) -> bool {
        self.edit.as_ref().is_some_and(|edit| edit.terms.has_edits)
            && self.exemption != Some(ExemptionKind::Rollback)
    }

    /// Whether the leader applies it once it is ready.
    pub fn starts_by_itself(&self) -> bool {
        self.window.not_before.is_some()
            || self.edit.as_ref().is_some_and(|edit| edit.terms.start == RequestStart::WhenReady)
    }

    pub fn overtaken(&self) -> Option<&OvertakingChange> {
        self.edit.as_ref()?.overtaken.as_ref()
    }

    /// What it takes back, if it is the end of a temporary change.
    pub fn ends(&self) -> Option<&TemporaryValues> {
        self.edit.as_ref()?.ends.as_ref()
    }

    pub fn duration_ms(&self) -> Option<u64> {
        self.edit.as_ref()?.terms.duration_ms
    }

    pub fn is_kill(&self) -> bool {
        self.edit.as_ref().is_some_and(|edit| edit.terms.stop == Some(ExemptionKind::Kill))
    }

    pub fn is_from_folder(&self) -> bool {
        self.edit.as_ref().is_some_and(|edit| !edit.terms.files.is_empty())
    }

    /// The scheduled, rolling and queued requests whose documents its author has had in mind.
    pub fn predecessors(&self) -> impl Iterator<Item = &EarlierStep> {
        self.follows.iter().chain(self.edit.iter().flat_map(|edit| &edit.builds_on))
    }

    /// The digest that its stored command gives.
    pub(super) fn command_digest(&self) -> Digest {
        self.edit.as_ref().and_then(|edit| edit.rebase).map_or(self.digest, |rebase| rebase.digest)
    }
}
