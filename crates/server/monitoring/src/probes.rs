//! The health of the node for probes.

use adapter_http::{Probes, Readiness, Traffic};
use adapter_raft::space::{Level, SpaceStats};
use adapter_raft::{NodeHealth, READY_LAG_ENTRIES_MAX, RaftNode};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Answers probes from local state, without network requests.
#[derive(Debug)]
pub struct NodeProbes {
    pub node: Arc<RaftNode>,
    /// Whether the last ping of the identity database succeeded; `None` without a database.
    pub identity: Option<Arc<AtomicBool>>,
}

impl Probes for NodeProbes {
    fn live(&self) -> Result<(), String> {
        liveness(&self.node.health())
    }

    fn ready(&self, traffic: Traffic) -> Readiness {
        let identity = self.identity.as_ref().map(|identity| identity.load(Ordering::Relaxed));
        readiness(&self.node.health(), identity, traffic)
    }

    /// Always true, because the port does not respond before the node has opened its data.
    fn started(&self) -> bool {
        true
    }
}

/// Whether the process works. Ignores other members, because restarting this node would not help if they are down.
fn liveness(health: &NodeHealth) -> Result<(), String> {
    if !health.running {
        return Err("the replicated state has stopped: restart the process".to_owned());
    }
    if !health.disk_works {
        return Err(
            "the disk has not completed an operation for a minute: check it, and restart the process"
                .to_owned(),
        );
    }
    Ok(())
}

/// Whether the node should receive this kind of `traffic`. `identity` is whether the identity database responds.
fn readiness(health: &NodeHealth, identity: Option<bool>, traffic: Traffic) -> Readiness {
    let missing = if health.missing.is_empty() {
        String::new()
    } else {
        format!(": no response from {}", health.missing.join(", "))
    };
    let unformed = if health.joining {
        "the node waits to be added to the cluster".to_owned()
    } else if health.needs_upgrade {
        format!(
            "the data of an older release is not upgraded yet; start all members with this release{missing}"
        )
    } else {
        format!("the cluster is not formed yet{missing}")
    };
    // The check `leader` names the missing members only after the cluster is formed. Before that, the check `formed`
    // already names them.
    let leaderless = format!("no leader is known{}", if health.bootstrapped { missing.as_str() } else { "" });
    let mut checks = vec![
        check("running", health.running, "the replicated state runs", "the replicated state has stopped"),
        check("formed", health.bootstrapped && !health.needs_upgrade, "the cluster is formed", &unformed),
        check(
            "member",
            !health.removed,
            "the node was not removed",
            "the node was removed from the cluster, and its id is never used again",
        ),
        check(
            "log",
            !health.regressed,
            "the log has not gone backwards",
            "the log of the node went backwards: it waits for the lost entries from the leader",
        ),
        check("staying", !health.leaving, "the node is not stopping", "the node is stopping"),
    ];
    let fresh = [
        check("leader", health.leader_known, "a leader is known", &leaderless),
        (
            "lag",
            health.lag <= READY_LAG_ENTRIES_MAX,
            format!("{} log entries behind, at most {READY_LAG_ENTRIES_MAX} are allowed", health.lag),
        ),
    ];
    let passed = |checks: &[Check]| checks.iter().all(|(_, passed, _)| *passed);
    // A stale read needs neither a leader nor the newest entries.
    let ready = passed(&checks) && (traffic == Traffic::StaleReads || passed(&fresh));
    checks.extend(fresh);
    // Does not affect readiness: reads and deletes are still served.
    checks.push(disk(&health.space));
    // Does not affect readiness: API keys and signed-in users are still served.
    checks.extend(identity.map(|answers| {
        check(
            "identity",
            answers,
            "users can sign in",
            "degraded: the identity database is not usable; the log has the cause",
        )
    }));
    Readiness { ready, checks }
}

/// A check: its name, whether it passed, and its result as text.
type Check = (&'static str, bool, String);

fn disk(space: &SpaceStats) -> Check {
    let SpaceStats { free, limit, level, cluster } = *space;
    let detail = if level != Level::Ample {
        format!(
            "disk_full: {free} bytes are free, {limit} are needed; changes that increase disk use are refused"
        )
    } else if cluster != Level::Ample {
        "disk_full: another member is low on disk space; changes that increase disk use are refused"
            .to_owned()
    } else {
        format!("{free} bytes are free, {limit} are needed")
    };
    ("disk", cluster == Level::Ample, detail)
}

fn check(name: &'static str, passed: bool, good: &str, bad: &str) -> Check {
    (name, passed, if passed { good } else { bad }.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    const DOCUMENT: &str = include_str!("../../../../docs/operations.md");

    /// A node in one of the states from the probe table in `docs/operations.md`, and whether its identity database
    /// responds.
    fn node(state: &str) -> (NodeHealth, bool) {
        let mut health = NodeHealth {
            running: true,
            disk_works: true,
            leader_known: true,
            bootstrapped: true,
            needs_upgrade: false,
            joining: false,
            missing: Vec::new(),
            lag: READY_LAG_ENTRIES_MAX,
            regressed: false,
            leaving: false,
            removed: false,
            space: SpaceStats::default(),
        };
        match state {
            "in operation" => {}
            "the cluster is not formed yet" => {
                health.bootstrapped = false;
                health.leader_known = false;
                health.missing = vec!["node3".to_owned()];
            }
            "waits to be added" => {
                health.bootstrapped = false;
                health.leader_known = false;
                health.joining = true;
            }
            "no leader" => {
                health.leader_known = false;
                health.missing = vec!["node2".to_owned(), "node3".to_owned()];
            }
            "far behind the leader" => health.lag += 1,
            "its log went backwards" => health.regressed = true,
            "stopping" => health.leaving = true,
            "removed from the cluster" => health.removed = true,
            "a disk of the cluster is nearly full" => health.space.cluster = Level::Low,
            "the identity database does not respond" => return (health, false),
            "its disk hangs" => health.disk_works = false,
            other => panic!("the state {other:?} has no test"),
        }
        (health, true)
    }

    /// Formats the probe result as in the table in `docs/operations.md`: the status, plus `degraded` if the node is
    /// ready although a check failed.
    fn shown(readiness: &Readiness) -> String {
        let degraded = readiness.checks.iter().any(|(_, passed, _)| !passed);
        match (readiness.ready, degraded) {
            (true, false) => "200".to_owned(),
            (true, true) => "200 `degraded`".to_owned(),
            (false, _) => "503".to_owned(),
        }
    }

    #[test]
    fn every_cell_of_the_documented_table_is_true() {
        let rows = DOCUMENT.lines().skip_while(|line| !line.starts_with("| The node |"));
        let rows = rows.skip(2).take_while(|line| line.starts_with('|'));
        let mut count = 0;
        for row in rows {
            let cells: Vec<&str> = row.split('|').map(str::trim).collect();
            let [_, state, live, started, ready, for_stale, _] = cells.as_slice() else {
                panic!("{row}: the table has five columns");
            };
            let (health, identity) = node(state);
            let all = readiness(&health, Some(identity), Traffic::All);
            let stale_reads = readiness(&health, Some(identity), Traffic::StaleReads);
            let found = if liveness(&health).is_ok() { "200" } else { "503" };
            assert_eq!([found, "200"], [*live, *started], "{state}");
            assert_eq!([shown(&all), shown(&stale_reads)], [*ready, *for_stale], "{state}");
            count += 1;
        }
        assert_eq!(count, 11, "every state is in the table");
    }

    #[test]
    fn a_refusal_names_the_missing_members() {
        for (state, expected) in [
            ("the cluster is not formed yet", "the cluster is not formed yet: no response from node3"),
            ("no leader", "no leader is known: no response from node2, node3"),
            ("waits to be added", "the node waits to be added to the cluster"),
        ] {
            let checks = readiness(&node(state).0, None, Traffic::All).checks;
            let first = checks.into_iter().find(|(_, passed, _)| !passed);
            assert_eq!(first.map(|(.., detail)| detail).as_deref(), Some(expected), "{state}");
        }
    }
}
