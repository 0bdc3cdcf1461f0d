//! Feature flags in the definition format of flagd: the checks when a flag is written, and bounded evaluation.
//!
//! Targeting follows the evaluator of flagd (the Go module `flagd/core` 0.19.3), also where that departs from the
//! JavaScript original of `JsonLogic`. `tests/drop_in/flagd` compares the two. The crate knows nothing of configs,
//! requests or clocks.
//!
//! Unlike flagd, it serves variants with a quote, a backslash, `<`, `>` or `&` in their names, and does not read
//! `"0x1p4"` as a number.

mod branches;
mod bucketing;
mod check;
mod coercion;
mod constants;
mod context;
mod doubts;
mod evaluation;
mod exact_copy;
mod fault;
mod flag;
mod functions;
mod kill;
mod murmur;
mod operator;
mod outcomes;
mod path;
mod reach;
mod rule;
mod rule_doubts;
mod segment;
mod segment_doubts;
mod step;
#[cfg(test)]
mod tests;
mod value;
mod version;
mod walk;

pub use branches::{has_flag_shape, has_kill_switch, is_killed};
pub use constants::misread_constants;
pub use context::FlagContext;
pub use doubts::doubts;
pub use exact_copy::{current_copy, rehashed_segments};
pub use fault::{FlagFailure, FlagFault};
pub use flag::{Flag, FlagReason, FlagResult};
pub use kill::{
    KILL_POINTER, begins_kill, compared_form, forces_on, is_plain_kill, overrides_kill, public_kill,
    with_kill_of, without_kill,
};
pub use rule_doubts::{DoubtfulRule, RuleDoubt, doubtful_rules};
pub use segment::{
    SEGMENT_MARK, SEGMENT_SHAPE, copied_segment, may_copy_segment, refreshed_segments, segment_condition,
    segment_copies, segment_copies_bytes, segment_faults, with_segment_copies,
};
pub use segment_doubts::{SegmentDoubt, TENTH_OF_USERS, odd_users, segment_doubt, uses_flag_key};

/// The JSON Schema of a flag, draft 2020-12. [`Flag::parse`] checks all that it says, and more.
pub const SCHEMA: &str = include_str!("schema.json");
