//! The order in which one change takes several environments (ADR 0061). It is written into the stages of the change's
//! plan, so the controller, the policies and the reviews need no other notion of it.

use super::plan::{EnvironmentOrder, PlanStage, RolloutPlan};
use crate::{ChangeRequest, EnvironmentId, EnvironmentName, ProjectName, State};
use std::collections::BTreeSet;

impl State {
    /// The order of a change with this plan; empty if all environments get it together, or if the plan has its own.
    ///
    /// `read` are the environments in which instances read the change. Other `protected` ones come last, because their
    /// policies demand stages that reach them.
    pub fn order_of(
        &self,
        project: &ProjectName,
        plan: &RolloutPlan,
        read: &BTreeSet<EnvironmentName>,
        protected: impl Iterator<Item = EnvironmentName>,
    ) -> EnvironmentOrder {
        if plan.stages.iter().any(|stage| !stage.environments.is_empty()) {
            return Vec::new();
        }

        let with_earlier = |name: &EnvironmentName| {
            let id = EnvironmentId { project: project.clone(), name: name.clone() };
            (name.clone(), self.with_predecessors(project, self.listed_before(&id)))
        };
        let mut waiting: Vec<_> = read.iter().map(with_earlier).collect();
        let mut order = EnvironmentOrder::new();
        while !waiting.is_empty() {
            let names: BTreeSet<_> = waiting.iter().map(|(name, _)| name.clone()).collect();
            let is_production_next = names.iter().all(EnvironmentName::is_production);
            let next = waiting.extract_if(.., |(name, earlier)| {
                name.is_production() == is_production_next && earlier.is_disjoint(&names)
            });
            let next: BTreeSet<_> = next.map(|(name, _)| name).collect();
            // A policy that would close a circle is refused, so this only guards against an endless loop.
            if next.is_empty() {
                return Vec::new();
            }
            order.push(next);
        }

        // Instances may appear there before the change starts, so it must not go together with what it follows.
        let unread: BTreeSet<_> = protected.filter(|name| !read.contains(name)).collect();
        let Some(last) = order.last_mut() else { return order };
        let follows_last = |name: &EnvironmentName| {
            (name.is_production() && !last.iter().any(EnvironmentName::is_production))
                || !with_earlier(name).1.is_disjoint(last)
        };
        if unread.iter().any(follows_last) {
            order.push(unread);
        } else {
            last.extend(unread);
        }
        if order.len() < 2 { Vec::new() } else { order }
    }

    /// Why the environment cannot follow these; `None` if it can.
    pub(crate) fn order_fault(
        &self,
        id: &EnvironmentId,
        after: &BTreeSet<EnvironmentName>,
    ) -> Option<String> {
        // A listed environment may have been deleted. That must not prevent other changes to the policy.
        let listed = self.listed_before(id);
        let name = &id.name;
        after.difference(&listed).find_map(|earlier| {
            if self.environment(&id.sibling(earlier)).is_none() {
                Some(format!("the environment {earlier} does not exist"))
            } else if self.with_predecessors(&id.project, [earlier.clone()].into()).contains(name) {
                Some(format!("{name} cannot follow {earlier}, because that would close a circle"))
            } else if earlier.is_production() && !name.is_production() {
                Some(format!(
                    "{name} cannot follow {earlier}, because production follows all other environments"
                ))
            } else {
                None
            }
        })
    }

    fn listed_before(&self, id: &EnvironmentId) -> BTreeSet<EnvironmentName> {
        self.policy(id).and_then(|policy| policy.rules.after.clone()).unwrap_or_default()
    }

    /// These environments, and all that they follow directly or through others.
    fn with_predecessors(
        &self,
        project: &ProjectName,
        mut all: BTreeSet<EnvironmentName>,
    ) -> BTreeSet<EnvironmentName> {
        let mut unvisited: Vec<_> = all.iter().cloned().collect();
        while let Some(name) = unvisited.pop() {
            let listed = self.listed_before(&EnvironmentId { project: project.clone(), name });
            unvisited.extend(listed.into_iter().filter(|earlier| all.insert(earlier.clone())));
        }
        all
    }
}

impl RolloutPlan {
    /// The plan with its stages repeated for each item of the order. The very last one stays that of everyone.
    #[must_use]
    pub fn in_order(&self, order: &EnvironmentOrder) -> Self {
        let placed = order.iter().flat_map(|environments| {
            self.stages.iter().map(|stage| PlanStage { environments: environments.clone(), ..stage.clone() })
        });
        let mut stages: Vec<_> = placed.collect();
        let Some(last) = stages.last_mut() else { return self.clone() };
        last.environments.clear();
        Self { stages, ..self.clone() }
    }

    /// The seconds of all bakes, which are the least that a rollout takes.
    pub fn bake_seconds(&self) -> u64 {
        self.stages.iter().map(|stage| u64::from(stage.bake_seconds)).sum()
    }
}

impl ChangeRequest {
    /// Empty unless Guardian has put its environments in order.
    pub fn order(&self) -> &[BTreeSet<EnvironmentName>] {
        self.edit.as_ref().map_or(&[], |edit| &edit.order)
    }

    /// The plan as its author or a policy gave it, before it got an order, missing stages or a longer guard.
    pub fn given_plan(&self) -> Option<&RolloutPlan> {
        self.edit.as_ref().and_then(|edit| edit.given_plan.as_deref()).or(self.plan.as_deref())
    }
}
