//! `guardian run`: runs a command with values from configs, and restarts or signals it when they change.

use super::child::Child;
use super::followed_values::FollowedValues;
use super::signals::{ProcessSignals, comes_from_terminal, exit_status, parse};
use super::variables::Variables;
use crate::complete;
use crate::exit;
use crate::failure::{Failure, Result};
use crate::follow::ReplicaState;
use crate::invocation::Invocation;
use crate::output::note;
use clap::Args;
use rustix::process::Signal;
use std::path::PathBuf;
use std::time::Duration;
use tokio::process::Command;
use tokio::time::{Instant, sleep_until};

/// `guardian run`.
#[derive(Args, Clone, Debug)]
pub struct RunArgs {
    /// Config whose values become environment variables. May be repeated
    #[arg(short, long = "key", value_name = "KEY", add = complete::keys())]
    pub keys: Vec<String>,
    /// Key prefix of several configs. May be repeated
    #[arg(long = "prefix", value_name = "PREFIX")]
    pub prefixes: Vec<String>,
    /// Omit the config key from variable names: `PORT` instead of `WEB_PORT`
    #[arg(long)]
    no_key: bool,
    /// Restart the command when a value changes
    #[arg(long)]
    restart: bool,
    /// Send this signal to the command when a value changes
    #[arg(long, value_name = "SIGNAL", value_parser = parse, conflicts_with = "restart")]
    signal: Option<Signal>,
    /// Shortest time between two restarts or signals, in milliseconds. The first change is not delayed
    #[arg(long, value_name = "MS", default_value_t = 200)]
    debounce: u64,
    /// Seconds to wait for the command to exit before it is killed
    #[arg(long, value_name = "SECONDS", default_value_t = 10)]
    stop_timeout: u64,
    /// Folder for the last known good values. The command then starts even if no node can be reached
    #[arg(long, value_name = "DIR")]
    pub state_dir: Option<PathBuf>,
    /// Command with its arguments
    #[arg(last = true, required = true, value_name = "COMMAND")]
    command: Vec<String>,
}

/// Why the wait for the command ended.
enum Woken {
    Ended(u8),
    Signal(Signal),
    Changed,
}

/// Runs the command. The exit status is the command's; 125 to 127 mean that `guardian run` failed.
pub async fn run(invocation: &Invocation, args: RunArgs) -> Result<u8> {
    supervise(invocation, args).await.map_err(|mut failure| {
        if !matches!(failure.status, exit::NOT_EXECUTABLE | exit::NO_COMMAND) {
            failure.status = exit::RUN_FAILED;
        }
        failure
    })
}

async fn supervise(invocation: &Invocation, args: RunArgs) -> Result<u8> {
    if args.keys.is_empty() && args.prefixes.is_empty() {
        return Err(Failure::usage("which configs?").advise("use --key KEY or --prefix PREFIX"));
    }
    let mut signals = ProcessSignals::listen()?;
    let mut values = tokio::select! {
        values = FollowedValues::open(invocation, &args) => values?,
        signal = signals.next() => return Ok(exit_status(signal)),
    };
    let mut variables = variables(&values.state(), &args)?;
    let mut child = start(&args, &variables)?;
    let mut follows = args.restart || args.signal.is_some();
    let (mut has_changed, mut earliest) = (false, Instant::now());
    loop {
        let woken = tokio::select! {
            status = child.wait() => Woken::Ended(status?),
            signal = signals.next() => Woken::Signal(signal),
            () = values.changed(), if follows && !has_changed => {
                has_changed = true;
                continue;
            }
            () = sleep_until(earliest), if has_changed => Woken::Changed,
        };
        match woken {
            Woken::Ended(status) => return Ok(status),
            Woken::Signal(signal) => {
                if !comes_from_terminal(signal) {
                    child.signal(signal);
                }
                // The command is shutting down. A restart would start a command that never got the signal.
                if args.restart && matches!(signal, Signal::INT | Signal::TERM) {
                    (follows, has_changed) = (false, false);
                }
            }
            Woken::Changed => {
                has_changed = false;
                let new = match self::variables(&values.state(), &args) {
                    Ok(new) => new,
                    // The command keeps its current values.
                    Err(failure) => {
                        note(&failure.during("the new values are not used").to_string());
                        continue;
                    }
                };
                if new.iter().eq(variables.iter()) {
                    continue;
                }
                variables = new;
                if let Some(signal) = args.signal {
                    child.signal(signal);
                } else {
                    child.stop(Duration::from_secs(args.stop_timeout)).await?;
                    child = start(&args, &variables)?;
                }
                earliest = Instant::now() + Duration::from_millis(args.debounce);
            }
        }
    }
}

/// The environment variables of the command. Fails if a config is missing, or if two names are the same.
pub(super) fn variables(state: &ReplicaState, args: &RunArgs) -> Result<Variables> {
    if let Some(missing) = args.keys.iter().find(|key| !state.configs.contains_key(*key)) {
        return Err(Failure::new(exit::NOT_FOUND, format!("there is no config {missing}")));
    }
    let mut variables = Variables::default();
    for (key, config) in &state.configs {
        variables.add(key, &config.content, !args.no_key)?;
    }
    Ok(variables)
}

fn start(args: &RunArgs, variables: &Variables) -> Result<Child> {
    let mut command = Command::new(&args.command[0]);
    command.args(&args.command[1..]).envs(variables.iter());
    Child::start(command)
}
