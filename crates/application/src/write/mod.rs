//! The way of a change that a policy can concern: a config, a schema, an environment, a project or a policy.
//!
//! A use case authorises the caller and prepares a command. With the [`Writer`], it then seals the secrets, checks the
//! documents and commits. [`Attempts`] repeats these steps if the state has moved meanwhile.

mod access;
mod attempts;
mod dry_run;
mod duplicate;
mod exceptions;
mod holds;
mod intent;
mod new_keys;
mod outcome;
mod protection;
mod queues;
mod repetition;
mod routes;
mod seals;
mod summary;
mod trial;
mod warnings;
mod writer;

pub(crate) use attempts::{Attempts, Preparation};
pub(crate) use exceptions::{unmatched_exceptions, unreachable_exceptions};
pub(crate) use new_keys::{buckets_depend_on_key, is_flag_layer};
pub use outcome::WriteOutcome;
pub use summary::ChangeSummary;
pub(crate) use summary::{summary, visible_impact};
pub(crate) use trial::Trial;
pub(crate) use writer::Writer;
