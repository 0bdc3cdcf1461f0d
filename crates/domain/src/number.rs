//! Counters and timestamps, each with its own type so that they cannot be mixed up.

use serde::{Deserialize, Serialize};
use std::fmt;

macro_rules! counter {
    ($(#[$doc:meta])* $type:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
        #[serde(transparent)]
        pub struct $type(pub u64);

        impl $type {
            /// The next number.
            #[must_use]
            pub fn next(self) -> Self {
                Self(self.0 + 1)
            }
        }

        impl fmt::Display for $type {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

counter!(
    /// The number of an accepted command in the whole cluster. 0 is the empty state.
    Revision
);
counter!(
    /// The number of a change to one config, starting at 1. Deletions count as changes. Numbering continues when a
    /// deleted config is recreated, so a version is never reused. 0 means that the config does not exist.
    Version
);
counter!(
    /// The number of a version of one schema, starting at 1. Numbering continues when a deleted schema is recreated.
    SchemaVersion
);

counter!(
    /// A counter for each user, starting at 0. It is raised whenever rights or sessions of the user are revoked. Grants
    /// that were looked up in an earlier epoch are no longer accepted.
    Epoch
);

counter!(
    /// A counter of the identity database, raised after changes of rights. A database whose counter is below that of
    /// the replicated state lacks changes.
    RightsVersion
);

/// Wall-clock time in milliseconds since 1970-01-01T00:00:00Z, by the clock of the leader that accepted the
/// command.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(transparent)]
pub struct Timestamp(pub i64);

impl Timestamp {
    /// Whether this is a real time. The first release stored 0 as the time at which a cluster was created. Such an audit
    /// record is as old as the next one that has a time.
    pub fn is_known(self) -> bool {
        self.0 != 0
    }
}

impl fmt::Display for Timestamp {
    /// RFC 3339, in UTC with milliseconds; empty for a time that this form cannot express.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let form = time::macros::format_description!(
            "[year]-[month]-[day]T[hour]:[minute]:[second].[subsecond digits:3]Z"
        );
        let time = time::OffsetDateTime::from_unix_timestamp_nanos(i128::from(self.0) * 1_000_000);
        f.write_str(&time.ok().and_then(|time| time.format(form).ok()).unwrap_or_default())
    }
}
