//! Plans, the progress of rollouts, and the readers of a change as text for users.

use super::amount::{counted, span, tally};
use super::table::ListTable;
use super::{inert, parse_time};
use guardian_client::api::{
    ChangeRequestBody, MetricCheckBody, MetricResultBody, ReadersBody, RolloutBody, RolloutPlanBody,
    StageBody,
};
use std::collections::BTreeMap;
use time::OffsetDateTime;

/// Maximum number of instances that are named.
pub const INSTANCES_SHOWN_MAX: usize = 20;

/// Labels as `name=value`.
pub fn label_terms(labels: &BTreeMap<String, String>) -> Vec<String> {
    labels.iter().map(|(name, value)| inert(&format!("{name}={value}"))).collect()
}

/// The instances of a stage, in the syntax of `--stages`.
fn cohort(stage: &StageBody) -> String {
    let (mut terms, percent) = (label_terms(&stage.selector), stage.percent.unwrap_or(100));
    if terms.is_empty() || percent < 100 {
        terms.push(format!("{percent}%"));
    }
    terms.extend((stage.manual == Some(true)).then(|| "manual".to_owned()));
    terms.join("+")
}

/// The stages of a plan, in the syntax of `--stages`.
pub fn stages_text(plan: &RolloutPlanBody) -> String {
    let stages = plan.stages.iter().map(|one| format!("{}+{}", cohort(one), span(one.bake_seconds.into())));
    stages.collect::<Vec<_>>().join(",")
}

fn bounds(check: &MetricCheckBody) -> String {
    let min = check.min.map(|min| format!("at least {min}"));
    min.into_iter().chain(check.max.map(|max| format!("at most {max}"))).collect::<Vec<_>>().join(" and ")
}

/// All that a plan says, as labels with their values.
pub fn plan_facts(plan: &RolloutPlanBody) -> Vec<(&'static str, String)> {
    let checks = plan.checks.iter().map(|check| {
        let MetricCheckBody { name, server, query, .. } = check;
        let every = check.interval_seconds.map(|seconds| format!(" every {}", span(seconds.into())));
        let every = every.unwrap_or_default();
        ("Check", inert(&format!("{name} must be {}, asked of {server}{every}: {query}", bounds(check))))
    });
    let failures =
        plan.abort_after_failures.map(|count| format!("at {}", counted(&count, "failed instance")));
    let timeout = plan.timeout_seconds.map(|seconds| format!("when a stage waits {}", span(seconds.into())));
    let aborts: Vec<String> = failures.into_iter().chain(timeout).collect();
    let mut facts = vec![("Stages", stages_text(plan))];
    facts.extend(checks);
    facts.extend((!aborts.is_empty()).then(|| ("Aborts", aborts.join(", or "))));
    facts.extend(
        (plan.enrolled_only == Some(true)).then(|| ("Cohorts", "only enrolled instances".to_owned())),
    );
    facts
}

/// Who reads a change, in sentences; empty if no instance and no contract is concerned.
pub fn reader_lines(readers: &ReadersBody) -> Vec<String> {
    let mut lines = Vec::new();
    if readers.instances > 0 || !readers.stages.is_empty() {
        lines.push(format!("The change reaches {}.", counted(&readers.instances, "live instance")));
        if !readers.stages.is_empty() {
            let stages: Vec<String> = readers.stages.iter().map(u32::to_string).collect();
            lines.push(format!("Instances by stage: {}.", stages.join(", ")));
        }
        if let Some(at) = readers.stages.iter().position(|count| *count == 0) {
            lines.push(format!("warning: stage {} has no instance, and cannot pass without one", at + 1));
        }
        if readers.silent_watchers > 0 {
            let watchers = counted(&readers.silent_watchers, "watcher");
            lines.push(format!("It also reaches up to {watchers} that cannot take part in a rollout."));
        }
    }
    lines.extend(readers.contracts.iter().map(|one| {
        let verb = if one.result == "satisfied" { "is" } else { "would be" };
        let place = format!("{}/{}", one.environment, one.key);
        inert(&format!("The contract of {} for {place} {verb} {}.", one.consumer, one.result))
    }));
    lines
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

/// The time from now until a timestamp, rounded up to seconds.
fn remaining(time: Option<&String>) -> Option<String> {
    let left = parse_time(time?)? - OffsetDateTime::now_utc() + time::Duration::milliseconds(999);
    Some(span(u64::try_from(left.whole_seconds()).unwrap_or_default()))
}

/// A value with four significant digits, or without a fraction. Queries return up to 17.
fn rounded(value: f64) -> f64 {
    if value.abs() >= 1000.0 { value.round() } else { format!("{value:.3e}").parse().unwrap_or(value) }
}

/// The progress of one rollout.
#[derive(Clone, Copy, Debug)]
pub struct RolloutView<'a> {
    request: &'a ChangeRequestBody,
    rollout: &'a RolloutBody,
}

impl<'a> RolloutView<'a> {
    /// `None` if no rollout has started.
    pub fn of(request: &'a ChangeRequestBody) -> Option<Self> {
        Some(Self { request, rollout: request.rollout.as_deref()? })
    }

    /// The progress without times and values: it differs only if something has happened.
    pub fn state(self) -> String {
        let RolloutBody { stage, phase, detail, checks, .. } = self.rollout;
        let detail = if phase == "baking" { "" } else { detail };
        let checks: Vec<_> = checks.iter().map(|check| (&check.state, check.failures)).collect();
        format!("{stage} {phase} {detail} {} {checks:?}", self.counts())
    }

    /// The progress on one line.
    pub fn line(self) -> String {
        let checks = self.rollout.checks.iter().map(|check| format!("check {}", self.check(check)));
        let parts: Vec<String> = [self.phase(), self.counts()].into_iter().chain(checks).collect();
        format!("{}: {}", stage_text(self.request), parts.join("; "))
    }

    /// The stages as a table, then the instances and the checks.
    pub fn block(self) -> Vec<String> {
        let planned = |at: usize| self.request.plan.as_ref()?.stages.get(at);
        let rows = self.rollout.stages.iter().enumerate().map(|(at, stage)| {
            let has_begun_or_will = stage.state != "pending" || self.request.state == "rolling";
            [
                (at + 1).to_string(),
                planned(at).map(cohort).unwrap_or_default(),
                planned(at).map(|one| span(one.bake_seconds.into())).unwrap_or_default(),
                if has_begun_or_will { stage.expected.to_string() } else { String::new() },
                inert(&stage.state),
            ]
        });
        let table = ListTable::new("stages", "STAGE", |row: &[String; 5]| row[0].clone())
            .column("COHORT", |row| row[1].clone())
            .column("BAKE", |row| row[2].clone())
            .column("INSTANCES", |row| row[3].clone())
            .column("STATE", |row| row[4].clone());
        let mut lines: Vec<String> =
            table.render(&rows.collect::<Vec<_>>(), None).lines().map(str::to_owned).collect();
        if self.request.state == "rolling" {
            lines.push(format!("Now: {}", self.phase()));
        }
        lines.push(format!("Instances: {}", self.counts()));
        lines.extend(self.instances(&["rejected", "lost", "restarted"]).iter().map(|one| format!("  {one}")));
        lines.extend(self.rollout.checks.iter().map(|check| format!("Check {}", self.check(check))));
        lines
    }

    /// The instances and the checks that did not succeed.
    pub fn failures(self) -> Vec<String> {
        let mut lines = self.instances(&["rejected", "lost", "restarted", "pending"]);
        let checks = self.rollout.checks.iter().filter(|one| matches!(&*one.state, "failing" | "no_data"));
        lines.extend(checks.map(|check| format!("check {}", self.check(check))));
        lines.push(format!("{}: {}", stage_text(self.request), self.counts()));
        lines
    }

    /// The queries as they were sent.
    pub fn queries(self) -> Vec<String> {
        let checks = self.rollout.checks.iter().filter(|check| !check.query.is_empty());
        checks.map(|check| inert(&format!("Query {}: {}", check.name, check.query))).collect()
    }

    fn instances(self, states: &[&str]) -> Vec<String> {
        let found = self.rollout.instances.iter().filter(|one| states.contains(&one.state.as_str()));
        let mut lines: Vec<String> = found
            .map(|one| {
                let reason = one.reason.as_ref().map(|reason| format!(": {reason}")).unwrap_or_default();
                inert(&format!("{} in {}: {}{reason}", one.id, one.environment, one.state))
            })
            .collect();
        if lines.len() > INSTANCES_SHOWN_MAX {
            lines.truncate(INSTANCES_SHOWN_MAX);
            lines.push("and more".to_owned());
        }
        lines
    }

    fn phase(self) -> String {
        let (id, rollout) = (self.request.id, self.rollout);
        let detail = rollout.detail.trim_end_matches('.');
        let detail = inert(detail.strip_prefix("It ").unwrap_or(detail));
        match (rollout.phase.as_str(), remaining(rollout.bake_ends_at.as_ref())) {
            ("baking", Some(left)) => format!("baking, {left} left"),
            ("manual", _) => format!("waits for `guardian change advance {id}`"),
            ("paused", _) => format!("paused until `guardian change resume {id}`"),
            ("waiting", _) => match remaining(rollout.deadline_at.as_ref()) {
                Some(left) => format!("{detail}; aborts in {left}"),
                None => detail,
            },
            (phase, _) => format!("{} ({detail})", inert(phase)),
        }
    }

    fn counts(self) -> String {
        let counts = &self.rollout.counts;
        let counts = [
            (counts.applied, "applied"),
            (counts.pending, "pending"),
            (counts.rejected, "rejected"),
            (counts.lost, "lost"),
            (counts.restarted, "restarted"),
            (counts.stable, "stable"),
        ];
        tally(&counts.map(|(count, state)| (u64::from(count), state)))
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

    #[test]
    fn a_check_shows_its_value_and_only_a_new_state_is_news() {
        let check = json!({"name": "errors", "server": "main", "query": "rate(errors[1m])", "max": 0.01});
        let mut request: ChangeRequestBody = serde_json::from_value(json!({
            "id": 7, "project": "shop", "state": "rolling", "stale": false, "ready": false, "digest": "",
            "message": "", "created_by": "system", "created_at": "", "expires_at": "", "targets": [],
            "target_count": 1, "approvals": [], "comment_count": 0, "console_path": "", "names": {},
            "impact": {"environments": [], "approvals_needed": 0, "policies": []},
            "plan": {"stages": [{"bake_seconds": 300}], "checks": [check]},
            "rollout": {
                "started_at": "", "started_by": "system", "revision": 9, "stage": 1, "phase": "baking", "detail": "",
                "bake_ends_at": "2020-01-01T00:00:00Z", "stages": [{"state": "running", "expected": 2}],
                "counts": {"applied": 2, "pending": 0, "rejected": 0, "lost": 0, "restarted": 0, "stable": 0},
                "instances": [],
                "checks": [{"name": "errors", "query": "", "state": "failing", "value": 1.0 / 30.0, "failures": 2}],
            },
        }))
        .expect("a request");
        let view = RolloutView::of(&request).expect("a rollout");
        let check = "check errors: failing, value 0.03333, must be at most 0.01, 2 failures in a row";
        assert_eq!(view.line(), format!("stage 1 of 1: baking, 0s left; 2 applied; {check}"));
        assert_eq!(view.failures(), [check, "stage 1 of 1: 2 applied"]);

        let before = view.state();
        let mut state_after = |edit: fn(&mut MetricResultBody)| {
            edit(&mut request.rollout.as_mut().expect("a rollout").checks[0]);
            RolloutView::of(&request).expect("a rollout").state()
        };
        assert_eq!(state_after(|check| check.value = Some(0.5)), before);
        assert_ne!(state_after(|check| check.state = "passing".to_owned()), before);
    }
}
