//! Contracts: what the consumers of a config can read.

mod service;
mod upkeep;

pub use service::Contracts;
