//! The parts of supervising child processes that `guardian run`, `guardian watch` and the agent share.

pub mod descendants;
pub mod orphans;
pub mod signals;
mod variables;

pub use variables::Variables;
