//! Use cases for the audit log.

use super::audit_trail::{AuditTrail, AuditedAction, cut};
use super::callers::{Callers, newest_view};
use super::chain::{ChainVerification, verify_audit};
use super::refusals::{RefusalKind, Refusals};
use super::{AnonymousCaller, AuditAction, Emails, Projector, UnversionedPage};
use crate::error::Error;
use crate::ports::Freshness;
use crate::ports::identity::{AuditCursor, AuditOutcome, AuditQuery, AuditRecord, Observation};
use crate::request::RequestContext;
use domain::{
    Actor, AuditAnchor, EnvironmentId, MemberId, Permission, ProjectName, Resource, ResourceKind, Revision,
};
use std::sync::Arc;

/// Maximum number of records that are written in one transaction.
const FLUSH_BATCH_MAX: usize = 500;

/// Use cases for the audit log.
#[derive(Clone, Debug)]
pub struct Audit {
    pub(super) callers: Callers,
    pub(super) trail: AuditTrail,
    pub(super) projector: Arc<Projector>,
    pub(super) refusals: Arc<Refusals>,
    pub(super) emails: Arc<Emails>,
}

/// A bulk read, which is audited.
#[derive(Clone, Debug)]
pub enum BulkRead {
    /// An export of a project.
    Project(ProjectName),
    /// An export of an environment.
    Environment(EnvironmentId),
    /// A backup of the cluster at this revision.
    Cluster(Revision),
    /// A search of the audit log, with the filter of the request.
    Audit(String),
    /// An export of the audit log, with the filter of the request.
    AuditFile(String),
}

#[derive(Clone, Debug)]
pub struct RefusedRequest {
    /// The id of the operation in the API contract.
    pub operation: String,
    /// The path of the request.
    pub resource: String,
    /// The project that the request concerned, if any.
    pub project: Option<ProjectName>,
    /// The error code of the response, such as `forbidden` or `unauthenticated`.
    pub code: String,
}

impl Audit {
    /// The matching records, the newest first. Requires `audit:record:read` in the project of the query, or on the
    /// platform if the query names no project.
    pub async fn search(
        &self,
        ctx: &RequestContext,
        query: AuditQuery,
        before: Option<AuditCursor>,
        size: u32,
    ) -> Result<UnversionedPage<AuditRecord, AuditCursor>, Error> {
        let query = self.permitted(ctx, query).await?;
        let log = self.trail.log.as_ref();
        let mut found = log.search(&query, before, size.saturating_add(1)).await?;
        if let Some(email) = query.resource.as_deref().filter(|text| text.contains('@'))
            && let Some(invited) = log.invited(email).await?
        {
            let by_digest = AuditQuery { resource: Some(invited.digest().to_string()), ..query };
            found.extend(log.search(&by_digest, before, size.saturating_add(1)).await?);
            found.sort_by_key(|record| std::cmp::Reverse(record.number));
        }
        super::personal_values::fill(log, &mut found).await?;
        Ok(UnversionedPage::take(found, size, |record| record.number))
    }

    /// Checks the permission, and narrows the query to what the caller may read.
    pub(super) async fn permitted(
        &self,
        ctx: &RequestContext,
        mut query: AuditQuery,
    ) -> Result<AuditQuery, Error> {
        match query.project.as_deref().map(ProjectName::parse) {
            None => self.callers.require(ctx, Permission::AuditRead, Resource::Platform).await?,
            Some(Ok(project)) => {
                let resource = Resource::Project(&project);
                let caller = self.callers.require(ctx, Permission::AuditRead, resource).await?;
                // Records of an earlier project of the same name are not visible in the current project.
                let now = self.callers.now();
                if caller.ctx.require(&caller.view, Permission::AuditRead, Resource::Platform, now).is_err() {
                    let record = caller.view.state.project(&project);
                    let created =
                        record.ok_or_else(|| Error::not_found(ResourceKind::Project, &project))?.created_at;
                    query.from = Some(query.from.map_or(created, |from| from.max(created)));
                }
                caller
            }
            Some(Err(fault)) => {
                return Err(Error::Invalid { field: "project", message: fault.to_string() });
            }
        };

        if let Some(actor) = &query.actor {
            let project = query.project.as_deref().and_then(|name| ProjectName::parse(name).ok());
            query.actor = Some(Box::pin(self.emails.actor_filter(ctx, project.as_ref(), actor)).await?);
        }
        Ok(query)
    }

    /// Verifies the hash chain from its oldest record to its end. Requires `audit:record:read` on the
    /// platform. Fails if the chain is intact but the audit has stopped, because changes are then missing at its end.
    pub async fn verify(&self, ctx: &RequestContext) -> Result<ChainVerification, Error> {
        let caller = self.callers.require(ctx, Permission::AuditRead, Resource::Platform).await?;
        let mut anchor = caller.view.state.header().audit_anchor;
        loop {
            let found = verify_audit(self.trail.log.as_ref(), anchor.as_ref()).await?;
            let newer = self.anchor().await?;
            if found.first_bad.is_none() {
                return self.require_following().await.map(|()| found);
            }
            // If the anchor moved during the verification, a missing record may just have been pruned. Verify again.
            if newer == anchor {
                return Ok(found);
            }
            anchor = newer;
        }
    }

    /// The audit anchor: the checkpoint of the audit log in the replicated state. Reads this node's state, without
    /// contacting the leader.
    pub async fn anchor_here(&self) -> Result<Option<AuditAnchor>, Error> {
        Ok(self.callers.replica.view(Freshness::STALE).await?.state.header().audit_anchor)
    }

    /// The current audit anchor.
    pub async fn anchor(&self) -> Result<Option<AuditAnchor>, Error> {
        Ok(newest_view(&self.callers.replica).await?.0.state.header().audit_anchor)
    }

    /// Writes the pending refusals and returns their number. Must be called about every second.
    pub async fn flush(&self) -> Result<u64, Error> {
        for record in self.refusals.take(Some(self.callers.now())) {
            self.trail.enqueue(record);
        }
        self.write_waiting().await
    }

    /// Writes all pending records, including refusals that are still being counted. Must be called before the
    /// node stops.
    pub async fn finish(&self) -> Result<u64, Error> {
        for record in self.refusals.take(None) {
            self.trail.enqueue(record);
        }
        self.write_waiting().await
    }

    async fn write_waiting(&self) -> Result<u64, Error> {
        let mut written = 0;
        loop {
            let records = self.trail.queue.take(FLUSH_BATCH_MAX);
            if records.is_empty() {
                self.trail.personal.flush().await?;
                return Ok(written);
            }
            let count = records.len() as u64;
            if let Err(error) = self.trail.append(&records).await {
                let dropped = self.trail.queue.put_back(records);
                if dropped > 0 {
                    self.trail.observer.observe(Observation::AuditDropped(dropped));
                }
                return Err(error.into());
            }
            written += count;
        }
    }

    /// Records that a request was refused; `actor` is `None` for an anonymous request.
    ///
    /// - Equal refusals are combined into one record with a count.
    /// - Never waits: the record is written by the next [`Audit::flush`]. If the queue is full, the record is dropped
    ///   and counted.
    pub fn record_refusal(&self, caller: &AnonymousCaller, actor: Option<&Actor>, refusal: RefusedRequest) {
        let principal = actor.map(ToString::to_string);
        let kind = RefusalKind {
            operation: refusal.operation.clone(),
            code: refusal.code.clone(),
            project: refusal.project.as_ref().map(ToString::to_string),
        };
        let act = AuditedAction {
            project: refusal.project.map(|project| project.to_string()),
            outcome: AuditOutcome::Denied,
            ..AuditedAction::done(AuditAction::RequestRefused, cut(&refusal.resource))
        };
        let act = act.with("operation", cut(&refusal.operation)).with("code", cut(&refusal.code));
        let record = self.trail.record(caller, actor, act);
        if let Some(first) = self.refusals.add(principal.as_deref(), kind, record) {
            self.trail.enqueue(first);
        }
    }

    /// Queues a record of the use of a platform API key. The keys of projects get none, because they are too many.
    pub fn record_key_use(&self, caller: &AnonymousCaller, key: &domain::KeyRef) {
        if key.project.is_none() {
            let act = AuditedAction::done(AuditAction::ApiKeyUse, &key.id);
            self.trail.enqueue(self.trail.record(caller, Some(&Actor::ApiKey(key.clone())), act));
        }
    }

    /// Records that the endpoint of the security webhook did not get the whole event of the record `number`, or the
    /// notice of a gap. Fails if that cannot be written.
    pub(crate) async fn record_undelivered(
        &self,
        number: Option<u64>,
        event_type: &str,
        cause: &str,
        is_reduced: bool,
    ) -> Result<(), Error> {
        let request_id = self.trail.env.ids.request_id();
        let caller = AnonymousCaller { request_id, origin: crate::request::Origin::default() };
        let resource = number.map_or_else(|| "platform".to_owned(), |number| number.to_string());
        let act = AuditedAction::done(AuditAction::SecurityUndelivered, resource)
            .with("type", event_type)
            .with("cause", cause)
            .with("delivered", if is_reduced { "reduced" } else { "nothing" });
        self.trail.append(&[self.trail.record(&caller, Some(&Actor::System), act)]).await?;
        self.trail.observer.observe(Observation::SecurityEventPassedOver);
        Ok(())
    }

    /// Records a bulk read by the caller.
    pub async fn record_bulk_read(
        &self,
        ctx: &RequestContext,
        what: BulkRead,
        project: Option<&ProjectName>,
    ) {
        let (action, resource) = match &what {
            BulkRead::Project(project) => (AuditAction::ProjectExport, project.to_string()),
            BulkRead::Environment(id) => (AuditAction::EnvironmentExport, id.to_string()),
            BulkRead::Cluster(revision) => (AuditAction::ClusterBackup, revision.to_string()),
            BulkRead::Audit(_) => {
                (AuditAction::AuditRead, project.map_or_else(|| "platform".to_owned(), ToString::to_string))
            }
            BulkRead::AuditFile(_) => {
                (AuditAction::AuditExport, project.map_or_else(|| "platform".to_owned(), ToString::to_string))
            }
        };
        let act = AuditedAction::done(action, resource).within(project);
        let act = match what {
            BulkRead::Audit(filter) | BulkRead::AuditFile(filter) if !filter.is_empty() => {
                act.with("filter", cut(&filter))
            }
            _ => act,
        };
        self.trail.audit_action(ctx, act).await;
    }

    /// Queues the record that the caller got the plaintext of secrets.
    pub(crate) fn record_reveal(&self, ctx: &RequestContext, project: &ProjectName, resource: String) {
        let caller =
            super::AnonymousCaller { request_id: ctx.request_id.clone(), origin: ctx.origin.clone() };
        let act = AuditedAction::done(AuditAction::SecretReveal, resource).within(Some(project));
        self.trail.enqueue(self.trail.record(&caller, Some(&ctx.actor), act));
    }

    /// Records that the caller transferred leadership to this member. The replicated state does not record such
    /// transfers.
    pub async fn record_leader_transfer(&self, ctx: &RequestContext, leader: MemberId) {
        self.trail.audit_action(ctx, AuditedAction::done(AuditAction::MemberLead, leader)).await;
    }

    /// Records that the caller changed the log filter of a node.
    pub async fn record_log_filter(&self, ctx: &RequestContext, filter: &str) {
        self.trail.audit_action(ctx, AuditedAction::done(AuditAction::MemberLog, filter)).await;
    }
}
