//! The sentences about a rollout, for a person on call: what happened, whether anything is still wrong, and what to type.
//! Everybody who may read the request reads them, so they name instances and routes, but no environment, and never quote
//! the reasons of an instance.

mod abort;
mod calls;
mod ending;
mod hold;
mod measure;
mod obstacle;
mod route;
mod words;

pub(crate) use abort::abort_reason;
pub(crate) use calls::compared;
pub(super) use ending::ending;
pub(crate) use hold::{AWAITS_UPGRADE, JUST_STEPPED, NO_LEADER, PASSED, REJECTED, hold};
pub(crate) use route::{names_route, without_route};
pub(super) use words::status_cause;
pub(crate) use words::{as_message, cut};
