//! Warnings about what outlives the secret of an API key. Nothing is withdrawn, because a rotation may be routine, and
//! nothing here fails, because the response to a rotation has the only copy of the new secret.

use super::{Access, owner};
use crate::commit::{ChangeWarning, WarningCode};
use crate::error::Error;
use crate::identity::Identity;
use crate::ports::identity::Invitation;
use crate::ports::{Freshness, View};
use crate::request::RequestContext;
use domain::{Actor, ChangeRequest, KeyRef, Permission, Resource, Timestamp};

/// Maximum number of items that one warning names, so that all warnings fit into the headers of a response.
const NAMED_MAX: usize = 8;
/// A key needs one of these permissions to invite a user.
const INVITING: [Permission; 3] =
    [Permission::UserWrite, Permission::MemberWrite, Permission::OrganisationWrite];

/// How a secret has ended.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum KeyEnd {
    Rotation,
    /// It also ends the change requests and the invitations of the key.
    Revocation,
}

/// The names of some items; `None` for one that the caller may not read.
type LeftoverNames = Vec<Option<String>>;

impl Access {
    /// The warnings about what an API key has left in the replicated state.
    pub(super) async fn leftovers(
        &self,
        ctx: &RequestContext,
        key: &KeyRef,
        end: KeyEnd,
    ) -> Vec<ChangeWarning> {
        let Ok(view) = self.replica.view(Freshness::STALE).await else {
            return vec![unexamined("change requests and credentials")];
        };
        // A key may have rotated itself, which has ended the secret of this request.
        let ctx = RequestContext { credential: None, ..ctx.clone() };
        let now = self.replica.now();

        let mut warnings = Vec::new();
        if end == KeyEnd::Rotation {
            warnings.extend(warning(
                "has open change requests, which can still be applied",
                &open_requests(&ctx, &view, key, now),
                "withdraw them with the new secret, or abort their rollouts",
            ));
        }
        warnings.extend(warning(
            "has created API keys, join tokens, trust rules or webhooks, which stay valid",
            &created_credentials(&ctx, &view, key, now),
            "revoke those that you do not know",
        ));
        warnings
    }

    /// The warning about the open invitations of an API key, for its rotation without an overlap. It needs the identity
    /// database, so the caller must limit the wait, and then use [`Self::unexamined_invitations`].
    pub async fn invitation_warning(
        &self,
        identity: &Identity,
        ctx: &RequestContext,
        key: &KeyRef,
    ) -> Option<ChangeWarning> {
        match self.open_invitations(identity, ctx, key).await {
            Ok(names) => warning("has open invitations, which still work", &names, "revoke them"),
            Err(_) => Some(Self::unexamined_invitations()),
        }
    }

    /// The warning for a rotation that could not read the invitations.
    pub fn unexamined_invitations() -> ChangeWarning {
        unexamined("invitations")
    }

    async fn open_invitations(
        &self,
        identity: &Identity,
        ctx: &RequestContext,
        key: &KeyRef,
    ) -> Result<LeftoverNames, Error> {
        let resource = owner(key.project.as_ref());
        let view =
            self.replica.authorized_view(ctx, Freshness::STALE, Permission::KeyWrite, resource).await?;
        let stored = view.state.api_key(key);
        if stored
            .is_some_and(|stored| INVITING.iter().all(|permission| !stored.permissions.contains(permission)))
        {
            return Ok(LeftoverNames::new());
        }

        let may_read =
            ctx.require(&view, Permission::UserRead, Resource::Platform, self.replica.now()).is_ok();
        let name = |invitation: &Invitation| match &invitation.role {
            Some((role, _)) => format!("{} as {role}", invitation.email),
            None => invitation.email.to_string(),
        };
        let sent = identity.invitations.sent_by(&Actor::ApiKey(key.clone())).await?;
        Ok(sent.iter().map(|invitation| may_read.then(|| name(invitation))).collect())
    }
}

/// The requests that are applied without a further step come first.
fn open_requests(ctx: &RequestContext, view: &View, key: &KeyRef, now: Timestamp) -> LeftoverNames {
    let author = Actor::ApiKey(key.clone());
    let is_open = |request: &&ChangeRequest| request.author == author && request.ending_at(now).is_none();
    let mut requests: Vec<&ChangeRequest> = view.state.open_changes().filter(is_open).collect();
    requests.sort_by_key(|request| {
        (!request.is_rolling(), request.window.not_before.is_none(), request.window.not_before)
    });

    let name = |request: &ChangeRequest| match request.window.not_before {
        _ if request.is_rolling() => format!("{} (rolling out)", request.id.path()),
        Some(start) => format!("{} (scheduled for {start})", request.id.path()),
        None => request.id.path(),
    };
    let may_read = |request| view.state.may_read_change(ctx.principal(), request, now);
    requests.into_iter().map(|request| may_read(request).then(|| name(request))).collect()
}

/// The newest come first, because those of an intruder are among them.
fn created_credentials(ctx: &RequestContext, view: &View, key: &KeyRef, now: Timestamp) -> LeftoverNames {
    let state = &view.state;
    let creator = Actor::ApiKey(key.clone());
    let mut found = Vec::new();

    let owners = state.projects_after(None).map(|project| Some(&project.name)).chain([None]);
    let reachable = owners.filter(|project| key.project.is_none() || *project == key.project.as_ref());
    for created in reachable.flat_map(|project| state.api_keys(project)) {
        if created.created_by != creator || created.expires_at.is_some_and(|expiry| expiry <= now) {
            continue;
        }
        let is_rule = state.enrolment_rule(&created.key).is_some();
        let permission = if is_rule { Permission::EnrolmentWrite } else { Permission::KeyRead };
        let may_read = ctx.require(view, permission, owner(created.key.project.as_ref()), now).is_ok();
        found.push((created.created_at, may_read.then(|| created.key.to_string())));
    }

    for webhook in state.all_webhooks().filter(|webhook| webhook.created_by == creator) {
        let project = Resource::Project(&webhook.id.project);
        let may_read = ctx.require(view, Permission::WebhookWrite, project, now).is_ok();
        found.push((webhook.created_at, may_read.then(|| webhook.id.path())));
    }

    found.sort_by_key(|(created_at, _)| std::cmp::Reverse(*created_at));
    found.into_iter().map(|(_, name)| name).collect()
}

/// Names the first items, and counts the others. `None` if there are no items.
fn warning(finding: &str, names: &[Option<String>], advice: &str) -> Option<ChangeWarning> {
    if names.is_empty() {
        return None;
    }
    let readable = names.iter().flatten().count();
    let mut parts: Vec<String> = names.iter().flatten().take(NAMED_MAX).cloned().collect();
    if readable > NAMED_MAX {
        parts.push(format!("and {} more", readable - NAMED_MAX));
    }
    if names.len() > readable {
        parts.push(format!("{} that you may not read", names.len() - readable));
    }

    let message = format!("this API key {finding}: {}. If its secret has leaked, {advice}", parts.join(", "));
    Some(ChangeWarning::new(WarningCode::OutlivesSecret, message))
}

fn unexamined(kinds: &str) -> ChangeWarning {
    let message = format!(
        "this API key may have left {kinds}, which could not be read. If its secret has leaked, check them"
    );
    ChangeWarning::new(WarningCode::Incomplete, message)
}
