//! Slots for concurrent imports, per project and per node.

use crate::problem::{Code, Problem};
use crate::slots::{KeyedSlot, KeyedSlots};
use domain::ProjectName;
use std::time::Duration;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, sleep, timeout_at};

/// Maximum wait for another import to end.
const SLOT_WAIT: Duration = Duration::from_secs(5);
/// Interval between attempts to take the project's slot.
const SLOT_INTERVAL: Duration = Duration::from_millis(100);
/// Maximum number of concurrent imports per node; each may use tens of megabytes.
const IMPORTS_AT_ONCE_MAX: usize = 4;
/// Maximum number of concurrent imports per project.
const IMPORTS_OF_PROJECT_MAX: usize = 1;

/// The concurrent imports of a node.
pub(crate) struct ImportSlots {
    places: Semaphore,
    projects: KeyedSlots<ProjectName>,
}

/// A slot for one import, released on drop.
pub(crate) struct ImportSlot<'a> {
    _project: KeyedSlot<ProjectName>,
    _place: SemaphorePermit<'a>,
}

impl ImportSlots {
    pub(crate) fn new() -> Self {
        Self { places: Semaphore::new(IMPORTS_AT_ONCE_MAX), projects: KeyedSlots::default() }
    }

    /// Waits up to [`SLOT_WAIT`] for a slot.
    pub(crate) async fn acquire(&self, project: &ProjectName) -> Result<ImportSlot<'_>, Problem> {
        let until = Instant::now() + SLOT_WAIT;
        let own = loop {
            if let Some(own) = self.projects.take(project, IMPORTS_OF_PROJECT_MAX) {
                break own;
            }
            if Instant::now() >= until {
                let detail = format!(
                    "this node processes at most {IMPORTS_OF_PROJECT_MAX} imports of a project at a time"
                );
                return Err(Problem::new(Code::Overloaded, detail).at_limit("imports"));
            }
            sleep(SLOT_INTERVAL).await;
        };
        let place = timeout_at(until, self.places.acquire()).await;
        let busy = || {
            let detail = "this node has reached its limit of concurrent imports";
            Problem::new(Code::Overloaded, detail).at_limit("imports")
        };
        Ok(ImportSlot { _project: own, _place: place.ok().and_then(Result::ok).ok_or_else(busy)? })
    }
}
