//! The clock and the id generator: the only sources of time and randomness.

use super::context::RequestContext;
use crate::debug::debug_by_name;
use crate::ports::{Clock, IdGenerator};
use domain::{Actor, Command, Proposal};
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
        let user_rights = ctx.user_rights.as_ref().map(|rights| Arc::new(rights.about(&command)));
        let at = self.clock.now();

        // Nothing can be erased from the log, so it gets only a digest of a user's address.
        let mut provenance = ctx.origin.provenance();
        if let (Some(book), Actor::User(user)) = (&ctx.address_book, &ctx.actor) {
            provenance.address_digest =
                provenance.address.take().map(|address| book.enter(user, address, at));
        }

        Proposal {
            command,
            actor: ctx.actor.clone(),
            request_id: ctx.request_id.clone(),
            at,
            idempotency: ctx.idempotency.filter(|_| !ctx.dry_run),
            user_rights,
            provenance,
        }
    }
}
