//! Format versions, and everything that the domain knows about the old ones (ADR 0057).
//!
//! A cluster has one *active version*. It never decreases, and is raised only when all members support the next one.
//! Until then, no node proposes a command that the previous release cannot decode, so every member can be downgraded.
//!
//! The log and the increments of a backup hold commands, which today's `decide` must decide as their release did.
//! [`era`] names each rule that has changed, and the entities ask for it by that name.

pub(crate) mod era;
mod first_release;
mod stored;
pub(crate) mod thresholds;
pub(crate) mod versions;
