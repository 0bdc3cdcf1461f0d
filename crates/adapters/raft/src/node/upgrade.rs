//! Upgrades: which format versions the members support.

use super::NodeState;
use crate::network::{ChangeError, NodeStatus};
use crate::type_config::NodeId;
use application::ports::{MemberFault, MemberRefusal};
use domain::{FORMAT_VERSION_MAX, FORMAT_VERSION_MIN};
use futures::future::join_all;
use openraft::async_runtime::WatchReceiver as _;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The release of this program.
pub(super) const RELEASE: &str = env!("CARGO_PKG_VERSION");
/// Time within which all members of a new cluster must respond.
const ALL_WITHIN: Duration = Duration::from_secs(10);
/// Time limit for one response.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
/// Pause before the members are asked again.
const INTERVAL: Duration = Duration::from_millis(50);

/// The newest format version that all members of a new cluster support. Falls back to the oldest version if a member
/// does not respond in time.
pub(super) async fn common_version(shared: &NodeState) -> u32 {
    let until = Instant::now() + ALL_WITHIN;
    loop {
        let others: Vec<NodeId> = {
            let metrics = shared.raft.server_metrics();
            let now = metrics.borrow_watched();
            let members = now.membership_config.membership().nodes().map(|(id, _)| *id);
            members.filter(|id| *id != shared.node_id).collect()
        };

        let deadline = Instant::now() + ANSWER_TIMEOUT;
        let asked = others.iter().map(|id| async move { shared.peers.status(*id, deadline).await.ok() });
        let answers: Option<Vec<NodeStatus>> = join_all(asked).await.into_iter().collect();
        if let Some(answers) = answers {
            let supported = answers.iter().map(|status| status.format_version_max);
            return supported.fold(FORMAT_VERSION_MAX, u32::min);
        }

        if Instant::now() >= until {
            tracing::warn!(
                version = FORMAT_VERSION_MIN,
                "cluster starts with the oldest format version: not all members responded"
            );
            return FORMAT_VERSION_MIN;
        }
        sleep(INTERVAL).await;
    }
}

/// Refuses a node whose release does not support the active format version.
pub(super) fn check_release(status: &NodeStatus, active: u32) -> Result<(), ChangeError> {
    let supported = status.format_version_max;
    if supported >= active {
        return Ok(());
    }
    let detail = format!(
        "member {} supports format version {supported}, but the cluster uses {active}: install a newer release on it",
        status.node_id
    );
    Err(MemberRefusal { fault: MemberFault::Outdated, detail }.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_with_an_older_release_cannot_join() {
        let supports = |format_version_max| NodeStatus { format_version_max, ..NodeStatus::default() };
        assert!(check_release(&supports(2), 1).is_ok() && check_release(&supports(2), 2).is_ok());
        let refused = check_release(&supports(1), 2).expect_err("version 1 is too old");
        assert!(matches!(refused, ChangeError::Refused(MemberRefusal { fault: MemberFault::Outdated, .. })));
    }
}
