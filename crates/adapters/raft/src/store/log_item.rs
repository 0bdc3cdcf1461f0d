//! Log entries as the store applies them.

use crate::type_config::{LogId, RaftMembership};
use bytes::Bytes;

/// An entry to apply.
#[derive(Debug)]
pub struct ApplyItem {
    pub log_id: LogId,
    pub content: LogContent,
}

/// The content of a log entry.
#[derive(Debug)]
pub enum LogContent {
    /// Nothing: the first entry of a new leader.
    Blank,
    /// A new membership.
    Membership(RaftMembership),
    /// An encoded command.
    Command(Bytes),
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
