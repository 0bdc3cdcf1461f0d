//! The gate: the one place that enforces policies. It examines the events of every command, whatever the command is and
//! whoever issued it, so no path can go around it.

use crate::entities::change::passage;
use crate::planted::planted;
use crate::{
    Actor, Approval, ChangeRequest, ChangeSubject, Command, ConfigKey, EnvironmentId, EnvironmentName, Event,
    Freeze, Passage, Project, ProjectBounds, Proposal, Rejection, ReviewRefusal, SchemaId, State, Timestamp,
    UserId,
};
use std::collections::BTreeSet;

/// What a change reaches, and what the policies there demand.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Impact {
    pub environments: BTreeSet<EnvironmentName>,
    pub demands: Vec<PolicyDemand>,
    /// The fewest approvals that are missing.
    pub approvals_needed: u32,
}

/// What one policy demands of a change.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PolicyDemand {
    pub environment: EnvironmentId,
    pub required: u32,
    /// The approvals that count.
    pub given: u32,
    pub approvers: Option<BTreeSet<UserId>>,
    /// The freeze that is in force.
    pub freeze: Option<Freeze>,
}

/// The numbers that the metrics show.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct ReviewCounts {
    pub protected_environments: u64,
    pub open_changes: u64,
    /// Open alerts about emergency changes.
    pub emergency_alerts: u64,
    /// Open alerts about disabled webhooks.
    pub webhook_alerts: u64,
    pub webhooks_enabled: u64,
    pub webhooks_failing: u64,
    pub webhooks_disabled: u64,
}

impl PolicyDemand {
    pub fn missing(&self) -> u32 {
        self.required.saturating_sub(self.given)
    }
}

impl Impact {
    /// Why the policies refuse the change; `None` if they accept it.
    pub fn refusal(&self, has_request: bool) -> Option<ReviewRefusal> {
        let frozen = self.demands.iter().find_map(|demand| {
            Some(ReviewRefusal::Frozen {
                freeze: demand.freeze.clone()?,
                environment: demand.environment.clone(),
            })
        });
        frozen.or_else(|| {
            let demand =
                self.demands.iter().filter(|one| one.missing() > 0).max_by_key(|one| one.missing())?;
            let (environment, missing) = (demand.environment.clone(), demand.missing());
            Some(if has_request {
                ReviewRefusal::ApprovalsMissing { environment, missing }
            } else {
                ReviewRefusal::RequestRequired { environment, missing }
            })
        })
    }
}

impl State {
    /// Refuses events that a policy does not allow. `self` is the state before the events.
    pub(super) fn gate(&self, proposal: &Proposal<Command>, events: &[Event]) -> Result<(), Rejection> {
        if self.policies.is_empty() {
            return Ok(());
        }
        let approvals = match passage(events) {
            Some((_, Passage::Emergency { .. })) => return Ok(()),
            Some((id, Passage::Request { .. })) => self.change(id).map(|request| &request.approvals[..]),
            None => None,
        };
        let guarded = events.iter().filter_map(|event| self.guarded(proposal, event));
        let guarded: Vec<_> = guarded.filter(|one| self.policies(one.project()).next().is_some()).collect();
        let impact = self.impact_on(self.reach(&guarded), approvals.unwrap_or_default(), proposal.at);
        impact.refusal(approvals.is_some()).map_or(Ok(()), |refusal| Err(refusal.into()))
    }

    /// The impact of these events as a plain change. `self` is the state before them.
    pub fn impact(&self, proposal: &Proposal<Command>, events: &[Event]) -> Impact {
        let guarded: Vec<_> = events.iter().filter_map(|event| self.guarded(proposal, event)).collect();
        self.impact_on(self.reach(&guarded), &[], proposal.at)
    }

    /// The impact of a plain change to these subjects at the time `at`.
    pub fn impact_of(&self, subjects: &BTreeSet<ChangeSubject>, at: Timestamp) -> Impact {
        self.impact_on(self.reach(subjects), &[], at)
    }

    /// The impact of an open request at the time `at`.
    pub fn impact_of_change(&self, request: &ChangeRequest, at: Timestamp) -> Impact {
        let impact = self.impact_on(self.reach_of_change(request), &request.approvals, at);
        Impact { approvals_needed: impact.approvals_needed.max(request.lacks_writer().into()), ..impact }
    }

    fn impact_on(&self, reached: BTreeSet<EnvironmentId>, approvals: &[Approval], at: Timestamp) -> Impact {
        let demand = |id: &EnvironmentId| {
            let rules = &self.policy(id)?.rules;
            let counts = |one: &&Approval| one.environments.contains(&id.name) && rules.counts(&one.user);
            Some(PolicyDemand {
                environment: id.clone(),
                required: rules.approvals,
                given: u32::try_from(approvals.iter().filter(counts).count()).unwrap_or(u32::MAX),
                approvers: rules.approvers.clone(),
                freeze: rules.freeze_at(at).cloned(),
            })
        };
        let demands: Vec<PolicyDemand> = reached.iter().filter_map(demand).collect();
        let approvals_needed = demands.iter().map(PolicyDemand::missing).max().unwrap_or(0);
        Impact { environments: reached.into_iter().map(|id| id.name).collect(), demands, approvals_needed }
    }

    /// The subject of an event that policies apply to. A new event does not compile until it has an arm here.
    pub(crate) fn guarded(&self, proposal: &Proposal<Command>, event: &Event) -> Option<ChangeSubject> {
        let project = |name: &crate::ProjectName| ChangeSubject::Project(name.clone());
        match event {
            Event::ConfigPut(new) if new.kind == crate::ChangeKind::Import && planted!(ImportPastGate) => None,
            Event::ConfigPut(new) => Some(ChangeSubject::Config(new.id.clone())),
            Event::ConfigDeleted(gone) => Some(ChangeSubject::Config(gone.id.clone())),
            Event::EnvironmentDefined(new) => {
                let old = self.environment(&new.id)?;
                let is_same = (old.base(), old.is_abstract()) == (new.base.as_ref(), new.is_abstract);
                (!is_same).then(|| ChangeSubject::Environment(new.id.clone()))
            }
            Event::EnvironmentDeleted { id } => Some(ChangeSubject::Environment(id.clone())),
            Event::ProjectDeleted { name } => Some(project(name)),
            Event::SchemaRegistered(new) => Some(ChangeSubject::Schema(new.id.clone())),
            Event::ProjectBounded(new) => shortens(self.project(&new.name)?, new).then(|| project(&new.name)),
            Event::PurgePolicySet { project: name, after_ms } => {
                is_lower(*after_ms, self.project(name)?.purge_after_ms).then(|| project(name))
            }
            // The system only carries out a retention or a purge policy, and these have passed the gate.
            Event::ConfigPurged(purged) => (proposal.actor != Actor::System).then(|| project(&purged.id.project)),
            Event::Policy(new) => {
                let old = &self.policy(&new.id)?.rules;
                let is_as_strict = new.rules.as_ref().is_some_and(|new| new.is_as_strict_as(old, proposal.at));
                (!is_as_strict).then(|| ChangeSubject::Policy(new.id.clone()))
            }
            Event::Alert(_)
            | Event::ApiKeyCreated { .. }
            | Event::ApiKeyNarrowed { .. }
            | Event::ApiKeyRevoked { .. }
            | Event::ApiKeyRotated(_)
            | Event::AuditAnchored { .. }
            | Event::AuditPruned { .. }
            | Event::AuditRetentionSet { .. }
            | Event::Change(_)
            | Event::ClusterNamed { .. }
            | Event::ClusterRestored { .. }
            | Event::ConfigUnchanged { .. }
            | Event::EnvironmentCreated { .. }
            | Event::EpochRaised { .. }
            | Event::HistoryPruned(_)
            | Event::KeyHeld { .. }
            | Event::LayersHeld { .. }
            | Event::MemberAdmitted(_)
            | Event::MemberRetired { .. }
            | Event::MemberUpdated { .. }
            | Event::ProjectCreated { .. }
            | Event::ProjectUpdated { .. }
            | Event::ReadOnlySet { .. }
            | Event::ReceiptExpired { .. }
            | Event::ReceiptStored(_)
            | Event::RightsChanged { .. }
            // No config is bound to a schema that is deleted.
            | Event::SchemaDeleted { .. }
            | Event::SchemaHeld { .. }
            | Event::VersionActivated { .. }
            | Event::Webhook(_) => None,
        }
    }

    /// The environments whose policies apply to changes of these subjects.
    pub(crate) fn reach<'a>(
        &self,
        subjects: impl IntoIterator<Item = &'a ChangeSubject>,
    ) -> BTreeSet<EnvironmentId> {
        let (mut reached, mut roots) = (BTreeSet::new(), BTreeSet::new());
        for subject in subjects {
            let all = self.environments(subject.project()).map(|environment| &environment.id);
            match subject {
                ChangeSubject::Config(id) if planted!(BasePastGate) => reached.extend([id.environment_id()]),
                ChangeSubject::Config(id) => roots.extend([id.environment_id()]),
                ChangeSubject::Environment(id) => roots.extend([id.clone()]),
                ChangeSubject::Policy(id) => reached.extend([id.clone()]),
                ChangeSubject::Schema(schema) => {
                    reached.extend(all.filter(|id| self.follows(id, schema)).cloned());
                }
                ChangeSubject::Project(_) => reached.extend(all.cloned()),
            }
        }
        reached.extend(roots.iter().flat_map(|root| self.subtree(root)));
        reached
    }

    /// Whether a config of the environment follows the schema, by its own binding or by an inherited one.
    fn follows(&self, environment: &EnvironmentId, schema: &SchemaId) -> bool {
        let Some(bound) = self.bound.get(schema) else { return false };
        self.chain(environment).iter().any(|below| {
            let layers = bound.range(below.config(&ConfigKey::min())..);
            layers.take_while(|layer| layer.environment == below.name).any(|layer| {
                let stack = self.stack(&environment.config(&layer.key));
                stack
                    .binding()
                    .is_some_and(|binding| binding.schema == schema.name && binding.pinned.is_none())
            })
        })
    }
}

/// Whether the new bounds can prune versions that the old ones keep. Without a chosen retention, the quotas prune too.
fn shortens(old: &Project, new: &ProjectBounds) -> bool {
    let (was, is) = (old.retention, new.retention);
    let has_less_room = new.quotas.history_bytes() < old.quotas.history_bytes()
        || new.quotas.history_versions() < old.quotas.history_versions();
    is_lower(is.versions(), was.versions())
        || is_lower(is.age_ms(), was.age_ms())
        || (!is.is_chosen() && (was.is_chosen() || has_less_room))
}

/// Compares two limits; `None` is no limit.
fn is_lower<T: Ord + Copy>(new: Option<T>, old: Option<T>) -> bool {
    new.is_some_and(|new| old.is_none_or(|old| new < old))
}
