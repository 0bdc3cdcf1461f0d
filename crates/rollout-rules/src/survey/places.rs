//! The places of one service group in the cohort of a stage: which are taken, which are to be freed, and who could fill
//! them.

use super::instance::{ClassifiedInstance, CohortRole};
use super::service_group::ServiceGroup;
use crate::observations::RolloutMoment;
use crate::thresholds::instances::{CRASH_LOOP_PAUSE_MAX, OVERDUE};
use crate::thresholds::restarts::SUCCESSOR_AGE_MAX;
use crate::thresholds::stages::PLACE_KEPT_FOR;
use domain::{ConfigKey, PlanStage};
use std::time::Duration;

#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(crate) struct CohortPlaces<'a> {
    /// How many of the selected instances should be in the cohort.
    pub(crate) share: usize,
    /// The instances that stay in the cohort, selected by this stage or not.
    pub(crate) taken: usize,
    pub(crate) vacant: usize,
    /// The instances that lose their place.
    pub(crate) freed: Vec<&'a ClassifiedInstance>,
    /// The selected instances that could be admitted now.
    pub(crate) eligible: Vec<&'a ClassifiedInstance>,
    /// Whether further ones will be eligible, once they have caught up or are heard again.
    pub(crate) expects_more: bool,
    /// The instances for whose recovery the last healthy one is kept back.
    pub(crate) victims: Vec<&'a ClassifiedInstance>,
    /// Whether there are new processes, and none of them is eligible yet.
    pub(crate) expects_successor: bool,
    /// Whether a place is kept for an instance that is stopping or has shut down.
    pub(crate) has_leavers: bool,
    /// Whether the rule `late_group` limits it to one instance.
    pub(crate) is_late: bool,
}

impl<'a> CohortPlaces<'a> {
    /// `has_baked` is false for a service group that has missed the earlier stages.
    pub(crate) fn of(
        group: &'a ServiceGroup,
        stage: &'a PlanStage,
        has_baked: bool,
        moment: &RolloutMoment<'_>,
    ) -> Self {
        let share = group.share(stage);
        if moment.is_cohort_open() {
            return Self { share, taken: share, ..Self::default() };
        }

        let mut places = Self { share, ..Self::default() };
        places.find_eligible(group, stage, moment);
        places.spare_last_healthy(group, moment);
        let taken_by_selected = places.find_taken(group, stage, moment);

        // Rule `late_group`: a service group that appears during the rollout gets one instance, until that has baked.
        let takes_all = stage.percent == 100;
        let wants_several = share > 1 || (takes_all && taken_by_selected + places.eligible.len() > 1);
        places.is_late =
            !has_baked && wants_several && !group.is_all_unhealthy && moment.rules.limits_late_groups();
        if places.is_late {
            places.share = 1;
        }

        places.vacant = places.share.saturating_sub(taken_by_selected);
        if takes_all && !places.is_late {
            places.vacant = places.vacant.max(places.eligible.len());
        }
        places
    }

    /// Whether it has all the instances that it can get.
    pub(crate) fn is_complete(&self) -> bool {
        self.vacant == 0 || (self.eligible.is_empty() && !self.expects_more)
    }

    fn find_eligible(&mut self, group: &'a ServiceGroup, stage: &'a PlanStage, moment: &RolloutMoment<'_>) {
        let takes_all = stage.percent == 100;
        let is_new = |instance: &ClassifiedInstance| {
            let began = instance.process().began;
            began > moment.stage_began && moment.now.since(began) < SUCCESSOR_AGE_MAX
        };

        let mut has_new_process = false;
        for instance in
            group.selected_by(stage).filter(|instance| !instance.is_in_cohort() && !instance.is_gone)
        {
            let is_healthy = instance.is_healthy_by_itself() && instance.history.is_present();
            let is_busy = instance.membership.is_catching_up || instance.pace.is_unavailable;
            if group.is_all_unhealthy || (is_healthy && !is_busy && instance.report().is_ready()) {
                self.eligible.push(instance);
            }

            has_new_process |= is_healthy && is_new(instance);
            self.expects_more |= (is_healthy && is_busy) || (takes_all && instance.is_cut_off());
        }

        self.expects_successor = has_new_process && !takes_all && !self.eligible.iter().copied().any(is_new);
    }

    /// Rule `last_healthy_instance`: while an earlier change of the same keys still harms instances, the last healthy one
    /// does not test the next. Repeated attempts would otherwise break a whole service, one instance at a time.
    fn spare_last_healthy(&mut self, group: &'a ServiceGroup, moment: &RolloutMoment<'_>) {
        let is_victim = |instance: &&ClassifiedInstance| {
            let is_changed = |key: &ConfigKey| moment.request.changed_layers().any(|layer| layer.key == *key);
            !instance.is_healthy_by_itself() && instance.history.harmful_keys.iter().any(is_changed)
        };
        let mut healthy =
            group.instances.iter().filter(|instance| instance.is_healthy_by_itself() && !instance.is_gone);
        let is_one_left =
            healthy.next().is_some_and(|first| !first.is_in_cohort()) && healthy.next().is_none();
        if !is_one_left || self.eligible.is_empty() || !moment.rules.spares_last_healthy() {
            return;
        }

        self.victims = group.instances.iter().filter(is_victim).collect();
        if !self.victims.is_empty() {
            self.eligible.clear();
            self.expects_more = true;
        }
    }

    /// Returns how many of the taken places count towards the share of this stage.
    fn find_taken(
        &mut self,
        group: &'a ServiceGroup,
        stage: &PlanStage,
        moment: &RolloutMoment<'_>,
    ) -> usize {
        let shortest_silence = self.eligible.iter().map(|instance| instance.silent_for()).min();

        let mut selected = 0;
        for instance in group.in_cohort() {
            let report = instance.report();
            if keeps_place(instance, group, shortest_silence, moment) {
                self.taken += 1;
                self.has_leavers |= instance.has_shut_down() || report.vitals.is_stopping;
                selected +=
                    usize::from(stage.reaches(&group.environment) && stage.selects(&report.identity.labels));
            } else {
                self.freed.push(instance);
            }
        }
        selected
    }
}

/// Rule `kept_place`: a running instance stays in the cohort. One that has shut down stays for a moment, because its id
/// may return.
///
/// `shortest_silence` is that of the instances that could replace it.
fn keeps_place(
    instance: &ClassifiedInstance,
    group: &ServiceGroup,
    shortest_silence: Option<Duration>,
    moment: &RolloutMoment<'_>,
) -> bool {
    let silence = instance.silent_for();
    if instance.role() == CohortRole::Rejecting {
        // A replacement would only take the failure further.
        true
    } else if instance.has_shut_down() {
        // It may have returned to a node that is cut off now, and have the candidate there. A minimal client would stay at
        // that node. Any other moves on, and reports before it is overdue.
        let unobserved = if instance.report().is_minimal_client() {
            moment.now.since(instance.history.known_until)
        } else if moment.rules.expects_unheard_restarts() {
            moment.now.since(instance.history.known_until).min(OVERDUE)
        } else {
            Duration::ZERO
        };
        instance.may_turn_up && silence < PLACE_KEPT_FOR.min(moment.timeout() / 4) + unobserved
    } else if instance.is_healthy_by_itself() {
        !instance.is_lost
    } else if group.is_all_unhealthy {
        silence < CRASH_LOOP_PAUSE_MAX || shortest_silence.is_none_or(|other| other >= silence)
    } else {
        instance.is_ready_with_change() && !instance.is_lost
    }
}
