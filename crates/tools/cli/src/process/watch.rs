//! `guardian watch`: prints the changes in an environment, or runs a command for each.

use super::child::Child;
use super::closed_output;
use super::journal::Journal;
use super::options::CommandOptions;
use super::signals::ProcessSignals;
use super::spawn::Launch;
use super::watched_change::WatchedChange;
use crate::complete;
use crate::invocation::Invocation;
use crate::output::note;
use clap::Args;
use futures_util::{FutureExt as _, Stream, StreamExt as _, stream};
use guardian_client::{EnvironmentClient, Error, Selection, Watch, WatchUpdate};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::{OutageLog, next_event, obstacle};
use guardian_toolkit::process::signals::exit_status;
use rustix::process::{Signal, getpid};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;
use std::pin::pin;
use std::time::Duration;
use tokio::io::AsyncWriteExt as _;
use tokio::net::unix::pipe;
use tokio::time::{Instant, sleep, timeout_at};

/// The pause before the next attempt to open a watch.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// Maximum number of events that are collected before the command runs.
const BATCH_MAX: usize = 1000;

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
    /// Only new changes, without the current state
    #[arg(long, conflicts_with_all = ["once", "state_dir"])]
    changes: bool,
    /// Exit after the current state has been processed
    #[arg(long)]
    once: bool,
    /// Print secret values instead of their ciphertext. A command always gets them. Both need config:secret:read
    #[arg(long)]
    reveal: bool,
    /// If the command fails, exit with its status. With --state-dir, the next start repeats the change
    #[arg(long, requires = "command")]
    fail: bool,
    /// Shortest time between two runs, in milliseconds. The command then runs once for each config that changed
    /// meanwhile
    #[arg(long, value_name = "MS", default_value_t = 0, requires = "command")]
    debounce: u64,
    /// Folder that records the handled versions. After a restart, the command runs only for new changes. With this
    /// option, the watch also waits at startup until a node can be reached
    #[arg(long, value_name = "DIR", requires = "command")]
    state_dir: Option<PathBuf>,
    #[command(flatten)]
    options: CommandOptions,
    /// Command to run for each event, with its arguments. It gets the document on standard input, and the environment
    /// variables `GUARDIAN_EVENT`, `GUARDIAN_KEY`, `GUARDIAN_VERSION` and `GUARDIAN_REVISION`
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<String>,
}

/// Runs the watch until a signal arrives, its output is closed, or an error occurs. With `--once`, stops after the
/// current state.
pub async fn watch(invocation: &Invocation, args: WatchArgs) -> Result<u8> {
    // Without a command, the default effects of signals are right. PID 1 does not have them.
    let listens = !args.command.is_empty() || getpid().is_init();
    let mut signals = listens.then(ProcessSignals::listen).transpose()?;
    let status = follow(invocation, &args, &mut signals).await?;
    Ok(signals.map_or(status, |signals| signals.conclude(status)))
}

async fn follow(
    invocation: &Invocation,
    args: &WatchArgs,
    signals: &mut Option<ProcessSignals>,
) -> Result<u8> {
    let selection =
        Selection { keys: args.keys.clone(), prefixes: args.prefix.clone().into_iter().collect() };
    let environment = match invocation.environment()? {
        environment if args.reveal => environment.revealed(),
        environment if args.command.is_empty() => environment.sealed(),
        environment => environment,
    };
    let journal = |path| Journal::open(path, environment.project(), environment.name(), &selection);
    let mut journal = args.state_dir.as_deref().map(journal).transpose()?;
    let mut closed = pin!(closed_output::closed());
    let events = tokio::select! {
        events = open(&environment, &selection, journal.is_some()) => events?,
        status = end(signals) => return Ok(status),
        () = &mut closed, if !args.once => return Ok(exit::DONE),
    };
    let log = RefCell::new(OutageLog { environment: environment.name().to_owned(), reason: None });
    let mut events = pin!(with_outage_log(events, &environment, &log));
    let mut present = true;
    let mut earliest = Instant::now();
    loop {
        let batch = tokio::select! {
            batch = batch(&mut events, earliest, args.once) => batch,
            status = end(signals) => return Ok(status),
            () = &mut closed, if !args.once => return Ok(exit::DONE),
        };
        if batch.is_empty() {
            return Ok(0);
        }
        for event in newest(batch, &mut journal) {
            let event = event?;
            let is_end = matches!(event, WatchUpdate::Synced { .. });
            for change in WatchedChange::of(event, &mut journal) {
                if present && !is_end && args.changes {
                    continue;
                }
                let Some(signals) = signals.as_mut().filter(|_| !args.command.is_empty()) else {
                    let out = &invocation.out;
                    let line = change.line(out.format())?;
                    if out.is_text() { out.text(&line) } else { out.data(&line) }?;
                    continue;
                };
                let status = match execute(args, &change, signals).await? {
                    CommandEnd::Signalled(status) => return Ok(status),
                    // The command could not print its result, so the change does not count as handled.
                    CommandEnd::Exited(status) if status != 0 && closed_output::is_closed() => {
                        let is_failure = args.fail && status != exit_status(Signal::PIPE);
                        return Ok(if is_failure { status } else { exit::DONE });
                    }
                    CommandEnd::Exited(status) => status,
                };
                earliest = Instant::now() + Duration::from_millis(args.debounce);
                if status != 0 && args.fail {
                    return Ok(status);
                }
                if status != 0 {
                    note(&format!("the command for {} exited with status {status}", change.key));
                }
                if let Some(journal) = &mut journal {
                    journal.note(&change.key, change.at.map(|at| (change.revision, at)))?;
                }
            }
            present &= !is_end;
            if is_end && args.once {
                return Ok(0);
            }
        }
    }
}

/// Waits for an event, and collects more until a deadline. The result is empty at the end of the watch. With
/// `once`, the batch ends with the snapshot, so that a later event cannot replace one of the snapshot's events.
async fn batch<S>(events: &mut S, until: Instant, once: bool) -> Vec<std::result::Result<WatchUpdate, Error>>
where
    S: Stream<Item = std::result::Result<WatchUpdate, Error>> + Unpin,
{
    let mut batch: Vec<_> = events.next().await.into_iter().collect();
    while !batch.is_empty()
        && batch.len() < BATCH_MAX
        && !(once && matches!(batch.last(), Some(Ok(WatchUpdate::Synced { .. }))))
        && Instant::now() < until
        && let Ok(Some(event)) = timeout_at(until, events.next()).await
    {
        batch.push(event);
    }
    batch
}

/// Keeps only the last event of each config.
fn newest(
    mut batch: Vec<std::result::Result<WatchUpdate, Error>>,
    journal: &mut Option<Journal>,
) -> Vec<std::result::Result<WatchUpdate, Error>> {
    let mut later = BTreeSet::new();
    batch.reverse();
    batch.retain(|event| {
        let key = match event {
            Ok(WatchUpdate::Put(put)) => &put.meta.key,
            Ok(WatchUpdate::Deleted(deleted)) => &deleted.key,
            Ok(WatchUpdate::Synced { .. }) | Err(_) => return true,
        };
        // A key that is still unseen at the end of the first snapshot counts as deleted. So mark the key as seen now:
        // its snapshot event may be dropped here in favour of a later event.
        if let Some(journal) = journal {
            journal.see(key);
        }
        later.insert(key.clone())
    });
    batch.reverse();
    batch
}

/// Opens the watch. With `is_patient`, waits while no node can be reached.
async fn open(environment: &EnvironmentClient, selection: &Selection, is_patient: bool) -> Result<Watch> {
    loop {
        match environment.watch(selection.clone()).await {
            Err(error) if is_patient && error.is_temporary() => {
                note(&format!("{}; trying again", Failure::from(error).message()));
                sleep(RETRY_PAUSE).await;
            }
            opened => return Ok(opened?),
        }
    }
}

/// The events of a watch. While no node can be reached, the reason is logged.
fn with_outage_log(
    events: Watch,
    environment: &EnvironmentClient,
    log: &RefCell<OutageLog>,
) -> impl Stream<Item = std::result::Result<WatchUpdate, Error>> {
    stream::unfold(events, move |mut events| async move {
        let diagnose = || obstacle(environment).map(|trouble| log.borrow_mut().update(trouble.as_ref()));
        let event = next_event(&mut events, |events| events.idle_time().is_some(), diagnose).await?;
        if event.is_ok() {
            log.borrow_mut().update(None);
        }
        Some((event, events))
    })
}

/// Waits until a signal ends the watch. Returns the exit status.
async fn end(signals: &mut Option<ProcessSignals>) -> u8 {
    match signals {
        Some(signals) => signals.end().await,
        None => std::future::pending().await,
    }
}

/// The end of one run of the command, with an exit status.
enum CommandEnd {
    Exited(u8),
    /// A signal has ended the watch.
    Signalled(u8),
}

/// Runs the command for one change, and passes signals on to it. A termination signal also ends the watch and the
/// command's process tree. Otherwise, processes that the command leaves in the background keep running.
async fn execute(
    args: &WatchArgs,
    change: &WatchedChange,
    signals: &mut ProcessSignals,
) -> Result<CommandEnd> {
    if let Some(status) = signals.end().now_or_never() {
        return Ok(CommandEnd::Signalled(status));
    }
    let failed = |error| Failure::io("cannot create a pipe", &error);
    let (input, writer) = io::pipe().map_err(failed)?;
    let mut writer = pipe::Sender::from_owned_fd(writer.into()).map_err(failed)?;
    let revision = change.revision.to_string();
    let version = change.version.map(|version| version.to_string()).unwrap_or_default();
    let variables = vec![
        ("GUARDIAN_EVENT", change.event),
        ("GUARDIAN_KEY", change.key.as_str()),
        ("GUARDIAN_REVISION", revision.as_str()),
        ("GUARDIAN_VERSION", version.as_str()),
    ];
    let launch =
        Launch { words: &args.command, variables, input: Some(input), output: None, options: args.options };
    let mut child = Child::start(launch)?;
    let content = change.content.clone();
    // Write in a separate task, so that a command that never reads its input does not block the watch.
    tokio::spawn(async move {
        if let Some(content) = content {
            let _ = writer.write_all(content.as_str().as_bytes()).await;
        }
    });
    let status = child.wait(signals).await;
    let Some(signal) = child.received(&[Signal::INT, Signal::TERM, Signal::QUIT, Signal::HUP]) else {
        return Ok(CommandEnd::Exited(status));
    };
    child.stop(signals).await?;
    Ok(CommandEnd::Signalled(if status == 0 { exit_status(signal) } else { status }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use guardian_client::api::WatchPut;
    use std::sync::Arc;

    /// The config `web` with the revision as its document.
    fn config(revision: u64) -> WatchPut {
        let put = serde_json::json!({"project": "p", "environment": "e", "key": "web", "version": 1,
            "revision": revision, "schema": null, "message": "", "created_at": "", "updated_at": "",
            "updated_by": "", "content": revision});
        serde_json::from_str(&put.to_string()).expect("a config")
    }

    #[tokio::test(start_paused = true)]
    async fn changes_soon_after_a_run_are_collected() {
        const SECOND: Duration = Duration::from_secs(1);
        let events = stream::unfold(1, async |revision| {
            sleep(SECOND).await;
            Some((Ok(WatchUpdate::Put(Box::new(config(revision)))), revision + 1))
        });
        let mut events = events.boxed();
        let began = Instant::now();
        assert_eq!(batch(&mut events, began, false).await.len(), 1, "the first change is not delayed");
        assert_eq!(batch(&mut events, began + SECOND * 9 / 2, false).await.len(), 3);
        assert_eq!(batch(&mut events, began, false).await.len(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn once_collects_nothing_after_the_snapshot() {
        let put = |revision| Ok(WatchUpdate::Put(Box::new(config(revision))));
        let synced = Ok(WatchUpdate::Synced { revision: 1, origin: Arc::default() });
        let mut events = stream::iter([put(1), synced, put(2)]);
        assert_eq!(batch(&mut events, Instant::now() + Duration::from_secs(1), true).await.len(), 2);
    }

    #[test]
    fn a_config_that_changes_after_the_first_snapshot_is_not_deleted() {
        let folder = tempfile::tempdir().expect("a folder");
        let open = || Journal::open(folder.path(), "p", "e", &Selection::all());
        let mut earlier = open().expect("it is new");
        earlier.note("web", Some((1, String::new()))).expect("it can be written");
        drop(earlier);
        let mut journal = Some(open().expect("a journal"));
        let put = |revision| Ok(WatchUpdate::Put(Box::new(config(revision))));
        let batch = vec![put(1), Ok(WatchUpdate::Synced { revision: 1, origin: Arc::default() }), put(2)];
        let mut events = Vec::new();
        for event in newest(batch, &mut journal) {
            let changes = WatchedChange::of(event.expect("an event"), &mut journal);
            events.extend(changes.into_iter().map(|change| (change.event, change.revision)));
        }
        assert_eq!(events, [("put", 2)]);
    }
}
