//! The job that frees the candidates of rollouts that have ended. Each holds a copy of the state.

use super::staged::Candidates;
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use crate::ports::Freshness;
use crate::replica::LocalReplica;
use async_trait::async_trait;
use std::sync::Arc;
use std::time::Duration;

#[derive(Clone, Debug)]
pub(crate) struct CandidateEviction {
    pub(crate) replica: LocalReplica,
    pub(crate) candidates: Arc<Candidates>,
}

#[async_trait]
impl Job for CandidateEviction {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: "candidates",
            failure: "candidates not freed",
            is_of_leader: false,
            interval: Duration::from_secs(1),
        }
    }

    async fn due(&self, _: JobTime) -> Option<Duration> {
        (!self.candidates.cache.is_empty()).then_some(Duration::ZERO)
    }

    fn run<'a>(&'a mut self, _: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            self.candidates.cache.prune(&self.replica.view(Freshness::STALE).await?.state);
            Ok(None)
        })
    }
}
