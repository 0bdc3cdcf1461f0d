//! The way of a change that a policy can concern: a config, a schema, an environment, a project or a policy.
//!
//! A use case authorises the caller and prepares a command. With the [`Writer`], it then seals the secrets, checks the
//! documents and commits. [`Attempts`] repeats these steps if the state has moved meanwhile.
//!
//! # Why a check on an old state is safe
//!
//! A command is prepared outside the log, on a view that may be stale. It carries its precondition and what it was
//! checked against (the module `checks` lists that). Every member passes the command to `domain::decide` in the order
//! of the log, which verifies the permission, the precondition and these records again. An outdated command is rejected
//! and changes nothing. So a write does not depend on which node prepared it, or on which was the leader then.
//!
//! # Why a write is safe when its leader is lost
//!
//! [`Consensus::propose`](crate::ports::Consensus::propose) ends in one of three ways:
//!
//! 1. With an outcome. The command is on the disks of a majority, so every later leader has it.
//! 2. With an error such as `NoLeader`. The command is in no log, and the client may send it again.
//! 3. With `OutcomeUnknown`. A new leader may commit the command or drop it. The node does not propose it again, and
//!    tells the client that the outcome is unknown. A node that stops meanwhile gives the same answer.
//!
//! The client resolves the third case by a retry with the same idempotency key, on any node. The receipt of a change is
//! stored under that key by the same log entry, so there is never a change without its receipt. `State::apply`
//! looks for it before `decide`: if both requests reach the log, the first one makes the change and the second one gets
//! its receipt. [`Writer::unless_replayed`] finds it for a retry that fails before it reaches the log.
//!
//! This holds as long as the receipt is kept: for `domain::limits::RECEIPT_LIFETIME_MS`, unless newer receipts evict
//! it. Without a key, only a precondition on the version keeps a retry from making the change again.

mod access;
mod attempts;
mod by_name;
mod consequences;
mod dry_run;
mod exceptions;
mod exemption;
mod holds;
mod kills;
mod new_keys;
mod newer_secrets;
mod order;
mod outcome;
mod planned_state;
mod protection;
mod queues;
mod repetition;
mod replay;
mod restored;
mod routes;
mod stopped;
mod summary;
mod turn;
mod warnings;
mod writer;

pub(crate) use attempts::{Attempts, Preparation};
pub(crate) use exceptions::hidden_exceptions;
pub(crate) use newer_secrets::newer_secrets;
pub use outcome::WriteOutcome;
pub(crate) use planned_state::PlannedState;
pub use restored::RollbackSecrets;
pub use summary::ChangeSummary;
pub(crate) use summary::{summary, visible_impact};
pub(crate) use writer::Writer;
