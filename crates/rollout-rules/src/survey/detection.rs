//! What a plan can detect in the first cohort of a service group, at its present traffic. No decision depends on this.

#![expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "these are estimates"
)]

use super::grouping::GroupOutline;
use super::service_group::{count, share_of};
use crate::observations::{InstanceHistory, WorkSample};
use crate::rule_set::RuleSet;
use crate::thresholds::calls::LIMIT_FACTOR;
use crate::thresholds::forecast::{ENOUGH_EVENTS, JUDGED_SECONDS, NOTICED_BAD_EVENTS, NOTICED_MARGIN};
use crate::thresholds::measures::{ABORT_EVENTS, CPU_SECONDS_MIN, VERDICT_EVENTS};
use domain::{EnvironmentName, Measure, PlanStage, RolloutPlan};

#[derive(Clone, Debug)]
pub struct GroupDetection {
    pub group: String,
    pub environment: EnvironmentName,
    /// The size of its first cohort.
    pub instances: u32,
    /// Of that whole cohort.
    pub events_per_second: f64,
    /// The measures that can abort the rollout. Ignored ones are in none of these lists.
    pub detects: Vec<Measure>,
    pub warns: Vec<Measure>,
    pub untested: Vec<Measure>,
    /// The lowest share of failed work that the bake would very likely notice.
    pub error_rate: Option<f64>,
    /// `None` without work.
    pub enough_bake_seconds: Option<u32>,
}

impl GroupDetection {
    /// `None` if no instance is present.
    pub(super) fn of(
        group: &GroupOutline,
        environment: &EnvironmentName,
        present: &[&InstanceHistory],
        plan: &RolloutPlan,
        rules: RuleSet,
    ) -> Option<Self> {
        let selected_by = |stage: &PlanStage| -> Vec<_> {
            present.iter().filter(|instance| stage.selects(&instance.report().identity.labels)).collect()
        };
        let stage =
            plan.stages.iter().find(|stage| stage.reaches(environment) && !selected_by(stage).is_empty())?;
        let selected = selected_by(stage);
        let size = share_of(stage, selected.len(), rules);

        // Instances with work are chosen first.
        let recent: Vec<_> = selected.iter().filter_map(|instance| recent_work(instance)).collect();
        let events = |sample: &WorkSample| {
            if sample.work_elapsed_ms > 0 { sample.work.finished } else { sample.signals.total }
        };
        let busy = recent.iter().filter(|sample| events(sample) > 0);
        let busy_in_cohort = size.min(busy.clone().count());
        let work = busy.fold(WorkSample::default(), WorkSample::plus);
        let rate = 1000.0 * events(&work) as f64 / work.elapsed_ms.max(1) as f64 * busy_in_cohort as f64;

        let bake = f64::from(stage.bake_seconds);
        let counts_work = recent.iter().any(|sample| sample.work_elapsed_ms > 0);
        let has_work =
            counts_work && bake > 0.0 && rate * (bake + f64::from(plan.timeout_seconds)) >= ABORT_EVENTS;
        let has_cpu =
            stage.bake_seconds >= CPU_SECONDS_MIN && recent.iter().any(|sample| sample.cpu_elapsed_ms > 0);
        let has_stable = size < present.len() && !group.has_several_services;

        let judged_events = (rate * bake).min((rate * JUDGED_SECONDS).max(ENOUGH_EVENTS));
        let sees_errors = has_work || judged_events >= VERDICT_EVENTS;
        let noticed_rate = LIMIT_FACTOR * work.signal_error_rate()
            + NOTICED_MARGIN
            + NOTICED_BAD_EVENTS / judged_events.max(1.0);

        let mut detection = Self {
            group: group.name.clone(),
            environment: environment.clone(),
            instances: count(size),
            events_per_second: (rate * 1000.0).round() / 1000.0,
            detects: Vec::new(),
            warns: Vec::new(),
            untested: Vec::new(),
            error_rate: (sees_errors && !plan.ignores(Measure::Errors))
                .then(|| (noticed_rate.min(1.0) * 100.0).ceil() / 100.0),
            enough_bake_seconds: (rate > 0.0)
                .then(|| (ENOUGH_EVENTS / rate).max(JUDGED_SECONDS).ceil() as u32),
        };
        for measure in Measure::ALL.into_iter().filter(|measure| !plan.ignores(*measure)) {
            let is_measured = match measure {
                Measure::Errors => sees_errors,
                Measure::Cpu => has_cpu && (has_work || !counts_work),
                Measure::Hang | Measure::ClientErrors | Measure::Duration | Measure::Traffic => has_work,
            };
            // A switch back gives slow calls their control.
            let may_switch_back =
                measure == Measure::Duration && present.len() > 1 && !group.has_several_services;
            if !is_measured {
                detection.untested.push(measure);
            } else if has_stable || may_switch_back || !needs_stable_instances(measure) {
                detection.detects.push(measure);
            } else {
                detection.warns.push(measure);
            }
        }
        Some(detection)
    }
}

/// These measures change with the time of day, so the past alone is no reason to abort.
pub(crate) fn needs_stable_instances(measure: Measure) -> bool {
    matches!(measure, Measure::Cpu | Measure::Duration | Measure::Traffic)
}

/// A minimal client reports only signals, and not the time in which it has counted them.
fn recent_work(instance: &InstanceHistory) -> Option<WorkSample> {
    let recent = instance.work.as_ref().and_then(|work| work.recent());
    recent.as_deref().cloned().or_else(|| WorkSample::since_start(instance.report())).or_else(|| {
        let process = instance.process();
        let elapsed_ms = process.last_report.since(process.began).as_millis() as u64;
        let signals = *instance.report().vitals.signals.values().max_by_key(|counts| counts.total)?;
        (elapsed_ms > 0).then(|| WorkSample { elapsed_ms, signals, ..WorkSample::default() })
    })
}
