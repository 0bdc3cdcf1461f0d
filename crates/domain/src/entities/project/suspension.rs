//! The suspension of a project, and the one check that enforces it on every command.

use crate::access::authorize;
use crate::audit::change::AuditChange;
use crate::entities::rollout::guard::undone;
use crate::entities::rules::{Decision, EntityCommand, EntityEvent};
use crate::{
    Actor, ChangeAction, ChangeCommand, Command, CommandProperties, CommandWeight, Commit, ContractCommand,
    EffectAction, Event, EventEffect, Permission, ProjectName, Proposal, Reason, Receipt, Rejection,
    Resource, ResourceKind, State, Suspension, SuspensionChange, WebhookCommand, WebhookPatch,
};

impl<'a> EntityCommand<'a> for &'a SuspensionChange {
    fn properties(&self) -> CommandProperties<'a> {
        CommandProperties::new(Some(&self.project), CommandWeight::Upkeep)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        decision.require(Permission::QuotaWrite, Resource::Platform)?;
        // The receipt is the project.
        decision.require(Permission::ProjectRead, Resource::Project(&self.project))?;
        decision.existing_project(&self.project)?;
        Ok(vec![Event::Suspension((*self).clone())])
    }
}

impl<'a> EntityEvent<'a> for &'a SuspensionChange {
    /// The project keeps its revision, so that its open change requests do not become stale.
    fn evolve(&self, state: &mut State, committed: &Commit) {
        if let Some(project) = state.projects.get_mut(&self.project) {
            let created_at = project.suspension.as_ref().map_or(committed.at, |old| old.created_at);
            project.suspension =
                self.reason.clone().map(|reason| Box::new(Suspension { reason, created_at }));
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        let reason = self.reason.as_ref().map(Reason::as_str);
        let action =
            if reason.is_some() { ChangeAction::ProjectSuspend } else { ChangeAction::ProjectResume };
        Some(AuditChange { reason, ..AuditChange::new(action, &self.project) })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        Some(EventEffect::new(EffectAction::Update, ResourceKind::Project, &self.project, None))
    }

    fn receipt(&self, after: &State, _: &[Event]) -> Option<Receipt> {
        after.project(&self.project).cloned().map(Receipt::Project)
    }
}

impl State {
    pub fn is_suspended(&self, project: &ProjectName) -> bool {
        self.project(project).is_some_and(|project| project.suspension.is_some())
    }

    /// Refuses a command that changes a suspended project.
    pub(crate) fn require_unsuspended(
        &self,
        proposal: &Proposal<Command>,
        events: &[Event],
        is_preview: bool,
    ) -> Result<(), Rejection> {
        let CommandProperties { project, operations, .. } = proposal.command.properties();
        let others =
            operations.iter().map(|operation| &operation.id().project).filter(|name| Some(*name) != project);
        match project.into_iter().chain(others).find(|name| self.is_suspended(name)) {
            Some(name) if !is_exempt(proposal, events) && !self.is_containment(proposal, is_preview) => {
                Err(Rejection::ProjectSuspended(name.clone()))
            }
            _ => Ok(()),
        }
    }

    /// Whether the proposal limits the harm of an incident, and gives nothing to those whom a suspension stops.
    fn is_containment(&self, proposal: &Proposal<Command>, is_preview: bool) -> bool {
        if !self.era().accepts_containment() {
            return false;
        }
        let command = &proposal.command;
        // The checks of an emergency change preview the plain command.
        if command.overrides_suspension() || (is_preview && command.is_reviewable()) {
            let who = proposal.principal();
            return authorize(self, who, Permission::QuotaWrite, Resource::Platform, proposal.at).is_ok();
        }
        self.only_disables_webhook(command)
            || matches!(command, Command::Webhook(WebhookCommand::Rotate { .. }))
    }

    /// Whether the command only disables a webhook. That is accepted like its deletion.
    pub(crate) fn only_disables_webhook(&self, command: &Command) -> bool {
        let Command::Webhook(WebhookCommand::Patch { patch, .. }) = command else { return false };
        self.era().accepts_containment()
            && *patch == WebhookPatch { enabled: Some(false), ..WebhookPatch::default() }
    }
}

impl Command {
    /// Whether a suspended project accepts the command from those who could resume it. Nobody else may issue it,
    /// because it would give an intruder a valid secret, or a way to write.
    pub fn overrides_suspension(&self) -> bool {
        match self {
            Self::Contract(ContractCommand::Checked { command, .. })
            | Self::Change(ChangeCommand::WithConsequences { command, .. }) => command.overrides_suspension(),
            Self::CreateApiKey { .. } | Self::RotateApiKey(_) => true,
            other => matches!(other, Self::Change(ChangeCommand::Emergency { .. })),
        }
    }
}

/// Whether a suspended project accepts the command. A new command is refused unless it is upkeep.
fn is_exempt(proposal: &Proposal<Command>, events: &[Event]) -> bool {
    match &proposal.command {
        // Applications register their contracts when they start. Seeds and sealing belong to the cluster.
        Command::Contract(ContractCommand::Register(_) | ContractCommand::Resume { .. })
        | Command::Seed(_)
        | Command::Webhook(WebhookCommand::Seal(_)) => true,
        Command::Contract(ContractCommand::Delete { .. }) => proposal.actor == Actor::System,
        other => other.properties().weight == CommandWeight::Upkeep || undone(events).is_some(),
    }
}
