//! A *switch back* gives some instances the earlier documents, to see whether the change is the cause of some trouble.
//! In a stage they lose the candidate. In a guard they get a candidate with the inverse edit.

use crate::{CohortTag, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SwitchBack {
    /// The service group. It has one switch back at a time.
    pub group: CohortTag,
    pub instances: BTreeSet<CohortTag>,
    pub began_at: Timestamp,
    /// When the instances got the change again.
    pub ended_at: Option<Timestamp>,
    /// Whether the trouble had ended for all instances by then.
    pub has_recovered: bool,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SwitchStep {
    Begin { group: CohortTag, instances: BTreeSet<CohortTag> },
    End { group: CohortTag, has_recovered: bool },
}
