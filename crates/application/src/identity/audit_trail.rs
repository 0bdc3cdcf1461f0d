//! Writes audit records for actions that concern users.

use super::personal_values::PersonalValues;
use super::queue::AuditQueue;
use super::{AnonymousCaller, AuditAction, CLIENT_TEXT_BYTES_MAX};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{
    ActorName, AuditLog, AuditOutcome, AuditQuery, AuditRecord, IdentityError, IdentityObserver,
    NewAuditRecord, Observation,
};
use crate::request::{Env, RequestContext};
use domain::{Actor, ProjectName, UserId};
use serde_json::{Map, Value};
use std::sync::Arc;

/// An action and its outcome. The actor and the origin come from the request.
#[derive(Clone, Debug)]
pub(super) struct AuditedAction {
    pub(super) action: AuditAction,
    pub(super) resource: String,
    pub(super) project: Option<String>,
    pub(super) outcome: AuditOutcome,
    pub(super) detail: Vec<(&'static str, String)>,
}

impl AuditedAction {
    #[expect(clippy::needless_pass_by_value, reason = "accepts both owned and borrowed names")]
    pub(super) fn done(action: AuditAction, resource: impl ToString) -> Self {
        let resource = resource.to_string();
        let outcome = AuditOutcome::Success;
        Self { action, resource, project: None, outcome, detail: Vec::new() }
    }

    pub(super) fn failed(action: AuditAction, resource: impl ToString) -> Self {
        Self { outcome: AuditOutcome::Failure, ..Self::done(action, resource) }
    }

    pub(super) fn within(mut self, project: Option<&ProjectName>) -> Self {
        self.project = project.map(ToString::to_string);
        self
    }

    #[expect(clippy::needless_pass_by_value, reason = "accepts both owned and borrowed names")]
    pub(super) fn with(mut self, name: &'static str, value: impl ToString) -> Self {
        self.detail.push((name, value.to_string()));
        self
    }
}

/// Writes audit records.
#[derive(Clone)]
pub(super) struct AuditTrail {
    pub(super) env: Env,
    pub(super) log: Arc<dyn AuditLog>,
    pub(super) observer: Arc<dyn IdentityObserver>,
    pub(super) queue: Arc<AuditQueue>,
    pub(super) personal: Arc<PersonalValues>,
}

debug_by_name!(AuditTrail);

impl AuditTrail {
    /// Writes records, with their personal values beside them.
    pub(super) async fn append(&self, records: &[NewAuditRecord]) -> Result<(), IdentityError> {
        self.log.append(&Box::pin(self.personal.detach(records)).await?).await
    }

    /// Audits an action of the caller. A record that cannot be written is queued; the action is not undone.
    pub(super) async fn audit_action(&self, ctx: &RequestContext, act: AuditedAction) {
        let caller = AnonymousCaller { request_id: ctx.request_id.clone(), origin: ctx.origin.clone() };
        self.append_or_enqueue(self.record(&caller, Some(&ctx.actor), act)).await;
    }

    /// Audits what a user has changed with a token. A record that cannot be written is queued: the change has used up
    /// the token, so a failure would report as not made what cannot be repeated.
    pub(super) async fn audit_token_use(&self, caller: &AnonymousCaller, user: &UserId, act: AuditedAction) {
        self.append_or_enqueue(self.record(caller, Some(&Actor::User(user.clone())), act)).await;
    }

    /// Audits an action of a user who has just authenticated. Fails if the record cannot be written, so that
    /// no sign-in goes unrecorded.
    pub(super) async fn audit_sign_in(
        &self,
        caller: &AnonymousCaller,
        user: &UserId,
        act: AuditedAction,
    ) -> Result<(), Error> {
        let record = self.record(caller, Some(&Actor::User(user.clone())), act);
        Ok(self.append(&[record]).await?)
    }

    /// All records of a successful action that match the rest of the query, the newest first.
    pub(super) async fn successes(&self, action: &str, query: AuditQuery) -> Result<Vec<AuditRecord>, Error> {
        /// Audit records that are read at a time.
        const PAGE: u32 = 1000;
        let query = AuditQuery { action: Some(action.to_owned()), ..query };
        let mut all: Vec<AuditRecord> = Vec::new();
        loop {
            let before = all.last().map(|last| last.number);
            let page = self.log.search(&query, before, PAGE).await?;
            let is_last = page.len() < PAGE as usize;
            all.extend(page);
            if is_last {
                all.retain(|stored| stored.record.outcome == AuditOutcome::Success);
                return Ok(all);
            }
        }
    }

    /// Writes a record. If it cannot be written, it is queued. Returns whether it was written.
    pub(super) async fn append_or_enqueue(&self, record: NewAuditRecord) -> bool {
        let written = self.append(std::slice::from_ref(&record)).await.is_ok();
        if !written {
            self.enqueue(record);
        }
        written
    }

    pub(super) fn enqueue(&self, record: NewAuditRecord) {
        if !self.queue.push(record) {
            self.observer.observe(Observation::AuditDropped(1));
        }
    }

    /// The record of an action; `actor` is `None` for an anonymous request.
    pub(super) fn record(
        &self,
        caller: &AnonymousCaller,
        actor: Option<&Actor>,
        act: AuditedAction,
    ) -> NewAuditRecord {
        let detail: Map<String, Value> =
            act.detail.into_iter().map(|(name, value)| (name.to_owned(), Value::String(value))).collect();
        NewAuditRecord {
            at: self.env.clock.now(),
            actor: ActorName::of(actor),
            address: cut(&caller.origin.address).to_owned(),
            user_agent: cut(&caller.origin.user_agent).to_owned(),
            action: act.action.into(),
            resource: act.resource,
            project: act.project,
            outcome: act.outcome,
            request_id: caller.request_id.to_string(),
            trace_id: caller.origin.trace_id.to_string(),
            revision: None,
            detail: Value::Object(detail).to_string(),
        }
    }
}

/// The text, truncated to the allowed length.
pub(super) fn cut(text: &str) -> &str {
    &text[..text.floor_char_boundary(CLIENT_TEXT_BYTES_MAX)]
}
