//! The ids of change requests, alerts and webhooks: numbers that count up within a project.

use crate::{LastNumbers, NumberedId, ProjectName, State};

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
