//! How far the instances have come in giving up a change that was aborted or undone.

use super::readers::Cohorts;
use domain::{ChangeRequest, CohortMember, CohortStanding, EnvironmentId, EnvironmentName, State};
use rollout_rules::{InstanceHistory, LOST_AFTER, OVERDUE, RecalledChange};

#[derive(Debug, Default)]
pub(crate) struct ReturnProgress {
    pub(super) still_running: Vec<CohortMember>,
    /// How many of them must restart, and keep to the pace.
    pub(super) paced: usize,
    /// The instances that ran the change when they were last heard, and are lost now.
    pub(super) silent: usize,
    /// The instances that had the change and no longer run it, but fail their health check.
    pub(super) failing: usize,
    /// Whether a running instance may not have reported to this node yet.
    pub(super) is_partial: bool,
}

impl ReturnProgress {
    /// Empty for a change that is in force.
    pub(super) fn of(cohorts: &Cohorts, state: &State, request: &ChangeRequest) -> Self {
        let Some(change) = RecalledChange::of(request) else { return Self::default() };
        let is_paced = change.is_paced(cohorts.clock.now());
        let mut progress =
            Self { is_partial: cohorts.has_partial_fleet(state, &request.id.project), ..Self::default() };

        for name in &request.environments {
            let environment = EnvironmentId { project: request.id.project.clone(), name: name.clone() };
            let instances = cohorts.fleet.histories(state, &environment);

            for instance in instances.iter().filter(|instance| !instance.latest.has_left) {
                if change.is_run_by(instance.report()) {
                    progress.add_running(instance, name, is_paced);
                } else if instance.has_tried(request.id.number) && instance.report().is_failing() {
                    progress.failing += 1;
                }
            }
        }
        progress
    }

    fn add_running(&mut self, instance: &InstanceHistory, environment: &EnvironmentName, is_paced: bool) {
        let report = instance.report();
        let is_lost = instance.latest.silent >= LOST_AFTER;
        if is_lost && !instance.is_node_unheard {
            self.silent += 1;
            return;
        }

        let is_serving = instance.latest.silent < OVERDUE && report.is_ready();
        self.paced += usize::from(is_paced && is_serving && report.vitals.reloads_by_restart);
        self.still_running.push(CohortMember {
            name: report.identity.name.clone(),
            environment: environment.clone(),
            standing: if is_lost { CohortStanding::Lost } else { CohortStanding::Applied },
            reason: None,
            group: None,
        });
    }
}
