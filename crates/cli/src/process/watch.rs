//! `guardian watch`: prints the changes in an environment, or runs a command for each.

use super::child::Child;
use super::journal::Journal;
use super::signals::{ProcessSignals, comes_from_terminal, exit_status};
use crate::complete;
use crate::failure::{Failure, Result};
use crate::invocation::Invocation;
use crate::output::{Format, compact, json_text, note};
use clap::Args;
use futures_util::{Stream, StreamExt as _};
use guardian_client::api::Document;
use guardian_client::{EnvironmentClient, Error, Selection, Watch, WatchUpdate};
use rustix::process::Signal;
use serde::Serialize;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;
use tokio::time::{Instant, sleep, timeout_at};

/// The pause before the next attempt to open a watch.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// Maximum number of events that are collected before the command runs.
const BATCH_MAX: usize = 1000;

/// `guardian watch`.
#[derive(Args, Debug)]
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
    /// If the command fails, exit with its status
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
    /// Command to run for each event, with its arguments. It gets the document on standard input, and the environment
    /// variables `GUARDIAN_EVENT`, `GUARDIAN_KEY`, `GUARDIAN_VERSION` and `GUARDIAN_REVISION`
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<String>,
}

/// A change, as passed to a command or printed.
#[derive(Serialize)]
struct WatchedChange {
    event: &'static str,
    key: String,
    version: Option<u64>,
    revision: u64,
    by: Option<String>,
    content: Option<Document>,
    /// The time of the change; `None` for a deletion.
    #[serde(skip)]
    at: Option<String>,
}

/// Runs the watch until a signal arrives or an error occurs. With `--once`, stops after the current state.
pub async fn watch(invocation: &Invocation, args: WatchArgs) -> Result<u8> {
    let selection =
        Selection { keys: args.keys.clone(), prefixes: args.prefix.clone().into_iter().collect() };
    let mut signals = if args.command.is_empty() { None } else { Some(ProcessSignals::listen()?) };
    let environment = invocation.environment()?;
    let journal = |path| Journal::open(path, environment.project(), environment.name(), &selection);
    let mut journal = args.state_dir.as_deref().map(journal).transpose()?;
    let mut events = tokio::select! {
        events = open(&environment, &selection, journal.is_some()) => events?,
        signal = next(&mut signals) => return Ok(exit_status(signal)),
    };
    let (mut present, mut earliest) = (true, Instant::now());
    loop {
        let batch = tokio::select! {
            batch = batch(&mut events, earliest, args.once) => batch,
            signal = next(&mut signals) => return Ok(exit_status(signal)),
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
                let Some(signals) = &mut signals else {
                    invocation.out.text(&change.line(invocation.out.format())?)?;
                    continue;
                };
                let status = execute(&args.command, &change, signals).await?;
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

async fn next(signals: &mut Option<ProcessSignals>) -> Signal {
    match signals {
        Some(signals) => signals.next().await,
        None => std::future::pending().await,
    }
}

impl WatchedChange {
    /// The changes in an event that the command has not handled yet. The end of the first snapshot reveals the configs
    /// that were deleted since the previous run.
    fn of(event: WatchUpdate, journal: &mut Option<Journal>) -> Vec<Self> {
        let deletion = |key, revision, by| Self {
            event: "delete",
            key,
            version: None,
            revision,
            by,
            content: None,
            at: None,
        };
        match event {
            WatchUpdate::Put(put) if journal.as_ref().is_some_and(|journal| journal.has(&put.meta)) => {
                Vec::new()
            }
            WatchUpdate::Put(put) => vec![Self {
                event: "put",
                key: put.meta.key,
                version: Some(put.meta.version),
                revision: put.meta.revision,
                by: Some(put.meta.updated_by),
                content: Some(put.content),
                at: Some(put.meta.updated_at),
            }],
            WatchUpdate::Deleted(deleted) => {
                vec![deletion(deleted.key, deleted.revision, deleted.deleted_by)]
            }
            WatchUpdate::Synced { revision, .. } => {
                let missing = journal.as_mut().map(Journal::missing).unwrap_or_default();
                missing.into_iter().map(|key| deletion(key, revision, None)).collect()
            }
        }
    }

    /// Formats a change as one line: human-readable text, the key alone, or a JSON object.
    fn line(&self, format: Option<Format>) -> Result<String> {
        match format {
            None | Some(Format::Table) => {
                let version = self.version.map(|version| format!(" version {version}")).unwrap_or_default();
                let content = self.content.as_ref().map(|content| format!(" {}", compact(content.as_str())));
                Ok(format!("{} {}{version}{}", self.event, self.key, content.unwrap_or_default()))
            }
            Some(Format::Name) => Ok(self.key.clone()),
            Some(Format::Json | Format::Yaml | Format::Raw) => json_text(self),
        }
    }
}

/// Runs the command for one change, and passes signals on to it. A termination signal also ends the watch.
async fn execute(command: &[String], change: &WatchedChange, signals: &mut ProcessSignals) -> Result<u8> {
    let mut process = Command::new(&command[0]);
    process
        .args(&command[1..])
        .env("GUARDIAN_EVENT", change.event)
        .env("GUARDIAN_KEY", &change.key)
        .env("GUARDIAN_REVISION", change.revision.to_string())
        .env("GUARDIAN_VERSION", change.version.map(|version| version.to_string()).unwrap_or_default())
        .stdin(Stdio::piped());
    let mut child = Child::start(process)?;
    if let (Some(mut input), Some(content)) = (child.stdin(), change.content.clone()) {
        // Write in a separate task, so that a command that never reads its input does not block the watch.
        tokio::spawn(async move {
            let _ = input.write_all(content.as_str().as_bytes()).await;
        });
    }
    loop {
        tokio::select! {
            status = child.wait() => return status,
            signal = signals.next() => {
                if !comes_from_terminal(signal) {
                    child.signal(signal);
                }
                if matches!(signal, Signal::INT | Signal::TERM | Signal::QUIT | Signal::HUP) {
                    let status = child.wait().await?;
                    return Err(Failure::silent(if status == 0 { exit_status(signal) } else { status }));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::follow::config;
    use futures_util::stream;
    use std::sync::Arc;

    #[tokio::test(start_paused = true)]
    async fn changes_soon_after_a_run_are_collected() {
        const SECOND: Duration = Duration::from_secs(1);
        let events = stream::unfold(1, async |revision| {
            sleep(SECOND).await;
            Some((Ok(WatchUpdate::Put(Box::new(config("web", revision)))), revision + 1))
        });
        let (mut events, began) = (events.boxed(), Instant::now());
        assert_eq!(batch(&mut events, began, false).await.len(), 1, "the first change is not delayed");
        assert_eq!(batch(&mut events, began + SECOND * 9 / 2, false).await.len(), 3);
        assert_eq!(batch(&mut events, began, false).await.len(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn once_collects_nothing_after_the_snapshot() {
        let put = |revision| Ok(WatchUpdate::Put(Box::new(config("web", revision))));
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
        let put = |revision| Ok(WatchUpdate::Put(Box::new(config("web", revision))));
        let batch = vec![put(1), Ok(WatchUpdate::Synced { revision: 1, origin: Arc::default() }), put(2)];
        let mut events = Vec::new();
        for event in newest(batch, &mut journal) {
            let changes = WatchedChange::of(event.expect("an event"), &mut journal);
            events.extend(changes.into_iter().map(|change| (change.event, change.revision)));
        }
        assert_eq!(events, [("put", 2)]);
    }
}
