//! The watchers of one environment, in groups that are woken one after another. The watchers of a group follow the same
//! keys, and sleep through changes to other keys.
//!
//! Waking ten thousand tasks at once would put them all ahead of the next request in the runtime's queue.

use application::KeyFilter;
use application::ports::ChangeSignal;
use async_trait::async_trait;
use domain::{ConfigKey, Revision};
use parking_lot::{Mutex, MutexGuard};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use tokio::sync::watch;

/// Maximum number of watchers in a group.
pub(super) const GROUP_MAX: usize = 64;
/// Maximum number of changed keys that are remembered. An older change concerns every watcher.
pub(super) const RECENT_KEYS_MAX: usize = 256;

#[derive(Debug)]
pub(super) struct EnvironmentAudience {
    changes: Arc<Mutex<RecentKeys>>,
    /// In the order of their turns. A further change keeps the order, so the last groups do not starve.
    groups: VecDeque<Arc<WatcherGroup>>,
    /// The number of groups that have not had their turn since the last change.
    left: usize,
    /// The group that takes new watchers of these keys.
    open: BTreeMap<KeyFilter, Arc<WatcherGroup>>,
    /// The number of groups at which those without watchers are removed.
    prune_at: usize,
}

#[derive(Debug)]
struct RecentKeys {
    /// The last change that may concern any key.
    any: Revision,
    /// The changes after it, the oldest first.
    keys: VecDeque<(Revision, ConfigKey)>,
}

#[derive(Debug)]
struct WatcherGroup {
    selection: Arc<GroupSelection>,
    /// The change for which the watchers were woken last.
    woken_for: watch::Sender<Revision>,
}

/// A group, with the last change that concerns it.
pub(super) struct GroupTurn {
    group: Arc<WatcherGroup>,
    newest: Revision,
}

/// The changes that concern the groups with one filter.
#[derive(Debug)]
struct GroupSelection {
    filter: KeyFilter,
    changes: Arc<Mutex<RecentKeys>>,
    progress: Mutex<SelectionProgress>,
}

#[derive(Debug)]
struct SelectionProgress {
    /// The last change that was compared with the filter.
    examined: Revision,
    /// The last one that concerns the group.
    newest: Revision,
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

impl EnvironmentAudience {
    pub(super) fn new(revision: Revision) -> Self {
        let changes = Arc::new(Mutex::new(RecentKeys { any: revision, keys: VecDeque::new() }));
        Self { changes, groups: VecDeque::new(), left: 0, open: BTreeMap::new(), prune_at: 0 }
    }

    /// Adds a watcher, which leaves when its signal is dropped.
    pub(super) fn join(&mut self, filter: &KeyFilter) -> Signal {
        if let Some(group) = self.open.get(filter).filter(|group| group.size() < GROUP_MAX) {
            return Signal { selection: group.selection.clone(), woken: group.woken_for.subscribe() };
        }

        // Pruning only when the number of groups has doubled keeps the average cost of a join constant.
        if self.groups.len() >= self.prune_at {
            self.open.retain(|_, group| group.size() > 0);
            self.groups.retain(|group| group.size() > 0);
            self.prune_at = 2 * self.groups.len();
        }

        let selection = self.selection(filter);
        let (woken_for, woken) = watch::channel(selection.newest());
        let group = Arc::new(WatcherGroup { selection: selection.clone(), woken_for });
        self.open.insert(filter.clone(), group.clone());
        self.groups.push_back(group);
        Signal { selection, woken }
    }

    /// Groups with the same keys agree on their last change, so that their watchers can share what they read.
    fn selection(&self, filter: &KeyFilter) -> Arc<GroupSelection> {
        if let Some(full) = self.open.get(filter) {
            return full.selection.clone();
        }
        let newest = locked(&self.changes).newest();
        let progress = Mutex::new(SelectionProgress { examined: newest, newest });
        Arc::new(GroupSelection { filter: filter.clone(), changes: self.changes.clone(), progress })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.groups.iter().all(|group| group.size() == 0)
    }

    /// Whether a group waits for its turn.
    pub(super) fn is_due(&self) -> bool {
        self.left > 0
    }

    /// Records a change to these keys, or with `None` one that concerns every watcher.
    pub(super) fn changed(&mut self, revision: Revision, keys: Option<&[ConfigKey]>) {
        let mut changes = locked(&self.changes);
        if let Some(keys) = keys {
            changes.keys.extend(keys.iter().map(|key| (revision, key.clone())));
            let surplus = changes.keys.len().saturating_sub(RECENT_KEYS_MAX);
            let forgotten = changes.keys.drain(..surplus).next_back();
            // A forgotten key may have been anyone's, so its change now concerns every watcher.
            changes.any = forgotten.map_or(changes.any, |(at, _)| at);
        } else {
            *changes = RecentKeys { any: revision, keys: VecDeque::new() };
        }
        self.left = self.groups.len();
    }

    /// The next turn. All recorded changes must be published by now, because a group is woken only once for each.
    pub(super) fn next_turn(&mut self) -> Option<GroupTurn> {
        self.left = self.left.checked_sub(1)?;
        self.groups.rotate_left(1);
        let group = self.groups.back()?.clone();
        Some(GroupTurn { newest: group.selection.newest(), group })
    }
}

impl RecentKeys {
    fn newest(&self) -> Revision {
        self.keys.back().map_or(self.any, |(at, _)| *at)
    }
}

impl WatcherGroup {
    fn size(&self) -> usize {
        self.woken_for.receiver_count()
    }
}

impl GroupTurn {
    /// Wakes the watchers if the change is new to them. Returns how many were woken.
    pub(super) fn wake(self) -> usize {
        let Self { group, newest } = self;
        let is_news = group.woken_for.send_if_modified(|last| std::mem::replace(last, newest) != newest);
        if is_news { group.size() } else { 0 }
    }
}

impl GroupSelection {
    /// The applier only records keys. They are compared with the filter here, once for the whole group.
    fn newest(&self) -> Revision {
        let mut progress = locked(&self.progress);
        let changes = locked(&self.changes);
        let examined = std::mem::replace(&mut progress.examined, changes.newest());
        let mut unexamined = changes.keys.iter().rev().take_while(|(at, _)| *at > examined);
        if let Some((at, _)) = unexamined.find(|(_, key)| self.filter.covers(key)) {
            progress.newest = *at;
        } else if changes.any > examined {
            progress.newest = changes.any;
        }
        progress.newest
    }
}

/// The receiver of one watcher.
#[derive(Debug)]
pub(crate) struct Signal {
    selection: Arc<GroupSelection>,
    woken: watch::Receiver<Revision>,
}

#[async_trait]
impl ChangeSignal for Signal {
    fn newest(&self) -> Revision {
        self.selection.newest()
    }

    async fn changed(&mut self) -> bool {
        self.woken.changed().await.is_ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(text: &str) -> ConfigKey {
        ConfigKey::parse(text).expect("a key")
    }

    /// Gives at most this many groups their turns. Returns how many of the signals have fired since the last call.
    fn wake(audience: &mut EnvironmentAudience, groups: usize, signals: &mut [Signal]) -> usize {
        for turn in std::iter::from_fn(|| audience.next_turn()).take(groups) {
            turn.wake();
        }
        signals.iter_mut().map(|signal| usize::from(signal.woken.borrow_and_update().has_changed())).sum()
    }

    #[test]
    fn every_watcher_is_woken_although_changes_and_watchers_arrive_meanwhile() {
        let mut audience = EnvironmentAudience::new(Revision(1));
        let all = KeyFilter::default();
        let mut signals: Vec<_> = (0..3 * GROUP_MAX).map(|_| audience.join(&all)).collect();
        audience.changed(Revision(2), None);
        assert_eq!(wake(&mut audience, 1, &mut signals), GROUP_MAX, "one group at a time");

        audience.changed(Revision(3), None);
        assert_eq!(wake(&mut audience, 1, &mut signals[GROUP_MAX..]), GROUP_MAX, "the round goes on");
        let late = audience.join(&all);
        assert_eq!(wake(&mut audience, usize::MAX, &mut signals), 2 * GROUP_MAX);
        assert_eq!((audience.is_due(), late.newest()), (false, Revision(3)));
    }

    #[test]
    fn a_watcher_sleeps_through_changes_to_other_keys() {
        let mut audience = EnvironmentAudience::new(Revision(1));
        let mut signals = [audience.join(&KeyFilter::prefix("a."))];
        let mut check = |revision, keys: Option<&[ConfigKey]>| {
            audience.changed(Revision(revision), keys);
            let newest = signals[0].newest().0;
            (newest, wake(&mut audience, usize::MAX, &mut signals))
        };
        assert_eq!(check(2, Some(&[key("b")])), (1, 0));
        assert_eq!(check(3, Some(&[key("a.x"), key("b")])), (3, 1));
        assert_eq!(check(4, Some(&vec![key("b"); RECENT_KEYS_MAX])), (3, 0));
        assert_eq!(check(5, None), (5, 1));
        let mut many = vec![key("b"); RECENT_KEYS_MAX + 1];
        many[0] = key("a.x");
        assert_eq!(check(6, Some(&many)), (6, 1), "its key was forgotten before it looked");
    }

    #[test]
    fn groups_with_the_same_keys_agree_on_their_last_change() {
        let mut audience = EnvironmentAudience::new(Revision(1));
        let filter = KeyFilter::prefix("a.");
        let mut signals: Vec<_> = (0..GROUP_MAX).map(|_| audience.join(&filter)).collect();
        audience.changed(Revision(2), Some(&[key("b")]));
        signals.push(audience.join(&filter));
        assert!(signals.iter().all(|signal| signal.newest() == Revision(1)));
        audience.changed(Revision(3), Some(&[key("a.x")]));
        assert_eq!(wake(&mut audience, usize::MAX, &mut signals), GROUP_MAX + 1);
    }

    #[test]
    fn groups_without_watchers_are_removed_and_no_other_loses_its_turn() {
        let mut audience = EnvironmentAudience::new(Revision(1));
        let mut staying = [audience.join(&KeyFilter::default())];
        audience.changed(Revision(2), None);
        for number in 0..100 {
            drop(audience.join(&KeyFilter::prefix(number.to_string())));
        }
        assert_eq!((audience.groups.len(), audience.open.len()), (2, 2));
        assert_eq!(wake(&mut audience, usize::MAX, &mut staying), 1);
        drop(staying);
        assert!(audience.is_empty());
    }
}
