//! Reads the source of a program's work again and again, for all environments of an instance, and keeps its status.

use super::silence::SourceRhythm;
use super::source::{SourceNews, WorkSource};
use crate::output::note;
use guardian_client::InstanceSignals;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use tokio::time::sleep;

/// Counts the work of a program while [`Self::run`] runs. Clones share their state.
#[derive(Clone, Debug)]
pub struct ProgramWork {
    source: Arc<WorkSource>,
    state: Arc<Mutex<CounterState>>,
}

/// The state of a source since the start of this process.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct WorkStatus {
    /// The path of the log, or the address of the metrics.
    pub source: String,
    /// The format that it had last; `None` if none was found yet.
    pub format: Option<String>,
    /// The requests that have ended, without probes.
    pub requests: u64,
    pub unreadable_lines: u64,
    /// The bytes that were passed over because the log grew too fast.
    pub skipped_bytes: u64,
    /// The time since the last readable line or good scrape.
    pub silent_for_ms: u64,
    /// Why it cannot be read now.
    pub reason: Option<String>,
}

#[derive(Debug)]
pub(super) struct CounterState {
    pub(super) status: WorkStatus,
    pub(super) rhythm: SourceRhythm,
    /// Each environment has its own reports.
    pub(super) signals: Vec<InstanceSignals>,
}

impl ProgramWork {
    pub fn new(source: WorkSource) -> Self {
        let status = WorkStatus { source: source.location(), ..WorkStatus::default() };
        let state = CounterState { status, rhythm: SourceRhythm::new(), signals: Vec::new() };
        Self { source: Arc::new(source), state: Arc::new(Mutex::new(state)) }
    }

    pub fn source(&self) -> &WorkSource {
        &self.source
    }

    pub fn status(&self) -> WorkStatus {
        let state = self.state();
        let silent_for_ms = u64::try_from(state.rhythm.silence().as_millis()).unwrap_or(u64::MAX);
        WorkStatus { silent_for_ms, ..state.status.clone() }
    }

    /// Never returns.
    pub async fn run(self) {
        loop {
            let signals = self.state().signals.clone();
            let news = self.source.read(signals).await;
            self.record(news);
            sleep(self.source.pause()).await;
        }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, CounterState> {
        self.state.lock()
    }

    pub(super) fn record(&self, news: SourceNews) {
        let mut state = self.state();
        self.announce(&state.status, &news);

        // Metrics answer also without traffic. A log is expected to go on only if callers have kept it busy.
        let is_alive = news.format.is_some();
        let is_beat = if self.source.is_log() { news.requests > 0 } else { is_alive };
        state.rhythm.record(is_alive, is_beat);

        let status = &mut state.status;
        status.format = news.format.map(str::to_owned).or(status.format.take());
        status.requests += news.requests;
        status.unreadable_lines += news.unreadable_lines;
        status.skipped_bytes += news.skipped_bytes;
        status.reason = news.failure;
    }

    /// Prints what has begun or ended. The status has the numbers.
    fn announce(&self, earlier: &WorkStatus, news: &SourceNews) {
        let source = &self.source;
        match (&earlier.reason, &news.failure) {
            (None, Some(cause)) => note(&format!("{source} cannot be read: {cause}")),
            (Some(_), None) => note(&format!("{source} can be read now")),
            _ => {}
        }
        if let Some(format) = news.format.filter(|_| earlier.format.is_none()) {
            note(&format!("counting requests from {source} ({format})"));
        }
        if earlier.unreadable_lines == 0 && news.unreadable_lines > 0 {
            note(&format!("warning: {source} has lines in no known format, which are not counted"));
        }
        if earlier.skipped_bytes == 0 && news.skipped_bytes > 0 {
            note(&format!("warning: {source} has grown too fast, so only its newest lines are counted"));
        }
    }
}
