//! The progress of a rollout and of its guard as text for users.

use super::amount::{INSTANCES_SHOWN_MAX, counted, named, span};
use super::evidence::{by_state, counts_text, group_lines, history_line, percentage, rounded, signal_text};
use super::measures::{measure_summary, measure_table, worse_measures};
use super::plan::{bounds, cohort, untested_line};
use super::table::ListTable;
use super::{inert, parse_time};
use crate::hints::HintOptions;
use guardian_client::api::{ChangeRequestBody, CohortGroupBody, MetricResultBody, RolloutBody, SignalBody};
use time::OffsetDateTime;

pub fn guard_state(request: &ChangeRequestBody) -> Option<&str> {
    request.guard.as_ref().map(|guard| guard.state.as_str())
}

/// Whether the request rolls out, or its guard watches.
pub fn is_in_progress(request: &ChangeRequestBody) -> bool {
    request.state == "rolling" || guard_state(request) == Some("watching")
}

/// The present or last stage, such as `stage 1 of 3`.
pub fn stage_text(request: &ChangeRequestBody) -> String {
    let rollout = request.rollout.as_deref();
    let stage = rollout.map(|rollout| rollout.stage).or(request.stage).unwrap_or(1);
    let planned = request.plan.as_ref().map(|plan| plan.stages.len());
    match rollout.map(|rollout| rollout.stages.len()).or(planned) {
        Some(count) => format!("stage {stage} of {count}"),
        None => format!("stage {stage}"),
    }
}

/// The seconds until a timestamp, rounded up; 0 once it has passed.
fn seconds_until(time: &str, now: OffsetDateTime) -> Option<u64> {
    let left = parse_time(time)? - now + time::Duration::milliseconds(999);
    Some(u64::try_from(left.whole_seconds()).unwrap_or_default())
}

/// The progress of one rollout.
#[derive(Clone, Copy, Debug)]
pub struct RolloutView<'a> {
    request: &'a ChangeRequestBody,
    rollout: &'a RolloutBody,
    hints: &'a HintOptions,
}

impl<'a> RolloutView<'a> {
    /// `None` if no rollout has started.
    pub fn of(request: &'a ChangeRequestBody, hints: &'a HintOptions) -> Option<Self> {
        Some(Self { request, rollout: request.rollout.as_deref()?, hints })
    }

    /// The progress without times and values: it differs only if something has happened.
    pub fn state(self) -> String {
        let RolloutBody { phase, detail, checks, .. } = self.rollout;
        let detail = if phase == "baking" { "" } else { detail };
        let checks: Vec<_> = checks.iter().map(|check| (&check.state, check.failures)).collect();
        let signals: Vec<_> = self.signals().map(|(_, signal)| &signal.state).collect();
        let measures = self.rollout.groups.iter().flat_map(|group| &group.measures);
        let worse: Vec<_> = measures
            .filter(|measure| matches!(&*measure.state, "worse" | "warning"))
            .map(|measure| &measure.name)
            .collect();
        let may_abort = self.rollout.earliest_abort_at.is_some();
        format!(
            "{} {phase} {may_abort} {detail} {} {checks:?} {signals:?} {worse:?}",
            self.place(),
            self.counts()
        )
    }

    /// The progress on one line.
    pub fn line(self) -> String {
        let checks = self.rollout.checks.iter().map(|check| format!("check {}", self.check(check)));
        let phase = self.phase(OffsetDateTime::now_utc());
        let parts: Vec<String> = [phase, self.counts()]
            .into_iter()
            .chain(self.failing_signals())
            .chain(self.worse_measures())
            .chain(checks)
            .collect();
        format!("{}: {}. {}", self.place(), parts.join("; "), self.sentence())
    }

    /// The server's sentence, the stages and the groups as tables, then the instances, measures, signals and checks.
    pub fn block(self) -> Vec<String> {
        let planned = |at: usize| self.request.plan.as_ref()?.stages.get(at);
        let rows = self.rollout.stages.iter().enumerate().map(|(at, stage)| {
            let has_begun_or_will = stage.state != "pending" || self.request.state == "rolling";
            [
                (at + 1).to_string(),
                planned(at).map(cohort).unwrap_or_default(),
                planned(at).map(|stage| span(stage.bake_seconds.into())).unwrap_or_default(),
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
        lines.extend(self.counts_line("Instances"));
        for states in [&["rejected", "lost", "restarted"][..], &["sick"]] {
            lines.extend(self.instances(states).iter().map(|line| format!("  {line}")));
        }
        lines.extend(self.still_running());
        lines.extend(self.not_recovered());
        lines.extend(untested_line(&self.rollout.untested));
        lines.extend(self.rollout.groups.iter().flat_map(measure_table));
        for (group, signal) in self.signals() {
            lines.push(format!("Signal {}", signal_text(group, signal)));
            lines.extend(history_line(&signal.history, percentage));
        }
        for check in &self.rollout.checks {
            lines.push(format!("Check {}", self.check(check)));
            lines.extend(history_line(&check.history, |value| rounded(value).to_string()));
        }
        lines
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

    fn not_recovered(self) -> Option<String> {
        let names = self
            .rollout
            .not_recovered
            .iter()
            .map(|instance| format!("{} in {}", instance.id, instance.environment));
        named(names).map(|names| format!("Still failing or hanging without the change: {names}."))
    }

    /// What the rollout has shown, and what it has not.
    pub fn summary(self) -> Vec<String> {
        self.rollout
            .groups
            .iter()
            .flat_map(measure_summary)
            .chain(untested_line(&self.rollout.untested))
            .collect()
    }

    /// The instances, signals and checks that did not succeed, and what follows.
    pub fn failures(self) -> Vec<String> {
        let mut lines = self.instances(&["rejected", "lost", "restarted", "pending"]);
        let checks =
            self.rollout.checks.iter().filter(|check| matches!(&*check.state, "failing" | "no_data"));
        lines.extend(checks.map(|check| format!("check {}", self.check(check))));
        lines.extend(self.failing_signals());
        lines.extend(self.worse_measures());
        lines.extend(self.counts_line(&self.place()));
        lines.extend(self.still_running());
        lines.extend(self.not_recovered());
        lines.push(self.sentence());
        lines
    }

    /// The queries as they were sent.
    pub fn queries(self) -> Vec<String> {
        let checks = self.rollout.checks.iter().filter(|check| !check.query.is_empty());
        checks.map(|check| inert(&format!("Query {}: {}", check.name, check.query))).collect()
    }

    fn instances(self, states: &[&str]) -> Vec<String> {
        let found =
            self.rollout.instances.iter().filter(|instance| states.contains(&instance.state.as_str()));
        let mut lines: Vec<String> = found
            .map(|instance| {
                let reason = instance.reason.as_ref().map(|reason| format!(": {reason}")).unwrap_or_default();
                inert(&format!("{} in {}: {}{reason}", instance.id, instance.environment, instance.state))
            })
            .collect();
        if lines.len() > INSTANCES_SHOWN_MAX {
            lines.truncate(INSTANCES_SHOWN_MAX);
            lines.push("and more".to_owned());
        }
        lines
    }

    /// The stage, or the guard after the last one.
    fn place(self) -> String {
        if self.request.guard.is_some() { "guard".to_owned() } else { stage_text(self.request) }
    }

    /// What the server says that the rollout waits for, or why it stopped. The reason of an end is left out, because
    /// the status of the request is printed with it.
    fn sentence(self) -> String {
        let ChangeRequestBody { guard, reason, .. } = self.request;
        let reason = guard.as_ref().map_or(reason, |guard| &guard.reason).as_deref().unwrap_or_default();
        self.hints.complete(&inert(&self.rollout.detail.replacen(&format!(" ({reason})"), "", 1)))
    }

    /// The phase with the time that matters most: a possible abort, or else the end of the bake or of the wait.
    fn phase(self, now: OffsetDateTime) -> String {
        let RolloutBody { phase, bake_ends_at, deadline_at, earliest_abort_at, .. } = self.rollout;
        let guard = self.request.guard.as_ref();
        let name = if phase == "baking" && guard.is_some() { "watching".to_owned() } else { inert(phase) };
        let until = |time: Option<&String>| seconds_until(time?, now);

        if let Some(left) = until(earliest_abort_at.as_ref()) {
            let action = if guard.is_some() { "undo the change" } else { "abort" };
            let when = if left == 0 { "at any moment".to_owned() } else { format!("in {}", span(left)) };
            return format!("{name}, may {action} {when}");
        }

        let timed = if phase == "baking" {
            let end = guard.map(|guard| &guard.ends_at).or(bake_ends_at.as_ref());
            until(end).map(|left| format!("{name}, {} left", span(left)))
        } else {
            until(deadline_at.as_ref()).map(|left| format!("{name}, times out in {}", span(left)))
        };
        timed.unwrap_or(name)
    }

    /// Whether the rollout or its guard was stopped. The counts then describe that moment, not the present.
    fn has_stopped(self) -> bool {
        !matches!(self.request.state.as_str(), "rolling" | "applied")
            || matches!(guard_state(self.request), Some("undone" | "failed"))
    }

    /// `None` after a stop that has recorded no counts, such as an undo by a person.
    fn counts_line(self, label: &str) -> Option<String> {
        if !self.has_stopped() {
            return Some(format!("{label}: {}", self.counts()));
        }

        let has_counts = by_state(&self.rollout.counts).iter().any(|(count, _)| *count > 0);
        has_counts.then(|| format!("{label}, when it stopped: {}", self.counts()))
    }

    fn counts(self) -> String {
        counts_text(&self.rollout.counts)
    }

    fn signals(self) -> impl Iterator<Item = (&'a CohortGroupBody, &'a SignalBody)> {
        self.rollout.groups.iter().flat_map(|group| group.signals.iter().map(move |signal| (group, signal)))
    }

    fn failing_signals(self) -> impl Iterator<Item = String> {
        let failing = self.signals().filter(|(_, signal)| matches!(&*signal.state, "failing" | "shared"));
        failing.map(|(group, signal)| format!("signal {}", signal_text(group, signal)))
    }

    fn worse_measures(self) -> impl Iterator<Item = String> {
        self.rollout.groups.iter().flat_map(worse_measures)
    }

    fn check(self, result: &MetricResultBody) -> String {
        let mut checks = self.request.plan.iter().flat_map(|plan| &plan.checks);
        let bounds = checks.find(|check| check.name == result.name).map(bounds);
        let parts = [
            Some(result.state.replace('_', " ")),
            result.value.map(|value| format!("value {}", rounded(value))),
            bounds.filter(|_| result.value.is_some()).map(|bounds| format!("must be {bounds}")),
            (result.failures > 0).then(|| format!("{} in a row", counted(&result.failures, "failure"))),
            result.detail.clone(),
        ];
        inert(&format!("{}: {}", result.name, parts.into_iter().flatten().collect::<Vec<_>>().join(", ")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn request() -> ChangeRequestBody {
        let check = json!({"name": "errors", "server": "main", "query": "rate(errors[1m])", "max": 0.01});
        let counts = json!({"applied": 2, "pending": 0, "rejected": 0, "lost": 0, "restarted": 0, "stable": 0, "sick": 1});
        let history = json!([
            {"at": "2020-01-01T00:00:00Z", "value": 0.01, "failing": false},
            {"at": "2020-01-01T00:00:05Z", "failing": false},
            {"at": "2020-01-01T00:00:10Z", "value": 0.12, "failing": true},
        ]);
        let signal = json!({"name": "http", "state": "passing", "events": 240, "rate": 0.12, "limit": 0.03,
            "earlier_rate": 0.01, "history": history});
        let rollout = json!({
            "started_at": "", "started_by": "system", "revision": 9, "stage": 1, "phase": "baking",
            "detail": "It bakes.", "bake_ends_at": "2020-01-01T00:00:00Z", "counts": counts,
            "stages": [{"state": "running", "expected": 2}],
            "instances": [{"id": "web-3", "environment": "prod", "state": "sick", "reason": "silent"}],
            "groups": [{"name": "web", "environment": "prod", "keys": ["db"], "share": 3, "counts": counts,
                "untested": false, "signals": [signal]}],
            "checks": [{"name": "errors", "query": "", "state": "failing", "value": 1.0 / 30.0, "failures": 2,
                "history": history}],
        });
        serde_json::from_value(json!({
            "id": 7, "project": "shop", "state": "rolling", "stale": false, "ready": false, "digest": "",
            "message": "", "created_by": "system", "created_at": "", "expires_at": "", "targets": [],
            "target_count": 1, "approvals": [], "comment_count": 0, "console_path": "", "names": {},
            "impact": {"environments": [], "approvals_needed": 0, "policies": []},
            "plan": {"stages": [{"bake_seconds": 300}], "checks": [check]}, "rollout": rollout,
        }))
        .expect("a request")
    }

    #[test]
    fn the_block_shows_groups_sick_instances_and_values_over_time() {
        let block = RolloutView::of(&request(), &HintOptions::default()).expect("a rollout").block();
        let expected = [
            "web    prod         db     3      2 applied, 1 sick",
            "Instances: 2 applied, 1 sick",
            "  web-3 in prod: sick: silent",
            "Signal http of web in prod: passing, 12% bad, limit 3%, before 1%, 240 events",
            "  ▁·█  over 10s: 1% to 12%, 1 of 3 out of bounds",
            "Check errors: failing, value 0.03333, must be at most 0.01, 2 failures in a row",
            "  ▁·█  over 10s: 0.01 to 0.12, 1 of 3 out of bounds",
        ];
        assert_eq!(block[0], "It bakes.");
        assert_eq!(block[7..], expected);
    }

    fn guarded(state: &str) -> ChangeRequestBody {
        let guard = json!({"state": state, "ends_at": "2020-01-01T01:00:00Z"});
        let guard = serde_json::from_value(guard).expect("a guard");
        ChangeRequestBody { state: "applied".to_owned(), guard, ..request() }
    }

    /// The phase at 00:00:30, ten minutes before the deadline.
    fn phase_of(mut request: ChangeRequestBody, phase: &str, earliest_abort: Option<&str>) -> String {
        let rollout = request.rollout.as_mut().expect("a rollout");
        phase.clone_into(&mut rollout.phase);
        rollout.deadline_at = Some("2020-01-01T00:10:30Z".to_owned());
        rollout.earliest_abort_at = earliest_abort.map(|time| format!("2020-01-01T{time}Z"));

        let now = parse_time("2020-01-01T00:00:30Z").expect("a time");
        RolloutView::of(&request, &HintOptions::default()).expect("a rollout").phase(now)
    }

    #[test]
    fn a_possible_abort_takes_the_place_of_every_other_time() {
        for phase in ["waiting", "baking", "manual", "paused", "blocked"] {
            assert_eq!(phase_of(request(), phase, Some("00:00:40")), format!("{phase}, may abort in 10s"));
        }
        assert_eq!(phase_of(request(), "waiting", Some("00:00:20")), "waiting, may abort at any moment");
        assert_eq!(
            phase_of(guarded("watching"), "baking", Some("00:00:40")),
            "watching, may undo the change in 10s"
        );
    }

    #[test]
    fn the_deadline_is_called_a_timeout() {
        assert_eq!(phase_of(request(), "waiting", None), "waiting, times out in 10m");
        assert_eq!(phase_of(request(), "paused", None), "paused, times out in 10m");
        assert_eq!(phase_of(guarded("watching"), "waiting", None), "waiting, times out in 10m");
    }

    #[test]
    fn a_stopped_rollout_has_its_code_and_its_counts_are_in_the_past() {
        let hints = HintOptions::default();
        hints.name_project("shop");

        for mut request in [ChangeRequestBody { state: "aborted".to_owned(), ..request() }, guarded("undone")]
        {
            let rollout = request.rollout.as_mut().expect("a rollout");
            rollout.reason_code = Some("error_rate".to_owned());
            "See `guardian rollout show 7`. See `guardian instance list`.".clone_into(&mut rollout.detail);

            let block = RolloutView::of(&request, &hints).expect("a rollout").block();
            assert_eq!(
                block[0],
                "See `guardian rollout show 7 --project shop`. See `guardian instance list --project shop`."
            );
            assert_eq!(block[1], "Reason code: error_rate");
            assert!(block[6].ends_with("WHEN IT STOPPED"), "{block:?}");
            assert_eq!(block[8], "Instances, when it stopped: 2 applied, 1 sick");
        }
    }

    #[test]
    fn a_stop_without_counts_does_not_claim_that_there_were_no_instances() {
        let mut request = guarded("undone");
        let counts = &mut request.rollout.as_mut().expect("a rollout").counts;
        counts.applied = 0;
        counts.sick = 0;

        let block = RolloutView::of(&request, &HintOptions::default()).expect("a rollout").block();
        assert!(!block.iter().any(|line| line.starts_with("Instances")), "{block:?}");
    }

    #[test]
    fn a_check_shows_its_value_and_only_a_new_state_is_news() {
        let mut request = request();
        let hints = HintOptions::default();
        let view = RolloutView::of(&request, &hints).expect("a rollout");
        let check = "check errors: failing, value 0.03333, must be at most 0.01, 2 failures in a row";
        assert_eq!(
            view.line(),
            format!("stage 1 of 1: baking, 0s left; 2 applied, 1 sick; {check}. It bakes.")
        );
        assert_eq!(view.failures(), [check, "stage 1 of 1: 2 applied, 1 sick", "It bakes."]);

        let before = view.state();
        let mut state_after = |edit: fn(&mut MetricResultBody)| {
            edit(&mut request.rollout.as_mut().expect("a rollout").checks[0]);
            RolloutView::of(&request, &hints).expect("a rollout").state()
        };
        assert_eq!(state_after(|check| check.value = Some(0.5)), before);
        assert_ne!(state_after(|check| check.state = "passing".to_owned()), before);
    }
}
