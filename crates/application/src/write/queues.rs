//! Queues for the changes of this node to one layer. If such changes run at the same time, all but one find that their
//! check is outdated, so they take turns instead. The request slots of the node bound the length of the queues.

use domain::ConfigId;
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;
use std::task::{Poll, Waker};

/// The changes in one queue by order of arrival, each with its waker while it waits.
type Waiting = BTreeMap<u64, Option<Waker>>;

/// The queue of each layer that is being changed.
#[derive(Debug, Default)]
pub(crate) struct WriteQueues(Mutex<BTreeMap<ConfigId, Waiting>>);

/// A place in a queue. Dropping it lets the next change continue.
#[derive(Debug)]
pub(crate) struct QueuePlace {
    queues: Arc<WriteQueues>,
    id: ConfigId,
    number: u64,
}

impl WriteQueues {
    /// Takes the last place in the queue of the layer.
    pub(crate) fn join(self: &Arc<Self>, id: &ConfigId) -> QueuePlace {
        let mut queues = self.lock();
        let queue = queues.entry(id.clone()).or_default();
        let number = queue.last_key_value().map_or(0, |(last, _)| last + 1);
        queue.insert(number, None);
        QueuePlace { queues: self.clone(), id: id.clone(), number }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<ConfigId, Waiting>> {
        self.0.lock()
    }
}

impl QueuePlace {
    /// Waits until this place is the first. Returns whether the queue had an earlier change when the place was taken.
    pub(crate) async fn turn(&self) -> bool {
        std::future::poll_fn(|context| {
            let mut queues = self.queues.lock();
            match queues.get_mut(&self.id).filter(|queue| queue.keys().next() != Some(&self.number)) {
                Some(queue) => {
                    queue.insert(self.number, Some(context.waker().clone()));
                    Poll::Pending
                }
                None => Poll::Ready(self.number > 0),
            }
        })
        .await
    }
}

impl Drop for QueuePlace {
    fn drop(&mut self) {
        let mut queues = self.queues.lock();
        let Entry::Occupied(mut queue) = queues.entry(self.id.clone()) else { return };
        queue.get_mut().remove(&self.number);
        let next = queue.get_mut().values_mut().next().and_then(Option::take);
        if queue.get().is_empty() {
            queue.remove();
        }

        // The woken change takes this lock first, so release it before the wake.
        drop(queues);
        if let Some(next) = next {
            next.wake();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{ConfigKey, EnvironmentName, ProjectName};
    use futures::FutureExt as _;

    fn layer(key: &str) -> ConfigId {
        let key = ConfigKey::parse(key).expect("a key");
        ConfigId { project: ProjectName::min(), environment: EnvironmentName::min(), key }
    }

    #[test]
    fn changes_to_one_layer_take_turns_in_order() {
        let queues = Arc::new(WriteQueues::default());
        let [first, second, third, other] = ["a", "a", "a", "b"].map(|key| queues.join(&layer(key)));
        let turn = |place: &QueuePlace| place.turn().now_or_never();
        assert_eq!([&first, &second, &third, &other].map(turn), [Some(false), None, None, Some(false)]);
        drop(second);
        assert_eq!(turn(&third), None, "a cancelled change only gives up its own place");
        drop(first);
        assert_eq!(turn(&third), Some(true));
        drop((third, other));
        assert!(queues.lock().is_empty());
    }
}
