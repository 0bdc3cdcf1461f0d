//! Rejects a candidate that has both broken the application and cut it off from the cluster, so that no abort arrives.

use super::link::InstanceLink;
use super::options::InstanceOptions;
use super::work::WorkProgress;
use crate::environment::EnvironmentClient;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const READING_PAUSE: Duration = Duration::from_secs(1);
/// They span a minute. Readings are counted instead of time, so that a process that was suspended can reconnect first.
const READINGS: usize = 61;
const WORK_MIN: u64 = 5;
/// The share of bad work is clearly higher than before if it exceeds twice the earlier share and this.
const BAD_SHARE_MARGIN: f64 = 0.05;
const REASON: &str =
    "the instance has reached no node for 60 s, and much more of its work has failed or is stuck than before";

/// The work of the last minute, the oldest reading first.
#[derive(Default)]
struct MinuteOfWork(VecDeque<(Instant, WorkProgress)>);

impl InstanceLink {
    /// Never returns.
    pub(super) async fn recover_alone(
        self: Arc<Self>,
        environment: EnvironmentClient,
        options: InstanceOptions,
    ) {
        let signals = self.reporter.signals();
        let mut ledger = self.ledger.subscribe();
        loop {
            // The wait cannot fail, because `self` has the sender.
            drop(ledger.wait_for(|ledger| !ledger.offer.candidates.is_empty()).await);

            let mut minute = MinuteOfWork::default();
            while !ledger.borrow().offer.candidates.is_empty() {
                minute.add(Instant::now(), signals.work().progress());
                let last_contact = environment.transport.nodes.endpoints.last_contact();
                if let Some((request, earlier_share)) = signals.routes().with(|table, _| table.suspect())
                    && minute.is_broken_without_contact(last_contact, earlier_share)
                    && ledger.borrow().offer.candidates.contains(&request)
                {
                    options
                        .notify(&format!("the application rejects the change request {request}: {REASON}"));
                    self.record(|ledger, _| ledger.reject_candidate(request, REASON));
                    // An older candidate is judged only by what happens without this one.
                    minute = MinuteOfWork::default();
                }
                sleep(READING_PAUSE).await;
            }
        }
    }
}

impl MinuteOfWork {
    fn add(&mut self, now: Instant, progress: WorkProgress) {
        if self.0.len() == READINGS {
            self.0.pop_front();
        }
        self.0.push_back((now, progress));
    }

    #[expect(clippy::cast_precision_loss, reason = "shares are estimates")]
    fn is_broken_without_contact(&self, last_contact: Instant, earlier_share: f64) -> bool {
        let (Some((began, first)), Some((_, last))) = (self.0.front(), self.0.get(READINGS - 1)) else {
            return false;
        };
        let total = last.finished - first.finished + last.stuck;
        let bad = last.failed - first.failed + last.stuck;
        let is_worse =
            bad >= WORK_MIN && bad as f64 > total as f64 * (2.0 * earlier_share + BAD_SHARE_MARGIN);
        last_contact <= *began && total >= WORK_MIN && (bad * 2 > total || is_worse)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::instance::work::{WorkOutcome, WorkTally};
    use tokio::time::advance;

    /// The first second in which the application counts as broken. The work begins, and the contact ends, at the given
    /// seconds. Work without an outcome stays open. A tenth of the work failed before.
    async fn broken_at(work_at: u64, outcomes: &[Option<WorkOutcome>], contact_at: u64) -> Option<u64> {
        let last_contact = Instant::now() + Duration::from_secs(contact_at);
        let mut tally = WorkTally::default();
        let mut minute = MinuteOfWork::default();
        for second in 0..200 {
            for outcome in outcomes.iter().filter(|_| second == work_at) {
                let number = tally.begin(None);
                if let Some(outcome) = outcome {
                    tally.end(number, *outcome);
                }
            }
            minute.add(Instant::now(), tally.progress());
            if minute.is_broken_without_contact(last_contact, 0.1) {
                return Some(second);
            }
            advance(READING_PAUSE).await;
        }
        None
    }

    #[tokio::test(start_paused = true)]
    async fn the_work_of_a_minute_without_contact_must_be_clearly_worse_than_before() {
        let good = Some(WorkOutcome::Good);
        let failed = Some(WorkOutcome::Failed);
        assert_eq!(broken_at(30, &[good, good, failed, failed, failed], 5).await, Some(65));
        assert_eq!(broken_at(100, &[good, good, failed, None, None], 5).await, Some(110));
        let of_twenty = |failures| [vec![failed; failures], vec![good; 20 - failures]].concat();
        assert_eq!(broken_at(30, &of_twenty(6), 5).await, Some(65));

        assert_eq!(broken_at(30, &of_twenty(5), 5).await, None);
        assert_eq!(broken_at(30, &[good, good, good, failed, failed, None], 5).await, None);
        assert_eq!(broken_at(30, &[failed; 4], 5).await, None);
        assert_eq!(broken_at(30, &[failed; 5], 30).await, None);
    }
}
