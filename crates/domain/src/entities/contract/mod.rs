//! Contracts: what the consumers of a config can read. The schemas themselves are in the archive, among the stored
//! commands.

pub(crate) mod commands;
pub(crate) mod events;
mod guard;
pub(crate) mod row;
mod table;
