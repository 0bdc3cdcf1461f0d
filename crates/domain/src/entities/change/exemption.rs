//! Kills and rollbacks, which automatic policies exempt from their stages. Approvals and freezes still hold.
//!
//! Only the documents show whether a change is one of these, and `decide` cannot read them. So the proposer recognises
//! the change, and the state checks that nothing has changed which the proposer has read.

use super::outcome::ExemptionKind;
use super::{ChangeEvent, ChangeLabel, ReviewOutcome, review_outcome};
use crate::entities::rules::Decision;
use crate::state::demands::ChangeCase;
use crate::{
    ChangeRequest, ChangeRequestId, ChangeSubject, Command, ConfigId, Event, Message, PolicyDemand,
    ProjectName, Rejection, ReviewRefusal, Revision, State, Timestamp,
};
use serde::{Deserialize, Serialize};

/// The proposer's verdict that a command needs no stages.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct StageExemption {
    pub kind: ExemptionKind,
    /// The revision at which it has read the layers of the command, and those near them.
    pub checked: Revision,
}

impl State {
    /// Whether a kill or a rollback of these layers needs no stages: it reaches an automatic policy, and no other policy
    /// demands stages of it.
    pub fn grants_exemption(&self, layers: &[&ConfigId], at: Timestamp) -> bool {
        let demands = self.demands_on(layers, at);
        let is_automatic = |demand: &PolicyDemand| {
            self.policy(&demand.environment).is_some_and(|policy| policy.rules.is_automatic())
        };
        demands.iter().any(is_automatic)
            && demands.iter().all(|demand| is_automatic(demand) || demand.min_plan.is_none())
    }

    /// As [`Self::grants_exemption`]. A kill that meets no policy is exempt too if a rollout is in its way, which it aborts.
    pub fn grants_exemption_to(&self, kind: ExemptionKind, layers: &[&ConfigId], at: Timestamp) -> bool {
        let meets_rollout = || {
            let near = self.layers_near(layers.iter().copied());
            self.pending_on(&near, at).iter().any(|request| request.is_rolling())
        };
        self.grants_exemption(layers, at)
            || (kind == ExemptionKind::Kill
                && self.has_edits()
                && meets_rollout()
                && self.demands_on(layers, at).is_empty())
    }

    fn demands_on(&self, layers: &[&ConfigId], at: Timestamp) -> Vec<PolicyDemand> {
        let subjects: Vec<_> = layers.iter().map(|&id| ChangeSubject::Config(id.clone())).collect();
        let case = ChangeCase {
            plain: layers.iter().copied().collect(),
            ..ChangeCase::of_subjects(self, subjects.iter().collect())
        };
        self.impact_on(&case, at).demands
    }

    /// Checks that the verdict about a command with these events still holds. `self` is the state before them.
    pub(super) fn require_exemption(
        &self,
        exemption: StageExemption,
        events: &[Event],
        at: Timestamp,
    ) -> Result<(), ReviewRefusal> {
        let layers = written_layers(events);
        // A new environment counts too, because the proposer has not seen its effective document.
        let has_moved = |layer: &ConfigId| {
            let linked = self.environment(&layer.environment_id()).map(crate::Environment::linked);
            self.layer_changed(layer).max(linked) > Some(exemption.checked)
        };

        if self.grants_exemption_to(exemption.kind, &layers, at)
            && !self.layers_near(layers).iter().any(has_moved)
        {
            Ok(())
        } else {
            Err(ReviewRefusal::ExemptionOutdated)
        }
    }

    /// Whether these events are those of a kill or a rollback, made directly or by a change request.
    pub(crate) fn is_exempt(&self, events: &[Event]) -> bool {
        review_outcome(events).is_some_and(|(id, outcome)| {
            matches!(outcome, ReviewOutcome::Exempt { .. })
                || self.change(id).is_some_and(|request| request.exemption.is_some())
        })
    }
}

impl Decision<'_> {
    /// Applies a kill or a rollback directly. The command needs its own permissions, and still passes the gate.
    pub(super) fn exempt(
        &self,
        exemption: StageExemption,
        command: &Command,
    ) -> Result<Vec<Event>, Rejection> {
        if !command.writes_documents() {
            return Err(ReviewRefusal::NotOfDocuments.into());
        }
        let (project, _) = super::subjects::reviewable(command)?;
        let mut events = self.events(command)?;
        self.state.require_exemption(exemption, &events, self.proposal.at)?;

        let environments = self.state.impact(self.proposal, &events).environments;
        self.abort_for_exemption(exemption.kind, &project, &mut events);
        if events.iter().all(|event| matches!(event, Event::ConfigUnchanged { .. })) {
            return Ok(events);
        }

        let id = ChangeRequestId::of_emergency(project);
        let label = ChangeLabel { id, message: Message::default(), environments };
        let review_outcome = ReviewOutcome::Exempt { kind: exemption.kind };
        events.push(Event::Change(ChangeEvent::Passed { label, review_outcome }));
        Ok(events)
    }

    /// Aborts the rollouts that lock the written layers, even if no document changes: their candidates would undo the
    /// kill or the rollback. If the policies no longer grant an exemption, the locks refuse the change instead.
    pub(super) fn abort_for_exemption(
        &self,
        kind: ExemptionKind,
        project: &ProjectName,
        events: &mut Vec<Event>,
    ) {
        if !self.state.grants_exemption_to(kind, &written_layers(events), self.proposal.at) {
            return;
        }

        let reason = match kind {
            ExemptionKind::Kill => "a flag that it changes was killed",
            ExemptionKind::Rollback => "a config that it changes was rolled back",
        };
        // The rollout of a base may also reach a policy that is not automatic. Only a kill is urgent enough to stop that.
        let yields = |request: &&ChangeRequest| {
            kind == ExemptionKind::Kill || self.state.is_automatic(request, self.proposal.at)
        };
        for request in self.state.overlapped(project, events).into_iter().filter(yields) {
            self.abort(request, Message::parse(reason).expect("the reason is plain text"), events);
        }
    }
}

/// The layers that these events write or delete, or write again as they are.
pub(super) fn written_layers(events: &[Event]) -> Vec<&ConfigId> {
    let layers = events.iter().filter_map(|event| match event {
        Event::ConfigPut(new) => Some(&new.id),
        Event::ConfigDeleted(gone) => Some(&gone.id),
        Event::ConfigUnchanged { id, .. } => Some(id),
        _ => None,
    });
    layers.collect()
}
