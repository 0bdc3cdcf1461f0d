//! What members tell each other about their keys, and how they differ.

use crate::jobs::JobStatus;
use crate::ports::{ClusterStatus, HeldKey, HeldKeyKind, KeyReport, KeyStage, RootKeyNames};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

pub(super) const REPORT_JOB: &str = "report-keys";

/// The note of the job [`REPORT_JOB`]. Fields are only added, each with a default.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub(super) struct HeldKeysNote {
    pub(super) keys: Vec<HeldKey>,
    /// A member reads its signing keys and cluster keys only at its start, so it has used no others for this long.
    pub(super) uptime_ms: i64,
    pub(super) issues_certificates: bool,
}

impl HeldKeysNote {
    /// The note among the jobs of a member, with the root keys that another job reports.
    fn among(jobs: &[JobStatus]) -> Option<Self> {
        let text = jobs.iter().find(|job| job.name == REPORT_JOB)?.note.as_ref()?;
        let mut note: Self = serde_json::from_str(text).ok()?;
        let roots = KeyReport::among(jobs)?.keys;
        for name in &roots.usable {
            let is_current =
                roots.current.as_ref().is_some_and(|current| RootKeyNames::is_same(current, name));
            let stage = if is_current { KeyStage::Current } else { KeyStage::Old };
            note.keys.push(HeldKey::unnamed(HeldKeyKind::Root, without_version(name), stage));
        }
        Some(note)
    }

    pub(super) fn of_kind(&self, kind: HeldKeyKind) -> impl Iterator<Item = &HeldKey> {
        self.keys.iter().filter(move |key| key.kind == kind)
    }
}

/// The name of a root key without the version, which its key service manages.
pub(super) fn without_version(name: &str) -> &str {
    name.split_once('@').map_or(name, |(name, _)| name)
}

/// The keys of all members.
#[derive(Debug, Default)]
pub(super) struct ReportedKeys {
    pub(super) own_name: String,
    pub(super) notes: BTreeMap<String, HeldKeysNote>,
    pub(super) unreported: Vec<String>,
}

impl ReportedKeys {
    pub(super) fn of(status: ClusterStatus) -> Self {
        let mut reported = Self::default();
        for member in status.members {
            if member.id == status.node_id {
                reported.own_name.clone_from(&member.name);
            }
            if let Some(note) = member.jobs.as_deref().and_then(HeldKeysNote::among) {
                reported.notes.insert(member.name, note);
            } else {
                reported.unreported.push(member.name);
            }
        }
        reported.unreported.sort();
        reported
    }

    /// `files` has the names of files by fingerprint.
    pub(super) fn name_root_keys(&mut self, files: &BTreeMap<String, String>) {
        for key in self.notes.values_mut().flat_map(|note| &mut note.keys) {
            if let Some(name) = files.get(&key.fingerprint) {
                *key = key.clone().named(name);
            }
        }
    }

    /// The members outside the largest group that has and uses the same keys; all members if two groups tie.
    pub(super) fn differing(&self, kind: HeldKeyKind) -> Vec<String> {
        let sets: Vec<BTreeSet<(&str, bool)>> = self
            .notes
            .values()
            .map(|note| {
                note.of_kind(kind)
                    .map(|key| (key.fingerprint.as_str(), key.stage == KeyStage::Current))
                    .collect()
            })
            .collect();

        // Each member gets the size of its group. If more members have the largest size than one group holds, two tie.
        let sizes: Vec<usize> =
            sets.iter().map(|own| sets.iter().filter(|set| *set == own).count()).collect();
        let largest = sizes.iter().copied().max().unwrap_or_default();
        let is_tie = sizes.iter().filter(|size| **size == largest).count() > largest;
        let members = self.notes.keys().zip(sizes);
        members.filter(|(_, size)| is_tie || *size < largest).map(|(name, _)| name.clone()).collect()
    }

    /// The members that are not known to use this key for new data.
    pub(super) fn not_using(&self, key: &HeldKey) -> Vec<String> {
        let is_used = |own: &HeldKey| own.fingerprint == key.fingerprint && own.stage == KeyStage::Current;
        let others = self.notes.iter().filter(|(_, note)| !note.of_kind(key.kind).any(is_used));
        others.map(|(name, _)| name).chain(&self.unreported).cloned().collect()
    }
}
