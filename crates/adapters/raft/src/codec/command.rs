//! Encoding of commands and outcomes: a version byte, then `MessagePack` with field names. In the log, the leader wraps
//! each command in a version 2 envelope: the leader's timestamp, then the version 1 bytes.
//!
//! Every later release must be able to read the log, so the test fixtures must always decode.

use super::{first_release, row};
use bytes::Bytes;
use domain::{ClusterBootstrap, Command, FORMAT_VERSION_MAX, Outcome, Proposal, Timestamp};
use std::io;

/// The newest command version that this release can apply.
pub const COMMAND_VERSION_MAX: u32 = 2;

/// The encoding version of a command that carries the leader's timestamp.
const TAKEN_VERSION: u8 = 2;

/// Encodes a command for the log.
pub fn encode_command(command: &Proposal<Command>) -> io::Result<Vec<u8>> {
    row::encode(command)
}

/// Adds the leader's timestamp `at` to an encoded command. Applying the command uses only this timestamp, so the times
/// of all commands under one leader come from the same clock.
pub fn taken(command: &[u8], at: Timestamp) -> Bytes {
    let mut bytes = Vec::with_capacity(1 + size_of::<i64>() + command.len());
    bytes.push(TAKEN_VERSION);
    bytes.extend_from_slice(&at.0.to_be_bytes());
    bytes.extend_from_slice(command);
    bytes.into()
}

fn decode(bytes: &[u8]) -> io::Result<Proposal<Command>> {
    let Some((&TAKEN_VERSION, rest)) = bytes.split_first() else { return decode_any_form(bytes) };
    let (at, command) = rest.split_first_chunk::<8>().ok_or(io::ErrorKind::UnexpectedEof)?;
    let mut proposal = decode_any_form(command)?;
    proposal.at = Timestamp(i64::from_be_bytes(*at));
    Ok(proposal)
}

/// Decodes the current form, or else that of the first release. If both fail, the error is that of the current form.
fn decode_any_form(bytes: &[u8]) -> io::Result<Proposal<Command>> {
    row::decode(bytes).or_else(|error| first_release::decode(bytes).map_err(|_| error))
}

/// Decodes a command from the log. A failure means that a newer release wrote the command, or that the log is damaged;
/// the node must stop.
pub fn decode_command(bytes: &[u8]) -> io::Result<Proposal<Command>> {
    let proposal = decode(bytes).map_err(|error| {
        let message = format!("this program cannot decode a committed command ({error}) and must stop");
        io::Error::new(io::ErrorKind::InvalidData, message)
    })?;

    if let Command::ActivateVersion { version }
    | Command::Bootstrap(ClusterBootstrap { active_version: version, .. }) = proposal.command
    {
        check_supported(version)?;
    }
    Ok(proposal)
}

/// Fails if the cluster uses a format version that this release does not support; the node must stop.
pub(crate) fn check_supported(active_version: u32) -> io::Result<()> {
    if active_version <= FORMAT_VERSION_MAX {
        return Ok(());
    }
    let message = format!(
        "the cluster uses format version {active_version}, but this release supports only versions up to \
         {FORMAT_VERSION_MAX}: install a newer release"
    );
    Err(io::Error::new(io::ErrorKind::InvalidData, message))
}

/// The timestamp of a command in the log. Avoids decoding the whole command if possible.
pub fn command_time(bytes: &[u8]) -> io::Result<Timestamp> {
    let time = match bytes.split_first() {
        Some((&TAKEN_VERSION, rest)) => rest.first_chunk::<8>(),
        _ => None,
    };
    time.map_or_else(
        || decode_command(bytes).map(|command| command.at),
        |time| Ok(Timestamp(i64::from_be_bytes(*time))),
    )
}

/// Encodes an outcome for the proposer.
pub fn encode_outcome(outcome: &Outcome) -> io::Result<Vec<u8>> {
    row::encode(outcome)
}

pub fn decode_outcome(bytes: &[u8]) -> io::Result<Outcome> {
    row::decode(bytes)
}
