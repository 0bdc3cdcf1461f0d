//! `guardian run`: runs a command with values from configs, and restarts or signals it when they change.

use super::child::{Child, SHUTDOWN};
use super::closed_output;
use super::followed_values::FollowedValues;
use super::run_args::RunArgs;
use super::running_values::{RunStep, RunningValues};
use super::signals::ProcessSignals;
use crate::invocation::Invocation;
use crate::output::note;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::process::signals::exit_status;
use rustix::process::Signal;
use std::time::Duration;
use tokio::time::Instant;

/// Runs the command. The exit status is the command's; 125 to 127 mean that `guardian run` failed.
pub async fn run(invocation: &Invocation, args: RunArgs) -> Result<u8> {
    let supervised = async {
        let mut signals = ProcessSignals::listen()?;
        let status = supervise(invocation, &args, &mut signals).await?;
        Ok(signals.conclude(status))
    };
    supervised.await.map_err(|mut failure: Failure| {
        if !matches!(failure.status, exit::NOT_EXECUTABLE | exit::NO_COMMAND) {
            failure.status = exit::RUN_FAILED;
        }
        failure
    })
}

async fn supervise(invocation: &Invocation, args: &RunArgs, signals: &mut ProcessSignals) -> Result<u8> {
    if args.keys.is_empty() && args.prefixes.is_empty() {
        return Err(Failure::usage("which configs?").advise("use --key KEY or --prefix PREFIX"));
    }

    let followed = tokio::select! {
        values = FollowedValues::open(invocation, args) => values?,
        status = signals.end() => return Ok(status),
    };
    let mut values = RunningValues::new(followed, args).await.map_err(|failure| {
        // The command may start without a cluster, so it does not ask which environments exist.
        if failure.status == exit::NOT_FOUND && invocation.target.has_assumed_environment() {
            return failure.or_advise("this is about the environment default; choose another with --env");
        }
        failure
    })?;

    let mut child = values.start().await?;
    let mut earliest = Instant::now();
    let is_stopping = |child: &Child| args.restarts() && child.received(&SHUTDOWN).is_some();
    let status = loop {
        let follows = args.follows() && !is_stopping(&child);
        tokio::select! {
            biased;
            status = child.wait(signals) => if was_asked_to_end(&child, status) || !values.survives_exit(status) {
                break status;
            },
            step = values.next(earliest), if follows => match step {
                _ if is_stopping(&child) => continue,
                RunStep::Health(step) => {
                    values.examine(step, &mut child);
                    continue;
                }
                RunStep::Take => if !values.take().await {
                    continue;
                },
            },
        }

        if let Some(signal) = args.signal {
            child.signal(signal);
        } else {
            child.stop(signals).await?;
            if let Some(signal) = child.received(&SHUTDOWN) {
                values.goodbye().await;
                return Ok(exit_status(signal));
            }
            child = values.start().await?;
        }
        earliest = Instant::now() + Duration::from_millis(args.debounce);
    };

    // A crash is not followed by a goodbye, so that the instance stays in the fleet and can get the fix.
    let has_crashed = status != 0 && !was_asked_to_end(&child, status);
    if has_crashed {
        values.crash(status).await;
    }
    if let Err(failure) = child.stop(signals).await {
        note(failure.message());
    }
    if !has_crashed {
        values.goodbye().await;
    }
    Ok(status)
}

/// Whether the command has exited because of a signal to this process, or because its reader has gone.
fn was_asked_to_end(child: &Child, status: u8) -> bool {
    let is_cause = |signal: Signal| status == exit_status(signal) && child.received(&[signal]).is_some();
    let has_lost_reader = status == exit_status(Signal::PIPE) && closed_output::is_closed();
    child.received(&SHUTDOWN).is_some() || is_cause(Signal::HUP) || is_cause(Signal::QUIT) || has_lost_reader
}
