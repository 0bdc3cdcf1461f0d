//! Metadata of a request, shared by the `edge` middleware and the extractors.

use crate::client_address::ClientAddress;
use crate::limit::{Class, LimitExcess, LimitState};
use crate::operation::{Handling, OperationInfo};
use crate::problem::Problem;
use crate::tenant_limits::{RequestSlot, Tenant};
use application::identity::{AnonymousCaller, CLIENT_TEXT_BYTES_MAX};
use application::{AddressRefusal, Error, Origin};
use compact_str::ToCompactString as _;
use domain::{Actor, Digest, RequestId};
use guardian_api::{MANAGEMENT, PURPOSE_HEADER};
use http::header::USER_AGENT;
use http::{Extensions, HeaderMap, HeaderName, HeaderValue, Method};
use parking_lot::Mutex;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// The trace header (W3C Trace Context).
const TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");

/// The dialect that serves a request, and what it has told the middleware about it.
#[derive(Debug)]
pub(crate) struct DropInRoute {
    pub(crate) dialect: Arc<dyn drop_in::DropInDialect>,
    /// Without its credential.
    pub(crate) plan: drop_in::DropInPlan,
    /// The path of the request.
    pub(crate) path: String,
}

/// Metadata of a request.
#[derive(Debug)]
pub(crate) struct RequestInfo {
    /// The request id.
    pub(crate) id: RequestId,
    pub(crate) client: ClientAddress,
    /// The client's address as text, for the audit and the access log.
    pub(crate) address: Option<Arc<str>>,
    /// The `User-Agent` header.
    user_agent: Option<HeaderValue>,
    /// Whether the client manages configs, and does not use them.
    is_management: bool,
    /// The trace that the request belongs to.
    pub(crate) trace_id: Arc<str>,
    /// The operation; `None` without a matching route and method.
    pub(crate) operation: Option<&'static OperationInfo>,
    /// The class of rate limit.
    pub(crate) class: Class,
    /// The caller, once authenticated.
    pub(crate) actor: OnceLock<Actor>,
    /// The state of the applied rate limit, once counted.
    pub(crate) limit_state: OnceLock<LimitState>,
    /// The refusal of a sign-in over the address limit. Ignored if the user recently signed in from this address.
    pub(crate) over_limit: OnceLock<Problem>,
    /// The tenant of the caller, once authenticated.
    pub(crate) tenant: OnceLock<Tenant>,
    /// What the idempotency digest covers besides the body; set if the request has an idempotency key.
    pub(crate) head: OnceLock<Vec<u8>>,
    /// Set if the request is for a drop-in endpoint.
    pub(crate) drop_in: Option<Box<DropInRoute>>,
    /// The slot of the request while it is in progress.
    slot: Mutex<Option<RequestSlot>>,
}

impl RequestInfo {
    pub(crate) fn new(
        id: RequestId,
        client: ClientAddress,
        operation: Option<&'static OperationInfo>,
        method: &Method,
        headers: &HeaderMap,
        drop_in: Option<Box<DropInRoute>>,
    ) -> Self {
        let class = Class::of_operation(method, operation);
        let trace = headers.get(TRACEPARENT).and_then(|value| trace_id(value.to_str().ok()?));
        let trace_id = trace.map_or_else(|| own_trace(&id).into(), Arc::from);
        let user_agent = headers.get(USER_AGENT).cloned();
        // The Terraform provider does not send the header.
        let is_management = headers.get(PURPOSE_HEADER).is_some_and(|purpose| purpose == MANAGEMENT)
            || user_agent.as_ref().is_some_and(|agent| agent == "terraform-provider-guardian");
        Self {
            is_management,
            id,
            address: client.address.map(|address| address.to_compact_string().as_str().into()),
            client,
            user_agent,
            trace_id,
            operation,
            class,
            actor: OnceLock::new(),
            limit_state: OnceLock::new(),
            over_limit: OnceLock::new(),
            tenant: OnceLock::new(),
            head: OnceLock::new(),
            drop_in,
            slot: Mutex::default(),
        }
    }

    /// The metadata among the extensions of a request.
    pub(crate) fn of(extensions: &Extensions) -> Result<&Arc<Self>, Problem> {
        extensions.get().ok_or_else(|| Problem::internal("the request bypassed the edge middleware"))
    }

    /// How the edge handles the request.
    pub(crate) fn handling(&self) -> Handling {
        self.operation.map_or_default(|known| known.handling)
    }

    /// How long the request asks to wait for a change.
    pub(crate) fn wait(&self, native: impl FnOnce() -> Duration) -> Duration {
        self.drop_in.as_ref().map_or_else(native, |route| route.plan.wait.min(drop_in::WAIT_MAX))
    }

    pub(crate) fn tenant(&self) -> &Tenant {
        self.tenant.get().unwrap_or(&Tenant::Anonymous)
    }

    /// Keeps the slot until [`Self::release_slot`].
    pub(crate) fn keep_slot(&self, slot: RequestSlot) {
        *self.slot.lock() = Some(slot);
    }

    /// Releases the slot now. `self` is dropped too late: the access log keeps it until the client has read the
    /// response.
    pub(crate) fn release_slot(&self) {
        drop(self.slot.lock().take());
    }

    /// The origin of the request, for the audit.
    pub(crate) fn origin(&self) -> Origin {
        let user_agent = self.user_agent.as_ref().map_or_default(HeaderValue::as_bytes);
        let mut user_agent = printable(&String::from_utf8_lossy(user_agent));
        user_agent.truncate(user_agent.floor_char_boundary(CLIENT_TEXT_BYTES_MAX));
        Origin {
            address: self.address.clone().unwrap_or_default(),
            user_agent: if user_agent.is_empty() { Arc::default() } else { user_agent.into() },
            trace_id: self.trace_id.clone(),
            message: None,
            is_management: self.is_management,
        }
    }

    /// The refusal of a request over a rate limit. The response headers describe the first limit that counted the
    /// request.
    pub(crate) fn rate_limited(&self, exceeded: LimitExcess) -> Problem {
        let _ = self.limit_state.set(exceeded.limit_state);
        exceeded.into()
    }

    /// The refusal of a credential. If only its address was wrong, the audit names its API key.
    pub(crate) fn credential_refused(&self, error: Error) -> Problem {
        if let Error::NetworkNotAllowed(refusal) = &error
            && let AddressRefusal::Credential { key, .. } = &**refusal
        {
            let _ = self.actor.set(Actor::ApiKey(key.clone()));
        }
        error.into()
    }

    /// The context of an anonymous request.
    pub(crate) fn anonymous_caller(&self) -> AnonymousCaller {
        AnonymousCaller { request_id: self.id.clone(), origin: self.origin() }
    }
}

/// The text without control characters, which not every database accepts.
pub(crate) fn printable(text: &str) -> String {
    let mut text = text.to_owned();
    text.retain(|character| !character.is_control());
    text
}

/// The trace id of a valid `traceparent`: version, trace id, parent id and flags, in hexadecimal digits.
fn trace_id(traceparent: &str) -> Option<&str> {
    let mut parts = traceparent.split('-');
    let version = parts.next()?;
    let id = parts.next()?;
    let parent = parts.next()?;
    let flags = parts.next()?;
    // Later versions may have more parts.
    let is_version = is_hex(version, 2) && version != "ff" && (version != "00" || parts.next().is_none());
    (is_version && is_id(id, 32) && is_id(parent, 16) && is_hex(flags, 2)).then_some(id)
}

fn is_hex(text: &str, digits: usize) -> bool {
    text.len() == digits && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

fn is_id(text: &str, digits: usize) -> bool {
    is_hex(text, digits) && text.bytes().any(|byte| byte != b'0')
}

/// A trace id for a request without one. It depends on the request id only, and a UUID needs no hash.
fn own_trace(id: &RequestId) -> String {
    let mut digits = id.as_str().to_owned();
    if digits.len() > 32 {
        digits.retain(|character| character != '-');
    }
    if is_id(&digits, 32) {
        return digits;
    }
    Digest::of(&[b"guardian trace\0", id.as_str().as_bytes()]).to_string()[..32].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_without_a_trace_gets_its_own() {
        let [trace, other] = ["r-1", "r-2"].map(|id| own_trace(&RequestId::parse(id).expect("an id")));
        assert!(domain::TraceId::parse(&trace).is_ok() && trace != other, "{trace} {other}");
        let trace = |id: &str| own_trace(&RequestId::parse(id).expect("an id"));
        for uuid in ["0af7651916cd73dd8448eb211c80319c", "0af76519-16cd-73dd-8448-eb211c80319c"] {
            assert_eq!(trace(uuid), "0af7651916cd73dd8448eb211c80319c");
        }
        for unfit in ["0", "A", "g"] {
            assert!(is_id(&trace(&unfit.repeat(32)), 32), "{unfit}");
        }
    }

    #[test]
    fn malformed_traces_are_ignored() {
        let good = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
        assert_eq!(trace_id(good), Some("0af7651916cd43dd8448eb211c80319c"));
        assert_eq!(trace_id(&good.replacen("00", "01", 1)), Some("0af7651916cd43dd8448eb211c80319c"));
        for bad in [
            "",
            "00",
            "00-xyz-1-01",
            "00-0AF7651916CD43DD8448EB211C80319C-b7ad6b7169203331-01",
            "ff-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
            "00-00000000000000000000000000000000-b7ad6b7169203331-01",
            "00-0af7651916cd43dd8448eb211c80319c-0000000000000000-01",
            "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01-x",
            "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331",
        ] {
            assert_eq!(trace_id(bad), None, "{bad}");
        }
    }
}
