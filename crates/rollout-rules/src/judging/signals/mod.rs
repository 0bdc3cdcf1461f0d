//! Judges the error rates that instances count themselves. A *signal* is one pair of counters, of all events and of the
//! bad ones, such as the responses of a web server.
//!
//! A higher rate in the cohort may be chance, one bad host, a short burst, or an outage that has nothing to do with the
//! change. Each has its answer:
//!
//! - `rates` demands a likelihood ratio against chance, and limits the weight of any one instance.
//! - `windows` demands that the errors last, and compares with the stable instances as well as with the past.
//! - `simultaneous` gives an outage time to end where no stable instance is left to show it.
//!
//! `counting` turns the counters of the reports into events, and `earlier` measures the past.

#![expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "rates are estimates"
)]

mod counting;
mod earlier;
mod rates;
mod shared;
mod simultaneous;
mod windows;

pub(super) use counting::SignalMemory;
pub(crate) use earlier::{add_earlier_rates, own_earlier_rates};
pub(super) use rates::{EventSum, InstanceEvents};
pub use windows::fails_more_than;
