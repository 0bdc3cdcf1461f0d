//! Whether anybody reads a change at all. Every instance counts, even one that may not take part in the rollout.

use super::instance::ClassifiedInstance;
use crate::thresholds::instances::CRASH_LOOP_PAUSE_MAX;
use crate::time::SteadyTime;

/// Of several environments, the greatest counts.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum Readership {
    #[default]
    Nobody,
    /// All readers are gone, and the last one was heard at this time.
    Left(SteadyTime),
    /// A reader runs, is overdue, or waits for its next start in a crash loop.
    Somebody,
}

impl Readership {
    pub(super) fn of(readers: &[ClassifiedInstance], now: SteadyTime) -> Self {
        if readers.iter().any(|reader| !reader.is_gone) || may_be_in_crash_loop(readers, now) {
            return Self::Somebody;
        }
        readers.iter().map(|reader| now - reader.silent_for()).max().map_or(Self::Nobody, Self::Left)
    }
}

/// A crash can look like a shutdown, and each start can have a new id. So any successor that has ended young counts.
fn may_be_in_crash_loop(readers: &[ClassifiedInstance], now: SteadyTime) -> bool {
    let has_just_crashed = |reader: &ClassifiedInstance| {
        reader.report().vitals.crash.is_some() && reader.silent_for() < CRASH_LOOP_PAUSE_MAX
    };

    let processes = readers.iter().flat_map(|reader| &reader.history.processes);
    let mut lives = processes.filter_map(|process| Some(process.began..process.ended_at()?));
    let first_end = lives.clone().map(|life| life.end).min().unwrap_or(SteadyTime::NEVER);

    readers.iter().any(has_just_crashed)
        || lives.any(|life| {
            life.start >= first_end
                && life.end > first_end
                && life.end.since(life.start) < CRASH_LOOP_PAUSE_MAX
                && now.since(life.end) < CRASH_LOOP_PAUSE_MAX
        })
}
