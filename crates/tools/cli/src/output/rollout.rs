//! The progress of a rollout and of its guard as text for users.

use super::amount::{INSTANCES_SHOWN_MAX, counted, named, span};
use super::comparison::comparison_lines;
use super::evidence::{by_state, counts_text, group_lines, history_line, percentage, rounded, signal_text};
use super::measures::{folded_measures, measure_table, measure_warnings, worse_measures};
use super::plan::{at_start_line, bounds, cohort, untested_line};
use super::table::ListTable;
use super::{inert, parse_time};
use crate::hints::HintOptions;
use guardian_client::api::{ChangeRequestBody, CohortGroupBody, MetricResultBody, RolloutBody, SignalBody};
use time::OffsetDateTime;

/// Maximum number of instances whose reasons a verdict quotes.
const REASONS_MAX: usize = 3;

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

    fn is_held_for_route(self) -> bool {
        self.rollout.reason_code.as_deref() == Some("suspicious_route")
    }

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

    /// Why the request or its guard has ended. It is empty before that.
    fn reason(self) -> &'a str {
        let ChangeRequestBody { guard, reason, .. } = self.request;
        guard.as_ref().map_or(reason, |guard| &guard.reason).as_deref().unwrap_or_default()
    }

    fn untested_routes(self) -> Option<String> {
        let groups = self.rollout.groups.iter().filter(|group| group.routes_untested);
        let places = named(groups.map(|group| format!("{} in {}", group.name, group.environment)))?;
        Some(format!("Untested: the routes of {places}, whose SDK is too old to report them."))
    }

    fn check_lines(self, check: &MetricResultBody) -> Vec<String> {
        let mut lines = vec![format!("Check {}", self.check(check))];
        lines.extend(history_line(&check.history, |value| rounded(value).to_string()));
        lines.extend(
            (!check.query.is_empty()).then(|| inert(&format!("Query {}: {}", check.name, check.query))),
        );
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

    /// A guard that has waited for the start says what has become of it.
    fn at_start(self) -> Option<String> {
        let guard = self.request.guard.as_ref();
        let is_unsaid = guard.is_none_or(|guard| guard.state == "watching" && guard.awaited.is_empty());
        at_start_line(&self.rollout.at_start).filter(|_| is_unsaid)
    }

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

    /// The stage, or the guard after the last one.
    fn place(self) -> String {
        if self.request.guard.is_some() { "guard".to_owned() } else { stage_text(self.request) }
    }

    /// What the server says that the rollout waits for, or why it stopped. The reason of an end is left out, because
    /// the status of the request is printed with it.
    fn sentence(self) -> String {
        let text = inert(&self.rollout.detail.replacen(&format!(" ({})", self.reason()), "", 1));
        if !self.is_held_for_route() {
            return self.hints.complete(&text);
        }

        // A part of the route's name may look like a command too, and must stay as it is.
        let stop = format!("`guardian change undo {}` does so now", self.request.id);
        text.replacen(&stop, &self.hints.complete(&stop), 1)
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
            until(end).map(|left| match left {
                0 if guard.is_some() => format!("{name} beyond its time"),
                _ => format!("{name}, {} left", span(left)),
            })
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
    fn counts_line(self) -> Option<String> {
        if !self.has_stopped() {
            return Some(format!("Instances: {}", self.counts()));
        }

        let has_counts = by_state(&self.rollout.counts).iter().any(|(count, _)| *count > 0);
        has_counts.then(|| format!("Instances, when it stopped: {}", self.counts()))
    }

    fn counts(self) -> String {
        counts_text(&self.rollout.counts)
    }

    fn signals(self) -> impl Iterator<Item = (&'a CohortGroupBody, &'a SignalBody)> {
        self.rollout.groups.iter().flat_map(|group| group.signals.iter().map(move |signal| (group, signal)))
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

    fn troubled_checks(self) -> impl Iterator<Item = &'a MetricResultBody> {
        self.rollout.checks.iter().filter(|check| matches!(&*check.state, "failing" | "no_data"))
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

fn is_failing(signal: &SignalBody) -> bool {
    matches!(&*signal.state, "failing" | "shared")
}

fn signal_lines((group, signal): (&CohortGroupBody, &SignalBody)) -> Vec<String> {
    let line = format!("Signal {}", signal_text(group, signal));
    [line].into_iter().chain(history_line(&signal.history, percentage)).collect()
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
            "  web-3 in prod: sick: silent",
            "Signal http of web in prod: passing, 12% bad, limit 3%, before 1%, 240 events",
            "  ▁·█  over 10s: 1% to 12%, 1 of 3 out of bounds",
            "Check errors: failing, value 0.03333, must be at most 0.01, 2 failures in a row",
            "  ▁·█  over 10s: 0.01 to 0.12, 1 of 3 out of bounds",
        ];
        assert_eq!(block[0], "It bakes.");
        assert_eq!(block[7..], expected);
    }

    #[test]
    fn the_folded_block_has_values_only_for_what_fails() {
        let mut request = request();
        let evidence = |request: &ChangeRequestBody| {
            RolloutView::of(request, &HintOptions::default()).expect("a rollout").folded_block().split_off(9)
        };
        assert!(evidence(&request)[0].starts_with("Check errors: failing, value 0.03333"));

        let rollout = request.rollout.as_mut().expect("a rollout");
        "passing".clone_into(&mut rollout.checks[0].state);
        "failing".clone_into(&mut rollout.groups[0].signals[0].state);
        let expected = [
            "Signal http of web in prod: failing, 12% bad, limit 3%, before 1%, 240 events",
            "  ▁·█  over 10s: 1% to 12%, 1 of 3 out of bounds",
            "Passing checks: errors.",
        ];
        assert_eq!(evidence(&request), expected);

        let line = RolloutView::of(&request, &HintOptions::default()).expect("a rollout").line(true);
        assert_eq!(line, "stage 1 of 1: baking, 0s left; 2 applied, 1 sick; http of web is 12% bad");
    }

    #[test]
    fn a_verdict_quotes_each_reason_once() {
        let mut request = request();
        let instance = |id: &str, state: &str, reason: &str| json!({"id": id, "environment": "prod", "state": state, "reason": reason});
        let instances = json!([
            instance("web-1", "rejected", "too small"),
            instance("web-2", "rejected", "too small"),
            instance("web-3", "sick", "silent"),
            instance("web-4", "restarted", "out of memory"),
        ]);
        request.rollout.as_mut().expect("a rollout").instances =
            serde_json::from_value(instances).expect("instances");

        let causes = RolloutView::of(&request, &HintOptions::default()).expect("a rollout").causes();
        assert_eq!(causes, ["web-1 in prod: too small", "web-4 in prod: out of memory"]);
    }

    #[test]
    fn untested_routes_are_named_during_and_after_a_rollout() {
        let mut request = request();
        request.rollout.as_mut().expect("a rollout").groups[0].routes_untested = true;
        let hints = HintOptions::default();
        let view = RolloutView::of(&request, &hints).expect("a rollout");

        let line = "Untested: the routes of web in prod, whose SDK is too old to report them.".to_owned();
        assert!(view.folded_block().contains(&line));
        assert_eq!(view.summary(), [line]);
    }

    #[test]
    fn a_comparison_is_shown_once_and_each_switch_back_has_a_line() -> serde_json::Result<()> {
        let sentence = "POST /checkout failed 31 of 64 calls with the change, and 1 of 70 without it";
        let mut request = request();
        let group = &mut request.rollout.as_mut().expect("a rollout").groups[0];
        group.comparison =
            serde_json::from_value(json!({"sentence": format!("{sentence}."), "history": []}))?;
        group.switch_backs = serde_json::from_value(json!([
            {"instances": 1, "began_at": "T1", "ended_at": "T2", "recovered": true},
            {"instances": 2, "began_at": "T3"},
        ]))?;
        let hints = HintOptions::default();
        let lines =
            |request: &ChangeRequestBody| RolloutView::of(request, &hints).expect("a rollout").block();

        let expected = [
            &format!("Comparison of web in prod: {sentence}."),
            "Switch back of web in prod: 1 instance got the earlier documents T1, and the change again T2. \
             The trouble had ended for all instances.",
            "Switch back of web in prod: 2 instances got the earlier documents T3.",
        ];
        assert_eq!(lines(&request)[9..12], expected);
        request.rollout.as_mut().expect("a rollout").detail = format!("It is held ({sentence}).");
        assert_eq!(lines(&request)[9..11], expected[1..]);
        Ok(())
    }

    #[test]
    fn an_abort_keeps_the_name_of_its_route() {
        let name = "GET /(a); `guardian list`: guardian get b\u{202e}";
        let reason = format!("{name} failed 14 of 14 calls with the change, and 2 of 1,830 before it");
        let mut request = ChangeRequestBody { state: "aborted".to_owned(), ..request() };
        request.rollout.as_mut().expect("a rollout").detail =
            format!("The rollout stopped itself ({reason}). Try `guardian change retry 7`.");
        request.reason = Some(reason.clone());
        let hints = HintOptions::default();
        hints.name_project("shop");

        let shown = format!("request 7 was aborted: {}", reason.replace('\u{202e}', r"\u{202e}"));
        let page = crate::output::rollout_page(&request, "", "", &hints);
        assert!(page.starts_with(&format!("Change {shown}.\n")), "{page}");
        assert!(
            page.contains("\nThe rollout stopped itself. Try `guardian change retry 7 --project shop`.\n"),
            "{page}"
        );
        let verdict = crate::verdict::ending(&request, &hints).expect("a failure");
        assert_eq!(verdict.message(), format!("change {shown}"));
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
            "See `guardian change show 7`. See `guardian instance list`.".clone_into(&mut rollout.detail);

            let block = RolloutView::of(&request, &hints).expect("a rollout").block();
            assert_eq!(
                block[0],
                "See `guardian change show 7 --project shop`. See `guardian instance list --project shop`."
            );
            assert_eq!(block[1], "Reason code: error_rate");
            assert!(block[6].ends_with("WHEN IT STOPPED"), "{block:?}");

            request.rollout.as_mut().expect("a rollout").groups.clear();
            let block = RolloutView::of(&request, &hints).expect("a rollout").block();
            assert_eq!(block[6], "Instances, when it stopped: 2 applied, 1 sick");
        }
    }

    #[test]
    fn a_stop_without_counts_does_not_claim_that_there_were_no_instances() {
        let mut request = guarded("undone");
        let rollout = request.rollout.as_mut().expect("a rollout");
        rollout.groups.clear();
        rollout.counts.applied = 0;
        rollout.counts.sick = 0;

        let block = RolloutView::of(&request, &HintOptions::default()).expect("a rollout").block();
        assert!(!block.iter().any(|line| line.starts_with("Instances")), "{block:?}");
    }

    #[test]
    fn a_check_shows_its_value_and_only_a_new_state_is_news() {
        let mut request = request();
        let hints = HintOptions::default();
        let view = RolloutView::of(&request, &hints).expect("a rollout");
        let check = "check errors: failing, value 0.03333, must be at most 0.01, 2 failures in a row";
        let line = format!("stage 1 of 1: baking, 0s left; 2 applied, 1 sick; {check}");
        assert_eq!(view.line(false), line);
        assert_eq!(view.line(true), format!("{line}. It bakes."));

        let before = view.state(false);
        let mut state_after = |edit: fn(&mut MetricResultBody)| {
            edit(&mut request.rollout.as_mut().expect("a rollout").checks[0]);
            RolloutView::of(&request, &hints).expect("a rollout").state(false)
        };
        assert_eq!(state_after(|check| check.value = Some(0.5)), before);
        assert_ne!(state_after(|check| check.state = "passing".to_owned()), before);
    }
}
