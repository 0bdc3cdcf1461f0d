//! What the members tell each other outside the replicated log: the reports of instances, the leader's notes on
//! rollouts, and the usage of rate limits. This module decides what is sent; an adapter moves the messages.

mod limited;
mod messages;
mod notes;
mod service;
mod usage;

pub use limited::{LimitedPrincipal, LimitedReport};
pub use messages::ExchangePull;
pub(crate) use notes::NOTE_BYTES_MAX;
pub use service::{MemberExchange, PullReadiness};
pub use usage::UsageBucket;
