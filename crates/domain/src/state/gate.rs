//! The gate: the one place that enforces policies. It examines the events of every command, whatever the command is and
//! whoever issued it, so no path can go around it.

use super::demands::ChangeCase;
use crate::entities::change::review_outcome;
use crate::entities::rollout::guard::undone;
use crate::planted::planted;
use crate::{
    Actor, ChangeRequest, ChangeSubject, Command, ConfigKey, EnvironmentId, EnvironmentName, Event, Impact,
    Policy, Project, ProjectBounds, Proposal, Rejection, ReviewOutcome, SchemaId, State, Timestamp,
};
use std::collections::BTreeSet;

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

impl State {
    /// Refuses events that a policy does not allow. `self` is the state before the events.
    pub(super) fn gate(&self, proposal: &Proposal<Command>, events: &[Event]) -> Result<(), Rejection> {
        // The approval of a plan covers the undo by its guard, so not even a freeze keeps a failed change in force.
        if self.policies.is_empty() || undone(events).is_some() {
            return Ok(());
        }

        let request = match (review_outcome(events), events.first()) {
            // An emergency change has checked its permission in each protected environment, and opens an alert.
            (Some((_, ReviewOutcome::Emergency { .. })), _) => return Ok(()),
            (Some((id, _)), _) => self.change(id),
            // A step of a rollout writes no config, but gives the candidate to more instances. Its request is judged
            // again at each such step, so a new freeze or a lost approval holds the rollout.
            (None, Some(Event::Rollout(step))) if step.spreads() => {
                let impact =
                    self.change(&step.label.id).map(|request| self.impact_of_change(request, proposal.at));
                return impact
                    .and_then(|impact| impact.refusal(true))
                    .map_or(Ok(()), |refusal| Err(refusal.into()));
            }
            (None, _) => None,
        };

        // The policies of this moment apply, not those at the submission of the request.
        let guarded = events.iter().filter_map(|event| self.guarded(proposal, event));
        let guarded: Vec<_> =
            guarded.filter(|subject| self.policies(subject.project()).next().is_some()).collect();
        let case = match request {
            Some(request) => ChangeCase::of_request(request, guarded.iter().collect()),
            None => ChangeCase::of_events(self, events, &guarded),
        };
        // Only the proposer knows the instances, so it judges a direct change under a protection by name.
        let impact = self.impact_on_readers(self.impact_on(&case, proposal.at), |_| request.is_some());
        impact.refusal(request.is_some()).map_or(Ok(()), |refusal| Err(refusal.into()))
    }

    /// The impact of these events as a plain change. `self` is the state before them.
    pub fn impact(&self, proposal: &Proposal<Command>, events: &[Event]) -> Impact {
        let guarded: Vec<_> = events.iter().filter_map(|event| self.guarded(proposal, event)).collect();
        self.impact_on(&ChangeCase::of_events(self, events, &guarded), proposal.at)
    }

    /// The impact of a plain change to these subjects at the time `at`. An environment stands for its configs.
    pub fn impact_of(&self, subjects: &BTreeSet<ChangeSubject>, at: Timestamp) -> Impact {
        self.impact_on(
            &ChangeCase { is_outline: true, ..ChangeCase::of_subjects(self, subjects.iter().collect()) },
            at,
        )
    }

    /// The impact of an open request at the time `at`.
    pub fn impact_of_change(&self, request: &ChangeRequest, at: Timestamp) -> Impact {
        let guarded = request.targets.iter().filter(|target| target.is_guarded).map(|target| &target.subject);
        let impact = self.impact_on(&ChangeCase::of_request(request, guarded.collect()), at);
        Impact { approvals_needed: impact.approvals_needed.max(request.lacks_writer().into()), ..impact }
    }

    /// The subject of an event that policies apply to. A new event does not compile until it has an arm here.
    pub(crate) fn guarded(&self, proposal: &Proposal<Command>, event: &Event) -> Option<ChangeSubject> {
        let project = |name: &crate::ProjectName| ChangeSubject::Project(name.clone());
        match event {
            Event::ConfigPut(new) if new.kind == crate::ChangeKind::Import && planted!(ImportPastGate) => None,
            Event::ConfigPut(new) => Some(ChangeSubject::Config(new.id.clone())),
            Event::ConfigDeleted(gone) => Some(ChangeSubject::Config(gone.id.clone())),
            Event::EnvironmentDefined(new) => {
                // A new environment has no policy yet, and nothing inherits from it.
                let old = self.environment(&new.id)?;
                let is_same = (old.base(), old.is_abstract()) == (new.base.as_ref(), new.is_abstract)
                    && old.inherits_secrets() == new.inherits_secrets;
                let is_free = self.is_free_to_delete(&new.id, proposal.at)
                    && self.is_free_to_rebase(&new.id, new.base.as_ref(), proposal.at);
                (!is_same && !is_free).then(|| ChangeSubject::Environment(new.id.clone()))
            }
            Event::EnvironmentDeleted { id } => {
                (!self.is_free_to_delete(id, proposal.at)).then(|| ChangeSubject::Environment(id.clone()))
            }
            Event::ProjectDeleted { name } => {
                (!self.can_end_alone(self.policies(name), proposal.at)).then(|| project(name))
            }
            Event::SchemaRegistered(new) => Some(ChangeSubject::Schema(new.id.clone())),
            Event::ProjectBounded(new) => shortens(self.project(&new.name)?, new).then(|| project(&new.name)),
            Event::PurgePolicySet { project: name, after_ms } => {
                is_lower(*after_ms, self.project(name)?.purge_after_ms).then(|| project(name))
            }
            // The system only carries out a retention or a purge policy, and these have passed the gate.
            Event::ConfigPurged(purged) => (proposal.actor != Actor::System).then(|| project(&purged.id.project)),
            // A policy protects itself: to loosen or delete it needs what it demands. To tighten it does not.
            Event::Policy(new) => {
                let old = &self.policy(&new.id)?.rules;
                let is_as_strict =
                    new.rules.as_ref().is_some_and(|rules| rules.is_as_strict_as(old, &new.id.name, proposal.at));
                (!is_as_strict).then(|| ChangeSubject::Policy(new.id.clone()))
            }
            Event::Alert(_)
            | Event::AlarmsReceived(_)
            | Event::ApiKeyCreated { .. }
            | Event::ApiKeyExtended { .. }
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
            | Event::Contract(_)
            | Event::Enrolment(_)
            | Event::HandOver(_)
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
            | Event::UserErased { .. }
            // The gate examines the request of a rollout instead.
            | Event::Rollout(_)
            // No config is bound to a schema that is deleted.
            | Event::SchemaDeleted { .. }
            | Event::SchemaHeld { .. }
            | Event::Seed(_)
            | Event::Suspension(_)
            | Event::UserLockSet { .. }
            | Event::VersionActivated { .. }
            | Event::Webhook(_) => None,
        }
    }

    /// Whether the deletion of an environment changes no document, and meets only policies that its author could end alone. It
    /// has heirs only if the whole project is deleted.
    fn is_free_to_delete(&self, id: &EnvironmentId, at: Timestamp) -> bool {
        self.can_end_alone(self.subtree(id).iter().filter_map(|id| self.policy(id)), at)
            && self.has_no_documents(id)
    }

    /// Whether the environment has no documents before and after it gets this base, and no policy needs another user for that.
    pub fn is_free_to_rebase(
        &self,
        id: &EnvironmentId,
        base: Option<&EnvironmentName>,
        at: Timestamp,
    ) -> bool {
        let heirs = self.subtree(id);
        let mut policies = heirs.iter().filter_map(|id| self.policy(id)).peekable();
        (policies.peek().is_none() || self.can_end_alone(policies, at))
            && heirs
                .iter()
                .cloned()
                .chain(base.map(|base| id.sibling(base)))
                .all(|id| self.has_no_documents(&id))
    }

    fn has_no_documents(&self, id: &EnvironmentId) -> bool {
        self.chain(id).iter().all(|below| self.layer_totals(below).live == 0)
    }

    /// Whether there are policies, and none of them demands an approval or is frozen.
    fn can_end_alone<'a>(&self, policies: impl Iterator<Item = &'a Policy>, at: Timestamp) -> bool {
        let mut policies = policies.peekable();
        self.era().frees_empty_environments()
            && policies.peek().is_some()
            && policies
                .all(|policy| policy.rules.most_approvals() == 0 && policy.rules.freeze_at(at).is_none())
    }

    /// The environments whose policies apply to changes of these subjects.
    pub(crate) fn reach<'a>(
        &self,
        subjects: impl IntoIterator<Item = &'a ChangeSubject>,
    ) -> BTreeSet<EnvironmentId> {
        let mut reached = BTreeSet::new();
        let mut roots = BTreeSet::new();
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

        // A change to a base changes the documents of all environments above it, so their policies apply too.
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
                let binding = stack.binding();
                binding.is_some_and(|binding| binding.schema == schema.name && binding.pinned.is_none())
            })
        })
    }
}

/// Whether the new bounds can prune versions that the old ones keep. Without a chosen retention, the quotas prune too.
fn shortens(old: &Project, new: &ProjectBounds) -> bool {
    let keeps_fewer_versions = is_lower(new.retention.versions(), old.retention.versions());
    let keeps_shorter = is_lower(new.retention.age_ms(), old.retention.age_ms());
    let has_less_room = new.quotas.history_bytes() < old.quotas.history_bytes()
        || new.quotas.history_versions() < old.quotas.history_versions();
    let quotas_prune_more = !new.retention.is_chosen() && (old.retention.is_chosen() || has_less_room);
    keeps_fewer_versions || keeps_shorter || quotas_prune_more
}

/// Compares two limits; `None` is no limit.
fn is_lower<T: Ord + Copy>(new: Option<T>, old: Option<T>) -> bool {
    new.is_some_and(|new| old.is_none_or(|old| new < old))
}
