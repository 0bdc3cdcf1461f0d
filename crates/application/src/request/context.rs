//! The context of a request: the first parameter of every use case.

use super::instance::EnrolledCaller;
use super::route::ChangeRoute;
use super::threads::{BlockingThreads, INLINE_BYTES_MAX};
use crate::error::Error;
use crate::ports::View;
use crate::ports::identity::PutMode;
use domain::access::{Denial, Principal, authorize, identify};
use domain::{
    Actor, ConfigId, Digest, EnvironmentId, Idempotency, InstanceName, KeptFields, KeyFilter, Labels,
    Message, Permission, Provenance, RequestId, Resource, SessionId, Timestamp, TraceId, UserRights,
};
use parking_lot::Mutex;
use rollout_rules::InstanceIdentity;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

/// The origin of a request, for the audit. Clones share its texts, because a write clones its context several times.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Origin {
    /// The client's address, as reported by the trusted proxies; may be empty.
    pub address: Arc<str>,
    /// The user agent; the audit stores the first 256 bytes.
    pub user_agent: Arc<str>,
    /// The trace (W3C trace context, 32 hexadecimal digits); may be empty.
    pub trace_id: Arc<str>,
    /// The change message, if the request passed it outside the body.
    pub message: Option<Message>,
    /// Whether the client is a tool that manages configs, so that its reads are no use of them.
    pub is_management: bool,
}

impl Origin {
    /// The part that is stored in the replicated state.
    pub fn provenance(&self) -> Provenance {
        Provenance {
            address: self.address.parse().ok(),
            address_digest: None,
            trace_id: TraceId::parse(&self.trace_id).ok(),
            message: self.message.clone(),
        }
    }
}

/// The caller and the request.
#[derive(Clone, Debug)]
pub struct RequestContext {
    pub actor: Actor,
    pub request_id: RequestId,
    /// Whether a change is a dry run: all checks run, and nothing is committed.
    pub dry_run: bool,
    pub route: ChangeRoute,
    /// `Back` if the caller has asked for a rollback or an undo. The use case sets it.
    pub direction: domain::ChangeDirection,
    /// `None` for a write without any of these; see [`Self::write_options`].
    pub options: Option<Arc<super::WriteOptions>>,
    /// The resolved rights of a user; `None` for other actors.
    pub user_rights: Option<Arc<UserRights>>,
    /// The session of a user; `None` for other actors.
    pub session: Option<SessionId>,
    pub origin: Origin,
    /// Where the address of a user is stored; `None` for other actors.
    pub address_book: Option<Arc<dyn super::AddressBook>>,
    /// Whether this node accepts no platform operations from the client's address.
    pub is_outside_admin_networks: bool,
    /// The time at which the credential expires.
    pub expires_at: Option<Timestamp>,
    /// The digest of the presented secret. Once that secret is no longer valid, the request fails.
    pub credential: Option<Digest>,
    /// The idempotency key, if the request has one.
    pub idempotency: Option<Idempotency>,
    /// The threads for work on large documents. With `None`, that work stays on the caller's thread.
    pub threads: Option<Arc<dyn BlockingThreads>>,
    /// The instance that a read announces. Only such a read can see a candidate.
    pub instance: Option<Arc<InstanceIdentity>>,
    /// What a short-lived credential proves about its holder.
    pub enrolled: Option<Arc<EnrolledCaller>>,
    /// The form of secrets that a read asks for: plaintext, or ciphertext.
    pub reveal: Option<bool>,
    /// The fields that a replacement leaves as they are stored.
    pub kept: KeptFields,
    /// Whether a group, an organisation or a role may only be created, not replaced.
    pub create_only: bool,
}

impl RequestContext {
    /// A request without options: no dry run, no idempotency key.
    pub fn new(actor: Actor, request_id: RequestId) -> Self {
        Self {
            actor,
            request_id,
            dry_run: false,
            route: ChangeRoute::Direct,
            direction: domain::ChangeDirection::Forward,
            options: None,
            user_rights: None,
            session: None,
            origin: Origin::default(),
            address_book: None,
            is_outside_admin_networks: false,
            expires_at: None,
            credential: None,
            idempotency: None,
            threads: None,
            instance: None,
            enrolled: None,
            reveal: None,
            kept: KeptFields::NONE,
            create_only: false,
        }
    }

    /// How the request treats a stored group, organisation or role.
    pub(crate) fn put_mode(&self) -> PutMode {
        PutMode { create_only: self.create_only, kept: self.kept.clone() }
    }

    /// Runs work on `bytes` of documents. Large work leaves the threads that serve requests, in the tenant's turn.
    pub async fn work<T: Send + 'static>(
        &self,
        bytes: usize,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Error> {
        self.measured_work(bytes, move || (work(), bytes)).await
    }

    /// As [`Self::work`], but `bytes` is only an estimate. The tenant pays for the bytes that the work returns.
    pub async fn measured_work<T: Send + 'static>(
        &self,
        bytes: usize,
        work: impl FnOnce() -> (T, usize) + Send + 'static,
    ) -> Result<T, Error> {
        let Some(threads) = self.threads.as_ref().filter(|_| bytes > INLINE_BYTES_MAX) else {
            return Ok(work().0);
        };

        // Not a channel, which would be compiled for each type of result.
        let slot = Arc::new(Mutex::new(None));
        let filled = slot.clone();
        let detached = move || {
            let (result, cost) = work();
            *filled.lock() = Some(result);
            cost
        };

        threads.run(Box::new(detached)).await?;
        let result = slot.lock().take();
        result.ok_or_else(|| Error::Internal("the work on a document did not run".into()))
    }

    /// Waits for a result that the request can do without; `None` once `limit` has passed.
    pub(crate) async fn within<T>(&self, limit: Duration, result: impl Future<Output = T>) -> Option<T> {
        let Some(threads) = &self.threads else { return Some(result.await) };
        let mut result = pin!(result);
        let mut pause = threads.pause(limit);
        poll_fn(|context| match result.as_mut().poll(context) {
            Poll::Ready(found) => Poll::Ready(Some(found)),
            Poll::Pending => pause.as_mut().poll(context).map(|()| None),
        })
        .await
    }

    /// The instance as which the caller counts if it claims this name and these labels. An enrolled caller has its fixed
    /// labels instead.
    pub fn identity(&self, name: InstanceName, labels: Labels) -> Result<InstanceIdentity, Error> {
        let Some(enrolled) = &self.enrolled else {
            return Ok(InstanceIdentity { name, labels: labels.into(), is_enrolled: false });
        };
        if let Some(own) = enrolled.name.as_ref().filter(|own| **own != name) {
            let message = format!("this credential belongs to instance {own}");
            return Err(Error::Invalid { field: "instance", message });
        }
        Ok(InstanceIdentity { name, labels: enrolled.labels.clone().into(), is_enrolled: true })
    }

    /// The principal: the actor with its rights.
    pub fn principal(&self) -> Principal<'_> {
        Principal { actor: &self.actor, user_rights: self.user_rights.as_deref() }
    }

    /// Checks in this view that the presented credential is valid.
    pub fn check_credential(&self, view: &View, now: Timestamp) -> Result<(), Error> {
        if self.credential.is_some_and(|hash| view.state.api_key_by_secret(&hash, now).is_none()) {
            return Err(Denial::UnknownKey.into());
        }
        if self.expires_at.is_some_and(|expiry| expiry <= now) {
            return Err(Error::Unauthenticated("the access token has expired; refresh it".to_owned()));
        }
        if let (Some(enrolled), Actor::ApiKey(key)) = (&self.enrolled, &self.actor)
            && !enrolled.exists(&view.state, key)
        {
            return Err(Error::Unauthenticated("the instance was deregistered".to_owned()));
        }
        identify(&view.state, self.principal(), now).map_err(Error::from)
    }

    /// Checks in this view that the caller has `permission` on `resource`.
    pub fn require(
        &self,
        view: &View,
        permission: Permission,
        resource: Resource<'_>,
        now: Timestamp,
    ) -> Result<(), Error> {
        self.check_credential(view, now)?;

        let permission = if self.route.is_proposal() { permission.for_proposer() } else { permission };
        authorize(&view.state, self.principal(), permission, resource, now)?;
        self.check_network_of(permission, resource)
    }

    /// Checks in this view that the caller has `permission` on all keys of the set in the environment.
    pub(crate) fn require_keys(
        &self,
        keys: &KeyFilter,
        view: &View,
        permission: Permission,
        environment: &EnvironmentId,
        now: Timestamp,
    ) -> Result<(), Error> {
        if keys.is_everything() {
            return self.require(view, permission, Resource::Configs(environment, ""), now);
        }
        for prefix in keys.prefixes() {
            self.require(view, permission, Resource::Configs(environment, prefix), now)?;
        }

        // Every report of an instance names its keys again, and one check usually covers them all.
        if let Some(prefix) = shared_prefix(keys)
            && self.require(view, permission, Resource::Configs(environment, prefix), now).is_ok()
        {
            return Ok(());
        }
        for key in keys.keys() {
            let project = environment.project.clone();
            let environment = environment.name.clone();
            let id = ConfigId { project, environment, key: key.clone() };
            self.require(view, permission, Resource::Config(&id), now)?;
        }
        Ok(())
    }
}

/// The longest prefix of all keys that the filter names; `None` unless it names several.
fn shared_prefix(filter: &KeyFilter) -> Option<&str> {
    // The keys are sorted, so a prefix of the first and the last one is a prefix of all.
    let mut sorted = filter.keys().iter();
    let first = sorted.next()?.as_str();
    let last = sorted.next_back()?.as_str();
    first.get(..first.bytes().zip(last.bytes()).take_while(|(left, right)| left == right).count())
}

impl From<Denial> for Error {
    fn from(denied: Denial) -> Self {
        match denied {
            Denial::UnknownKey | Denial::ExpiredKey | Denial::Outdated => {
                Self::Unauthenticated(denied.to_string())
            }
            Denial::MissingPermission(_)
            | Denial::OutOfScope
            | Denial::InheritedBinding(_)
            | Denial::Assistant
            | Denial::Monitor
            | Denial::NotMonitor
            | Denial::InheritedBindings => Self::Forbidden(denied),
        }
    }
}
