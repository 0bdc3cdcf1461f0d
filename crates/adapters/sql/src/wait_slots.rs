//! An attempt, such as a sign-in, may have to wait for unfinished attempts with the same throttle key. This module
//! limits the number of waiting attempts, per throttle key and in total.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Maximum number of waiting attempts per throttle key.
const PER_KEY_MAX: u32 = 32;
/// Maximum number of waiting attempts in this process, across all keys.
const SLOTS_MAX: u32 = 256;

/// The number of waiting attempts of each key.
#[derive(Debug, Default)]
pub(crate) struct WaitSlots(Mutex<BTreeMap<String, u32>>);

/// A waiter; releases its slot on drop.
pub(crate) struct WaitSlot {
    all: Arc<WaitSlots>,
    key: String,
}

impl WaitSlots {
    /// Adds a waiter for the key; `None` if there are too many.
    pub(crate) fn enter(self: &Arc<Self>, key: &str) -> Option<WaitSlot> {
        let mut counts = self.counts();
        let of_key = counts.get(key).copied().unwrap_or_default();
        if of_key >= PER_KEY_MAX || counts.values().sum::<u32>() >= SLOTS_MAX {
            return None;
        }
        counts.insert(key.to_owned(), of_key + 1);
        Some(WaitSlot { all: self.clone(), key: key.to_owned() })
    }

    fn counts(&self) -> MutexGuard<'_, BTreeMap<String, u32>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for WaitSlot {
    fn drop(&mut self) {
        let mut counts = self.all.counts();
        match counts.get_mut(&self.key) {
            Some(count) if *count > 1 => *count -= 1,
            _ => drop(counts.remove(&self.key)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_key_cannot_use_up_all_slots() {
        let wait_slots = Arc::new(WaitSlots::default());
        let of_a: Vec<_> = (0..PER_KEY_MAX).map_while(|_| wait_slots.enter("a")).collect();
        assert_eq!(of_a.len(), PER_KEY_MAX as usize);
        assert!(wait_slots.enter("a").is_none());
        let others: Vec<_> = (0..SLOTS_MAX).map_while(|n| wait_slots.enter(&format!("b{n}"))).collect();
        assert_eq!(others.len(), (SLOTS_MAX - PER_KEY_MAX) as usize);
        drop(of_a);
        assert!(wait_slots.enter("a").is_some());
    }
}
