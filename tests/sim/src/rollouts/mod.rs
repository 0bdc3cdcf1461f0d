//! The fleet, rollouts and contracts in the simulation. Instances and operators use the HTTP API. After the run, a model
//! replays the audit chain, and every read and every watch event is compared with it.

mod board;
mod cases;
mod checks;
mod client;
mod cohort;
mod drill;
mod instance;
mod metrics;
mod model;
mod scene;
mod stories;
mod stream;

pub use board::RolloutBoard;
pub use checks::check_rollouts;
pub use metrics::SimMetrics;
pub use scene::PROJECT;
pub use stories::play_rollouts;
