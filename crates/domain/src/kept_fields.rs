//! The fields that a replacement leaves as they are stored. Whoever stores the value merges it, so a concurrent change to
//! such a field is not lost.

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum KeptField {
    // The quotas of a project.
    Documents,
    Bytes,
    ApiKeys,
    Watchers,
    HistoryBytes,
    HistoryVersions,
    SchemaVersions,
    SchemaBytes,
    EffectiveDocuments,
    // Its retention.
    Versions,
    AgeDays,
    // A member of the cluster.
    PeerAddr,
    ApiUrl,
    // Groups, organisations and roles.
    DisplayName,
    Parent,
    SecondFactorRequired,
    Description,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(transparent)]
pub struct KeptFields(pub BTreeSet<KeptField>);

impl KeptFields {
    pub const NONE: Self = Self(BTreeSet::new());

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Sets `new` to `stored` if the field is kept.
    pub fn keep<T: Clone>(&self, field: KeptField, new: &mut T, stored: &T) {
        if self.0.contains(&field) {
            new.clone_from(stored);
        }
    }
}
