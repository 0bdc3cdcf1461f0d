//! What has ended with the secret of an API key, and what stays. Nothing here fails or waits, because the response to a
//! rotation has the only copy of the new secret.

use super::{Access, owner};
use crate::commit::{ChangeResult, ChangeWarning, WarningCode};
use crate::ports::{Freshness, View};
use crate::request::RequestContext;
use domain::{Actor, ChangeRequest, KeyRef, Permission, Resource, ResourceKind, Revision, Timestamp};
use std::cmp::Reverse;

/// Maximum number of items in each list.
const LISTED_MAX: usize = 100;

/// What an API key has left behind, as far as the caller may read it.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct KeyLeftovers {
    /// The paths of the change requests that a rotation has ended.
    pub withdrawn: Vec<String>,
    /// What it has created and what stays valid. The newest come first, because those of an intruder are among them.
    pub remaining: Vec<KeyLeftover>,
    /// The number of further items that stay valid.
    pub unlisted: usize,
}

/// A credential or a change request that an API key has created.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct KeyLeftover {
    pub kind: ResourceKind,
    /// Its name in the audit, such as `shop/webhooks/1`.
    pub id: String,
}

/// How a secret has ended.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum KeyEnd {
    Rotation,
    Revocation,
}

/// Finds the leftovers in a view, which need not have the end of the secret yet.
struct LeftoverSearch<'a> {
    ctx: &'a RequestContext,
    view: &'a View,
    key: &'a KeyRef,
    now: Timestamp,
    /// Whether the key's requests and assistants end with its secret.
    ends_work: bool,
}

impl Access {
    /// What an API key leaves behind after the change that has ended its secret.
    pub(super) async fn leftovers<T>(
        &self,
        ctx: &RequestContext,
        key: &KeyRef,
        end: KeyEnd,
        changed: &mut ChangeResult<T>,
    ) -> KeyLeftovers {
        let Ok(view) = self.replica.view(Freshness::STALE).await else {
            let message = "the credentials that this API key has created could not be read";
            changed.warnings.push(ChangeWarning::new(WarningCode::Incomplete, message));
            return KeyLeftovers::default();
        };

        // A key may have rotated itself, which has ended the secret of this request.
        let ctx = RequestContext { credential: None, ..ctx.clone() };
        let ends_work = end == KeyEnd::Revocation || view.state.ends_work_with_secret();
        let search = LeftoverSearch { ctx: &ctx, view: &view, key, now: self.replica.now(), ends_work };
        let requests = if end == KeyEnd::Rotation { search.requests(changed.revision) } else { Vec::new() };

        let mut found = search.credentials();
        let mut withdrawn = Vec::new();
        for request in requests {
            let id =
                view.state.may_read_change(ctx.principal(), request, search.now).then(|| request.id.path());
            if ends_work {
                withdrawn.extend(id);
            } else {
                let kind = ResourceKind::ChangeRequest;
                found.push((request.created_at, id.map(|id| KeyLeftover { kind, id })));
            }
        }

        withdrawn.truncate(LISTED_MAX);
        found.sort_by_key(|(created_at, _)| Reverse(*created_at));
        let total = found.len();
        let remaining: Vec<_> = found.into_iter().filter_map(|(_, item)| item).take(LISTED_MAX).collect();
        KeyLeftovers { withdrawn, unlisted: total - remaining.len(), remaining }
    }
}

impl<'a> LeftoverSearch<'a> {
    /// The key's requests that were open until this revision.
    fn requests(&self, revision: Revision) -> Vec<&'a ChangeRequest> {
        let state = &self.view.state;
        let author = Actor::ApiKey(self.key.clone());
        let was_open = |request: &ChangeRequest| match &request.end {
            Some(end) => end.revision == revision && end.by == self.ctx.actor,
            None => request.ending_at(self.now).is_none(),
        };
        let all = state.projects_with_changes().flat_map(|project| state.changes(project));
        all.filter(|request| request.author == author && was_open(request)).collect()
    }

    /// The valid credentials that the key has created, with their times; `None` for one that the caller may not read.
    fn credentials(&self) -> Vec<(Timestamp, Option<KeyLeftover>)> {
        let Self { ctx, view, key, now, ends_work } = *self;
        let state = &view.state;
        let creator = Actor::ApiKey(key.clone());
        let mut found = Vec::new();

        let owners = state.projects_after(None).map(|project| Some(&project.name)).chain([None]);
        let reachable = owners.filter(|project| key.project.is_none() || *project == key.project.as_ref());
        for created in reachable.flat_map(|project| state.api_keys(project)) {
            let has_ended = created.expires_at.is_some_and(|expiry| expiry <= now)
                || (ends_work && created.is_assistant());
            if created.created_by != creator || has_ended {
                continue;
            }
            let (kind, permission) = match state.enrolment_rule(&created.key) {
                Some(rule) if rule.trust().is_some() => (ResourceKind::TrustRule, Permission::EnrolmentWrite),
                Some(_) => (ResourceKind::JoinToken, Permission::EnrolmentWrite),
                None => (ResourceKind::ApiKey, Permission::KeyRead),
            };
            let may_read = ctx.require(view, permission, owner(created.key.project.as_ref()), now).is_ok();
            found.push((
                created.created_at,
                may_read.then(|| KeyLeftover { kind, id: created.key.to_string() }),
            ));
        }

        for webhook in state.all_webhooks().filter(|webhook| webhook.created_by == creator) {
            let project = Resource::Project(&webhook.id.project);
            let may_read = ctx.require(view, Permission::WebhookWrite, project, now).is_ok();
            let item = || KeyLeftover { kind: ResourceKind::Webhook, id: webhook.id.path() };
            found.push((webhook.created_at, may_read.then(item)));
        }
        found
    }
}
