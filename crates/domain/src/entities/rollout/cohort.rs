//! The members of a cohort, whom the leader admits by name, and what a later leader needs to know about them.

use crate::{Actor, Digest, EnvironmentName, InstanceName, LabelName, Revision, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Identifies an instance or a group within a project. Members of all releases must agree on it, so it never changes.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(transparent)]
pub struct CohortTag(pub u64);

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Cohort {
    pub members: BTreeMap<CohortTag, CohortSeat>,
    pub groups: BTreeMap<CohortTag, GroupBaseline>,
    /// The environments whose effective documents change.
    pub environments: BTreeSet<EnvironmentName>,
    /// Since when every instance is a member, also one that has no seat.
    pub opened_at: Option<Timestamp>,
}

/// What was known about a member before it got the candidate.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct CohortSeat {
    /// When the leader chose it.
    pub at: Timestamp,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sickness: Option<Sickness>,
    /// Only the signals in which it was worse than its group.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub signals: SignalCounts,
}

/// Why an instance says nothing about a change.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Sickness {
    Failing,
    Restarting,
    Duplicate,
    Stuck,
    Silent,
}

/// How a group behaved without the candidate, and how far it has come.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct GroupBaseline {
    pub churn: ChurnCounts,
    pub signals: SignalCounts,
    /// Whether a member has baked, so that the group may have more than one.
    pub has_baked: bool,
    /// The members of the present stage that were replaced for no ordinary reason.
    pub replacements: u32,
}

/// How many processes ended, and for how long all processes ran together.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct ChurnCounts {
    pub deaths: u32,
    pub goodbyes: u32,
    pub observed_ms: u64,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct EventCounts {
    pub total: u64,
    pub bad: u64,
}

/// By the name of the signal.
pub type SignalCounts = BTreeMap<LabelName, EventCounts>;

/// One step that changes the members, begins the next stage, or both.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct CohortWave {
    /// The revision of the step before.
    pub after: Revision,
    /// The index of the stage.
    pub stage: usize,
    /// The size of the cohort once the stage has all its members.
    pub expected: u32,
    pub admitted: BTreeMap<CohortTag, CohortSeat>,
    pub removed: BTreeSet<CohortTag>,
    /// They replace those of the cohort.
    pub groups: BTreeMap<CohortTag, GroupBaseline>,
    pub environments: BTreeSet<EnvironmentName>,
    /// Whether newcomers get the candidate from now on. Only the last stage may open.
    pub opens: bool,
    /// Whether the stage before needs no bake, because its cohort reads the change only at its start. From format version 7.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub skips_bake: bool,
}

impl CohortTag {
    pub fn of_instance(environment: &EnvironmentName, credential: &Actor, name: &InstanceName) -> Self {
        Self::of(&[environment.as_str(), &credential.to_string(), name.as_str()])
    }

    /// The first 8 bytes of the SHA-256 of the lines.
    pub fn of(lines: &[&str]) -> Self {
        let digest = Digest::of(&[lines.join("\n").as_bytes()]);
        Self(u64::from_be_bytes(std::array::from_fn(|at| digest.0[at])))
    }
}

impl Cohort {
    pub fn has(&self, tag: CohortTag) -> bool {
        self.opened_at.is_some() || self.members.contains_key(&tag)
    }

    pub(super) fn admit(&mut self, wave: &CohortWave, at: Timestamp) {
        self.members.retain(|tag, _| !wave.removed.contains(tag));
        self.members.extend(wave.admitted.clone());
        self.groups.clone_from(&wave.groups);
        self.environments.clone_from(&wave.environments);
        self.opened_at = self.opened_at.or(wave.opens.then_some(at));
    }
}
