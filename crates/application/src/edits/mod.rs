//! A change request as an edit: the values that its author changed (ADR 0058).
//!
//! A write [records](record_edit) its edit when it is prepared. A later version of its configs either
//! [overtakes](overtaking_change) the request, or is [merged](merged_command) with it. This module reads documents and
//! commits nothing.

mod inverse;
mod kill;
mod layer;
mod merge;
mod overtaking;
mod record;
mod refreshes;
mod step;
mod temporary;

pub(crate) use inverse::{has_whole_inverse, inverse_steps};
pub(crate) use kill::{KillHandling, with_present_kill};
pub(crate) use layer::LayerDocument;
pub(crate) use merge::{MergeVerdict, MergedCommand, merged_command, merged_document};
pub(crate) use overtaking::overtaking_change;
pub(crate) use record::{EditBasis, named_by_patch, record_edit, records_edit};
pub(crate) use refreshes::{is_only_refreshed, refreshed_between};
pub use step::Step;
pub(crate) use temporary::{TemporaryTerms, merged_end, temporary_effects};

use crate::error::Error;
use crate::ports::View;
use domain::{ChangeRequestId, Command, Message, Operation, ResourceKind};

pub(crate) fn stored_command(view: &View, id: &ChangeRequestId) -> Result<Command, Error> {
    let body = view.archive.change_body(&id.body())?;
    Ok(body.ok_or_else(|| Error::not_found(ResourceKind::ChangeRequest, id.number))?.command)
}

/// What a command does to each layer; empty unless it writes documents.
pub(crate) fn operations_of(command: &Command) -> Vec<Operation> {
    match command.unlayered() {
        Command::PutConfig { write, .. } => vec![Operation::Put(write.clone())],
        Command::DeleteConfig(gone) => {
            vec![Operation::Delete { id: gone.id.clone(), expected: gone.expected }]
        }
        other => other.properties().operations.to_vec(),
    }
}

/// The command with other operations. A single write or deletion stays one, because its receipt differs.
fn with_operations(command: &Command, mut operations: Vec<Operation>) -> Command {
    let message = match command {
        Command::PutConfig { message, .. } | Command::Transact { message, .. } => message.clone(),
        Command::DeleteConfig(gone) => gone.message.clone(),
        _ => Message::default(),
    };
    match (command, operations.pop()) {
        (Command::PutConfig { .. }, Some(Operation::Put(write))) => Command::PutConfig { write, message },
        (Command::DeleteConfig(_), Some(Operation::Delete { id, expected })) => {
            Command::DeleteConfig(domain::DeletionRequest { id, expected, message })
        }
        (_, last) => Command::Transact { operations: operations.into_iter().chain(last).collect(), message },
    }
}
