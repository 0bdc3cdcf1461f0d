//! Activates the newest format version after all members are upgraded and a soak time has passed.

use adapter_raft::RaftNode;
use application::{Cluster, RequestContext};
use domain::{Actor, FORMAT_VERSION_MAX, RequestId};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Interval of the checks.
const INTERVAL: Duration = Duration::from_secs(10);

/// Activates the version once this node has been leader for the duration `soak`, and all members have supported the
/// version throughout. Returns immediately if `soak` is `None`; otherwise never returns.
pub(crate) async fn run(node: Arc<RaftNode>, cluster: Cluster, soak: Option<Duration>) {
    let Some(soak) = soak else { return };
    let mut upgraded = UpgradeTime::default();
    loop {
        sleep(INTERVAL).await;
        let stats = node.stats();
        if !stats.leads() || stats.active_version >= FORMAT_VERSION_MAX {
            upgraded = UpgradeTime::default();
            continue;
        }
        let now = cluster.is_upgraded().await;
        if upgraded.lasts(now, soak) {
            activate(&cluster).await;
        }
    }
}

/// The time since which all members have supported the version.
#[derive(Debug, Default)]
struct UpgradeTime(Option<Instant>);

impl UpgradeTime {
    /// Whether all members have supported the version for the time `soak`. `now` is the result of the latest check:
    /// `Some(false)` resets the timer. `None` means that a member did not respond, for example during a restart, and
    /// leaves the timer running.
    fn lasts(&mut self, now: Option<bool>, soak: Duration) -> bool {
        if now == Some(false) {
            self.0 = None;
        }
        if now != Some(true) {
            return false;
        }
        let since = *self.0.get_or_insert_with(|| {
            let (version, minutes) = (FORMAT_VERSION_MAX, soak.as_secs() / 60);
            tracing::info!(version, minutes, "all members are upgraded: activation is scheduled");
            Instant::now()
        });
        since.elapsed() >= soak
    }
}

async fn activate(cluster: &Cluster) {
    let id = RequestId::parse("upgrade").expect("the constant is a request id");
    match cluster.activate_version(&RequestContext::new(Actor::System, id)).await {
        Ok(active) => tracing::info!(version = active.item, "format version activated"),
        Err(error) => tracing::warn!(%error, "format version not activated: retrying"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::advance;

    #[tokio::test(start_paused = true)]
    async fn a_restart_of_a_member_does_not_postpone_the_activation() {
        const HOUR: Duration = Duration::from_hours(1);
        let mut upgraded = UpgradeTime::default();
        assert!(!upgraded.lasts(Some(true), 2 * HOUR));
        advance(HOUR).await;
        assert!(!upgraded.lasts(None, 2 * HOUR));
        advance(HOUR).await;
        assert!(!upgraded.lasts(None, 2 * HOUR), "a member does not respond");
        assert!(upgraded.lasts(Some(true), 2 * HOUR));
        assert!(!upgraded.lasts(Some(false), 2 * HOUR));
        assert!(!upgraded.lasts(Some(true), 2 * HOUR), "a member returned to the previous release");
    }
}
