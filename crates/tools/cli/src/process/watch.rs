//! `guardian watch`: prints the changes in an environment, or runs a command for each.

use super::closed_output;
use super::journal::Journal;
use super::options::CommandOptions;
use super::signals::ProcessSignals;
use super::watch_command::WatchCommand;
use super::watched_change::WatchedChange;
use crate::complete;
use crate::invocation::Invocation;
use crate::output::note;
use clap::Args;
use futures_util::{FutureExt as _, Stream, StreamExt as _, stream};
use guardian_client::{
    EnvironmentClient, Error, InstanceOptions, InstanceReporter, OfferedCandidates, Selection, Watch,
    WatchUpdate,
};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::{OutageLog, instance_options, next_event, obstacle};
use rustix::process::getpid;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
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

/// What a watch follows, and as which instance.
struct WatchSource {
    environment: EnvironmentClient,
    selection: Selection,
    instance: Option<InstanceOptions>,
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
async fn open(source: &WatchSource, is_patient: bool) -> Result<Watch> {
    let WatchSource { environment, selection, instance } = source;
    loop {
        let opened = match instance {
            Some(options) => environment.watch_as(options, selection.clone()).await,
            None => environment.watch(selection.clone()).await,
        };
        match opened {
            Err(error) if is_patient && error.is_temporary() => {
                note(&format!("{}; trying again", Failure::from(error).message()));
                sleep(RETRY_PAUSE).await;
            }
            opened => return Ok(opened?),
        }
    }
}

/// The events of a watch. While no node can be reached, the reason is logged. `candidates` gets those of the last
/// complete revision.
fn with_outage_log(
    events: Watch,
    environment: &EnvironmentClient,
    log: &RefCell<OutageLog>,
    candidates: &RefCell<Arc<OfferedCandidates>>,
) -> impl Stream<Item = std::result::Result<WatchUpdate, Error>> {
    stream::unfold(events, move |mut events| async move {
        let diagnose = || obstacle(environment).map(|trouble| log.borrow_mut().update(trouble.as_ref()));
        let event = next_event(&mut events, |events| events.idle_time().is_some(), diagnose).await?;
        if event.is_ok() {
            log.borrow_mut().update(None);
        }
        if matches!(event, Ok(WatchUpdate::Synced { .. })) {
            candidates.replace(events.candidates());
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

#[cfg(test)]
mod tests {
    use super::*;
    use guardian_client::api::WatchPut;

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
