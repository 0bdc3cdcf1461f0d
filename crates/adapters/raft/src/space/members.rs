//! The levels of free disk space that other members reported.

use super::Level;
use crate::type_config::NodeId;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// How long a report stays valid. A member that is down writes nothing, so its last report must not block the writes of
/// the cluster.
const HEARD_WITHIN: Duration = Duration::from_secs(3);

#[derive(Debug, Default)]
pub(super) struct MemberLevels(Mutex<BTreeMap<NodeId, LevelReport>>);

#[derive(Debug)]
struct LevelReport {
    name: String,
    level: Level,
    at: Instant,
}

impl MemberLevels {
    pub(super) fn heard(&self, member: NodeId, name: &str, level: Level) {
        let report = LevelReport { name: name.to_owned(), level, at: Instant::now() };
        let before = {
            let mut known = self.0.lock();
            known.insert(member, report).map_or(Level::Ample, |earlier| earlier.level)
        };
        if before < level {
            tracing::warn!(
                alarm = "disk_full",
                member = name,
                ?level,
                "member low on disk space: changes that increase disk use are refused"
            );
        } else if level < before {
            tracing::info!(member = name, ?level, "member has more disk space again");
        }
    }

    /// The worst level among the members that reported recently.
    pub(super) fn worst(&self) -> Level {
        let known = self.0.lock();
        let lately = known.values().filter(|report| report.at.elapsed() < HEARD_WITHIN);
        lately.map(|report| report.level).max().unwrap_or_default()
    }

    /// The names of the members that recently reported a lack of space.
    pub(super) fn low(&self) -> Vec<String> {
        let known = self.0.lock();
        let lately = known.values().filter(|report| report.at.elapsed() < HEARD_WITHIN);
        lately.filter(|report| report.level != Level::Ample).map(|report| report.name.clone()).collect()
    }
}
