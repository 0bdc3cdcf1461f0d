//! Feature flags in the definition format of flagd: the checks when a flag is written, and bounded evaluation.
//!
//! Targeting follows the evaluator of flagd (the Go module `flagd/core` 0.19.3), also where that departs from the
//! JavaScript original of `JsonLogic`. `tests/drop_in/flagd` compares the two. The crate knows nothing of configs,
//! requests or clocks.

mod bucketing;
mod check;
mod coercion;
mod constants;
mod context;
mod doubts;
mod evaluation;
mod fault;
mod flag;
mod functions;
mod operator;
mod outcomes;
mod rule;
#[cfg(test)]
mod tests;
mod value;
mod version;
mod walk;

pub use constants::misread_constants;
pub use context::FlagContext;
pub use doubts::doubts;
pub use fault::{FlagFailure, FlagFault};
pub use flag::{Flag, FlagReason, FlagResult};

/// The JSON Schema of a flag, draft 2020-12. [`Flag::parse`] checks all that it says, and more.
pub const SCHEMA: &str = include_str!("schema.json");
