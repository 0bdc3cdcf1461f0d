//! The job that unwraps seeds on every node, so that reads need no root key. Its note tells the other members the result.

use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use crate::ports::{Freshness, KeyReport, RootKeys, SeedState, StateReader};
use domain::{ProjectSeed, State};
use std::sync::Arc;
use std::time::Duration;

pub(super) struct SeedJob {
    pub(super) state: Arc<dyn StateReader>,
    pub(super) roots: Arc<dyn RootKeys>,
}

impl Job for SeedJob {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: KeyReport::JOB,
            failure: "root key for secrets not usable",
            is_of_leader: false,
            interval: Duration::from_secs(1),
        }
    }

    fn run<'a>(&'a mut self, _: JobTime, handle: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            // A node that waits to join has no state yet.
            let Ok(state) = self.state.view(Freshness::STALE).await.map(|view| view.state) else {
                return Ok(None);
            };
            let seeds: Vec<&ProjectSeed> = state.seeds().collect();
            self.roots.follow(&seeds).await;
            let report = report(&*self.roots, &state);
            let note = serde_json::to_string(&report)?;
            handle.update(|status| status.note = Some(note));
            report.cause.map_or(Ok(None), |cause| Err(cause.into()))
        })
    }
}

/// What this node knows now.
pub(super) fn report(roots: &dyn RootKeys, state: &State) -> KeyReport {
    let keys = roots.names();
    let mut report = KeyReport { cause: keys.faults.first().cloned(), keys, ..KeyReport::default() };
    for row in state.seeds() {
        let state = roots.state(row);
        *match state {
            SeedState::Open => &mut report.open,
            SeedState::Pending => &mut report.pending,
            SeedState::MemoryOnly(_) => &mut report.memory_only,
            SeedState::Unavailable(_) => &mut report.unavailable,
        } += 1;
        if let Some(fault) = state.fault() {
            report.cause.get_or_insert_with(|| format!("project {}: {fault}", row.project));
        }
        if state.is_lost() && report.lost.len() < KeyReport::LOST_LISTED_MAX {
            report.lost.push(row.project.clone());
        }
    }
    report
}
