//! Notices when another process changes or removes a target. The path is polled, because change notifications end when
//! its folder is deleted, and do not work on network file systems.

use super::disk::{Fingerprint, remove_expired_folders};
use super::target::AgentTarget;
use guardian_toolkit::pauses::doubled;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep_until};

const PAUSE_MIN: Duration = Duration::from_secs(2);
const PAUSE_MAX: Duration = Duration::from_mins(1);
/// The addition to the pause for each file of a large folder.
const PAUSE_PER_FILE: Duration = Duration::from_millis(1);
/// The pause between two searches for old folders of a tree.
const EXPIRY_PAUSE: Duration = Duration::from_mins(1);
/// After this many differences in a row, the pause grows. An application that rewrites its own file at every reload
/// would otherwise be reloaded all the time.
const QUICK_REPAIRS_MAX: u32 = 5;

/// Compares a target with what the agent wrote.
#[derive(Debug)]
pub struct Inspection {
    /// The content that this process wrote or verified last.
    pub expected: Option<Fingerprint>,
    due: Instant,
    /// The number of inspections in a row that found a difference.
    differences: u32,
    expiry_due: Instant,
}

impl Default for Inspection {
    fn default() -> Self {
        Self { expected: None, due: Instant::now() + PAUSE_MIN, differences: 0, expiry_due: Instant::now() }
    }
}

impl Inspection {
    /// Whether the target differs now. If its content is unknown, only a missing target does.
    pub async fn differs(&self, target: &Arc<AgentTarget>) -> bool {
        let target = target.clone();
        let expected = self.expected;
        let compare = move || match expected {
            Some(expected) => Fingerprint::of(&target.path) != expected,
            None => !target.exists(),
        };
        spawn_blocking(compare).await.unwrap_or_default()
    }

    /// Waits until the target differs. The wait can be cancelled without delaying the next inspection. Meanwhile,
    /// the old folders of a tree are removed when their time is over.
    pub async fn difference(&mut self, target: &Arc<AgentTarget>) {
        loop {
            sleep_until(self.due).await;
            if target.is_tree() && self.expiry_due <= Instant::now() {
                self.expiry_due = Instant::now() + EXPIRY_PAUSE;
                let path = target.path.clone();
                let _ = spawn_blocking(move || remove_expired_folders(&path)).await;
            }

            let differs = self.differs(target).await;
            self.differences = if differs { self.differences.saturating_add(1) } else { 0 };
            let slow_repairs = self.differences.saturating_sub(QUICK_REPAIRS_MAX);
            let size = PAUSE_PER_FILE * self.expected.unwrap_or_default().entries;
            self.due = Instant::now() + doubled(PAUSE_MIN + size, PAUSE_MAX, slow_repairs);
            if differs {
                return;
            }
        }
    }
}
