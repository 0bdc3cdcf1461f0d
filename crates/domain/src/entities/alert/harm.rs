//! What the alert about harm after a change without stages records: enough to take the change back, and for any leader
//! to see the recovery. The audit and webhooks get only the alert's message, which names no key.

use crate::{
    CohortTag, ConfigId, Digest, EventCounts, LabelName, LayerMode, Revision, State, StopCode, Version,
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
