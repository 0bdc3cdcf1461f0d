//! The day of each config's last use.
//!
//! People delete keys because of it, so every doubt counts against "unused": a read that does not say which keys it
//! needs, a record that has just begun, a limit that is reached, and a database that does not answer all give "unknown".
//!
//! A node notes reads in memory, once for each key and day, and saves them to the identity database in the background.

mod followers;
mod notes;
mod recorder;
mod verdict;

pub(crate) use followers::FollowedKeys;
pub(crate) use recorder::is_use;
pub use recorder::{ConfigUses, ReportedUses};
pub(crate) use verdict::{KnownUses, RETAINED_DAYS};
pub use verdict::{LastUse, UnknownUse, UseState};
