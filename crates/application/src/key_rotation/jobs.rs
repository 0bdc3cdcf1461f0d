//! The jobs that report and check the keys of a node. A check that finds a fault fails its job, which raises an alert.

use super::reports::{HeldKeysNote, REPORT_JOB, ReportedKeys};
use super::reseal::ResealJob;
use super::{KeyRotationPorts, KeyRotations, credential_of};
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use crate::ports::identity::IdentityError;
use crate::ports::{ClusterView, HeldKeyKind, KeyInventory, KeyedCredentialStore};
use std::sync::Arc;
use std::time::Duration;

impl KeyRotations {
    /// The job that tells the other members about the keys of this node.
    pub const REPORT_JOB: &str = REPORT_JOB;

    /// Empty without the ports.
    pub fn jobs(&self) -> Vec<Box<dyn Job>> {
        let Some(ports) = &self.ports else { return Vec::new() };
        let mut jobs: Vec<Box<dyn Job>> =
            vec![Box::new(KeyNoteJob(ports.clone())), Box::new(KeyComparisonJob(self.members.clone()))];
        if let Some(users) = &ports.users {
            jobs.push(Box::new(MissingKeysJob {
                inventory: ports.inventory.clone(),
                store: users.store.clone(),
            }));
            jobs.push(Box::new(ResealJob::new(ports.inventory.held(), users.clone(), self.members.clone())));
        }
        jobs
    }
}

struct KeyNoteJob(KeyRotationPorts);

impl Job for KeyNoteJob {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: REPORT_JOB,
            failure: "keys not reported",
            is_of_leader: false,
            interval: Duration::from_secs(1),
        }
    }

    fn run<'a>(&'a mut self, time: JobTime, handle: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let note = serde_json::to_string(&HeldKeysNote {
                keys: self.0.inventory.held(),
                uptime_ms: i64::try_from(time.uptime.as_millis())?,
                issues_certificates: self.0.issues_certificates,
            })?;
            handle.update(|status| status.note = Some(note));
            Ok(None)
        })
    }
}

/// Fails on a member whose keys differ from those of the others.
struct KeyComparisonJob(Arc<dyn ClusterView>);

impl Job for KeyComparisonJob {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: "compare-keys",
            failure: "keys differ between the members",
            is_of_leader: false,
            interval: Duration::from_mins(1),
        }
    }

    fn run<'a>(&'a mut self, _: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let reported = ReportedKeys::of(self.0.status().await);
            let own = &reported.own_name;
            if HeldKeyKind::ALL.into_iter().any(|kind| reported.differing(kind).contains(own)) {
                return Err(
                    format!("{own} has other keys than other members; see `guardian cluster keys`").into()
                );
            }
            let unreported = reported.unreported.join(", ");
            Ok((!unreported.is_empty()).then(|| format!("the keys of {unreported} are not known")))
        })
    }
}

/// Fails on a member that lacks the key of some password or second factor.
struct MissingKeysJob {
    inventory: Arc<dyn KeyInventory>,
    store: Arc<dyn KeyedCredentialStore>,
}

impl Job for MissingKeysJob {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: "find-missing-keys",
            failure: "some users cannot sign in on this node",
            is_of_leader: false,
            interval: Duration::from_mins(1),
        }
    }

    fn run<'a>(&'a mut self, _: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let held = self.inventory.held();
            let mut missing = Vec::new();
            for kind in HeldKeyKind::ALL {
                let Some(what) = credential_of(kind) else { continue };
                let counts = match self.store.count_by_key(what).await {
                    // An outage has an alert of its own.
                    Err(error @ IdentityError::Unavailable(_)) => {
                        return Ok(Some(format!("not checked: {error}")));
                    }
                    counts => counts?,
                };
                let is_held =
                    |name: &String| held.iter().any(|key| key.kind == kind && key.reference == *name);
                missing.extend(counts.into_keys().filter(|name| !is_held(name)));
            }

            if missing.is_empty() {
                return Ok(None);
            }
            Err(format!(
                "users need keys that this node lacks: {}; see `guardian cluster keys`",
                missing.join(", ")
            )
            .into())
        })
    }
}
