//! One rollout that this node watches as the leader: the way from the reports to a decision, and on to its effects.

use super::actions::{ControllerAction, comparisons};
use super::alerts::{SharedFailureAlert, guard_crash_alert};
use super::blocker::blocker;
use super::metric_queries::MetricQueries;
use super::reporting::VerdictReporter;
use super::service::Rollouts;
use crate::candidates::AffectedKeys;
use crate::cohorts::Cohorts;
use domain::State;
use rollout_rules::{LeaderKnowledge, Observations, RefusedStep, RolloutMemory, RolloutMoment, decide};
use std::time::Duration;

#[derive(Default)]
pub(super) struct WatchedRollout {
    memory: RolloutMemory,
    queries: MetricQueries,
    reporter: VerdictReporter,
    shared_failure: SharedFailureAlert,
    /// The action of the last decision, if it could not be committed.
    pub(super) refused_step: Option<RefusedStep>,
    /// The number of instances in the last decision.
    pub(super) instances: usize,
    /// The uptime of the node at the last decision.
    pub(super) decided_at: Duration,
    /// Whether its guard waited for a start then.
    pub(super) is_waiting: bool,
    /// Whether the last decision has found a failure, or something that can become one.
    pub(super) suspects_failure: bool,
    /// Whether its guard could not undo it, and so cannot switch instances back either.
    pub(super) lacks_inverse: bool,
}

impl WatchedRollout {
    pub(super) fn observe<'a>(
        &mut self,
        cohorts: &Cohorts,
        state: &'a State,
        affected: &'a AffectedKeys,
        moment: RolloutMoment<'a>,
        has_led_for: Duration,
    ) -> Observations<'a> {
        // This is read before the reports, so that it claims no more than they contain.
        let project = &moment.request.id.project;
        let leader = LeaderKnowledge {
            has_led_for,
            has_read_peers: cohorts.fleet.is_warm(),
            may_lack_instances: cohorts.has_partial_fleet(state, project),
            hears_all_nodes: cohorts.fleet.is_complete(),
            is_settled_for: cohorts.is_settled_for(state, project, has_led_for),
        };

        Observations {
            moment,
            environments: cohorts.reports(state, project, affected, moment.rollout.revision),
            leader,
            check_answers: self.queries.take_answers(),
            blocker: blocker(state, &moment),
            refused_step: self.refused_step.take(),
        }
    }

    /// Has the rules decide, makes the verdict known, sends the queries, and returns what to commit.
    pub(super) fn decide(
        &mut self,
        observations: Observations<'_>,
        rollouts: &Rollouts,
        state: &State,
    ) -> Option<ControllerAction> {
        let moment = observations.moment;
        let decision = decide(observations, std::mem::take(&mut self.memory));
        let moment = decision.memory.with_known_start(moment);

        self.reporter.log(&decision, &moment);
        #[cfg(feature = "testing")]
        assert_eq!(decision.verdict.broken_invariant(), None, "change request {}", moment.request.id.number);
        let comparisons = comparisons(&decision, state);
        if let Some(note) = self.reporter.note(&decision, &comparisons, &moment) {
            rollouts.cohorts.exchange.publish(&moment.request.id, note.text());
        }

        for query in &decision.queries {
            self.queries.send(*query, rollouts.metrics.as_ref(), &decision.survey, &moment);
        }
        let alert = self.shared_failure.follow(&decision.verdict, state, &moment);
        let alert = alert.or_else(|| guard_crash_alert(&decision.verdict, state, &moment));
        let action = ControllerAction::of(&decision, &comparisons, &moment, rollouts.replica.now())
            .or(alert.map(ControllerAction::Alert));

        self.instances = decision.survey.instances().count();
        self.is_waiting = moment.request.awaits_start();
        self.suspects_failure = decision.suspects_failure();
        self.memory = decision.memory;
        action
    }
}
