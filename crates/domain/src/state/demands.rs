//! What each policy, with its exceptions, demands of one change.

use crate::entities::rollout::minimum::PlanPlace;
use crate::upgrade::era::RequestEra;
use crate::{
    Approval, ChangeRequest, ChangeSubject, ChangeTarget, ConfigId, EnvironmentId, Event, Impact, Policy,
    PolicyDemand, PolicyException, RolloutPlan, State, Timestamp,
};
use std::collections::BTreeSet;

/// A change as the policies see it.
pub(crate) struct ChangeCase<'a> {
    /// The things that are changed. They are all of one kind, such as configs.
    pub(crate) subjects: Vec<&'a ChangeSubject>,
    /// The layers that an exception can cover.
    pub(crate) plain: BTreeSet<&'a ConfigId>,
    pub(crate) plan: Option<&'a RolloutPlan>,
    pub(crate) request: Option<&'a ChangeRequest>,
    pub(crate) era: RequestEra,
    /// Whether it is a kill or a rollback that needs no stages under automatic policies.
    pub(crate) is_exempt: bool,
    /// Whether an environment among the subjects stands for its configs, and not for its base.
    pub(crate) is_outline: bool,
}

impl<'a> ChangeCase<'a> {
    pub(super) fn of_request(request: &'a ChangeRequest, subjects: Vec<&'a ChangeSubject>) -> Self {
        let plain =
            request.targets.iter().filter(|target| target.is_plain).filter_map(ChangeTarget::layer).collect();
        Self {
            subjects,
            plain,
            plan: request.plan.as_deref(),
            request: Some(request),
            era: request.era(),
            is_exempt: request.exemption.is_some(),
            is_outline: false,
        }
    }

    /// A change without a request.
    pub(super) fn of_events(state: &State, events: &'a [Event], subjects: &'a [ChangeSubject]) -> Self {
        let mut policies = subjects.first().into_iter().flat_map(|first| state.policies(first.project()));
        let has_exceptions = policies.any(|policy| !policy.rules.exceptions().is_empty());
        Self {
            plain: if has_exceptions { state.plain_layers(events) } else { BTreeSet::new() },
            is_exempt: state.is_exempt(events),
            ..Self::of_subjects(state, subjects.iter().collect())
        }
    }

    /// A change of which only the subjects are known.
    pub(crate) fn of_subjects(state: &State, subjects: Vec<&'a ChangeSubject>) -> Self {
        let era = state.era().for_plain_changes();
        Self {
            subjects,
            plain: BTreeSet::new(),
            plan: None,
            request: None,
            era,
            is_exempt: false,
            is_outline: false,
        }
    }

    fn is_of_documents(&self) -> bool {
        self.subjects.iter().any(|subject| matches!(subject, ChangeSubject::Config(_)))
    }
}

impl State {
    /// The environments that the change reaches, and what their policies demand at the time `at`.
    pub(crate) fn impact_on(&self, case: &ChangeCase<'_>, at: Timestamp) -> Impact {
        let reached = self.reach(case.subjects.iter().copied());

        // If only one of the environments can have instances, every stage selects its instances there, whatever its
        // labels. Environments that are newer than the request do not count.
        let was_read = |id: &&EnvironmentId| {
            self.environment(id).is_some_and(|environment| {
                !environment.is_abstract()
                    && case.request.is_none_or(|request| environment.revision < request.revision)
            })
        };
        let is_alone = case.plan.is_some() && reached.iter().filter(was_read).count() <= 1;

        let changes_documents = case.is_outline || case.is_of_documents();
        let policies = reached.iter().filter_map(|id| self.policy(id));
        let policies = policies.filter(|policy| changes_documents || !policy.is_by_name);
        let demands: Vec<_> = policies.map(|policy| self.demand(policy, case, is_alone, at)).collect();
        // One approval can count in several environments, so the missing approvals are not added up.
        let approvals_needed = demands.iter().map(PolicyDemand::missing).max().unwrap_or(0);

        let is_automatic = case.is_of_documents() && self.are_stages_automatic(&demands);
        let environments = reached.into_iter().map(|id| id.name).collect();
        Impact { environments, demands, approvals_needed, is_automatic, readers: None }
    }

    /// The impact of a direct change without the demands of protections by name, except where instances read the change.
    pub fn impact_on_readers(&self, mut impact: Impact, is_read: impl Fn(&EnvironmentId) -> bool) -> Impact {
        impact
            .demands
            .retain(|demand| !self.is_protected_by_name(&demand.environment) || is_read(&demand.environment));
        impact.is_automatic &= self.are_stages_automatic(&impact.demands);
        impact
    }

    /// Whether some of these demands have a minimum plan, and all that have one come from automatic policies.
    pub fn are_stages_automatic(&self, demands: &[PolicyDemand]) -> bool {
        let is_automatic = |demand: &PolicyDemand| {
            self.policy(&demand.environment).is_some_and(|policy| policy.rules.is_automatic())
        };
        let mut staged = demands.iter().filter(|demand| demand.min_plan.is_some()).peekable();
        staged.peek().is_some() && staged.all(is_automatic)
    }

    fn demand(&self, policy: &Policy, case: &ChangeCase<'_>, is_alone: bool, at: Timestamp) -> PolicyDemand {
        let Policy { id, rules, .. } = policy;

        // The keys of one change may fall under different exceptions. The change must satisfy all of them.
        let mut required = 0;
        let mut minima = Vec::new();
        for exception in self.clauses(policy, case) {
            let approvals = exception.and_then(|exception| exception.approvals).unwrap_or(rules.approvals);
            required = required.max(approvals);
            minima.extend(exception.map_or(rules.min_plan.as_ref(), |exception| exception.plan_under(rules)));
        }

        // A schema changes no document.
        if case.subjects.iter().all(|subject| matches!(subject, ChangeSubject::Schema(_))) {
            minima.clear();
        }
        // The exemption is from the stages alone, so the approvals and the freezes below still hold.
        if case.is_exempt && rules.is_automatic() {
            minima.clear();
        }
        // What allowed a temporary change covers its end. The rebase gives it a plan if it needs one.
        let is_end = case.request.is_some_and(|request| request.ends().is_some());
        if is_end {
            required = 0;
            minima.clear();
        }
        // A new base changes documents, and cannot be staged. An approval stands in for the plan.
        let is_of_base = case.subjects.iter().any(|subject| matches!(subject, ChangeSubject::Environment(_)));
        if is_of_base && !case.is_outline && case.era.needs_approval_for_base() && !minima.is_empty() {
            required = required.max(1);
        }

        let place = PlanPlace { environment: &id.name, is_alone, era: case.era };
        let shortfall_of = |plan: &RolloutPlan| minima.iter().find_map(|min| plan.shortfall(min, place));
        // The order of a request cannot name an environment that is newer, which gets the change in the last stage.
        let is_newer = |request: &&ChangeRequest| {
            !request.order().is_empty()
                && self.environment(id).is_some_and(|environment| environment.revision > request.revision)
                && !request.order().iter().any(|names| names.contains(&id.name))
        };
        let shortfall = match case.request.filter(is_newer).map_or(case.plan, ChangeRequest::given_plan) {
            // Without approvals, the author alone says which effects are intended.
            Some(plan) if rules.is_automatic() && required == 0 => {
                shortfall_of(&RolloutPlan { ignore: None, ignore_routes: None, ..plan.clone() })
            }
            plan => plan.and_then(shortfall_of),
        };

        let counts =
            |approval: &&Approval| approval.environments.contains(&id.name) && rules.counts(&approval.user);
        let given = case.request.iter().flat_map(|request| &request.approvals).filter(counts).count();

        PolicyDemand {
            environment: id.clone(),
            required,
            given: u32::try_from(given).unwrap_or(u32::MAX),
            approvers: rules.approvers.clone(),
            freeze: if is_end {
                None
            } else if self.era().joins_freezes() {
                rules.unbroken_freeze_at(at)
            } else {
                rules.freeze_at(at)
            },
            lacks_plan: case.is_of_documents()
                && !minima.is_empty()
                && (case.plan.is_none() || shortfall.is_some()),
            shortfall,
            explains_shortfall: case.era.explains_shortfall(),
            // Prefers a minimum plan that also satisfies the others, because a request without a plan gets it.
            min_plan: minima.iter().copied().min_by_key(|min| shortfall_of(min).is_some()).cloned(),
        }
    }

    /// The exceptions that the change must satisfy; `None` stands for the policy's own demands. An exception may be
    /// stricter than its policy, so what it cannot cover must satisfy both.
    fn clauses<'a>(&self, policy: &'a Policy, case: &ChangeCase<'_>) -> Vec<Option<&'a PolicyException>> {
        let exceptions = policy.rules.exceptions();
        if exceptions.is_empty() {
            return vec![None];
        }

        let chain = self.chain(&policy.id);
        let mut indexes = BTreeSet::new();
        for subject in &case.subjects {
            // A subject other than a config may affect every key.
            let ChangeSubject::Config(layer) = subject else {
                return [None].into_iter().chain(exceptions.iter().map(Some)).collect();
            };
            if chain.iter().any(|below| below.name == layer.environment) {
                let config = policy.id.config(&layer.key);
                indexes.insert(exceptions.iter().position(|exception| exception.matches(self, &config)));
                if !case.plain.contains(layer) {
                    indexes.insert(None);
                }
            }
        }

        indexes.into_iter().map(|index| exceptions.get(index?)).collect()
    }
}
