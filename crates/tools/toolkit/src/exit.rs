//! The exit statuses of client commands. They are part of the interface: scripts depend on them.

pub const DONE: u8 = 0;
/// Any failure without a specific status.
pub const FAILED: u8 = 1;
/// Wrong usage, or input that is not valid.
pub const USAGE: u8 = 2;
/// Something does not exist.
pub const NOT_FOUND: u8 = 3;
/// Something is not in the expected state: it was changed, exists already, or is still in use.
pub const CONFLICT: u8 = 4;
/// A document violates its schema or a contract, or existing documents would violate a new schema version.
pub const INVALID: u8 = 5;
/// Not signed in, or not permitted.
pub const FORBIDDEN: u8 = 6;
/// The cluster is not available. The same command may succeed later.
pub const UNAVAILABLE: u8 = 7;
/// There are differences; only with `--exit-code`.
pub const DIFFERENT: u8 = 8;
/// The change may or may not have been made.
pub const UNKNOWN: u8 = 9;
/// The change request was rejected or withdrawn.
pub const REJECTED: u8 = 10;
/// The change request has expired.
pub const EXPIRED: u8 = 11;
/// The change request is stale: what it changes was changed after its submission.
pub const STALE: u8 = 12;
/// The rollout was aborted, or its guard has undone the change or has failed to.
pub const ABORTED: u8 = 13;
/// The change was made, but an instance has rejected it.
pub const READER_REJECTED: u8 = 14;
/// The wait has reached its deadline: an instance has not answered, or the change request has not ended.
pub const TIMED_OUT: u8 = 15;
/// `guardian run` itself failed; otherwise it exits with the status of its command.
pub const RUN_FAILED: u8 = 125;
/// `guardian run`: the command cannot be executed.
pub const NOT_EXECUTABLE: u8 = 126;
/// `guardian run`: the command does not exist.
pub const NO_COMMAND: u8 = 127;
