//! Adds e-mail addresses and names to the ids of actors, in the history and in the audit log.

use super::callers::{AuthorizedCaller, Callers};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::Freshness;
use crate::ports::identity::{EmailStore, VisibleEmails};
use crate::request::RequestContext;
use domain::{Actor, ApiKeyId, Email, Permission, ProjectName, Resource, ResourceKind, UserId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Use cases for the e-mail addresses of actors.
#[derive(Clone)]
pub struct Emails {
    pub(super) callers: Callers,
    pub(super) emails: Arc<dyn EmailStore>,
}

debug_by_name!(Emails);

impl Emails {
    /// The e-mail addresses of those `users` that the caller may see in a response for `project`, or for the platform
    /// if `project` is `None`.
    ///
    /// - `users` is at most one page.
    /// - Never fails: addresses that cannot be read are left out.
    /// - Reads the database once, and not at all if the caller may see none of the addresses.
    pub async fn of_users(
        &self,
        ctx: &RequestContext,
        project: Option<&ProjectName>,
        users: BTreeSet<UserId>,
    ) -> BTreeMap<UserId, Email> {
        self.read(ctx, project, users).await.unwrap_or_else(|error| {
            tracing::debug!(%error, "e-mail addresses of actors not available: left out of the response");
            BTreeMap::new()
        })
    }

    /// The names of the `authors` of changes that the caller has just read. Only users get names, and a name that
    /// could be an address is left out. Never fails, like [`Self::of_users`].
    pub async fn names_of_authors(
        &self,
        ctx: &RequestContext,
        authors: BTreeSet<UserId>,
    ) -> BTreeMap<UserId, String> {
        if authors.is_empty() || !matches!(ctx.actor, Actor::User(_)) {
            return BTreeMap::new();
        }
        self.names(&authors).await
    }

    /// As [`Self::names_of_authors`], without a caller.
    pub(crate) async fn names(&self, authors: &BTreeSet<UserId>) -> BTreeMap<UserId, String> {
        let names = self.emails.names(authors).await.unwrap_or_else(|error| {
            tracing::debug!(%error, "names of authors not available: left out of the response");
            BTreeMap::new()
        });
        names.into_iter().filter(|(_, name)| !name.contains('@')).collect()
    }

    /// The id of the user with this address, for a request about `project`, or about the platform.
    ///
    /// A caller who may list and grant roles there finds every user, as a grant would show the address anyway. Others find only
    /// the addresses that they may see, and cannot tell a hidden address from an unknown one.
    pub async fn user_id(
        &self,
        ctx: &RequestContext,
        project: Option<&ProjectName>,
        email: &Email,
    ) -> Result<UserId, Error> {
        let caller = self.callers.authenticate(ctx).await?;
        let place = project.map_or(Resource::Platform, Resource::Project);
        let require = |permission| caller.ctx.require(&caller.view, permission, place, self.callers.now());
        let mut visible = self.callers.visible_emails(&caller, project);
        match require(Permission::MemberRead) {
            Ok(()) => visible.everybody |= require(Permission::MemberWrite).is_ok(),
            Err(_) if visible.everybody || visible.organisations => {}
            Err(refusal) => return Err(refusal),
        }

        let found = self.callers.users.by_email(email).await?;
        let ids = found.into_iter().map(|(user, _)| user.id).collect();
        let shown = self.emails.emails(&ids, &visible).await?;
        shown.into_keys().next().ok_or_else(|| Error::not_found(ResourceKind::User, email))
    }

    /// The actor that a filter means, as records name it. Resolves an address, and refuses what cannot be an actor,
    /// because an empty result would look like an all-clear.
    pub(super) async fn actor_filter(
        &self,
        ctx: &RequestContext,
        project: Option<&ProjectName>,
        text: &str,
    ) -> Result<String, Error> {
        let is_actor = match text.split_once(':') {
            Some(("user", id)) => UserId::parse(id).is_ok(),
            Some(("api-key", id)) => ApiKeyId::parse(id).is_ok(),
            _ => matches!(text, "system" | "anonymous"),
        };
        if is_actor {
            return Ok(text.to_owned());
        }
        let email = Email::from_input(text.strip_prefix("user:").unwrap_or(text)).map_err(|_| {
            let message =
                "the actor must be an e-mail address, user:ID, api-key:ID, system or anonymous".to_owned();
            Error::Invalid { field: "actor", message }
        })?;
        Ok(Actor::User(self.user_id(ctx, project, &email).await?).to_string())
    }

    /// Fails unless all these users exist. `field` names them in the request.
    pub(crate) async fn require_users(
        &self,
        field: &'static str,
        users: &BTreeSet<UserId>,
    ) -> Result<(), Error> {
        let known = self.emails.names(users).await?;
        match users.iter().find(|user| !known.contains_key(user)) {
            Some(unknown) => {
                Err(Error::Invalid { field, message: format!("{field}: no user has the id {unknown}") })
            }
            None => Ok(()),
        }
    }

    async fn read(
        &self,
        ctx: &RequestContext,
        project: Option<&ProjectName>,
        users: BTreeSet<UserId>,
    ) -> Result<BTreeMap<UserId, Email>, Error> {
        let is_one_visible = |visible: &VisibleEmails| {
            let others = visible.everybody || visible.members || visible.organisations;
            let own = visible.own.as_ref().is_some_and(|own| users.contains(own));
            own || (!users.is_empty() && (others || visible.project.is_some()))
        };
        // Check this node's local state first. If the caller may see no address there, nothing more is read.
        let here =
            AuthorizedCaller { ctx: ctx.clone(), view: self.callers.replica.view(Freshness::STALE).await? };
        if !is_one_visible(&self.callers.visible_emails(&here, project)) {
            return Ok(BTreeMap::new());
        }
        let visible = self.callers.visible_emails(&self.callers.authenticate(ctx).await?, project);
        if !is_one_visible(&visible) {
            return Ok(BTreeMap::new());
        }
        Ok(self.emails.emails(&users, &visible).await?)
    }
}

impl Callers {
    /// The users whose e-mail addresses the caller may see in a response for `project`, or for the platform if
    /// `project` is `None`. An address is visible only if another operation also returns it to the caller:
    ///
    /// | Caller | sees the address of | as in |
    /// |---|---|---|
    /// | a user | itself | `Account::me` |
    /// | `platform:user:read` on the platform | every user | `Users::list` |
    /// | `project:member:read` in the project | users with a role in the project | `Members::list` |
    /// | `project:member:read` on the platform | users with a role on the platform or in any project | the same |
    /// | `platform:organisation:read` on the platform | users with a role in any organisation | the same |
    ///
    /// All other callers see no addresses. A permission in one project reveals no addresses in responses for another
    /// project, and `audit:record:read` reveals none at all.
    fn visible_emails(&self, caller: &AuthorizedCaller, project: Option<&ProjectName>) -> VisibleEmails {
        let AuthorizedCaller { ctx, view } = caller;
        let may =
            |permission, resource: Resource<'_>| ctx.require(view, permission, resource, self.now()).is_ok();
        let own = match &ctx.actor {
            Actor::User(user) if ctx.check_credential(view, self.now()).is_ok() => Some(user.clone()),
            _ => None,
        };
        let reads_members = |project: &&ProjectName| may(Permission::MemberRead, Resource::Project(project));
        VisibleEmails {
            everybody: may(Permission::UserRead, Resource::Platform),
            own,
            project: project.filter(reads_members).cloned(),
            members: may(Permission::MemberRead, Resource::Platform),
            organisations: may(Permission::OrganisationRead, Resource::Platform),
        }
    }
}
