//! The retention of the audit chain, and the anchor of its copy in the database. The entries are outside the state,
//! so the proposer verifies them.

use crate::audit::change::AuditChange;
use crate::entities::rules::{Decision, EntityCommand, EntityEvent};
use crate::entities::{AuditCommands, AuditEvents};
use crate::limits::RETENTION_AGE_MS_MAX;
use crate::{
    AuditAnchor, AuditPosition, ChainAnchor, ChangeAction, CommandProperties, CommandWeight, Commit, Event,
    EventEffect, Limit, Permission, Receipt, Rejection, Resource, State,
};

impl<'a> EntityCommand<'a> for AuditCommands<'a> {
    fn properties(&self) -> CommandProperties<'a> {
        CommandProperties::new(None, CommandWeight::Upkeep)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        match *self {
            Self::AnchorAudit { cut, end } => decision.anchor_audit(*cut, *end),
            Self::SetAuditRetention { age_ms } => decision.set_audit_retention(*age_ms),
            Self::PruneAudit { through } => decision.prune_audit(*through),
        }
    }
}

impl Decision<'_> {
    /// Ignores an anchor that is behind the current anchor, because it is outdated.
    fn anchor_audit(&self, cut: AuditPosition, end: AuditPosition) -> Result<Vec<Event>, Rejection> {
        self.require_system()?;
        let late = |last: &AuditAnchor| cut.number < last.cut.number || end.number < last.end.number;
        let replaced = self.state.header.audit_anchor.as_ref().is_some_and(late);
        let anchor = AuditAnchor { cut, end, at: self.proposal.at };
        Ok(if replaced { Vec::new() } else { vec![Event::AuditAnchored { anchor }] })
    }

    fn set_audit_retention(&self, age_ms: Option<i64>) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::ClusterWrite, Resource::Platform)?;
        if age_ms.is_some_and(|age| !(1..=RETENTION_AGE_MS_MAX).contains(&age)) {
            let limit = Limit::RetentionAgeMs;
            let max = RETENTION_AGE_MS_MAX.unsigned_abs();
            return Err(Rejection::LimitReached { limit, max });
        }
        Ok(vec![Event::AuditRetentionSet { age_ms }])
    }

    /// Checks the age again, because the retention may have been raised since the proposer read it.
    fn prune_audit(&self, through: ChainAnchor) -> Result<Vec<Event>, Rejection> {
        self.require_system()?;
        let header = &self.state.header;
        // Webhooks are delivered from the chain, so entries that one of them still needs must stay.
        let is_retained = header.audit_pruned() < through.revision
            && through.revision <= self.state.delivered_revision()
            && header.gaps.has(through.revision.0);
        let is_expired = header
            .audit_retention_ms
            .is_some_and(|age| through.at.0.saturating_add(age) <= self.proposal.at.0);
        if is_retained && is_expired {
            Ok(vec![Event::AuditPruned { through }])
        } else {
            Err(Rejection::NothingToPrune)
        }
    }
}

impl<'a> EntityEvent<'a> for AuditEvents<'a> {
    fn evolve(&self, state: &mut State, _: &Commit) {
        match *self {
            Self::AuditAnchored { anchor } => state.header.audit_anchor = Some(*anchor),
            Self::AuditRetentionSet { age_ms } => state.header.audit_retention_ms = *age_ms,
            Self::AuditPruned { through } => state.header.chain_anchor = Some(*through),
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        Some(match *self {
            Self::AuditAnchored { anchor } => AuditChange {
                digest: Some(anchor.end.head),
                from_version: Some(anchor.cut.number),
                ..AuditChange::new(ChangeAction::AuditAnchor, &anchor.cut.head).at(anchor.end.number)
            },
            Self::AuditRetentionSet { age_ms } => {
                let age = age_ms.map_or_else(|| "unlimited".to_owned(), |age| format!("{age} ms"));
                AuditChange::new(ChangeAction::AuditRetention, &age)
            }
            Self::AuditPruned { through: ChainAnchor { revision, head, .. } } => {
                AuditChange { digest: Some(*head), ..AuditChange::new(ChangeAction::AuditPrune, revision) }
            }
        })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        None
    }

    fn receipt(&self, _: &State, _: &[Event]) -> Option<Receipt> {
        None
    }
}
