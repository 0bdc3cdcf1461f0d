//! The job that activates the newest format version after all members are upgraded and a soak time has passed.

use super::Cluster;
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use crate::ports::Freshness;
use crate::request::RequestContext;
use async_trait::async_trait;
use domain::{Actor, FORMAT_VERSION_MAX, RequestId};
use std::time::Duration;

/// Interval of the checks.
const INTERVAL: Duration = Duration::from_secs(10);

impl Cluster {
    /// Activates the version once this node has led for the duration `soak`, and all members have supported the version
    /// throughout.
    pub fn activation_job(&self, soak: Duration) -> Box<dyn Job> {
        Box::new(Activation { cluster: self.clone(), upgraded: UpgradeTime { soak, since: None } })
    }
}

struct Activation {
    cluster: Cluster,
    upgraded: UpgradeTime,
}

struct UpgradeTime {
    soak: Duration,
    /// Since when all members have supported the version.
    since: Option<JobTime>,
}

impl UpgradeTime {
    /// What is left of the soak time; `None` unless all members support the version. `is_upgraded` is the latest check.
    /// `None` means that a member did not respond, for example during a restart, and leaves the time running.
    fn left(&mut self, is_upgraded: Option<bool>, time: JobTime) -> Option<Duration> {
        self.since.take_if(|since| since.term != time.term || is_upgraded == Some(false));
        is_upgraded.filter(|is_upgraded| *is_upgraded)?;
        let since = self.since.get_or_insert_with(|| {
            let version = FORMAT_VERSION_MAX;
            let minutes = self.soak.as_secs() / 60;
            tracing::info!(version, minutes, "all members are upgraded: activation is scheduled");
            time
        });
        Some(time.left(since.uptime, self.soak))
    }
}

#[async_trait]
impl Job for Activation {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: "activate-format",
            failure: "format version not activated",
            is_of_leader: true,
            interval: INTERVAL,
        }
    }

    async fn due(&self, _: JobTime) -> Option<Duration> {
        let view = self.cluster.replica.view(Freshness::STALE).await.ok()?;
        (view.state.header().active_version < FORMAT_VERSION_MAX).then_some(Duration::ZERO)
    }

    fn run<'a>(&'a mut self, time: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let version = FORMAT_VERSION_MAX;
            Ok(Some(match self.upgraded.left(self.cluster.is_upgraded().await, time) {
                None => format!("waits until all members respond and support format version {version}"),
                Some(Duration::ZERO) => {
                    self.cluster
                        .activate_version(&RequestContext::new(Actor::System, RequestId::parse("upgrade")?))
                        .await?;
                    tracing::info!(version, "format version activated");
                    format!("format version {version} activated")
                }
                Some(left) => {
                    format!("activates format version {version} in {} min", left.as_secs().div_ceil(60))
                }
            }))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_downgrade_or_another_leader_postpones_the_activation() {
        let mut upgraded = UpgradeTime { soak: Duration::from_hours(2), since: None };
        let mut left = |hour, term, is_upgraded| {
            let time = JobTime {
                now: domain::Timestamp(0),
                uptime: Duration::from_hours(hour),
                rested: Duration::ZERO,
                term: Some(term),
            };
            upgraded.left(is_upgraded, time).map(|left| left.as_secs() / 3600)
        };
        assert_eq!([left(0, 1, Some(true)), left(1, 1, None), left(2, 1, None)], [Some(2), None, None]);
        assert_eq!(left(2, 1, Some(true)), Some(0), "a member was restarted");
        assert_eq!([left(3, 1, Some(false)), left(4, 1, Some(true))], [None, Some(2)]);
        assert_eq!(left(9, 3, Some(true)), Some(2), "another node has led since");
    }
}
