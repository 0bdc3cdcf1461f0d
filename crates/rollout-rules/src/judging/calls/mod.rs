//! The one comparison of calls. For each signal, each route and the work of a whole service, and for each kind of bad
//! call, it asks two questions: is the cohort worse than before, and is it worse than its *control*, the instances
//! without the change? The first makes the calls *suspect*, and the second aborts the rollout.
//!
//! - `readings` turns reports into counts of one side, and `earlier` measures the past of signals.
//! - `tally` adds up the instances of each side, and knows the earlier rates.
//! - `series` follows one kind of bad calls over time, with the statistics of `evidence`.
//! - `memory` joins them for a service group, and `shown` has what users see.
//! - `case` weighs the troubles, and `verdict` holds or aborts the rollout. Where a suspicion has no control, `switch_back` makes one.
//! - `excluded` finds the routes that do not count, and `stopped_job` those whose calls have ended.

#![expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "rates are estimates"
)]

mod case;
mod earlier;
mod evidence;
mod excluded;
mod memory;
mod readings;
mod series;
mod shown;
mod stopped_job;
mod switch_back;
mod tally;
mod verdict;

pub(crate) use earlier::{add_earlier_rates, own_earlier_rates};
pub use evidence::fails_more_than;
pub(super) use memory::CallMemory;
pub(super) use stopped_job::stopped_job;
pub(crate) use switch_back::orphaned_switch_back;
