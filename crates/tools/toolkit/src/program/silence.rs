//! Notices a source that falls silent with a candidate. The cluster would see only lost traffic, and send the user to
//! the load balancer, so the instance rejects that candidate itself and names the source.
//!
//! An instance cannot compare itself with its peers. So it blames a candidate only if the source had a steady rhythm up
//! to the change, stopped right then, and has given no sign of life for much longer than ever before.

use super::counter::ProgramWork;
use guardian_client::InstanceSignals;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::Write as _;
use std::time::Duration;
use tokio::time::Instant;

/// How far back the gaps between the beats of a source count.
const RHYTHM_TIME: Duration = Duration::from_mins(10);
/// A silence must be this many times as long as the longest gap. After 20 gaps between random requests, about one in
/// 10,000 is.
const GAP_FACTOR: u32 = 4;
const LOG_BEATS_MIN: usize = 20;
const SCRAPE_BEATS_MIN: usize = 3;
/// The shortest silence that counts. A load balancer may take a while to send requests again.
const LOG_SILENCE_MIN: Duration = Duration::from_secs(30);
const SCRAPE_SILENCE_MIN: Duration = Duration::from_secs(15);
/// A source that still works so long after a candidate was applied has survived it. Old workers log until then.
const SURVIVAL_TIME: Duration = Duration::from_secs(5);
/// A shorter gap says more about the reader than about the source.
const GAP_MIN: Duration = Duration::from_secs(1);

/// When a source has spoken. A *beat* is a read that found requests in a log, or a good scrape.
#[derive(Debug)]
pub(super) struct SourceRhythm {
    read_at: Instant,
    alive_at: Instant,
    beat_at: Instant,
    /// The time of each recent beat, and the gap before it.
    gaps: VecDeque<(Instant, Duration)>,
    /// Whether a candidate was blamed for the present gap, which must not excuse the next one.
    is_gap_explained: bool,
}

/// Watches the source for the candidates of one environment.
#[derive(Debug)]
pub(crate) struct SilenceWatch {
    work: ProgramWork,
    /// How long the program may still be starting after a candidate counts as applied.
    start_time: Duration,
    /// By change request.
    trials: BTreeMap<u64, CandidateTrial>,
}

/// A candidate that the source has not yet survived.
#[derive(Debug)]
struct CandidateTrial {
    limit: Duration,
    applied_at: Option<Instant>,
    earlier_unreadable_lines: u64,
}

impl SourceRhythm {
    pub(super) fn new() -> Self {
        let now = Instant::now();
        Self { read_at: now, alive_at: now, beat_at: now, gaps: VecDeque::new(), is_gap_explained: false }
    }

    /// Records a read of the source.
    pub(super) fn record(&mut self, is_alive: bool, is_beat: bool) {
        let now = Instant::now();
        self.read_at = now;
        if is_alive {
            self.alive_at = now;
        }
        if is_beat {
            if !std::mem::take(&mut self.is_gap_explained) {
                self.gaps.push_back((now, now - self.beat_at));
            }
            self.beat_at = now;
        }
        while self.gaps.front().is_some_and(|(at, _)| now - *at > RHYTHM_TIME) {
            self.gaps.pop_front();
        }
    }

    /// It ends at the last read, because a reader that is held up proves nothing about its source.
    pub(super) fn silence(&self) -> Duration {
        self.read_at - self.alive_at
    }

    /// The longest recent gap. `None` with fewer beats, or if the source has already stopped.
    fn usual_gap(&self, beats_min: usize) -> Option<Duration> {
        let longest = self.gaps.iter().map(|(_, gap)| *gap).max()?.max(GAP_MIN);
        let present = self.read_at - self.beat_at;
        (self.gaps.len() >= beats_min && present <= longest * 2).then_some(longest.max(present))
    }
}

impl SilenceWatch {
    /// Also makes the work count in `signals`.
    pub(crate) fn new(work: ProgramWork, signals: InstanceSignals, start_time: Duration) -> Self {
        work.state().signals.push(signals);
        Self { work, start_time, trials: BTreeMap::new() }
    }

    /// Must be called before the program gets the `running` candidates, of which the `new` ones change its configs.
    pub(crate) fn take(&mut self, running: &BTreeSet<u64>, new: &BTreeSet<u64>) {
        self.trials.retain(|id, _| running.contains(id));

        let is_log = self.work.source().is_log();
        let beats_min = if is_log { LOG_BEATS_MIN } else { SCRAPE_BEATS_MIN };
        let silence_min = if is_log { LOG_SILENCE_MIN } else { SCRAPE_SILENCE_MIN };
        let state = self.work.state();
        let Some(gap) = state.rhythm.usual_gap(beats_min) else { return };
        for id in new {
            let trial = CandidateTrial {
                limit: silence_min.max(gap * GAP_FACTOR) + self.start_time,
                applied_at: None,
                earlier_unreadable_lines: state.status.unreadable_lines,
            };
            self.trials.insert(*id, trial);
        }
    }

    /// Must be called after each successful health check. Returns the candidates that may have silenced the source,
    /// and the reason for a rejection.
    pub(crate) fn judge(&mut self) -> Option<(BTreeSet<u64>, String)> {
        let mut state = self.work.state();
        let SourceRhythm { read_at, alive_at, .. } = state.rhythm;
        let mut suspects = BTreeSet::new();
        self.trials.retain(|id, trial| {
            let applied_at = *trial.applied_at.get_or_insert_with(Instant::now);
            let has_survived = alive_at > applied_at + SURVIVAL_TIME;
            if !has_survived && read_at >= applied_at.max(alive_at) + trial.limit {
                suspects.insert(*id);
            }
            !has_survived
        });
        let trial = &self.trials[suspects.first()?];

        let source = self.work.source();
        let missing = if source.is_log() { "no readable line" } else { "no usable answer" };
        let seconds = state.rhythm.silence().as_secs();
        let mut reason = format!("{source} fell silent with the change: {missing} for {seconds} s");
        let unreadable = state.status.unreadable_lines - trial.earlier_unreadable_lines;
        if let Some(cause) = &state.status.reason {
            let _ = write!(reason, ": {cause}");
        } else if unreadable > 0 {
            let _ = write!(reason, ", but {unreadable} in no known format");
        }

        // The source gets its time again before another candidate is blamed.
        self.trials.values_mut().for_each(|trial| trial.applied_at = None);
        state.rhythm.is_gap_explained = true;
        Some((suspects, reason))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::program::WorkSource;
    use crate::program::source::SourceNews;
    use std::path::Path;
    use tokio::time::advance;

    /// Plays a story with one character for each second: `r` a request, `p` only a probe, `?` an unreadable line, `x`
    /// a failed read, and `.` nothing. At `|`, a new candidate replaces the last. Returns the reasons of rejections.
    async fn play(source: WorkSource, story: &[(&str, usize)]) -> Vec<String> {
        let work = ProgramWork::new(source);
        let mut watch =
            SilenceWatch { work: work.clone(), start_time: Duration::ZERO, trials: BTreeMap::new() };
        let mut reasons = Vec::new();
        let seconds: String = story.iter().map(|(part, times)| part.repeat(*times)).collect();
        for (id, second) in (0..).zip(seconds.chars()) {
            if second == '|' {
                watch.take(&[id].into(), &[id].into());
                continue;
            }
            advance(Duration::from_secs(1)).await;
            work.record(SourceNews {
                format: matches!(second, 'r' | 'p').then_some("a format"),
                requests: (second == 'r').into(),
                unreadable_lines: (second == '?').into(),
                failure: (second == 'x').then(|| "it is gone".to_owned()),
                skipped_bytes: 0,
            });
            if let Some((_, reason)) = watch.judge() {
                reasons.push(reason);
                watch.take(&BTreeSet::new(), &BTreeSet::new());
            }
        }
        reasons
    }

    fn log() -> WorkSource {
        WorkSource::access_log(Path::new("/a.log"), None)
    }

    #[tokio::test(start_paused = true)]
    async fn a_log_that_stops_with_the_change_is_named_also_at_the_second_attempt() {
        let story = [("r", 30), ("|rr", 1), (".", 30), ("r", 5), ("|r", 1), ("?", 30)];
        let silent = "the access log /a.log fell silent with the change: no readable line for 30 s";
        assert_eq!(play(log(), &story).await, [silent, &format!("{silent}, but 30 in no known format")]);
    }

    #[tokio::test(start_paused = true)]
    async fn metrics_that_stop_with_the_change_are_named_even_without_traffic() {
        let source = WorkSource::metrics("http://localhost/metrics", None).expect("a URL");
        let reasons = play(source, &[("p", 5), ("|p", 1), ("x", 15)]).await;
        let silent = "the metrics address http://localhost/metrics fell silent with the change";
        assert_eq!(reasons, [format!("{silent}: no usable answer for 15 s: it is gone")]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_silence_that_has_another_explanation_blames_no_candidate() {
        let flush = format!("r{}", ".".repeat(19));
        let stories: [(&str, &[(&str, usize)]); 8] = [
            ("a quiet night", &[("r.........", 5), ("|", 1), (".", 300)]),
            ("only probes, which are no longer logged", &[("p", 60), ("|", 1), (".", 300)]),
            ("the traffic ends, and probes go on", &[("r", 60), ("|", 1), ("p", 300)]),
            ("the traffic ends later", &[("r", 60), ("|", 1), ("r", 8), (".", 300)]),
            ("it was silent before", &[("r", 60), (".", 5), ("|", 1), (".", 300)]),
            ("a restart", &[("r", 60), ("|", 1), ("x", 25), ("r", 1), (".", 300)]),
            ("a buffer", &[(&flush, 25), ("|", 1), (".", 70), ("r", 1)]),
            ("bursts", &[(".", 120), ("r", 30), ("|", 1), (".", 300)]),
        ];
        for (name, story) in stories {
            assert_eq!(play(log(), story).await, [""; 0], "{name}");
        }
    }
}
