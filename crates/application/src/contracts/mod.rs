//! Contracts: what the consumers of a config can read.

mod check;
pub(crate) mod service;
mod upkeep;
