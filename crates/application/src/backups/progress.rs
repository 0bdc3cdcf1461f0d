//! What the leader knows of the backup files, and what follows from it. These decisions do no I/O.

use crate::ports::{BackupName, BackupTimes};
use domain::{LogPosition, Timestamp};
use std::time::Duration;

/// The leader's view of the backup files.
#[derive(Clone, Debug, Default)]
pub(super) struct BackupProgress {
    /// The term in which the files were read. Another node may have written files in a later one.
    pub(super) term: Option<u64>,
    /// How the names of new increments begin.
    pub(super) stem: String,
    /// The time of the newest backup.
    pub(super) newest: Timestamp,
    /// The log position after which the next increment starts: the end of the last increment, or else of the backup.
    /// `None` if there is no such position in this cluster's log; increments then need a new backup.
    pub(super) end: Option<LogPosition>,
    /// Whether the backup on which the increments build is completely written.
    pub(super) is_based: bool,
    pub(super) last: Option<LastIncrement>,
    /// The uptime of the last check that the files still exist.
    pub(super) checked: Option<Duration>,
}

/// An increment that a longer one may replace.
#[derive(Clone, Debug)]
pub(super) struct LastIncrement {
    pub(super) after: LogPosition,
    pub(super) name: BackupName,
    pub(super) bytes: u64,
}

impl BackupProgress {
    /// Whether the files up to `end` can be restored.
    pub(super) fn is_complete(&self) -> bool {
        self.is_based && self.end.is_some()
    }

    /// How long until the next backup. One is due at once if increments lack a base, or if the newest backup is dated
    /// more than one interval in the future: the clock must have been set back since.
    pub(super) fn backup_due(
        &self,
        times: &dyn BackupTimes,
        has_increments: bool,
        now: Timestamp,
    ) -> Option<Duration> {
        let is_ahead =
            times.interval_seconds(now).is_some_and(|interval| self.newest.0 > now.0 + interval * 1000);
        if is_ahead || (has_increments && !self.is_complete()) {
            return Some(Duration::ZERO);
        }
        times.after(self.newest).map(|next| Duration::from_millis(u64::try_from(next.0 - now.0).unwrap_or(0)))
    }

    /// A backup begins at this position or later. Without a base, increments start here, so that there is no gap.
    pub(super) fn begin_backup(&mut self, position: LogPosition) {
        if !self.is_complete() {
            self.end = Some(position);
            self.is_based = false;
            self.last = None;
        }
    }

    /// A backup of the time `at` is written; `None` if it failed.
    pub(super) fn end_backup(&mut self, at: Option<Timestamp>) {
        match at {
            Some(at) => {
                self.newest = at;
                self.is_based = true;
            }
            None if self.is_based => {}
            None => self.end = None,
        }
    }

    /// Moves the end, unless a backup has moved it since it was `from`.
    pub(super) fn advance(
        &mut self,
        from: &LogPosition,
        to: Option<LogPosition>,
        last: Option<LastIncrement>,
    ) {
        if self.end.as_ref() == Some(from) {
            self.end = to;
            self.last = last;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR_MS: i64 = 3_600_000;

    struct Hourly;

    impl BackupTimes for Hourly {
        fn after(&self, time: Timestamp) -> Option<Timestamp> {
            Some(Timestamp((time.0 / HOUR_MS + 1) * HOUR_MS))
        }

        fn interval_seconds(&self, _: Timestamp) -> Option<i64> {
            Some(3600)
        }
    }

    fn position(index: u64) -> LogPosition {
        let revision = domain::Revision(index);
        let audit_head = domain::Digest::default();
        LogPosition { index, revision, time: Timestamp(0), audit_head, incarnation: None }
    }

    #[test]
    fn a_backup_is_due_once_for_each_scheduled_time() {
        let minutes = |newest: i64, now: i64| {
            let progress = BackupProgress { newest: Timestamp(newest * 60_000), ..BackupProgress::default() };
            progress.backup_due(&Hourly, false, Timestamp(now * 60_000)).map(|left| left.as_secs() / 60)
        };
        assert_eq!([minutes(61, 70), minutes(61, 120), minutes(120, 121)], [Some(50), Some(0), Some(59)]);
        assert_eq!(minutes(61, 999), Some(0), "the cluster was down at the scheduled times");
        assert_eq!(minutes(999, 61), Some(0), "the clock was set back");
        assert_eq!(minutes(120, 119), Some(61), "the clock of the previous leader was a little ahead");
    }

    #[test]
    fn increments_without_a_base_make_a_backup_due() {
        let mut progress = BackupProgress::default();
        let is_due = |progress: &BackupProgress| {
            progress.backup_due(&Hourly, true, Timestamp(1)) == Some(Duration::ZERO)
        };
        progress.begin_backup(position(1));
        progress.end_backup(None);
        progress.advance(&position(1), Some(position(2)), None);
        assert!(is_due(&progress) && progress.end.is_none(), "an increment ended after its base had failed");
        progress.begin_backup(position(3));
        progress.advance(&position(3), Some(position(4)), None);
        progress.end_backup(Some(Timestamp(1)));
        assert!(!is_due(&progress));
        progress.begin_backup(position(9));
        progress.end_backup(None);
        assert_eq!(
            progress.end,
            Some(position(4)),
            "a failed later backup does not interrupt the increments"
        );
        progress.advance(&position(4), None, None);
        assert!(is_due(&progress), "the log lacks the changes");
    }
}
