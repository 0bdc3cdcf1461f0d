//! The background job of the identity services: it invalidates the access tokens of users whose rights were revoked,
//! writes audit records of changes and refusals, and removes expired records.

use super::Identity;
use crate::error::{AuditStop, Error};
use crate::jobs::{Job, JobError, JobFuture, JobHandle, JobPlan, JobTime, with_causes};
use async_trait::async_trait;
use domain::{AuditAnchor, Revision};
use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(1);
/// Interval between two removals of expired records.
const TIDY_INTERVAL: Duration = Duration::from_mins(1);
/// A follower also does the leader's work, in case the leader cannot reach the database, but only once in this many
/// runs.
const FOLLOWER_EVERY: u64 = 5;
/// Maximum number of batches of changes that one run copies to the audit log, so that a large backlog does not delay
/// the other work.
const PROJECTED_AT_ONCE: u64 = 25;

/// What the job needs of the node that it runs on.
#[async_trait]
pub trait IdentityHost: Send + Sync {
    /// Checks the connection to the database, and returns whether it is usable. Logs why not.
    async fn is_usable(&mut self) -> bool;

    /// Stores the anchor outside the database, for a verification without a running cluster.
    fn store_anchor(&self, anchor: &AuditAnchor) -> Result<(), JobError>;
}

impl Identity {
    /// One job, because nothing may be written to a database before it is compared with the cluster.
    pub fn job(&self, host: Box<dyn IdentityHost>) -> Box<dyn Job> {
        Box::new(IdentityUpkeep {
            identity: Box::new(self.clone()),
            host,
            anchor: None,
            runs: 0,
            audited: None,
            tidied: Duration::ZERO,
        })
    }
}

struct IdentityUpkeep {
    identity: Box<Identity>,
    host: Box<dyn IdentityHost>,
    /// The stored anchor.
    anchor: Option<AuditAnchor>,
    runs: u64,
    /// How far the audit log was when this node last did the leader's work.
    audited: Option<Revision>,
    /// The uptime of the last removal of expired records.
    tidied: Duration,
}

/// A step of a run failed.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct FailedStep(&'static str, #[source] JobError);

fn step<T>(what: &'static str, result: Result<T, impl Into<JobError>>) -> Result<(), FailedStep> {
    result.map(drop).map_err(|error| FailedStep(what, error.into()))
}

impl IdentityUpkeep {
    async fn keep_anchor(&mut self) -> Result<(), JobError> {
        if let Some(anchor) =
            self.identity.audit.anchor_here().await?.filter(|anchor| self.anchor != Some(*anchor))
        {
            self.host.store_anchor(&anchor)?;
            self.anchor = Some(anchor);
        }
        Ok(())
    }

    /// A follower copies changes only if nobody else has since its last turn. Otherwise it would prepare the same records
    /// as the leader, and one of the two would discard them.
    async fn project(&mut self, leads: bool, handle: &JobHandle) -> Result<(), Error> {
        let projector = &self.identity.projector;
        if !leads {
            projector.read_progress().await?;
        }
        if leads || self.audited.is_none_or(|audited| audited == projector.reached()) {
            for batches in 1..=PROJECTED_AT_ONCE {
                if !projector.run().await? {
                    break;
                }
                handle.report(batches, None, "batches of audit records");
            }
        }
        self.audited = Some(projector.reached());
        Ok(())
    }
}

impl Job for IdentityUpkeep {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: "identity",
            failure: "identity upkeep not done",
            is_of_leader: false,
            interval: INTERVAL,
        }
    }

    fn run<'a>(&'a mut self, time: JobTime, handle: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let leads = time.term.is_some();
            let acts = leads || self.runs.is_multiple_of(FOLLOWER_EVERY);
            self.runs += 1;
            if !self.host.is_usable().await {
                return Err("the identity database is not usable; the log has the cause".into());
            }

            // The pending work in a database that another running cluster uses is that cluster's.
            let projector = &self.identity.projector;
            if acts || projector.stop().is_some() {
                step("audit log not compared with the cluster", projector.watch().await)?;
            }
            if let Some(stop @ AuditStop::DatabaseInUse(_)) = projector.stop() {
                return Err(stop.into());
            }

            // Nothing is written to a database that is older than the cluster until its users are locked.
            step("identity database not compared with the cluster", self.identity.locks.watch().await)?;
            // A failed step does not hold up the others.
            let mut steps =
                vec![step("audit anchor not written to the data folder", self.keep_anchor().await)];
            let identity = &self.identity;
            steps.push(step("audit records of refused requests not written", identity.audit.flush().await));
            steps.push(step("last uses of API keys not saved", identity.key_uses.save().await));
            steps.push(step("last uses of configs not saved", identity.config_uses.save().await));
            if acts {
                steps.push(step("token epochs not raised", identity.epochs.drain().await));
                steps.push(step("audit records of changes not written", self.project(leads, handle).await));
            } else {
                steps.push(step("audit position not read", identity.projector.read_progress().await));
            }
            let identity = &self.identity;
            if time.left(self.tidied, TIDY_INTERVAL).is_zero() {
                self.tidied = time.uptime;
                steps.push(step("expired identity records not deleted", identity.pruner.prune().await));
            }

            steps.extend(
                identity.projector.stop().map(|stop| step("changes not audited", Err::<(), _>(stop))),
            );
            let failed = steps.into_iter().filter_map(Result::err).map(|step| with_causes(&step));
            let failed: Vec<String> = failed.collect();
            if failed.is_empty() { Ok(None) } else { Err(failed.join("; ").into()) }
        })
    }
}
