//! The progress of a rollout on several lines: its stages, its groups, and the evidence about them.

use super::view::{RolloutView, guard_state, is_failing, is_in_progress};
use crate::output::amount::{INSTANCES_SHOWN_MAX, named, span};
use crate::output::comparison::comparison_lines;
use crate::output::evidence::{by_state, group_lines, history_line, percentage, rounded, signal_text};
use crate::output::inert;
use crate::output::measures::{folded_measures, measure_table};
use crate::output::plan::{cohort, untested_line};
use crate::output::table::ListTable;
use guardian_client::api::{CohortGroupBody, MetricResultBody, SignalBody};
use time::OffsetDateTime;

impl RolloutView<'_> {
    /// The overview, then all measures, signals and checks with their values, and the queries as they were sent.
    pub fn block(self) -> Vec<String> {
        let mut lines = self.overview();
        lines.extend(self.rollout.groups.iter().flat_map(measure_table));
        lines.extend(self.signals().flat_map(signal_lines));
        lines.extend(self.rollout.checks.iter().flat_map(|check| self.check_lines(check)));
        lines
    }

    /// As [`Self::block`], with only the names of what passes.
    pub fn folded_block(self) -> Vec<String> {
        let mut lines = self.overview();
        lines.extend(self.signals().filter(|(_, signal)| is_failing(signal)).flat_map(signal_lines));
        lines.extend(self.troubled_checks().flat_map(|check| self.check_lines(check)));
        lines.extend(self.rollout.groups.iter().flat_map(folded_measures));

        let passing = self.rollout.checks.iter().filter(|check| check.state == "passing");
        lines.extend(
            named(passing.map(|check| check.name.clone())).map(|names| format!("Passing checks: {names}.")),
        );
        lines
    }

    /// The server's sentence, the stages and the groups as tables, and the instances that have trouble.
    fn overview(self) -> Vec<String> {
        let planned = |at: usize| self.request.plan.as_ref()?.stages.get(at);
        let rows = self.rollout.stages.iter().enumerate().map(|(at, stage)| {
            let has_begun_or_will = stage.state != "pending" || self.request.state == "rolling";
            [
                (at + 1).to_string(),
                planned(at).map_or_default(cohort),
                planned(at).map_or_default(|stage| span(stage.bake_seconds.into())),
                if has_begun_or_will { stage.expected.to_string() } else { String::new() },
                inert(&stage.state),
            ]
        });
        let table = ListTable::new("stages", "STAGE", |row: &[String; 5]| row[0].clone())
            .column("COHORT", |row| row[1].clone())
            .column("BAKE", |row| row[2].clone())
            .column("INSTANCES", |row| row[3].clone())
            .column("STATE", |row| row[4].clone());

        let mut lines = vec![self.sentence()];
        if is_in_progress(self.request) {
            lines.push(format!("Now: {}: {}", self.place(), self.phase(OffsetDateTime::now_utc())));
        } else if let Some(code) = &self.rollout.reason_code {
            lines.push(format!("Reason code: {}", inert(code)));
        }
        lines.push(String::new());
        lines.extend(table.render(&rows.collect::<Vec<_>>(), None).lines().map(str::to_owned));
        lines.push(String::new());

        let counts_heading = if self.has_stopped() { "WHEN IT STOPPED" } else { "INSTANCES" };
        lines.extend(group_lines(&self.rollout.groups, counts_heading));
        // The row of a single group has the same counts.
        lines.extend(self.counts_line().filter(|_| self.rollout.groups.len() != 1));
        for states in [&["rejected", "lost", "restarted"][..], &["sick"]] {
            lines.extend(self.instances(states).iter().map(|line| format!("  {line}")));
        }

        lines.extend(self.comparisons());
        lines.extend(self.still_running());
        lines.extend(self.not_recovered());
        lines.extend(untested_line(&self.rollout.untested));
        lines.extend(self.at_start());
        lines.extend(self.untested_routes());
        lines
    }

    fn comparisons(self) -> impl Iterator<Item = String> {
        let shown = [self.rollout.detail.as_str(), self.reason()];
        self.rollout.groups.iter().flat_map(move |group| comparison_lines(group, &shown))
    }

    fn check_lines(self, check: &MetricResultBody) -> Vec<String> {
        let mut lines = vec![format!("Check {}", self.check(check))];
        lines.extend(history_line(&check.history, |value| rounded(value).to_string()));
        lines.extend(
            (!check.query.is_empty()).then(|| inert(&format!("Query {}: {}", check.name, check.query))),
        );
        lines
    }

    fn instances(self, states: &[&str]) -> Vec<String> {
        let found =
            self.rollout.instances.iter().filter(|instance| states.contains(&instance.state.as_str()));
        let mut lines: Vec<String> = found
            .map(|instance| {
                let reason = instance.reason.as_ref().map_or_default(|reason| format!(": {reason}"));
                inert(&format!("{} in {}: {}{reason}", instance.id, instance.environment, instance.state))
            })
            .collect();
        if lines.len() > INSTANCES_SHOWN_MAX {
            lines.truncate(INSTANCES_SHOWN_MAX);
            lines.push("and more".to_owned());
        }
        lines
    }

    /// Whether the rollout or its guard was stopped. The counts then describe that moment, not the present.
    fn has_stopped(self) -> bool {
        !matches!(self.request.state.as_str(), "rolling" | "applied")
            || matches!(guard_state(self.request), Some("undone" | "failed"))
    }

    /// `None` after a stop that has recorded no counts, such as an undo by a person.
    fn counts_line(self) -> Option<String> {
        if !self.has_stopped() {
            return Some(format!("Instances: {}", self.counts()));
        }

        let has_counts = by_state(&self.rollout.counts).iter().any(|(count, _)| *count > 0);
        has_counts.then(|| format!("Instances, when it stopped: {}", self.counts()))
    }
}

fn signal_lines((group, signal): (&CohortGroupBody, &SignalBody)) -> Vec<String> {
    let line = format!("Signal {}", signal_text(group, signal));
    [line].into_iter().chain(history_line(&signal.history, percentage)).collect()
}
