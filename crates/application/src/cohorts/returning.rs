//! How far the instances have come in giving up a change that was aborted or undone.

use super::readers::Cohorts;
use domain::{
    ChangeRequest, CohortMember, CohortStatus, EnvironmentId, EnvironmentName, InstanceName, State,
};
use rollout_rules::{EnvironmentPace, InstanceHistory, LOST_AFTER, PacedChanges, RecalledChange, RuleSet};
use std::collections::BTreeSet;

#[derive(Debug, Default)]
pub(crate) struct ReturnProgress {
    pub(super) still_running: Vec<CohortMember>,
    /// How many of them must restart, and wait for room in the pace.
    pub(super) waiting: usize,
    /// The instances that have read the change at their start, and keep it until the next one.
    pub(super) needs_restart: BTreeSet<InstanceName>,
    /// The instances that ran the change when they were last heard, and are lost now or have crashed.
    pub(super) silent: BTreeSet<InstanceName>,
    /// The instances that had the change and no longer run it, but are starting or fail their health check.
    pub(super) unready: BTreeSet<InstanceName>,
    /// The instances that no longer run the change, but whose work still fails or hangs.
    pub(super) not_recovered: Vec<CohortMember>,
    /// Whether a config of the change has been written since its guard ended.
    pub(super) is_rewritten: bool,
    /// Whether a running instance may not have reported to this node yet.
    pub(super) is_partial: bool,
}

impl ReturnProgress {
    /// It names no instance unless the change was aborted or undone.
    pub(super) fn of(cohorts: &Cohorts, state: &State, request: &ChangeRequest) -> Self {
        let Some(change) = RecalledChange::of(request) else {
            let ended = request.guard().map(|guard| guard.revision);
            let is_rewritten = request.changed_layers().any(|layer| state.layer_changed(layer) > ended);
            return Self { is_rewritten, ..Self::default() };
        };
        let mut progress =
            Self { is_partial: cohorts.has_partial_fleet(state, &request.id.project), ..Self::default() };
        let now = cohorts.clock.now();

        for name in &request.environments {
            let environment = EnvironmentId { project: request.id.project.clone(), name: name.clone() };
            let instances = cohorts.fleet.histories(state, &environment);
            let pace = if change.is_paced(now) {
                EnvironmentPace::new(
                    &instances,
                    &PacedChanges::of(state, &environment, now),
                    RuleSet::general(),
                    cohorts.fleet.now(),
                    now,
                )
            } else {
                EnvironmentPace::default()
            };

            for instance in instances.iter().filter(|instance| !instance.latest.has_left) {
                let report = instance.report();
                if instance.is_present() && has_started_with(instance, request, cohorts) {
                    progress.needs_restart.insert(report.identity.name.clone());
                } else if change.is_run_by(report) {
                    progress.add_running(instance, name);
                    progress.waiting += usize::from(pace.waiting.contains(&instance.tag));
                } else if instance.is_harmed_by(request.id.number) {
                    progress.not_recovered.push(member(instance, name, CohortStatus::Stable));
                } else if instance.has_tried(request.id.number) && !report.is_ready() {
                    progress.unready.insert(report.identity.name.clone());
                }
            }
        }
        progress
    }

    fn add_running(&mut self, instance: &InstanceHistory, environment: &EnvironmentName) {
        let name = instance.report().identity.name.clone();
        let is_lost = instance.latest.silent >= LOST_AFTER;
        if (is_lost && !instance.is_node_unheard) || instance.report().vitals.crash.is_some() {
            self.silent.insert(name);
            return;
        }

        let standing = if is_lost { CohortStatus::Lost } else { CohortStatus::Applied };
        self.still_running.push(member(instance, environment, standing));
    }
}

/// Whether its process began while the undone change was stable, and has read it then.
fn has_started_with(instance: &InstanceHistory, request: &ChangeRequest, cohorts: &Cohorts) -> bool {
    let (Some(applied), Some(guard)) = (&request.end, request.guard()) else { return false };
    let vitals = &instance.report().vitals;
    let age_ms = vitals.measures.as_ref().map_or(0, |measures| measures.uptime_ms);
    let age_ms = u128::from(age_ms) + instance.latest.silent.as_millis();
    let started = cohorts.clock.now().0.saturating_sub(i64::try_from(age_ms).unwrap_or(i64::MAX));

    (applied.at.0..=guard.ends_at.0).contains(&started)
        && request.changed_layers().any(|layer| vitals.needs_restart.contains(&layer.key))
}

fn member(instance: &InstanceHistory, environment: &EnvironmentName, standing: CohortStatus) -> CohortMember {
    CohortMember {
        name: instance.report().identity.name.clone(),
        environment: environment.clone(),
        standing,
        reason: None,
        group: None,
    }
}
