//! Makes the decisions about one rollout known: in the log, and in a note for the other nodes.

use super::actions::evidence;
use crate::cohorts::{Comparisons, RolloutPhase, StageNote, retained, sentences};
use domain::{ChangeRequest, MetricValue, StageFindings, Timestamp};
use rollout_rules::{HoldReason, RolloutDecision, RolloutMoment, StageTimes, StageVerdict, SteadyTime};
use serde_json::{Value, json};

/// The times in a note follow the wall clock once it has moved by more than this against the steady one.
const CLOCK_DRIFT_MAX_MS: u64 = 1000;

#[derive(Default)]
pub(super) struct VerdictReporter {
    /// The number of the stage and the code of the verdict that were logged last.
    logged: Option<(usize, &'static str)>,
    /// The wall clock less the steady one. It is kept, so that the same verdict gives the same note.
    clock_offset_ms: i64,
}

impl VerdictReporter {
    /// Logs the verdict if its code or its stage is new.
    pub(super) fn log(&mut self, decision: &RolloutDecision, moment: &RolloutMoment<'_>) {
        let verdict = (moment.stage_number(), decision.verdict.code());
        if self.logged.replace(verdict) == Some(verdict) {
            return;
        }

        macro_rules! log {
            ($level:ident, $($rest:tt)+) => {
                tracing::$level!(
                    project = %moment.request.id.project,
                    change = moment.request.id.number,
                    stage = moment.rollout.stages.len(),
                    guard = moment.is_guard(),
                    reason_code = decision.verdict.code(),
                    detail = detail(&decision.verdict, moment),
                    evidence = %numbers(&retained(evidence(decision, moment))),
                    $($rest)+
                )
            };
        }
        match decision.verdict {
            StageVerdict::Hold(HoldReason::BrokenInvariant(invariant)) => {
                log!(error, ?invariant, "a rollout is held, because its decision violates an invariant");
            }
            StageVerdict::Abort(_) => log!(warn, "a rollout has failed"),
            StageVerdict::Hold(_) | StageVerdict::Pass => log!(info, "a rollout has a new verdict"),
        }
    }

    /// `None` for an abort, which the request itself records.
    pub(super) fn note(
        &mut self,
        decision: &RolloutDecision,
        comparisons: &Comparisons,
        moment: &RolloutMoment<'_>,
    ) -> Option<StageNote> {
        let phase = match &decision.verdict {
            StageVerdict::Abort(_) => return None,
            StageVerdict::Hold(reason) => RolloutPhase::of(reason),
            StageVerdict::Pass => RolloutPhase::Baking,
        };

        let offset_ms = moment.wall_time.0.saturating_sub(moment.now.as_millis());
        if offset_ms.abs_diff(self.clock_offset_ms) > CLOCK_DRIFT_MAX_MS {
            self.clock_offset_ms = offset_ms;
        }
        let on_wall_clock = |at: SteadyTime| Timestamp(self.clock_offset_ms.saturating_add(at.as_millis()));

        let StageTimes { bake_end, deadline, earliest_abort } = decision.times;
        let earliest_abort = earliest_abort.filter(|abort| deadline.is_none_or(|deadline| *abort < deadline));
        Some(StageNote {
            stepped: StageNote::step_of(moment.request),
            phase,
            detail: detail(&decision.verdict, moment),
            reason_code: Some(decision.verdict.code().to_owned()),
            bake_ends_at: bake_end.map(on_wall_clock),
            deadline_at: deadline.map(on_wall_clock),
            earliest_abort_at: earliest_abort.map(on_wall_clock),
            checks: decision.memory.check_results(),
            signals: decision.memory.signal_results(),
            measures: decision.memory.measure_results(),
            comparisons: comparisons.clone(),
        })
    }
}

/// Without this line, the last verdict would seem to hold after a person has ended the rollout.
pub(super) fn log_end(request: &ChangeRequest) {
    tracing::info!(
        project = %request.id.project,
        change = request.id.number,
        state = request.end.as_ref().map(|end| end.ending.name()),
        guard_state = request.guard().map(|guard| guard.state.name()),
        "a rollout has ended"
    );
}

fn detail(verdict: &StageVerdict, moment: &RolloutMoment<'_>) -> String {
    match verdict {
        StageVerdict::Pass => sentences::PASSED.to_owned(),
        StageVerdict::Hold(reason) => sentences::hold(reason, moment),
        StageVerdict::Abort(reason) => sentences::abort_reason(reason, moment),
    }
}

/// The findings without the words of instances, which may quote a secret value.
fn numbers(findings: &StageFindings) -> Value {
    let number = |value: Option<MetricValue>| value.map(MetricValue::get);

    let signals = findings.groups.iter().flat_map(|group| {
        group.signals.iter().map(|signal| {
            json!({
                "environment": group.environment,
                "group": group.name,
                "name": signal.name,
                "events": signal.events,
                "rate": number(signal.rate),
                "earlier_rate": number(signal.earlier_rate),
                "stable_rate": number(signal.stable_rate),
                "limit": number(signal.limit),
            })
        })
    });
    let measures = findings.groups.iter().flat_map(|group| {
        group.measures.iter().filter(|measure| measure.cohort.is_some()).map(|measure| {
            json!({
                "environment": group.environment,
                "group": group.name,
                "name": measure.measure.name(),
                "state": measure.verdict.name(),
                "cohort": number(measure.cohort),
                "earlier": number(measure.earlier),
                "stable": number(measure.stable),
            })
        })
    });
    let checks = findings
        .checks
        .iter()
        .map(|check| json!({"name": check.name, "value": number(check.value), "failures": check.failures}));

    json!({
        "instances": findings.counts,
        "signals": signals.collect::<Value>(),
        "measures": measures.collect::<Value>(),
        "checks": checks.collect::<Value>(),
    })
}
