//! Computes the maximum number of connections. Each connection uses a file descriptor. Some descriptors are reserved
//! for the store, the log, peers and the identity database.

use super::ConnectionRules;
use super::connection_table::ConnectionLimits;
use crate::ports::WatcherLimits;
use rustix::process::{Resource, getrlimit};

/// Maximum number of connections, not counting watcher connections.
const CONNECTIONS_MAX: usize = 10_000;
/// Additional connections that only serve probes.
const PROBES_MAX: usize = 32;
/// File descriptors reserved for the log, the state, snapshots, peers and their handshakes, SQL.
const DESCRIPTORS_RESERVED: usize = 384;
/// One in this many file descriptors is reserved for the history's segment files, which are always open.
const SEGMENTS_FRACTION: usize = 16;

/// The limit of open files of this process; `None` for no limit.
pub fn descriptor_limit() -> Option<u64> {
    getrlimit(Resource::Nofile).current
}

/// The connection limits. Logs a warning if the limit of open files reduces them.
pub(super) fn slots(rules: &ConnectionRules) -> ConnectionLimits {
    let wanted = CONNECTIONS_MAX + WatcherLimits::of(rules.watchers_max).node;
    let limit = rules.descriptors.map_or(usize::MAX, |limit| usize::try_from(limit).unwrap_or(usize::MAX));
    let total = granted(limit).min(wanted);
    if total < wanted {
        tracing::warn!(
            open_files = limit,
            connections = total,
            connections_wanted = wanted,
            "connection limit reduced: raise the open-file limit (ulimit -n, LimitNOFILE)"
        );
    }
    // One address never gets more than three quarters of all connections.
    let per_address = rules.per_address_max.map(|max| max.min(total - total / 4));
    ConnectionLimits { total, per_address, probes: PROBES_MAX }
}

/// The number of connections for an open-file limit: the limit minus the reserve, but at least half of the limit.
fn granted(limit: usize) -> usize {
    let reserved = (DESCRIPTORS_RESERVED + PROBES_MAX + limit / SEGMENTS_FRACTION).min(limit / 2);
    (limit - reserved).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_descriptors_are_reserved_for_the_store() {
        assert_eq!(granted(1024), 544);
        assert_eq!(granted(256), 128);
        assert_eq!(granted(1), 1);
        assert!(granted(usize::MAX) > CONNECTIONS_MAX);
    }
}
