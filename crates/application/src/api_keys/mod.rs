//! API keys: authentication, creation, rotation and revocation.

mod assistants;
mod leftovers;
mod monitors;

pub use leftovers::{KeyLeftover, KeyLeftovers};

use crate::commit::{ChangeResult, ChangeWarning, CommitMode, Committer, WarningCode};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::{Freshness, KeyMint, View};
use crate::replica::LocalReplica;
use crate::request::{AtRevision, Page, PageRequest, RequestContext, check_networks};
use domain::access::{Denial, Scope};
use domain::limits::API_KEY_SCOPES_MAX;
use domain::{
    Actor, ApiKey, ApiKeyId, Command, Digest, EnvironmentName, KeyExtension, KeyLabel, KeyRef, KeyRotation,
    Networks, NewApiKey, Permission, ProjectName, Receipt, Resource, ResourceKind, Timestamp,
};
use leftovers::KeyEnd;
use std::collections::BTreeSet;
use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;

/// Use cases for API keys.
#[derive(Clone)]
pub struct Access {
    pub(crate) replica: LocalReplica,
    pub(crate) committer: Committer,
    pub(crate) mint: Arc<dyn KeyMint>,
}

debug_by_name!(Access);

/// An API key to create.
#[derive(Clone, Debug)]
pub struct CreateApiKey<Owner = ProjectName> {
    /// The owning project. Where the owner is optional, `None` is the platform.
    pub project: Owner,
    pub name: KeyLabel,
    pub permissions: BTreeSet<Permission>,
    /// The environments in its scope; `None` means all.
    pub environments: Option<BTreeSet<EnvironmentName>>,
    /// The prefixes of config keys in its scope; `None` means all keys.
    pub key_prefixes: Option<BTreeSet<String>>,
    /// The expiry time; `None` means that the key never expires.
    pub expires_at: Option<Timestamp>,
    /// The networks from which it can be used; `None` means all.
    pub networks: Option<Networks>,
}

/// A new or rotated API key with its secret.
#[derive(Clone)]
pub struct CreatedApiKey {
    pub key: ApiKey,
    /// The secret, returned only once; empty in a dry run.
    pub secret: String,
    /// Whether the caller may read the API key. If not, it may see only the values that a rotation has set.
    pub is_readable: bool,
    /// Empty except after a rotation without an overlap.
    pub leftovers: KeyLeftovers,
}

impl fmt::Debug for CreatedApiKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CreatedApiKey").field("key", &self.key.key).finish_non_exhaustive()
    }
}

impl Access {
    /// Authenticates a secret; returns the actor and the secret's digest. This node may not have applied a new key yet,
    /// so an unknown key is looked up again with a linearizable read before it is refused.
    pub async fn identify(&self, secret: &str, address: Option<IpAddr>) -> Result<(Actor, Digest), Error> {
        let refused = || Error::Unauthenticated("the API key is unknown or revoked".to_owned());
        let hash = self.mint.digest(secret).ok_or_else(refused)?;
        let now = self.replica.now();
        for freshness in [Freshness::STALE, Freshness::LINEARIZABLE] {
            let view = self.replica.view(freshness).await?;
            if let Some(key) = view.state.api_key_by_secret(&hash, now) {
                if key.expires_at.is_some_and(|expiry| expiry <= now) {
                    return Err(Error::Unauthenticated("the API key has expired".to_owned()));
                }
                check_networks(key, address)?;
                return Ok((Actor::ApiKey(key.key.clone()), hash));
            }
            // A new cluster has a leader a moment before it has its first key. Clients retry after this refusal.
            if freshness == Freshness::LINEARIZABLE && view.state.header().cluster_id.is_none() {
                return Err(Error::NoLeader);
            }
        }
        Err(refused())
    }

    /// Authenticates the owner of a certificate that maps to this API key. As in [`Self::identify`], an unknown key is
    /// looked up again with a linearizable read.
    pub async fn identify_key(&self, key: &KeyRef, address: Option<IpAddr>) -> Result<Actor, Error> {
        let now = self.replica.now();
        for freshness in [Freshness::STALE, Freshness::LINEARIZABLE] {
            let view = self.replica.view(freshness).await?;
            if let Some(key) = view.state.api_key(key) {
                if key.expires_at.is_some_and(|expiry| expiry <= now) {
                    return Err(Error::Unauthenticated("the API key has expired".to_owned()));
                }
                check_networks(key, address)?;
                return Ok(Actor::ApiKey(key.key.clone()));
            }
        }
        Err(Error::Unauthenticated("the API key of the client certificate does not exist".to_owned()))
    }

    /// Creates an API key of a project or of the platform.
    pub async fn create<Owner: Clone + Into<Option<ProjectName>>>(
        &self,
        ctx: &RequestContext,
        request: CreateApiKey<Owner>,
    ) -> Result<ChangeResult<CreatedApiKey>, Error> {
        check_scope(&request)?;
        let project = request.project.clone().into();
        let scope = Scope {
            project: project.as_ref(),
            environments: request.environments.as_ref(),
            key_prefixes: request.key_prefixes.as_ref(),
        };
        let warning = check_permissions(scope, &request.permissions)?;

        let (key, secret) = self.new_key(request)?;
        let mut created = self.commit(ctx, Command::CreateApiKey { project, key }).await?;
        created.warnings.extend(warning);
        with_secret(created, secret)
    }

    /// The key that a request describes, and its secret.
    fn new_key<Owner>(&self, request: CreateApiKey<Owner>) -> Result<(NewApiKey, String), Error> {
        if request.expires_at.is_some_and(|expiry| expiry <= self.replica.now()) {
            return Err(Error::Invalid { field: "expires_at", message: "must be in the future".to_owned() });
        }

        let minted = self.mint.mint();
        let key = NewApiKey {
            id: self.replica.env.ids.api_key_id(),
            name: request.name,
            hash: minted.hash,
            prefix: minted.prefix,
            permissions: request.permissions,
            environments: request.environments,
            key_prefixes: request.key_prefixes,
            expires_at: request.expires_at,
            networks: request.networks,
        };
        Ok((key, minted.secret))
    }

    /// Rotates the secret of an API key. The previous secret stays valid for `overlap_ms` milliseconds. A rotation
    /// without an overlap is the answer to a leak, so it ends what the key has started, and lists what stays.
    pub async fn rotate(
        &self,
        ctx: &RequestContext,
        project: impl Into<Option<ProjectName>>,
        id: ApiKeyId,
        overlap_ms: u64,
    ) -> Result<ChangeResult<CreatedApiKey>, Error> {
        let key = KeyRef { project: project.into(), id };
        let resource = owner(key.project.as_ref());
        // Every API key may read itself.
        let is_readable = ctx.actor == Actor::ApiKey(key.clone())
            || self.replica.permits(ctx, Permission::KeyRead, resource).await?;
        let minted = self.mint.mint();
        let hash = minted.hash;
        let prefix = minted.prefix;
        let command = Command::RotateApiKey(KeyRotation { key: key.clone(), hash, prefix, overlap_ms });
        let mut rotated = with_secret(self.commit(ctx, command).await?, minted.secret)?;

        if overlap_ms == 0 {
            rotated.item.leftovers = self.leftovers(ctx, &key, KeyEnd::Rotation, &mut rotated).await;
        }
        rotated.item.is_readable = is_readable;
        Ok(rotated)
    }

    /// Adds permissions to an API key. Its secret and its scope stay as they are.
    pub async fn extend(
        &self,
        ctx: &RequestContext,
        extension: KeyExtension,
    ) -> Result<ChangeResult<()>, Error> {
        let resource = owner(extension.key.project.as_ref());
        let view = self
            .replica
            .authorized_view(ctx, Freshness::LINEARIZABLE, Permission::KeyWrite, resource)
            .await?;
        let warning = match view.state.api_key(&extension.key) {
            Some(key) => check_permissions(key.scope(), &extension.permissions)?,
            None => None,
        };

        let mut extended = self.commit(ctx, Command::ExtendApiKey(extension)).await?.done();
        extended.warnings.extend(warning);
        Ok(extended)
    }

    /// Permanently revokes an API key, and lists the credentials that it has created. They stay valid.
    pub async fn revoke(
        &self,
        ctx: &RequestContext,
        project: impl Into<Option<ProjectName>>,
        id: ApiKeyId,
    ) -> Result<ChangeResult<KeyLeftovers>, Error> {
        let key = KeyRef { project: project.into(), id };
        let mut revoked = self.commit(ctx, Command::RevokeApiKey { key: key.clone() }).await?.done();
        let leftovers = self.leftovers(ctx, &key, KeyEnd::Revocation, &mut revoked).await;
        revoked.map(|()| Ok(leftovers))
    }

    /// Commits a change of keys if the caller's secret is still valid. The command names only the caller's key, which
    /// survives a rotation, so applying it does not check the secret.
    async fn commit(&self, ctx: &RequestContext, command: Command) -> Result<ChangeResult<Receipt>, Error> {
        if ctx.credential.is_some() {
            let view = self.replica.view(Freshness::LINEARIZABLE).await?;
            ctx.check_credential(&view, self.replica.now())?;
        }
        self.committer.commit(ctx, command).await
    }

    /// A view in which the caller may read the API keys of this project, or of the platform, and whether it may read
    /// all. Otherwise it may read those of its own assistants.
    async fn readable(
        &self,
        ctx: &RequestContext,
        project: Option<&ProjectName>,
        freshness: Freshness,
    ) -> Result<(View, bool), Error> {
        let view =
            match self.replica.authorized_view(ctx, freshness, Permission::KeyRead, owner(project)).await {
                Err(refusal @ Error::Forbidden(_)) => {
                    let view = self.replica.view(freshness).await?;
                    let has_own = project
                        .is_some_and(|name| view.state.assistant_keys_of(name, &ctx.actor).next().is_some());
                    return if has_own { Ok((view, false)) } else { Err(refusal) };
                }
                view => view?,
            };
        if let Some(name) = project {
            view.state.project(name).ok_or_else(|| Error::not_found(ResourceKind::Project, name))?;
        }
        Ok((view, true))
    }

    /// An API key without its secret.
    pub async fn get(
        &self,
        ctx: &RequestContext,
        project: Option<&ProjectName>,
        id: &ApiKeyId,
        freshness: Freshness,
    ) -> Result<AtRevision<ApiKey>, Error> {
        let (view, reads_all) = self.readable(ctx, project, freshness).await?;
        let key = KeyRef { project: project.cloned(), id: id.clone() };
        let key = view.state.api_key(&key).filter(|_| view.state.enrolment_rule(&key).is_none());
        if !reads_all && !key.is_some_and(|key| key.is_assistant_of(&ctx.actor)) {
            return Err(Denial::MissingPermission(Permission::KeyRead).into());
        }
        let key = key.ok_or_else(|| Error::not_found(ResourceKind::ApiKey, id))?;
        Ok(AtRevision::new(key.clone(), &view))
    }

    /// The API key that authenticated this request. Requires no permission.
    pub async fn own(&self, ctx: &RequestContext) -> Result<AtRevision<ApiKey>, Error> {
        let Actor::ApiKey(key) = &ctx.actor else { return Err(Error::Forbidden(Denial::OutOfScope)) };
        for freshness in [Freshness::STALE, Freshness::LINEARIZABLE] {
            let view = self.replica.view(freshness).await?;
            if let (Ok(()), Some(own)) =
                (ctx.check_credential(&view, self.replica.now()), view.state.api_key(key))
            {
                return Ok(AtRevision::new(own.clone(), &view));
            }
        }
        Err(Denial::UnknownKey.into())
    }

    /// The API keys of a project, or of the platform, without their secrets, sorted by id. With `maker`, returns only
    /// the keys created by this actor, written as `user:<id>` or `api-key:<id>`.
    pub async fn list(
        &self,
        ctx: &RequestContext,
        project: Option<&ProjectName>,
        maker: Option<&str>,
        page: PageRequest<ApiKeyId>,
        freshness: Freshness,
    ) -> Result<Page<ApiKey, ApiKeyId>, Error> {
        let (view, reads_all) = self.readable(ctx, project, freshness).await?;
        let keys = view
            .state
            .plain_api_keys(project)
            .filter(|key| reads_all || key.is_assistant_of(&ctx.actor))
            .filter(|key| page.after.as_ref().is_none_or(|after| key.key.id > *after))
            .filter(|key| maker.is_none_or(|maker| key.created_by.to_string() == maker))
            .cloned();
        Ok(Page::take(keys, page.size, &view, |key| key.key.id.clone()))
    }
}

fn owner(project: Option<&ProjectName>) -> Resource<'_> {
    project.map_or(Resource::Platform, Resource::Project)
}

/// Refuses a platform key with a permission that cannot apply in its scope. The key of a project only gets a warning,
/// because a later grant can make them useful.
fn check_permissions(
    scope: Scope<'_>,
    permissions: &BTreeSet<Permission>,
) -> Result<Option<ChangeWarning>, Error> {
    match unusable(scope, permissions) {
        Some(ChangeWarning { message, .. }) if scope.project.is_none() => {
            Err(Error::Invalid { field: "permissions", message })
        }
        warning => Ok(warning),
    }
}

/// A warning that names the permissions that cannot apply in the scope, if there are any.
pub(crate) fn unusable(scope: Scope<'_>, permissions: &BTreeSet<Permission>) -> Option<ChangeWarning> {
    let whole = Scope { environments: None, key_prefixes: None, ..scope };
    let (too_narrow, for_platform): (Vec<Permission>, Vec<Permission>) = permissions
        .iter()
        .copied()
        .filter(|permission| !scope.can_use(*permission))
        .partition(|permission| whole.can_use(*permission));

    let mut clauses = Vec::new();
    for (permissions, reason) in [
        (for_platform, "within a project, only in a platform API key"),
        (too_narrow, "with this limit to environments or key prefixes"),
    ] {
        if !permissions.is_empty() {
            let names: Vec<&str> = permissions.into_iter().map(Permission::as_str).collect();
            clauses.push(format!("{} cannot apply {reason}", names.join(", ")));
        }
    }
    (!clauses.is_empty()).then(|| ChangeWarning::new(WarningCode::UnusablePermission, clauses.join("; ")))
}

/// Checks the size of the scope.
pub(crate) fn check_scope<Owner>(request: &CreateApiKey<Owner>) -> Result<(), Error> {
    let scopes = request.environments.as_ref().map_or(0, BTreeSet::len);
    let prefixes = request.key_prefixes.as_ref().map_or(0, BTreeSet::len);
    for (field, count) in [("environments", scopes), ("key_prefixes", prefixes)] {
        if count > API_KEY_SCOPES_MAX {
            let message = format!("has {count} items, at most {API_KEY_SCOPES_MAX} are allowed");
            return Err(Error::Invalid { field, message });
        }
    }
    Ok(())
}

/// Adds the secret to the result. Fails for a retry with the same idempotency key, because the secret is not stored. In
/// a dry run, the secret is empty.
fn with_secret(changed: ChangeResult<Receipt>, secret: String) -> Result<ChangeResult<CreatedApiKey>, Error> {
    let replayed = matches!(changed.mode, CommitMode::Replayed);
    let tried = matches!(changed.mode, CommitMode::DryRun(_));
    changed.map(|receipt| match receipt {
        Receipt::ApiKey(key) if replayed => Err(Error::SecretShownOnce(key.key.id)),
        Receipt::ApiKey(key) => {
            let secret = if tried { String::new() } else { secret };
            Ok(CreatedApiKey { key, secret, is_readable: true, leftovers: KeyLeftovers::default() })
        }
        _ => Err(Error::unexpected_receipt()),
    })
}
