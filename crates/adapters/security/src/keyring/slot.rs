//! One seed in a node's memory, and the last attempt to unwrap it. Only one attempt runs at a time.

use super::cipher::{KeyBytes, SeedCipher};
use super::locked;
use super::roots::{OUTAGE_PAUSE, RootKey};
use application::ports::RootKeyFault;
use domain::{ProjectName, ProjectSeed, WrappedSeed};
use parking_lot::Mutex;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::time::Instant;

/// Pause before a seed that its root key did not unwrap is tried again.
const MISMATCH_PAUSE: Duration = Duration::from_secs(30);
/// Interval at which an open seed is unwrapped again, because a key service may have lost its key.
const CONFIRM_INTERVAL: Duration = Duration::from_hours(1);

pub(super) struct SeedSlot {
    pub(super) project: ProjectName,
    /// Stays when the root key goes, so that a rotation can still save the seed.
    pub(super) bytes: OnceLock<KeyBytes>,
    /// The seed with those before it, which never change. `None` if one of them is damaged.
    cipher: OnceLock<Option<Arc<SeedCipher>>>,
    last: Mutex<Option<UnwrapAttempt>>,
    turn: Arc<tokio::sync::Mutex<()>>,
}

struct UnwrapAttempt {
    seed: WrappedSeed,
    result: Result<(), RootKeyFault>,
    next_at: Instant,
}

impl SeedSlot {
    pub(super) fn new(project: ProjectName) -> Self {
        Self {
            project,
            bytes: OnceLock::new(),
            cipher: OnceLock::new(),
            last: Mutex::default(),
            turn: Arc::default(),
        }
    }

    /// The cipher of the row whose current seed this is, once that is unwrapped.
    pub(super) fn cipher(&self, row: &ProjectSeed) -> Option<Arc<SeedCipher>> {
        let bytes = self.bytes.get()?;
        self.cipher.get_or_init(|| SeedCipher::of_project(row, bytes).map(Arc::new)).clone()
    }

    /// The result of the last attempt, if that was for this form of the seed.
    pub(super) fn result(&self, seed: &WrappedSeed) -> Option<Result<(), RootKeyFault>> {
        locked(&self.last).as_ref().filter(|last| last.seed == *seed).map(|last| last.result.clone())
    }

    pub(super) fn is_due(&self, seed: &WrappedSeed) -> bool {
        locked(&self.last).as_ref().is_none_or(|last| last.seed != *seed || last.next_at <= Instant::now())
    }

    /// Makes the seed pending. It stays in use.
    pub(super) fn forget_result(&self) {
        *locked(&self.last) = None;
    }

    pub(super) fn record(&self, seed: WrappedSeed, result: Result<KeyBytes, RootKeyFault>) {
        let pause = match &result {
            Ok(_) => CONFIRM_INTERVAL,
            Err(RootKeyFault::Mismatch(_)) => MISMATCH_PAUSE,
            Err(RootKeyFault::Outage(_)) => OUTAGE_PAUSE,
        };
        let result = result.map(|bytes| {
            self.bytes.get_or_init(|| bytes);
        });
        *locked(&self.last) = Some(UnwrapAttempt { seed, result, next_at: Instant::now() + pause });
    }

    /// Waits for a running attempt, and then makes one if it is still needed. A cancelled caller does not end it.
    pub(super) async fn attempt(
        self: &Arc<Self>,
        key: RootKey,
        seed: &WrappedSeed,
        is_needed: impl Fn() -> bool,
    ) {
        let turn = self.turn.clone().lock_owned().await;
        if !is_needed() {
            return;
        }
        let slot = self.clone();
        let seed = seed.clone();
        let task = tokio::spawn(async move {
            let result = key.unwrap(slot.project.as_str(), &seed).await;
            slot.record(seed, result);
            drop(turn);
        });
        // Without a result, the seed stays pending.
        let _ = task.await;
    }
}
