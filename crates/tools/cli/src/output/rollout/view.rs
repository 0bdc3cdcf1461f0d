//! A change request with its rollout, and the phrases that the texts about it share.

use crate::hints::HintOptions;
use crate::output::amount::{counted, span};
use crate::output::evidence::{counts_text, rounded};
use crate::output::plan::bounds;
use crate::output::{inert, parse_time};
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
    pub(super) request: &'a ChangeRequestBody,
    pub(super) rollout: &'a RolloutBody,
    hints: &'a HintOptions,
}

impl<'a> RolloutView<'a> {
    /// `None` if no rollout has started.
    pub fn of(request: &'a ChangeRequestBody, hints: &'a HintOptions) -> Option<Self> {
        Some(Self { request, rollout: request.rollout.as_deref()?, hints })
    }

    pub(super) fn is_held_for_route(self) -> bool {
        self.rollout.reason_code.as_deref() == Some("suspicious_route")
    }

    /// Why the request or its guard has ended. It is empty before that.
    pub(super) fn reason(self) -> &'a str {
        let ChangeRequestBody { guard, reason, .. } = self.request;
        guard.as_ref().map_or(reason, |guard| &guard.reason).as_deref().unwrap_or_default()
    }

    /// The stage, or the guard after the last one.
    pub(super) fn place(self) -> String {
        if self.request.guard.is_some() { "guard".to_owned() } else { stage_text(self.request) }
    }

    /// What the server says that the rollout waits for, or why it stopped. The reason of an end is left out, because
    /// the status of the request is printed with it.
    pub(super) fn sentence(self) -> String {
        let text = inert(&self.rollout.detail.replacen(&format!(" ({})", self.reason()), "", 1));
        if !self.is_held_for_route() {
            return self.hints.complete(&text);
        }

        // A part of the route's name may look like a command too, and must stay as it is.
        let stop = format!("`guardian change undo {}` does so now", self.request.id);
        text.replacen(&stop, &self.hints.complete(&stop), 1)
    }

    /// The phase with the time that matters most: a possible abort, or else the end of the bake or of the wait.
    pub(super) fn phase(self, now: OffsetDateTime) -> String {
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

    pub(super) fn counts(self) -> String {
        counts_text(&self.rollout.counts)
    }

    pub(super) fn signals(self) -> impl Iterator<Item = (&'a CohortGroupBody, &'a SignalBody)> {
        self.rollout.groups.iter().flat_map(|group| group.signals.iter().map(move |signal| (group, signal)))
    }

    pub(super) fn troubled_checks(self) -> impl Iterator<Item = &'a MetricResultBody> {
        self.rollout.checks.iter().filter(|check| matches!(&*check.state, "failing" | "no_data"))
    }

    pub(super) fn check(self, result: &MetricResultBody) -> String {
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

pub(super) fn is_failing(signal: &SignalBody) -> bool {
    matches!(&*signal.state, "failing" | "shared")
}
