//! Sign-in through identity providers.

use super::audit_trail::{AuditTrail, AuditedAction};
use super::challenge::FirstStep;
use super::epochs::Epochs;
use super::issuer_rights::Registrations;
use super::sign_in::SignInSteps;
use super::sign_in_guard::SignInGuard;
use super::throttle::TokenGuess;
use super::{AnonymousCaller, AuditAction, INVITATIONS_MAX, RegistrationMode, SignInResult};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{
    EmailFault, ExternalIdentityStore, ExternalProfile, GroupChanges, GroupStore, IdentityProviders, NewUser,
    OpaqueTokens, PendingSignIn, ProviderError, RegisterBy, TokenKind, User, UserStatus, UserStore,
};
use crate::request::Env;
use domain::{GroupName, KeyLabel, ProviderName, ResourceKind, UserId};
use secrecy::{ExposeSecret, SecretString};
use std::sync::Arc;

/// Use cases of sign-ins through identity providers.
#[derive(Clone)]
pub struct ExternalSignIn {
    pub(super) client: ProviderClient,
    pub(super) users: Arc<dyn UserStore>,
    pub(super) mirror: GroupMirror,
    pub(super) registrations: Registrations,
    pub(super) steps: SignInSteps,
    pub(super) guard: SignInGuard,
}

debug_by_name!(ExternalSignIn);

/// Communicates with providers, and stores pending sign-ins and external identities.
#[derive(Clone)]
pub(super) struct ProviderClient {
    pub(super) env: Env,
    pub(super) providers: Arc<dyn IdentityProviders>,
    pub(super) external: Arc<dyn ExternalIdentityStore>,
    pub(super) opaque: Arc<dyn OpaqueTokens>,
}

debug_by_name!(ProviderClient);

/// Mirrors a user's group memberships from a provider.
#[derive(Clone)]
pub(super) struct GroupMirror {
    pub(super) groups: Arc<dyn GroupStore>,
    pub(super) epochs: Epochs,
    pub(super) audit: AuditTrail,
}

debug_by_name!(GroupMirror);

/// The groups of a user at a provider.
struct ProviderGroups<'a> {
    provider: &'a ProviderName,
    /// Maps the provider's group names to the groups of this platform.
    mapping: Vec<(String, GroupName)>,
    /// The groups of the user, as the provider names them; `None` if the provider withholds them.
    groups: Option<&'a [String]>,
}

/// A sign-in that is redirected to a provider.
#[derive(Clone, Debug)]
pub struct ProviderRedirect {
    /// The URL to redirect the user to.
    pub location: String,
    /// The `state` that the provider sends back in its redirect. It must match a cookie of the browser, so that nobody
    /// can complete another user's sign-in.
    pub state: SecretString,
}

/// The callback from a provider that completes a sign-in.
#[derive(Clone, Debug)]
pub struct FinishExternal {
    /// The provider whose redirect URL the user returned to.
    pub provider: ProviderName,
    /// The returned state.
    pub state: SecretString,
    /// The authorisation code.
    pub code: SecretString,
    /// The device name given by the user; may be empty, truncated at 256 bytes.
    pub device: String,
}

impl ExternalSignIn {
    /// Begins a sign-in at a provider.
    pub async fn begin(
        &self,
        caller: &AnonymousCaller,
        provider: &ProviderName,
    ) -> Result<ProviderRedirect, Error> {
        self.guard.throttling.count_begin(&caller.origin.address).await?;
        let state = self.client.opaque.mint(TokenKind::ProviderState);
        let begun =
            self.client.providers.begin(provider, state.secret.expose_secret(), self.client.env.clock.now());
        let (location, pending) = begun.await?;
        self.client.external.keep(&PendingSignIn { state: state.digest, ..pending }).await?;
        Ok(ProviderRedirect { location, state: state.secret })
    }

    /// Completes a sign-in. Users are identified by issuer and subject, never by e-mail address.
    pub async fn finish(
        &self,
        caller: &AnonymousCaller,
        request: FinishExternal,
    ) -> Result<SignInResult, Error> {
        let state = self.client.opaque.digest(TokenKind::ProviderState, request.state.expose_secret());
        let pending = match state {
            Some(state) => self.client.external.take(&state, self.client.env.clock.now()).await?,
            None => None,
        };
        let Some(pending) = pending else {
            self.guard.throttling.count_bad_token(TokenGuess::External, &caller.origin.address).await?;
            return self.refused(caller, None, "no such sign-in is under way").await;
        };

        // Prevents mix-up attacks: a response from one provider must not be accepted for another provider (RFC 9700
        // section 4.4).
        if pending.provider != request.provider {
            return self
                .refused(caller, Some(&pending.provider), "the response is from another provider")
                .await;
        }

        let code = request.code.expose_secret();
        let profile = match self.client.providers.finish(&pending, code, self.client.env.clock.now()).await {
            Err(ProviderError::Refused(reason)) => {
                return self.refused(caller, Some(&pending.provider), &reason).await;
            }
            finished => finished?,
        };

        let user = self.user_of(caller, &pending.provider, &profile).await?;
        if user.status != UserStatus::Active {
            return self.refused(caller, Some(&pending.provider), "the user was deactivated").await;
        }

        let mapping = self.client.providers.groups(&pending.provider);
        if !mapping.is_empty() {
            let provider = &pending.provider;
            let groups = ProviderGroups { provider, mapping, groups: profile.groups.as_deref() };
            self.mirror.mirror(caller, &user.id, groups).await?;
        }

        let method = format!("oidc:{}", pending.provider);
        let step = FirstStep { method, device: request.device };
        self.steps.after_first_step(caller, &user, None, step).await
    }

    /// The names of the configured providers.
    pub fn providers(&self) -> Vec<ProviderName> {
        self.client.providers.names()
    }

    /// Audits why a sign-in could not be completed after the provider's redirect. `provider` is `None` if it is not
    /// known where the sign-in began.
    pub async fn audit_refused_return(
        &self,
        caller: &AnonymousCaller,
        provider: Option<&ProviderName>,
        reason: &str,
    ) {
        let provider = provider.map_or("unknown", ProviderName::as_str);
        let act = AuditedAction::failed(AuditAction::AuthExternal, provider).with("reason", reason);
        self.guard.audit_failure(caller, None, act).await;
    }

    async fn refused(
        &self,
        caller: &AnonymousCaller,
        provider: Option<&ProviderName>,
        reason: &str,
    ) -> Result<SignInResult, Error> {
        self.audit_refused_return(caller, provider, reason).await;
        Err(Error::ProviderRefused)
    }

    /// The user who has this external identity. On the first sign-in the user is registered, if the registration mode
    /// allows it.
    async fn user_of(
        &self,
        caller: &AnonymousCaller,
        provider: &ProviderName,
        profile: &ExternalProfile,
    ) -> Result<User, Error> {
        if let Some(id) = self.client.external.find(&profile.identity).await? {
            let user = self.users.get(&id).await?;
            return user.ok_or_else(|| Error::not_found(ResourceKind::User, &id));
        }
        match self.register(caller, provider, profile).await {
            Err(refusal @ (Error::RegistrationClosed | Error::EmailUnusable(_))) => {
                let act =
                    AuditedAction::failed(AuditAction::AuthRegister, "unknown").with("provider", provider);
                self.guard.audit_failure(caller, None, act.with("reason", &refusal)).await;
                Err(refusal)
            }
            registered => registered,
        }
    }

    async fn register(
        &self,
        caller: &AnonymousCaller,
        provider: &ProviderName,
        profile: &ExternalProfile,
    ) -> Result<User, Error> {
        let email = || match &profile.email {
            Ok(email) => Ok(email.clone()),
            Err(fault @ EmailFault::Unavailable) => Err(Error::ProviderUnavailable(Box::new(*fault))),
            Err(fault) => Err(Error::EmailUnusable(*fault)),
        };
        let (email, by) = match self.registrations.mode {
            RegistrationMode::Closed => return Err(Error::RegistrationClosed),
            RegistrationMode::Open => (email()?, RegisterBy::Open),
            RegistrationMode::Invitation => {
                let email = email()?;
                let limit = u32::try_from(INVITATIONS_MAX).unwrap_or(u32::MAX);
                let open =
                    self.registrations.admissions.invitations(self.client.env.clock.now(), limit).await?;
                let invited = open.into_iter().find(|invitation| invitation.email == email);
                (email, RegisterBy::Invitation(invited.ok_or(Error::RegistrationClosed)?.token))
            }
        };

        let name = profile.name.as_deref().and_then(|name| KeyLabel::parse(name).ok());
        let name = match name {
            Some(name) => name,
            None => KeyLabel::parse(email.as_str().split('@').next().unwrap_or_default())
                .map_err(|fault| Error::Invalid { field: "name", message: fault.to_string() })?,
        };

        let id = self.client.env.ids.user_id();
        let identity = Some(profile.identity.clone());
        let new = NewUser {
            id,
            email,
            name,
            password: None,
            identity,
            second_factor_required: false,
            at: self.client.env.clock.now(),
        };

        let user = self.registrations.register_user(&new, &by).await?;
        let act = AuditedAction::done(AuditAction::AuthRegister, &user.id).with("provider", provider);
        self.guard.audit.audit_sign_in(caller, &user.id, act).await?;
        Ok(user)
    }
}

impl GroupMirror {
    /// Updates the user's memberships in the mapped groups, to match the groups that the provider reports. If the
    /// provider withholds the groups, the memberships stay as they are.
    async fn mirror(
        &self,
        caller: &AnonymousCaller,
        user: &UserId,
        at_provider: ProviderGroups<'_>,
    ) -> Result<(), Error> {
        let ProviderGroups { provider, mapping, groups } = at_provider;
        let Some(groups) = groups else {
            tracing::warn!(
                %provider,
                %user,
                "group overage: the identity provider withholds the groups of a user, whose memberships stay as they \
                 are; let it send only the groups that are mapped"
            );
            let act = AuditedAction::failed(AuditAction::GroupMirror, user).with("provider", provider);
            return self.audit.audit_sign_in(caller, user, act.with("reason", "group overage")).await;
        };

        let present: Vec<GroupName> = mapping
            .iter()
            .filter(|(theirs, _)| groups.contains(theirs))
            .map(|(_, ours)| ours.clone())
            .collect();
        let mapped: Vec<GroupName> = mapping.into_iter().map(|(_, ours)| ours).collect();
        let GroupChanges { joined, left } = self.groups.mirror(user, &mapped, &present).await?;
        if joined.is_empty() && left.is_empty() {
            return Ok(());
        }

        self.epochs.flush_epochs().await;
        let names = |groups: &[GroupName]| groups.iter().map(GroupName::as_str).collect::<Vec<_>>().join(",");
        let act = AuditedAction::done(AuditAction::GroupMirror, user).with("provider", provider);
        let act = act.with("joined", names(&joined)).with("left", names(&left));
        self.audit.audit_sign_in(caller, user, act).await
    }
}
