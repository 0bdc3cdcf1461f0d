//! Child processes. `guardian run` runs a command with values from configs. `guardian watch` starts a command for each
//! change.

mod child;
mod closed_output;
mod descendants;
mod followed_values;
mod journal;
mod options;
pub mod orphans;
mod run;
mod run_args;
mod running_values;
mod signals;
mod spawn;
mod terminal;
mod tree;
mod variables;
mod watch;
mod watched_change;

pub use run::run;
pub use run_args::RunArgs;
pub use signals::{exit_status as signal_status, parse as parse_signal};
pub use tree::kill_with_descendants;
pub use variables::Variables;
pub use watch::{WatchArgs, watch};
