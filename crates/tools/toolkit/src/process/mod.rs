//! The parts of supervising child processes that `guardian run`, `guardian watch` and the agent share.

mod health_url;
pub mod orphans;
pub mod output;
pub mod signals;
mod variables;

pub use health_url::HealthUrl;
pub use variables::Variables;
