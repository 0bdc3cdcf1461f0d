//! A service group: the instances of one service in one environment that read the same changed keys.

use super::grouping::GroupOutline;
use super::instance::{ClassifiedInstance, CohortRole};
use super::own_crashes::excuse_own_crashes;
use crate::observations::RolloutMoment;
use crate::rule_set::RuleSet;
use crate::thresholds::instances::OVERDUE;
use crate::time::SteadyTime;
use domain::{CohortTag, ConfigKey, EnvironmentName, PlanStage};

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub struct ServiceGroup {
    pub tag: CohortTag,
    pub name: String,
    pub environment: EnvironmentName,
    /// The first few.
    pub keys: Vec<ConfigKey>,
    /// Sorted by id, with those that left in the last hour.
    pub instances: Vec<ClassifiedInstance>,
    /// Whether it has instances, and all of them were already unhealthy.
    pub is_all_unhealthy: bool,
    /// Whether any process has reported the candidate.
    pub has_tried_candidate: bool,
    /// Whether it is a pool of different services, whose instances need not behave alike.
    pub(crate) has_several_services: bool,
    pub(crate) is_pool: bool,
    /// Instances that began later do not raise its share yet: they may replace others whose shutdown is not known here.
    counted_until: SteadyTime,
    pub(super) rules: RuleSet,
}

impl ServiceGroup {
    /// Rule `unhealthy_testers`: the failures of instances that were already unhealthy do not count. But if a service
    /// group has no others, they test the change, so that the fix for an outage can roll out.
    pub(super) fn new(
        outline: GroupOutline,
        environment: EnvironmentName,
        mut instances: Vec<ClassifiedInstance>,
        moment: &RolloutMoment<'_>,
    ) -> Self {
        excuse_own_crashes(&mut instances);

        let has_healthy = instances.iter().any(|instance| {
            let is_being_replaced = instance.is_in_cohort() && instance.silent_for() < OVERDUE;
            instance.is_healthy_by_itself() && (!instance.is_gone || is_being_replaced)
        });
        let is_all_unhealthy = !has_healthy && instances.iter().any(|instance| !instance.is_gone);
        for instance in &mut instances {
            instance.is_judged = (instance.is_judged || is_all_unhealthy)
                && !instance.other_changes.explain_present
                && !instance.is_switched_back;
        }

        let present = instances.iter().filter(|instance| instance.history.is_present());
        let known_until = present.map(|instance| instance.history.known_until).min().unwrap_or(moment.now);
        Self {
            tag: outline.tag,
            name: outline.name,
            environment,
            keys: outline.keys,
            is_all_unhealthy,
            has_tried_candidate: instances
                .iter()
                .any(|instance| instance.history.has_tried(moment.candidate())),
            has_several_services: outline.has_several_services,
            is_pool: outline.is_pool,
            counted_until: known_until.max(moment.rollout_began()),
            rules: moment.rules,
            instances,
        }
    }

    /// Rule `stage_share`: a stage takes its percentage, rounded up, of the healthy instances that it selects.
    pub fn share(&self, stage: &PlanStage) -> usize {
        let mut counted = self.selected_by(stage).filter(|instance| {
            if self.is_all_unhealthy {
                !instance.is_gone
            } else {
                instance.is_healthy_by_itself() && instance.history.is_present()
            }
        });

        let certain =
            counted.clone().filter(|instance| instance.history.first_seen() <= self.counted_until).count();
        let at_least = usize::from(counted.next().is_some());
        share_of(stage, certain.max(at_least), self.rules)
    }

    /// Whether its cohort counts work, but has only minimal clients, which report no routes.
    pub fn has_untested_routes(&self) -> bool {
        let mut vitals = self.in_cohort().map(|instance| &instance.report().vitals);
        let counts_work = vitals
            .clone()
            .any(|vitals| vitals.measures.as_ref().is_some_and(|measures| measures.work.is_some()));
        counts_work && vitals.all(|vitals| vitals.routes.is_none())
    }

    pub(crate) fn selected_by<'a>(
        &'a self,
        stage: &'a PlanStage,
    ) -> impl Iterator<Item = &'a ClassifiedInstance> + Clone {
        let reached = if stage.reaches(&self.environment) { &self.instances[..] } else { &[] };
        reached.iter().filter(|instance| stage.selects(&instance.report().identity.labels))
    }

    pub(crate) fn in_cohort(&self) -> impl Iterator<Item = &ClassifiedInstance> + Clone {
        self.instances.iter().filter(|instance| instance.is_in_cohort())
    }

    pub(crate) fn outside_cohort(&self) -> impl Iterator<Item = &ClassifiedInstance> {
        self.instances.iter().filter(|instance| !instance.is_in_cohort())
    }

    pub(crate) fn with_role(&self, role: CohortRole) -> Vec<&ClassifiedInstance> {
        self.instances.iter().filter(|instance| instance.role() == role).collect()
    }

    /// The instances that show how the service behaves: the healthy ones, or all if none is healthy.
    pub(crate) fn representatives(&self) -> impl Iterator<Item = &ClassifiedInstance> {
        self.instances.iter().filter(|instance| instance.is_healthy_by_itself() || self.is_all_unhealthy)
    }

    /// The number of its instances that are not gone.
    pub(crate) fn size(&self) -> usize {
        self.instances.iter().filter(|instance| !instance.is_gone).count()
    }
}

pub(super) fn share_of(stage: &PlanStage, size: usize, rules: RuleSet) -> usize {
    let factor = if rules.keeps_to_share() { 1 } else { 2 };
    (size * usize::from(stage.percent) * factor).div_ceil(100).min(size)
}

/// A number of instances, as the replicated state stores it.
pub fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}
