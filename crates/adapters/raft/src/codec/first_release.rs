//! The commands that the first release (commit 2733500) wrote in another form. They are only read.

use super::row;
use domain::{Command, ConfigWrite, DisplayName, Message, ProjectName, ProjectUpdate, Proposal};
use serde::Deserialize;
use std::io;

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(clippy::large_enum_variant, reason = "it is converted at once")]
enum FirstReleaseCommand {
    PutConfig {
        #[serde(flatten)]
        write: ConfigWrite,
        message: Message,
    },
    UpdateProject {
        name: ProjectName,
        display_name: DisplayName,
    },
}

/// Decodes one of these commands as the current command with the same effect.
pub(super) fn decode(bytes: &[u8]) -> io::Result<Proposal<Command>> {
    let Proposal { command, actor, request_id, at, idempotency, user_rights, provenance } =
        row::decode(bytes)?;
    let command = match command {
        FirstReleaseCommand::PutConfig { write, message } => Command::PutConfig { write, message },
        FirstReleaseCommand::UpdateProject { name, display_name } => {
            let display_name = Some(display_name);
            Command::ChangeProject(ProjectUpdate {
                name,
                display_name,
                quotas: None,
                retention: None,
                kept: domain::KeptFields::NONE,
            })
        }
    };
    Ok(Proposal { command, actor, request_id, at, idempotency, user_rights, provenance })
}
