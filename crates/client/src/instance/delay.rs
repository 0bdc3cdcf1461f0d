//! Which reports may wait, and for how long. Only the news that a healthy application has applied a stable change may.

use super::content::ReportOrder;
use std::future::pending;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};
use uuid::Uuid;

impl ReportOrder {
    /// Counts the difference from `earlier` as news, if the cluster must learn of it. Returns whether it must.
    pub(super) fn note_news(&mut self, earlier: &Self) -> bool {
        let has_other_news = self.usage != earlier.usage || self.condition.is_news(&earlier.condition);
        if !has_other_news && self.status == earlier.status {
            return false;
        }
        self.number += 1;
        match self.allowed_delay(earlier).filter(|_| !has_other_news) {
            Some(within) => self.within = within,
            None => self.hurry(),
        }
        true
    }

    /// Lets none of the news so far wait.
    pub(super) fn hurry(&mut self) {
        self.urgent_number = self.number;
    }

    fn allowed_delay(&self, earlier: &Self) -> Option<Duration> {
        let from = earlier.untroubled_revision()?;
        let to = self.untroubled_revision()?;
        self.allowance.after(from).filter(|_| from < to)
    }

    /// The applied revision, if the application is healthy, has no candidate, and refuses nothing.
    fn untroubled_revision(&self) -> Option<u64> {
        let status = self.status.as_ref()?;
        let is_untroubled = status.rejected.is_empty()
            && status.changes.is_empty()
            && self.usage.held_back.is_empty()
            && self.condition.is_steady();
        is_untroubled.then_some(status.revision)
    }
}

/// Waits until the news after the order number `sent` is due. Fails if the reporter is dropped.
pub(super) async fn news_due(
    orders: &mut watch::Receiver<ReportOrder>,
    sent: u64,
    may_wait: impl Fn() -> bool,
) -> Result<(), watch::error::RecvError> {
    // One share for the whole wait: the least of many random ones would bring the instances together again.
    let share = 0.1 + 0.8 * random_share();
    let mut deadline: Option<Instant> = None;
    loop {
        let ReportOrder { number, urgent_number, within, .. } = *orders.borrow_and_update();
        if number > sent {
            if urgent_number > sent || !may_wait() {
                return Ok(());
            }
            deadline = deadline.into_iter().chain([Instant::now() + within.mul_f64(share)]).min();
        }
        let expired = async {
            match deadline {
                Some(deadline) => sleep_until(deadline).await,
                None => pending().await,
            }
        };
        tokio::select! {
            changed = orders.changed() => changed?,
            () = expired => return Ok(()),
        }
    }
}

/// A random number from 0 to 1.
pub(super) fn random_share() -> f64 {
    let [.., high, low] = Uuid::now_v7().into_bytes();
    f64::from(u16::from_be_bytes([high, low])) / f64::from(u16::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::InstanceStatus;
    use crate::instance::condition::ProcessStage;
    use std::collections::BTreeSet;
    use std::sync::Arc;
    use tokio::time::sleep;

    type OrderChange = fn(&mut ReportOrder);

    fn status(order: &mut ReportOrder) -> &mut InstanceStatus {
        order.status.get_or_insert_default()
    }

    fn healthy() -> ReportOrder {
        let mut order = ReportOrder::default();
        order.condition.take(&BTreeSet::new());
        order.condition.passed(Instant::now(), &BTreeSet::new());
        order.allowance.note_state(1, 0);
        status(&mut order).revision = 1;
        order
    }

    /// Applies the next state, together with another change.
    fn apply(order: &mut ReportOrder, within_ms: u64, change: OrderChange) {
        let earlier = order.clone();
        let revision = status(order).revision + 1;
        status(order).revision = revision;
        order.allowance.note_state(revision, within_ms);
        change(order);
        assert!(order.note_news(&earlier));
    }

    /// The milliseconds until the report of a state that allows 10 s, if `later` happens every 100 ms.
    async fn waited_ms(may_wait: bool, later: OrderChange) -> u128 {
        let (wanted, mut orders) = watch::channel(healthy());
        wanted.send_modify(|order| apply(order, 10_000, |_| {}));
        let began = Instant::now();
        let changes = async {
            for _ in 0..200 {
                sleep(Duration::from_millis(100)).await;
                wanted.send_modify(later);
            }
        };
        tokio::select! { _ = news_due(&mut orders, 0, || may_wait) => {}, () = changes => {} }
        began.elapsed().as_millis()
    }

    #[tokio::test(start_paused = true)]
    async fn further_changes_can_only_shorten_the_wait() {
        assert!((1000..=9001).contains(&waited_ms(true, |_| {}).await));
        assert!((1000..=9001).contains(&waited_ms(true, |order| apply(order, 10_000, |_| {})).await));
        assert!((130..=372).contains(&waited_ms(true, |order| apply(order, 300, |_| {})).await));
        assert!(waited_ms(true, |order| apply(order, 0, |_| {})).await <= 101);
        assert!(waited_ms(true, ReportOrder::hurry).await <= 101);
        assert_eq!(waited_ms(false, |_| {}).await, 0);
    }

    #[test]
    fn nothing_waits_when_trouble_begins_or_while_it_lasts() {
        let troubles: [OrderChange; 7] = [
            |order| status(order).rejected = [("key".to_owned(), "why".to_owned())].into(),
            |order| status(order).changes = [(7, Ok(()))].into(),
            |order| Arc::make_mut(&mut order.usage).held_back = ["key".to_owned()].into(),
            |order| order.condition.take(&[7].into()),
            |order| order.condition.starting(Duration::ZERO),
            |order| order.condition.stage = ProcessStage::Stopping,
            |order| assert!(order.condition.ask_to_restart(2).is_some()),
        ];
        for (case, trouble) in troubles.into_iter().enumerate() {
            let mut order = healthy();
            apply(&mut order, 10_000, trouble);
            assert_eq!(order.urgent_number, 1, "{case}");
            apply(&mut order, 10_000, |_| {});
            assert_eq!(order.urgent_number, 2, "{case}");
        }
    }

    #[test]
    fn the_end_of_a_rejection_and_the_need_of_a_restart_do_not_wait() {
        let mut order = healthy();
        status(&mut order).rejected.insert("key".to_owned(), "why".to_owned());
        apply(&mut order, 10_000, |order| status(order).rejected.clear());
        assert_eq!(order.urgent_number, 1);
        apply(&mut order, 10_000, |order| {
            Arc::make_mut(&mut order.usage).needs_restart.insert("key".to_owned());
        });
        assert_eq!(order.urgent_number, 2);
    }
}
