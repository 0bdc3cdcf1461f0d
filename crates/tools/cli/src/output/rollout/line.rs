//! The progress of a rollout on one line, for a command that follows it.

use super::view::{RolloutView, is_failing};
use crate::output::evidence::percentage;
use crate::output::inert;
use crate::output::measures::worse_measures;
use time::OffsetDateTime;

impl RolloutView<'_> {
    /// What a log should mention: it differs only in a new stage, or if something needs attention.
    pub fn state(self, is_stalled: bool) -> String {
        let phase = self.needs_attention(is_stalled).then_some(&self.rollout.phase);
        let checks: Vec<_> = self.troubled_checks().map(|check| (&check.name, &check.state)).collect();
        let has_symptom = self.first_symptom().is_some();
        format!("{} {phase:?} {checks:?} {has_symptom} {}", self.place(), self.is_switching_back())
    }

    /// The progress on one line. `is_stalled`: whether the rollout has been waiting for a while.
    pub fn line(self, is_stalled: bool) -> String {
        let checks = self.troubled_checks().map(|check| format!("check {}", self.check(check)));
        let phase = self.phase(OffsetDateTime::now_utc());
        let parts: Vec<String> =
            [phase, self.counts()].into_iter().chain(self.first_symptom()).chain(checks).collect();

        let line = format!("{}: {}", self.place(), parts.join("; "));
        if self.needs_attention(is_stalled) { format!("{line}. {}", self.sentence()) } else { line }
    }

    /// Whether the progress needs the server's sentence. A symptom explains a wait by itself.
    fn needs_attention(self, is_stalled: bool) -> bool {
        let is_unexplained = is_stalled && self.first_symptom().is_none();
        is_unexplained
            || self.is_switching_back()
            || !matches!(self.rollout.phase.as_str(), "waiting" | "baking")
    }

    /// The sentence of a hold for a route. It differs from others in naming an option that the user may want to copy.
    pub fn route_hold(self) -> Option<String> {
        self.is_held_for_route().then(|| self.sentence())
    }

    fn is_switching_back(self) -> bool {
        self.rollout.reason_code.as_deref() == Some("switched_back")
    }

    /// One suspicious route, failing signal or worse measure. They often have the same cause, and `rollout show` has more.
    fn first_symptom(self) -> Option<String> {
        if self.is_held_for_route() {
            return Some("a route may be broken".to_owned());
        }
        let Some((group, signal)) = self.signals().find(|(_, signal)| is_failing(signal)) else {
            // The value of a measure is that of the whole service, in which the trouble of one route may not show.
            return self.rollout.groups.iter().find_map(|group| {
                let measure = worse_measures(group).next()?;
                Some(group.comparison.as_ref().map_or(measure, |it| inert(it.sentence.trim_end_matches('.'))))
            });
        };
        let rate = signal.rate.map_or("failing".to_owned(), |rate| format!("{} bad", percentage(rate)));
        Some(inert(&format!("{} of {} is {rate}", signal.name, group.name)))
    }
}
