//! The ids of change requests, alerts and webhooks: numbers that count up within a project.

use crate::state::table::{TableKey, key_parts};
use crate::{ProjectName, State};
use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;

/// A number within a project. Like a version, it is not reused after a restore.
#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
pub struct NumberedId {
    pub project: ProjectName,
    pub number: u64,
}

impl NumberedId {
    /// All ids of a project.
    pub(crate) fn all(project: &ProjectName) -> RangeInclusive<Self> {
        Self { project: project.clone(), number: 0 }..=Self { project: project.clone(), number: u64::MAX }
    }

    /// The name in the audit chain, such as `demo/changes/7`.
    pub(crate) fn path(&self, collection: &str) -> String {
        format!("{}/{collection}/{}", self.project, self.number)
    }
}

impl TableKey for NumberedId {
    fn write(&self, bytes: &mut Vec<u8>) {
        key_parts(bytes, &[&self.project, &self.number]);
    }
}

/// The last numbers that a project has used.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct LastNumbers {
    pub change: u64,
    pub alert: u64,
    pub webhook: u64,
}

impl State {
    pub(crate) fn last_numbers(&self, project: &ProjectName) -> LastNumbers {
        self.numbers.get(project).copied().unwrap_or_default()
    }

    pub(crate) fn numbered_after(&self, project: &ProjectName, last: u64) -> NumberedId {
        NumberedId { project: project.clone(), number: self.next_number(last) }
    }

    /// Records that the number of `id` is used. `counter` chooses what it numbers.
    pub(crate) fn use_number(&mut self, id: &NumberedId, counter: fn(&mut LastNumbers) -> &mut u64) {
        let mut numbers = self.last_numbers(&id.project);
        let last = counter(&mut numbers);
        *last = id.number.max(*last);
        self.numbers.insert(id.project.clone(), numbers);
    }
}
