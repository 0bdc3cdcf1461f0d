//! Wraps a command for its [route](ChangeRoute): as a change request, as an emergency change, or as the command of a
//! request.

use crate::request::{ChangeRoute, RequestContext};
use domain::{ChangeCommand, Command, RequestTerms, StageExemption, Submission};

/// The command as its route proposes it. One that cannot be reviewed stays as it is.
pub(super) fn routed(
    ctx: &RequestContext,
    mut command: Command,
    exemption: Option<StageExemption>,
) -> Command {
    // Only a request needs the edits in the log.
    if matches!(ctx.route, ChangeRoute::Direct | ChangeRoute::Emergency(_) | ChangeRoute::Undo(_)) {
        for write in command.writes_mut() {
            write.edit = None;
        }
    }
    if ctx.route == ChangeRoute::Direct {
        return exempted(command, exemption);
    }
    if !command.is_reviewable() {
        return command;
    }

    Command::Change(match &ctx.route {
        ChangeRoute::Direct | ChangeRoute::Review(_) | ChangeRoute::Rebase(_) => return command,
        ChangeRoute::Propose(terms) => {
            let own_message = match command.unlayered() {
                Command::PutConfig { message, .. } | Command::Transact { message, .. } => Some(message),
                _ => None,
            };
            let message = own_message.or(ctx.origin.message.as_ref()).cloned().unwrap_or_default();
            ChangeCommand::Submit(Submission::new(command, message, RequestTerms::clone(terms), exemption))
        }
        ChangeRoute::Emergency(reason) => {
            ChangeCommand::Emergency { reason: reason.clone(), command: Box::new(command) }
        }
        ChangeRoute::Undo(undo) => ChangeCommand::Undo { undo: undo.clone(), command: Box::new(command) },
        ChangeRoute::Apply(id) => ChangeCommand::Apply { id: id.clone(), command: Box::new(command) },
        ChangeRoute::Finish(id, after, findings) => ChangeCommand::Finish {
            id: id.clone(),
            after: *after,
            command: Box::new(command),
            findings: Some(findings.clone()),
        },
    })
}

/// The command as a direct change, with the verdict that it needs no stages.
pub(super) fn exempted(command: Command, exemption: Option<StageExemption>) -> Command {
    match exemption {
        Some(exemption) => Command::Change(ChangeCommand::Exempt { exemption, command: Box::new(command) }),
        None => command,
    }
}
