//! The job that encrypts second factors again with the current cluster key, so that the old keys can be removed.
//! Nothing else that a cluster key encrypts lives longer than a day.

use super::UserKeyPorts;
use super::reports::ReportedKeys;
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobResult, JobTime};
use crate::ports::{ClusterView, HeldKey, HeldKeyKind, KeyStage};
use async_trait::async_trait;
use std::sync::Arc;
use std::time::Duration;

/// Number of second factors that are read at once.
const FACTORS_AT_ONCE: u32 = 200;

pub(super) struct ResealJob {
    /// The cluster keys, which do not change while the node runs.
    keys: Vec<HeldKey>,
    users: UserKeyPorts,
    members: Arc<dyn ClusterView>,
}

impl ResealJob {
    pub(super) fn new(mut keys: Vec<HeldKey>, users: UserKeyPorts, members: Arc<dyn ClusterView>) -> Self {
        keys.retain(|key| key.kind == HeldKeyKind::Cluster);
        Self { keys, users, members }
    }

    fn in_stage(&self, stage: KeyStage) -> Vec<&HeldKey> {
        self.keys.iter().filter(|key| key.stage == stage).collect()
    }

    /// Never moves a factor from a newer key to an older one, which may have leaked.
    async fn reseal(&self, current: &HeldKey, handle: &JobHandle) -> JobResult {
        let UserKeyPorts { store, totp } = &self.users;
        let mut done = 0;
        let mut damaged = None;
        for old in self.in_stage(KeyStage::Old) {
            let mut after = None;
            loop {
                let factors = store.factors_of_key(&old.reference, after.as_ref(), FACTORS_AT_ONCE).await?;
                let Some(last) = factors.last() else { break };
                after = Some(last.user.clone());

                // A member that lacks the current key could no longer check the codes of these users.
                let awaited = ReportedKeys::of(self.members.status().await).not_using(current);
                if !awaited.is_empty() {
                    return Ok(Some(format!("waiting for {} to use {}", awaited.join(", "), current.name)));
                }

                for factor in factors {
                    match totp.reseal(&factor.user, &factor.sealed) {
                        Some(sealed) => done += u64::from(store.replace_sealed(&factor, &sealed).await?),
                        None => damaged = Some(factor.user),
                    }
                }
                handle.report(done, None, "second factors");
            }
        }

        if done > 0 {
            tracing::info!(count = done, key = current.name, "second factors encrypted again");
        }
        if let Some(user) = damaged {
            return Err(format!(
                "a second factor is damaged: run `guardian user remove-second-factor {user}`"
            )
            .into());
        }
        Ok((done > 0).then(|| format!("second factors encrypted with {}: {done}", current.name)))
    }
}

#[async_trait]
impl Job for ResealJob {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: "encrypt-factors",
            failure: "second factors not encrypted with the current cluster key",
            is_of_leader: true,
            interval: Duration::from_secs(5),
        }
    }

    async fn due(&self, _: JobTime) -> Option<Duration> {
        (!self.in_stage(KeyStage::Old).is_empty()).then_some(Duration::ZERO)
    }

    fn run<'a>(&'a mut self, _: JobTime, handle: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let current = self.in_stage(KeyStage::Current).pop().ok_or("this node has no cluster key")?;
            self.reseal(current, handle).await
        })
    }
}
