//! The clock and the id generator: the only sources of time and randomness.

use crate::RequestContext;
use crate::debug::debug_by_name;
use crate::ports::{Clock, IdGenerator};
use domain::{Command, Proposal};
use std::sync::Arc;

/// The sources of time and ids for use cases.
#[derive(Clone)]
pub struct Env {
    pub clock: Arc<dyn Clock>,
    pub ids: Arc<dyn IdGenerator>,
}

debug_by_name!(Env);

impl Env {
    /// Adds the actor, the time, and the id and origin of the request to a command.
    pub fn proposal(&self, ctx: &RequestContext, command: Command) -> Proposal<Command> {
        let user_rights = ctx.user_rights.as_ref().map(|user_rights| Arc::new(user_rights.about(&command)));
        Proposal {
            command,
            actor: ctx.actor.clone(),
            request_id: ctx.request_id.clone(),
            at: self.clock.now(),
            idempotency: ctx.idempotency.filter(|_| !ctx.dry_run),
            user_rights,
            provenance: ctx.origin.provenance(),
        }
    }
}
