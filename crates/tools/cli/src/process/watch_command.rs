//! The command of `guardian watch`: runs it for each change, repeats what has failed, and tells the fleet the results.

use super::backlog::{WatchBacklog, failure_reason};
use super::child::Child;
use super::closed_output;
use super::journal::Journal;
use super::signals::ProcessSignals;
use super::spawn::Launch;
use super::watch::WatchArgs;
use super::watched_change::WatchedChange;
use crate::output::note;
use futures_util::FutureExt as _;
use guardian_client::{InstanceReporter, OfferedCandidates, WatchUpdate};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::pauses::doubled;
use guardian_toolkit::process::signals::exit_status;
use rustix::process::Signal;
use std::io;
use std::mem;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncWriteExt as _;
use tokio::net::unix::pipe;
use tokio::time::Instant;

/// The first and the longest pause before failed changes are repeated.
const REPEAT_MIN: Duration = Duration::from_secs(1);
const REPEAT_MAX: Duration = Duration::from_mins(1);

pub struct WatchCommand<'a> {
    args: &'a WatchArgs,
    pub journal: Option<Journal>,
    pub backlog: WatchBacklog,
    /// Present if the watch is an instance.
    reporter: Option<InstanceReporter>,
    /// Whether the last event has ended a revision, and whether the next report has more news than its revision.
    is_synced: bool,
    has_news: bool,
    /// Why `--fail` ends the watch.
    crash: Option<String>,
    /// When the command has ended last.
    pub ended_at: Option<Instant>,
    /// When the failed changes are repeated, and how often that has happened in a row.
    pub repeat_at: Option<Instant>,
    repetitions: u32,
}

/// The end of one run of the command, with an exit status.
enum CommandEnd {
    Exited(u8),
    /// A signal has ended the watch.
    Signalled(u8),
}

impl<'a> WatchCommand<'a> {
    pub fn new(args: &'a WatchArgs, journal: Option<Journal>, reporter: Option<InstanceReporter>) -> Self {
        Self {
            args,
            journal,
            backlog: WatchBacklog::default(),
            reporter,
            is_synced: false,
            has_news: true,
            crash: None,
            ended_at: None,
            repeat_at: None,
            repetitions: 0,
        }
    }

    /// Keeps the stable configs of an instance. Must see every event, also one that the journal has.
    pub fn remember(&mut self, event: &WatchUpdate) {
        let (key, config) = match event {
            WatchUpdate::Put(put) => (&put.meta.key, Some(put)),
            WatchUpdate::Deleted(deleted) => (&deleted.key, None),
            WatchUpdate::Synced { .. } => return,
        };
        if self.reporter.is_some() {
            self.backlog.set_stable(key, config.map(|put| WatchedChange::put(put.as_ref().clone())));
            self.is_synced = false;
            self.has_news = true;
        }
    }

    /// Ends a revision, which has these candidates.
    pub fn offer(&mut self, revision: u64, candidates: Arc<OfferedCandidates>) {
        self.backlog.offer(revision, candidates);
        self.is_synced = true;
    }

    /// Runs the command for everything that is due, and reports. Returns an exit status if the watch must end.
    pub async fn catch_up(&mut self, signals: &mut ProcessSignals) -> Result<Option<u8>> {
        if self.repeat_at.take_if(|at| *at <= Instant::now()).is_some() {
            self.backlog.repeat();
            self.repetitions = self.repetitions.saturating_add(1);
        }
        if let Some(reporter) = &self.reporter {
            // If a candidate kills the host, the cluster can then tell why.
            reporter.condition(|condition| condition.take(&self.backlog.running()));
            reporter.announced().await;
        }

        if let Some(status) = self.deliver(signals).await? {
            return Ok(Some(status));
        }

        if self.backlog.failure().is_none() {
            self.repeat_at = None;
            self.repetitions = 0;
        } else if self.repeat_at.is_none() && !self.args.once {
            self.repeat_at = Some(Instant::now() + doubled(REPEAT_MIN, REPEAT_MAX, self.repetitions));
        }
        self.report();
        Ok(None)
    }

    /// Takes the candidates back, because nothing would do so after an abort, and leaves the fleet.
    pub async fn leave(&mut self, signals: &mut ProcessSignals) {
        self.backlog.leave();
        if let Some(reporter) = self.reporter.as_ref().filter(|_| self.crash.is_none()) {
            reporter.stopping();
        }
        if let Err(failure) = self.deliver(signals).await {
            note(failure.message());
        }

        match (&self.reporter, &self.crash) {
            (Some(reporter), Some(reason)) => reporter.crash(reason).await,
            (Some(reporter), None) => reporter.goodbye().await,
            (None, _) => {}
        }
    }

    async fn deliver(&mut self, signals: &mut ProcessSignals) -> Result<Option<u8>> {
        while let Some(change) = self.backlog.take() {
            let is_candidate = change.request.is_some();
            if let Some(journal) = self.journal.as_mut().filter(|_| is_candidate) {
                journal.doubt(&change.key)?;
            }
            let status = match execute(self.args, &change, signals).await? {
                CommandEnd::Signalled(status) => return Ok(Some(status)),
                // The command could not print its result, so the change does not count as handled.
                CommandEnd::Exited(status) if status != 0 && closed_output::is_closed() => {
                    let is_failure = self.args.fail && status != exit_status(Signal::PIPE);
                    return Ok(Some(if is_failure { status } else { exit::DONE }));
                }
                CommandEnd::Exited(status) => status,
            };
            self.ended_at = Some(Instant::now());
            self.has_news = true;

            if status == 0 {
                if let Some(journal) = self.journal.as_mut().filter(|_| !is_candidate) {
                    journal.note(&change.key, change.at.map(|at| (change.revision, at)))?;
                }
                continue;
            }

            let reason = failure_reason(&change, status);
            match change.request {
                Some(id) => note(&format!("change request {id}: the candidate is rejected: {reason}")),
                None if self.args.fail => {
                    self.crash = Some(reason);
                    return Ok(Some(status));
                }
                None => note(&reason),
            }
            self.backlog.fail(change, status);
        }
        Ok(None)
    }

    fn report(&mut self) {
        let Some(reporter) = self.reporter.as_ref().filter(|_| self.is_synced) else { return };
        let status = self.backlog.status();
        if mem::take(&mut self.has_news) {
            reporter.report_used(self.backlog.stable_keys(), false);
        } else {
            reporter.advance(status.revision);
        }
        // The rejections come first, so that no report lacks a candidate without the reason.
        reporter.report(status);
        let running = self.backlog.running();
        reporter.condition(|condition| {
            condition.take(&running);
            condition.passed(Instant::now(), &running);
        });
    }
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
    let version = change.version.map_or_default(|version| version.to_string());
    let request = change.request.map_or_default(|id| id.to_string());
    let variables = vec![
        ("GUARDIAN_CHANGE_REQUEST", request.as_str()),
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
