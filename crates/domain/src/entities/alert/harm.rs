//! What the alert about harm after a change records: enough to take the change back, and for any leader to see the
//! recovery. The audit and webhooks get only the alert's message, which names no key.

use crate::{
    CohortTag, ConfigId, Digest, EventCounts, FailedRoute, LabelName, LayerMode, Revision, State, StopCode,
    Version,
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct ChangeHarm {
    /// By service group.
    pub symptoms: BTreeMap<CohortTag, HarmSymptom>,
    /// The newest first.
    pub changes: Vec<SuspectChange>,
    /// Whether there were more changes than an alert lists.
    pub is_truncated: bool,
    /// The change requests whose rollouts reached more instances shortly before the harm.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub rollouts: BTreeSet<u64>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum HarmSymptom {
    FailedWork {
        signal: LabelName,
        rise: RateRise,
    },
    ClientErrors(RateRise),
    /// With the work that one instance used to finish.
    Hang {
        usual_per_hour: u64,
    },
    Crashes {
        usual_per_hour: u64,
    },
    RepeatedExits {
        usual_per_hour: u64,
    },
    /// From format version 6.
    FailedRoute(FailedRoute),
}

/// The events before a change, and after it.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct RateRise {
    pub before: EventCounts,
    pub after: EventCounts,
}

/// A version of a layer that was written shortly before the harm.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SuspectChange {
    pub id: ConfigId,
    pub revision: Revision,
    pub version: Version,
    /// `None` for a deletion.
    pub written: Option<LayerContent>,
    pub earlier: EarlierLayer,
    /// The change request that made the version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request: Option<u64>,
}

/// What is equal in two layers that give the same document.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct LayerContent {
    pub digest: Digest,
    pub mode: LayerMode,
}

/// The layer with which its readers last ran well.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum EarlierLayer {
    Absent,
    Version(Version),
    Pruned,
}

impl ChangeHarm {
    pub fn revisions(&self) -> BTreeSet<Revision> {
        self.changes.iter().map(|change| change.revision).collect()
    }

    /// The numbers of all suspected change requests.
    pub fn requests(&self) -> BTreeSet<u64> {
        self.changes.iter().filter_map(|change| change.request).chain(self.rollouts.iter().copied()).collect()
    }

    /// The revisions of the suspects that no change request has made.
    pub fn direct_revisions(&self) -> BTreeSet<Revision> {
        self.changes.iter().filter(|change| change.request.is_none()).map(|change| change.revision).collect()
    }

    /// The change request that is the only suspect.
    pub fn only_request(&self) -> Option<u64> {
        let requests = self.requests();
        requests.first().copied().filter(|_| requests.len() == 1 && self.direct_revisions().is_empty())
    }

    pub fn has_failed_route(&self) -> bool {
        self.symptoms.values().any(|symptom| matches!(symptom, HarmSymptom::FailedRoute(_)))
    }
}

impl HarmSymptom {
    /// The code with which a rollout would have stopped.
    pub fn code(&self) -> StopCode {
        match self {
            Self::FailedWork { .. } => StopCode::ErrorRate,
            Self::ClientErrors(_) => StopCode::ClientErrors,
            Self::Hang { .. } => StopCode::Hang,
            Self::Crashes { .. } => StopCode::Crashed,
            Self::RepeatedExits { .. } => StopCode::RepeatedExits,
            Self::FailedRoute(_) => StopCode::FailedRoute,
        }
    }
}

impl SuspectChange {
    /// Whether the layer is as this change left it, perhaps under a later version.
    pub fn is_in_force(&self, state: &State) -> bool {
        state
            .environment(&self.id.environment_id())
            .is_some_and(|environment| environment.revision <= self.revision)
            && state.layer_content(&self.id) == self.written
    }
}

impl State {
    /// `None` if there is no such layer.
    pub fn layer_content(&self, id: &ConfigId) -> Option<LayerContent> {
        self.config(id).map(|layer| LayerContent { digest: layer.digest, mode: layer.mode })
    }
}
