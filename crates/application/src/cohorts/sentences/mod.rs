//! The sentences about a rollout, for a person on call: what happened, whether anything is still wrong, and what to type.
//! Everybody who may read the request reads them, so they name instances, but no environment, and never quote an instance.

mod abort;
mod ending;
mod hold;
mod measure;
mod obstacle;
mod words;

pub(crate) use abort::abort_reason;
pub(super) use ending::ending;
pub(crate) use hold::{JUST_STEPPED, NO_LEADER, PASSED, REJECTED, hold};
pub(super) use words::status_cause;
pub(crate) use words::{as_message, cut};
