//! Log entries as the store applies them.

use crate::codec::command::decode_command;
use crate::type_config::{LogId, RaftMembership};
use bytes::Bytes;
use domain::{Command, Proposal, State};
use std::io;

/// An entry to apply.
#[derive(Debug)]
pub struct ApplyItem<C = Bytes> {
    pub log_id: LogId,
    pub content: LogContent<C>,
}

/// The content of a log entry.
#[derive(Debug)]
pub enum LogContent<C = Bytes> {
    /// Nothing: the first entry of a new leader.
    Blank,
    /// A new membership.
    Membership(RaftMembership),
    /// A command, by default encoded.
    Command(C),
}

#[derive(Debug)]
pub(crate) struct DecodedCommand {
    pub(super) command: Proposal<Command>,
    pub(super) encoded_bytes: usize,
}

impl ApplyItem {
    pub(crate) fn decode_all(items: Vec<Self>) -> io::Result<Vec<ApplyItem<DecodedCommand>>> {
        // Collecting results would grow the vector step by step, and move these large items each time.
        let mut decoded = Vec::with_capacity(items.len());
        for item in items {
            decoded.push(item.decode()?);
        }
        Ok(decoded)
    }

    fn decode(self) -> io::Result<ApplyItem<DecodedCommand>> {
        let content = match self.content {
            LogContent::Blank => LogContent::Blank,
            LogContent::Membership(membership) => LogContent::Membership(membership),
            LogContent::Command(bytes) => LogContent::Command(DecodedCommand {
                command: decode_command(&bytes)?,
                encoded_bytes: bytes.len(),
            }),
        };
        Ok(ApplyItem { log_id: self.log_id, content })
    }
}

impl ApplyItem<DecodedCommand> {
    /// Whether it writes one config, and its decision reads only the layers of that key. With segments, it would read all
    /// flags of the project. With a rollout or a guard in the project, it would read all keys that these lock.
    pub(crate) fn is_simple_put(&self, state: &State) -> bool {
        let LogContent::Command(decoded) = &self.content else { return false };
        let command = match &decoded.command.command {
            Command::Layered { command, segments: None, .. } => command,
            command => command,
        };
        let Command::PutConfig { write, .. } = command else { return false };
        let project = &write.id.project;
        state.rollouts_of(project).chain(state.guards_of(project)).next().is_none()
    }
}

impl LogContent {
    /// The length of the encoded command, in bytes; 0 for other entries.
    pub fn command_bytes(&self) -> u64 {
        match self {
            Self::Command(command) => command.len() as u64,
            Self::Blank | Self::Membership(_) => 0,
        }
    }
}
