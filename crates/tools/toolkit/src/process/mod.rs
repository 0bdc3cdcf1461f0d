//! The parts of supervising child processes that `guardian run`, `guardian watch` and the agent share.

mod health_url;
pub mod orphans;
pub mod output;
pub mod signals;
mod variables;

pub use health_url::{HealthUrl, OwnProbes};
pub(crate) use health_url::{cause, direct_client};
pub use variables::Variables;
