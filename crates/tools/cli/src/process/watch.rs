//! `guardian watch`: prints the changes in an environment, or runs a command for each.

use super::closed_output;
use super::journal::Journal;
use super::options::CommandOptions;
use super::signals::ProcessSignals;
use super::watch_command::WatchCommand;
use super::watch_events::{WatchSource, batch, newest, open, with_outage_log};
use super::watched_change::WatchedChange;
use crate::complete;
use crate::invocation::Invocation;
use clap::Args;
use futures_util::StreamExt as _;
use guardian_client::{InstanceReporter, Selection, WatchUpdate};
use guardian_toolkit::exit;
use guardian_toolkit::failure::Result;
use guardian_toolkit::follow::{OutageLog, instance_options};
use rustix::process::getpid;
use std::cell::RefCell;
use std::path::PathBuf;
use std::pin::pin;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// `guardian watch`.
#[derive(Args, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of the command line")]
pub struct WatchArgs {
    /// Key prefix. Default: every config
    #[arg(add = complete::keys())]
    prefix: Option<String>,
    /// Key of a config to watch. May be repeated
    #[arg(short, long = "key", value_name = "KEY", add = complete::keys())]
    keys: Vec<String>,
    /// Only new changes, without the current state. The command then takes no part in rollouts
    #[arg(long, conflicts_with_all = ["once", "state_dir"])]
    changes: bool,
    /// Exit after the current state has been processed, with the status of a command that has failed
    #[arg(long)]
    pub(super) once: bool,
    /// Print secret values instead of their ciphertext. A command always gets them. Both need config:secret:read
    #[arg(long)]
    reveal: bool,
    /// If the command fails with a stable change, exit with its status instead of repeating the change
    #[arg(long, requires = "command")]
    pub(super) fail: bool,
    /// Shortest time between two runs, in milliseconds. The command then runs once for each config that changed
    /// meanwhile
    #[arg(long, value_name = "MS", default_value_t = 0, requires = "command")]
    debounce: u64,
    /// Folder that records the handled versions. After a restart, the command runs only for new changes. With this
    /// option, the watch also waits at startup until a node can be reached
    #[arg(long, value_name = "DIR", requires = "command")]
    state_dir: Option<PathBuf>,
    #[command(flatten)]
    pub(super) options: CommandOptions,
    /// Command to run for each event, with its arguments. It gets the document on standard input, and the environment
    /// variables `GUARDIAN_EVENT`, `GUARDIAN_KEY`, `GUARDIAN_VERSION` and `GUARDIAN_REVISION`. For the candidate of a
    /// rollout, `GUARDIAN_CHANGE_REQUEST` has its id
    #[arg(last = true, value_name = "COMMAND")]
    pub(super) command: Vec<String>,
}

/// Runs the watch until a signal arrives, its output is closed, or an error occurs. With `--once`, stops after the
/// current state.
pub async fn watch(invocation: &Invocation, args: WatchArgs) -> Result<u8> {
    // Without a command, the default effects of signals are right. PID 1 does not have them.
    let listens = !args.command.is_empty() || getpid().is_init();
    let mut signals = listens.then(ProcessSignals::listen).transpose()?;
    let selection =
        Selection { keys: args.keys.clone(), prefixes: args.prefix.clone().into_iter().collect() };
    let environment = match invocation.environment()? {
        environment if args.reveal => environment.revealed(),
        environment if args.command.is_empty() => environment.sealed(),
        environment => environment,
    };
    let journal = |path| Journal::open(path, environment.project(), environment.name(), &selection);
    let journal = args.state_dir.as_deref().map(journal).transpose()?;

    // Only a command that has the whole state, and stays, can try a candidate and return from it.
    let is_lasting = !args.command.is_empty() && !args.once && !args.changes;
    let instance = if is_lasting { instance_options(&invocation.target, None, [])? } else { None };
    let own = environment.clone();
    let start = |options| InstanceReporter::start(options, &selection, move || own.clone());
    let mut command = WatchCommand::new(&args, journal, instance.as_ref().map(start).transpose()?);

    let source = WatchSource { environment, selection, instance };
    let status = follow(invocation, &args, &source, &mut command, &mut signals).await;
    let Some(mut signals) = signals else { return status };
    command.leave(&mut signals).await;
    Ok(signals.conclude(status?))
}

async fn follow(
    invocation: &Invocation,
    args: &WatchArgs,
    source: &WatchSource,
    command: &mut WatchCommand<'_>,
    signals: &mut Option<ProcessSignals>,
) -> Result<u8> {
    let environment = &source.environment;
    let mut closed = pin!(closed_output::closed());
    let events = tokio::select! {
        events = open(source, command.journal.is_some()) => events?,
        status = end(signals) => return Ok(status),
        () = &mut closed, if !args.once => return Ok(exit::DONE),
    };

    let log = RefCell::new(OutageLog { environment: environment.name().to_owned(), reason: None });
    let candidates = RefCell::default();
    let mut events = pin!(with_outage_log(events, environment, &log, &candidates).peekable());
    let mut present = true;

    loop {
        let debounce = Duration::from_millis(args.debounce);
        let earliest = command.ended_at.map_or_else(Instant::now, |at| at + debounce);
        let repeat_at = command.repeat_at;
        let next = async {
            match repeat_at {
                Some(at) if timeout_at(at, events.as_mut().peek()).await.is_err() => None,
                _ => Some(batch(&mut events, earliest, args.once).await),
            }
        };
        let batch = tokio::select! {
            batch = next => batch,
            status = end(signals) => return Ok(status),
            () = &mut closed, if !args.once => return Ok(exit::DONE),
        };
        if batch.as_ref().is_some_and(Vec::is_empty) {
            return Ok(exit::DONE);
        }

        // The changes before an error are still delivered.
        let mut error = None;
        let mut completed = None;
        for event in newest(batch.unwrap_or_default(), &mut command.journal) {
            let event = match event {
                Ok(event) => event,
                Err(last) => {
                    error = Some(last);
                    break;
                }
            };

            completed = if let WatchUpdate::Synced { revision, .. } = event { Some(revision) } else { None };
            present &= completed.is_none();
            command.remember(&event);
            for change in WatchedChange::of(event, &mut command.journal) {
                if present && args.changes {
                    continue;
                }
                if args.command.is_empty() {
                    let out = &invocation.out;
                    let line = change.line(out.format())?;
                    if out.is_text() { out.text(&line) } else { out.data(&line) }?;
                } else {
                    command.backlog.push(change);
                }
            }
        }

        // The candidates belong to the end of a revision, so they wait if the batch ends inside one.
        if let Some(revision) = completed {
            command.offer(revision, candidates.borrow().clone());
        }
        if let Some(signals) = signals.as_mut()
            && let Some(status) = command.catch_up(signals).await?
        {
            return Ok(status);
        }

        if let Some(error) = error {
            return Err(error.into());
        }
        if args.once && !present {
            return Ok(command.backlog.failure().unwrap_or(exit::DONE));
        }
    }
}

/// Waits until a signal ends the watch. Returns the exit status.
async fn end(signals: &mut Option<ProcessSignals>) -> u8 {
    match signals {
        Some(signals) => signals.end().await,
        None => std::future::pending().await,
    }
}
