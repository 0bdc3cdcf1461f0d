//! The options that `run` and `watch` have for their command.

use clap::Args;
use std::time::Duration;

const STOP_TIMEOUT_SECONDS: u32 = 10;

/// How a command is started and stopped.
#[derive(Args, Clone, Copy, Debug)]
pub struct CommandOptions {
    /// Seconds until processes that do not exit after TERM are killed. Default: 10, but no limit for the command itself
    /// after a forwarded TERM
    #[arg(long, value_name = "SECONDS", requires = "command", value_parser = guardian_toolkit::given_time::seconds::<u64>)]
    stop_timeout: Option<u64>,
    /// Signal and stop only the command, not the processes that it starts
    #[arg(long, requires = "command")]
    pub single_process: bool,
    /// Remove `GUARDIAN_TOKEN` and the other variables with credentials from the environment of the command
    #[arg(long, requires = "command")]
    pub no_credential: bool,
}

impl CommandOptions {
    /// The time between TERM and KILL.
    pub fn patience(self) -> Duration {
        // A larger number would overflow when it is added to the current time.
        let seconds = |seconds| u32::try_from(seconds).unwrap_or(u32::MAX);
        Duration::from_secs(self.stop_timeout.map_or(STOP_TIMEOUT_SECONDS, seconds).into())
    }

    /// Whether a forwarded TERM has a time limit. By default, its sender decides how long the command may take.
    pub fn limits_shutdown(self) -> bool {
        self.stop_timeout.is_some()
    }
}
