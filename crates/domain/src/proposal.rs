//! A command with its actor, time and origin, as the log stores it.

use crate::access::Principal;
use crate::{Actor, Digest, Idempotency, Message, RequestId, Timestamp, TraceId, UserRights};
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use std::sync::Arc;

/// A command with everything that a decision needs: the actor, the time, the request.
///
/// All random and time-dependent values are chosen before a command is proposed.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Proposal<C> {
    pub command: C,
    /// The actor that issued the command.
    pub actor: Actor,
    /// The id of the request that issued the command.
    pub request_id: RequestId,
    /// The time of the command. The receiving node sets the time from its own clock. The leader overwrites the time
    /// when appending the command to the log.
    pub at: Timestamp,
    /// The idempotency key of the request, if it had one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub idempotency: Option<Idempotency>,
    /// The user's grants, as looked up for this request; `None` if the actor is not a user.
    #[serde(default, rename = "person", skip_serializing_if = "Option::is_none")]
    pub user_rights: Option<Arc<UserRights>>,
    /// The origin of the request.
    #[serde(default, skip_serializing_if = "Provenance::is_empty")]
    pub provenance: Provenance,
}

/// The origin of a request, as far as it is known.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Provenance {
    /// The client's address, as reported by the trusted proxies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<IpAddr>,
    /// The salted digest that replaces the address of a user, from format version 4 on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address_digest: Option<Digest>,
    /// The id of the trace that the request belongs to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trace_id: Option<TraceId>,
    /// The change message, if the request passed it outside the body.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<Message>,
}

impl Provenance {
    fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl<C> Proposal<C> {
    /// The actor, together with the user rights that the request carries.
    pub fn principal(&self) -> Principal<'_> {
        Principal { actor: &self.actor, user_rights: self.user_rights.as_deref() }
    }
}
