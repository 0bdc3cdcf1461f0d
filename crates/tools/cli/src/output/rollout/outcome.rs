//! What a rollout leaves behind: the causes of a stop, the instances that have not recovered, and what was not tested.

use super::view::RolloutView;
use crate::output::amount::{counted, named};
use crate::output::inert;
use crate::output::measures::measure_warnings;
use crate::output::plan::{at_start_line, untested_line};

/// Maximum number of instances whose reasons a verdict quotes.
const REASONS_MAX: usize = 3;

impl RolloutView<'_> {
    /// What the author of an applied change should know. After skipped bakes, the status has said it.
    pub fn summary(self) -> Vec<String> {
        let untested = untested_line(&self.rollout.untested).filter(|_| !self.rollout.skipped_bakes);
        self.rollout
            .groups
            .iter()
            .flat_map(measure_warnings)
            .chain(untested)
            .chain(self.at_start())
            .chain(self.untested_routes())
            .collect()
    }

    /// What the reason of a stop leaves out: the words of the failed instances, and why a check has no data.
    pub fn causes(self) -> Vec<String> {
        let mut lines = Vec::new();
        let mut quoted = Vec::new();
        for instance in &self.rollout.instances {
            if let Some(reason) = &instance.reason
                && matches!(instance.state.as_str(), "rejected" | "lost" | "restarted")
                && quoted.len() < REASONS_MAX
                && !quoted.contains(&reason)
            {
                quoted.push(reason);
                lines.push(inert(&format!("{} in {}: {reason}", instance.id, instance.environment)));
            }
        }

        let without_data = self.rollout.checks.iter().filter(|check| check.state == "no_data");
        lines.extend(without_data.map(|check| format!("check {}", self.check(check))));
        lines.extend(self.not_recovered());
        lines
    }

    /// Such as `1 of 4 instances`; `None` if the stop has recorded no cohort.
    pub fn cohort_size(self) -> Option<String> {
        let counts = &self.rollout.counts;
        let cohort = counts.applied + counts.pending + counts.rejected + counts.lost + counts.restarted;
        let all = cohort + counts.stable + counts.sick;
        (cohort > 0).then(|| format!("{cohort} of {}", counted(&all, "instance")))
    }

    /// Names the instances that have not returned after an abort or an undo.
    pub fn still_running(self) -> Option<String> {
        let names = self
            .rollout
            .still_running
            .iter()
            .map(|instance| format!("{} in {}", instance.id, instance.environment));
        named(names).map(|names| format!("Still running the change: {names}."))
    }

    pub(super) fn not_recovered(self) -> Option<String> {
        let names = self
            .rollout
            .not_recovered
            .iter()
            .map(|instance| format!("{} in {}", instance.id, instance.environment));
        named(names).map(|names| format!("Still failing or hanging without the change: {names}."))
    }

    /// A guard that has waited for the start says what has become of it.
    pub(super) fn at_start(self) -> Option<String> {
        let guard = self.request.guard.as_ref();
        let is_unsaid = guard.is_none_or(|guard| guard.state == "watching" && guard.awaited.is_empty());
        at_start_line(&self.rollout.at_start).filter(|_| is_unsaid)
    }

    pub(super) fn untested_routes(self) -> Option<String> {
        let groups = self.rollout.groups.iter().filter(|group| group.routes_untested);
        let places = named(groups.map(|group| format!("{} in {}", group.name, group.environment)))?;
        Some(format!("Untested: the routes of {places}, whose SDK is too old to report them."))
    }
}
