//! How long a state stream lets the reports of its states wait.

use guardian_api::REPORT_WITHIN_MS_MAX;
use std::time::Duration;

/// How long an instance may delay the report that it has applied a stable change, so that a large fleet gets the change
/// first. Pass it from [`Watch::report_allowance`](crate::Watch::report_allowance) to
/// [`InstanceReporter::allow`](crate::InstanceReporter::allow). The default allows no delay.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct ReportAllowance {
    /// That of the newest state.
    within_ms: u64,
    /// The revision of the last state that allowed no delay. An application may skip it, and apply a later one.
    urgent_revision: Option<u64>,
}

impl ReportAllowance {
    /// Takes the next state of a watch. The first one is urgent, because the nodes may not know the instance.
    pub(crate) fn note_state(&mut self, revision: u64, within_ms: u64) {
        self.within_ms = within_ms.min(REPORT_WITHIN_MS_MAX);
        if within_ms == 0 || self.urgent_revision.is_none() {
            self.urgent_revision = Some(revision);
        }
    }

    /// The time within which to report the states after this revision; `None` means at once.
    pub(crate) fn after(self, revision: u64) -> Option<Duration> {
        (self.within_ms > 0 && self.urgent_revision? <= revision)
            .then(|| Duration::from_millis(self.within_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_delay_is_bounded_and_needs_the_consent_of_every_state() {
        let mut allowance = ReportAllowance::default();
        allowance.note_state(3, 500);
        assert_eq!(allowance.after(2), None);
        allowance.note_state(4, 0);
        allowance.note_state(5, u64::MAX);
        assert_eq!(allowance.after(3), None);
        assert_eq!(allowance.after(4), Some(Duration::from_secs(10)));
    }
}
