//! Tests of the fleet on several members with fake clocks. The members share one replicated state, and exchange their
//! tables only when a test says so.

mod alerts;
mod differences;
mod exchange;
pub mod members;
mod reports;
mod sickness;
mod signals;
