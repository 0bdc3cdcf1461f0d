//! An asynchronous lock that goes to the waiter with the earliest time.

use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use tokio::sync::oneshot;
use tokio::time::Instant;

/// The time of a waiter, and a serial number that orders equal times.
type LockTicket = (Instant, u64);

#[derive(Debug, Default)]
pub(crate) struct OrderedLock(Mutex<LockQueue>);

#[derive(Debug, Default)]
struct LockQueue {
    holder: Option<LockTicket>,
    /// Dropping a sender wakes its waiter.
    waiters: BTreeMap<LockTicket, oneshot::Sender<()>>,
    tickets: u64,
}

/// Releases the lock, or leaves the queue, when it is dropped.
pub(crate) struct OrderedLockGuard<'a> {
    lock: &'a OrderedLock,
    ticket: LockTicket,
}

impl OrderedLock {
    /// Waits for the holder, and for all waiters with an earlier time.
    pub(crate) async fn lock(&self, time: Instant) -> OrderedLockGuard<'_> {
        let (guard, woken) = {
            let mut queue = self.queue();
            queue.tickets += 1;
            let guard = OrderedLockGuard { lock: self, ticket: (time, queue.tickets) };
            if queue.holder.is_none() {
                queue.holder = Some(guard.ticket);
                return guard;
            }
            let (wake, woken) = oneshot::channel();
            queue.waiters.insert(guard.ticket, wake);
            (guard, woken)
        };
        let _ = woken.await;
        guard
    }

    fn queue(&self) -> MutexGuard<'_, LockQueue> {
        self.0.lock()
    }
}

impl Drop for OrderedLockGuard<'_> {
    fn drop(&mut self) {
        let mut queue = self.lock.queue();
        if queue.holder == Some(self.ticket) {
            queue.holder = queue.waiters.pop_first().map(|(ticket, _wake)| ticket);
        } else {
            queue.waiters.remove(&self.ticket);
        }
    }
}
