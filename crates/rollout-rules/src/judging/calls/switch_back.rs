//! Makes a control where a suspicion has none, by giving some instances the earlier documents for a while.

use super::readings::Side;
use super::series::CallSeries;
use crate::judging::group_facts::GroupFacts;
use crate::judging::group_verdict::RuleFinding;
use crate::observations::RolloutMoment;
use crate::survey::{ClassifiedInstance, FleetSurvey};
use crate::thresholds::calls::CALM_TIME;
use crate::thresholds::instances::OVERDUE;
use crate::time::SteadyTime;
use crate::verdict::Obstacle;
use domain::SwitchStep;
use domain::limits::SWITCHED_INSTANCES_MAX;

/// Trouble that comes back after so many switch backs is the change's, however late it comes.
const RECOVERIES_MAX: usize = 2;

#[derive(Clone, Copy)]
pub(super) enum SwitchPlan<'a> {
    /// The stable instances fail too, so the cohort may have broken something that they share.
    WholeCohort,
    /// There are no stable instances. The worst go first, so that one bad host is not compared with the healthy rest.
    Worst(&'a CallSeries),
}

/// Different services are no control for each other, and an undo or a rollback leaves what is known to be bad.
pub(super) fn is_possible(facts: &GroupFacts<'_>) -> bool {
    let GroupFacts { group, moment, .. } = facts;
    moment.may_switch_back
        && moment.rules.switches_back()
        && !moment.rollout.is_paused
        && !group.has_several_services
        // A running process would not take the earlier value.
        && group.instances.iter().all(|instance| instance.start_role().is_none())
        && group.in_cohort().any(|instance| runs_no_other_candidate(instance, moment))
        && group.instances.iter().filter(|instance| instance.history.is_present()).nth(1).is_some()
}

/// Rule `switch_back`: without stable instances, a third of the service group returns to the earlier documents: at least
/// one instance, at most 20, at the pace, and none that runs another candidate. If the stable instances fail too, the whole
/// cohort does. `None` if that is not possible now.
pub(super) fn begin(plan: SwitchPlan<'_>, facts: &GroupFacts<'_>) -> Option<SwitchStep> {
    let GroupFacts { group, moment, .. } = facts;
    let cohort: Vec<_> = group.in_cohort().filter(|instance| instance.history.is_present()).collect();
    // The room of a service knows only the percentages of rollouts, and not those of guards.
    let own_pace = (group.size() * usize::from(moment.plan.pace_percent()) / 100).max(1);
    let room = facts.pace[cohort.first()?.pace.service].free.min(own_pace).min(SWITCHED_INSTANCES_MAX);

    // An instance that is restarting would come back with the change, and its trouble with it.
    let members = group.in_cohort().filter(|instance| instance.silent_for() < OVERDUE);
    let instances = match plan {
        SwitchPlan::WholeCohort => Some(members.collect::<Vec<_>>()).filter(|all| all.len() <= room)?,
        SwitchPlan::Worst(series) => {
            let size = (cohort.len() / 3).max(1).min(cohort.len() - 1).min(room);
            let excess =
                |instance: &ClassifiedInstance| series.excess.get(&instance.tag()).copied().unwrap_or(0.0);
            let is_eligible = |instance: &&ClassifiedInstance| {
                let has_calls = Side::of(instance, moment) == Some(Side::Cohort) || excess(instance) > 0.0;
                has_calls && instance.is_judged && runs_no_other_candidate(instance, moment)
            };

            let mut eligible: Vec<_> = members.filter(is_eligible).collect();
            eligible.sort_by(|left, right| excess(right).total_cmp(&excess(left)));
            eligible.truncate(size);
            eligible
        }
    };
    let tags = instances.into_iter().map(ClassifiedInstance::tag).collect();
    Some(SwitchStep::Begin { group: group.tag, instances: tags })
        .filter(|step| matches!(step, SwitchStep::Begin { instances, .. } if !instances.is_empty()))
}

fn runs_no_other_candidate(instance: &ClassifiedInstance, moment: &RolloutMoment<'_>) -> bool {
    instance.report().candidates().all(|number| number == moment.candidate())
}

/// Ends a switch back whose instances have all left, so that others can take their place.
pub(super) fn abandoned(facts: &GroupFacts<'_>) -> Option<SwitchStep> {
    let switch = facts.open_switch_back()?;
    let mut switched = facts.group.instances.iter().filter(|instance| instance.is_switched_back);
    let has_left = switched.all(|instance| instance.silent_for() >= OVERDUE);
    has_left.then_some(SwitchStep::End { group: switch.group, has_recovered: false })
}

/// Holds the stage while a switch back ends, and for a minute afterwards, in which its trouble may return.
pub(super) fn watch(facts: &GroupFacts<'_>, ending: Option<SwitchStep>) -> RuleFinding {
    let moment = facts.moment;
    let last = facts.switch_backs().next_back();
    let is_watched = last.is_some_and(|switch| {
        switch.ended_at.is_none_or(|end| switch.has_recovered && moment.now < moment.steady(end) + CALM_TIME)
    });

    let obstacle = is_watched.then(|| Obstacle::GivenAgain { group: facts.group.name.clone() });
    RuleFinding { switch: ending, ..RuleFinding::of_harm(None, obstacle, None) }
}

/// Rule `returned_trouble`: trouble that has ended with a switch back, and is back within a minute after it, is the change's.
/// So is trouble after a second such switch back.
pub(super) fn has_returned(onset: SteadyTime, facts: &GroupFacts<'_>) -> bool {
    let moment = facts.moment;
    let Some(last) = facts.switch_backs().next_back().filter(|last| last.has_recovered) else { return false };

    let is_soon = last.ended_at.is_some_and(|end| onset < moment.steady(end) + CALM_TIME);
    let recoveries = facts.switch_backs().filter(|switch| switch.has_recovered).count();
    (is_soon || recoveries >= RECOVERIES_MAX) && moment.rules.blames_returned_trouble()
}

/// Ends a switch back whose service group no longer exists. Its instances may be in another one now.
pub(crate) fn orphaned_switch_back(survey: &FleetSurvey, moment: &RolloutMoment<'_>) -> Option<SwitchStep> {
    let mut open = moment.rollout.open_switch_backs();
    let orphan = open.find(|switch| survey.groups.iter().all(|group| group.tag != switch.group))?;
    Some(SwitchStep::End { group: orphan.group, has_recovered: false })
}
