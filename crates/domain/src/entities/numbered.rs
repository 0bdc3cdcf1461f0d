//! The ids of change requests, alerts and webhooks: numbers that count up within a project.

use crate::{LastNumbers, ProjectName, State};

impl State {
    pub(crate) fn last_numbers(&self, project: &ProjectName) -> LastNumbers {
        self.numbers.get(project).copied().unwrap_or_default()
    }

    /// Records that the number is used. `counter` chooses what it numbers.
    pub(crate) fn use_number(
        &mut self,
        project: &ProjectName,
        number: u64,
        counter: fn(&mut LastNumbers) -> &mut u64,
    ) {
        let mut numbers = self.last_numbers(project);
        let last = counter(&mut numbers);
        *last = number.max(*last);
        self.numbers.insert(project.clone(), numbers);
    }
}
