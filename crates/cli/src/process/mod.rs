//! Child processes. `guardian run` runs a command with values from configs. `guardian watch` starts a command for each
//! change.

mod child;
mod followed_values;
mod journal;
mod orphans;
mod run;
mod signals;
mod variables;
mod watch;

pub use run::{RunArgs, run};
pub use signals::parse as parse_signal;
pub use variables::Variables;
pub use watch::{WatchArgs, watch};
