//! `guardian run`: runs a command with values from configs, and restarts or signals it when they change.

use super::child::Child;
use super::followed_values::FollowedValues;
use super::run_args::RunArgs;
use super::running_values::RunningValues;
use super::signals::ProcessSignals;
use crate::invocation::Invocation;
use crate::output::note;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::process::signals::exit_status;
use rustix::process::Signal;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// The signals after which the command is not started again, because the new command would never get them.
const SHUTDOWN: [Signal; 2] = [Signal::INT, Signal::TERM];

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
    let mut values = RunningValues::new(followed, args)?;
    let mut child = values.start()?;
    let (mut has_changed, mut earliest) = (false, Instant::now());
    let status = loop {
        let confirmation = values.confirmation_at();
        let ended = tokio::select! {
            biased;
            status = child.wait(signals) => Some(status),
            () = values.changed(), if args.follows() && !has_changed => {
                has_changed = true;
                continue;
            }
            () = sleep_until(earliest), if has_changed => None,
            () = sleep_until(confirmation.unwrap_or(earliest)), if confirmation.is_some() => {
                values.confirm();
                continue;
            }
        };
        has_changed = false;
        match ended {
            Some(status) if was_asked_to_end(&child, status) || !values.reject_candidates(status) => {
                break status;
            }
            None if args.restarts() && child.received(&SHUTDOWN).is_some() => continue,
            None if !values.update() => continue,
            _ => {}
        }
        if let Some(signal) = args.signal {
            child.signal(signal);
        } else {
            child.stop(signals).await?;
            if let Some(signal) = child.received(&SHUTDOWN) {
                values.end(None).await;
                return Ok(exit_status(signal));
            }
            // The values may have changed again while the command was stopping.
            values.update();
            child = values.start()?;
        }
        earliest = Instant::now() + Duration::from_millis(args.debounce);
    };
    if let Err(failure) = child.stop(signals).await {
        note(failure.message());
    }
    values.end(Some(status).filter(|status| *status != 0 && !was_asked_to_end(&child, *status))).await;
    Ok(status)
}

/// Whether the command has exited because of a signal to this process.
fn was_asked_to_end(child: &Child, status: u8) -> bool {
    let is_cause = |signal: Signal| status == exit_status(signal) && child.received(&[signal]).is_some();
    child.received(&SHUTDOWN).is_some() || is_cause(Signal::HUP) || is_cause(Signal::QUIT)
}
