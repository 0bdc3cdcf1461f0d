//! The leader's alerts on rejecting, lost, lagging and restarting instances.

use super::members::{A, FleetMembers, environment, key, report};
use application::fleet::InstanceReport;
use application::jobs::{Job, JobBoard, JobTime};
use domain::{AlertKind, Timestamp};
use std::time::Duration;

/// The job of a leader, which runs once a second.
struct AlertingLeader<'a> {
    members: &'a FleetMembers,
    job: Box<dyn Job>,
    term: u64,
    uptime: Duration,
}

impl<'a> AlertingLeader<'a> {
    fn new(members: &'a FleetMembers) -> Self {
        Self { members, job: members.app(A).fleet.job(), term: 1, uptime: Duration::ZERO }
    }

    /// Lets seconds pass, in each of which the instance sends its report.
    async fn pass(&mut self, seconds: u64, report: Option<&InstanceReport>) {
        for _ in 0..seconds {
            self.members.advance(1_000);
            self.uptime += Duration::from_secs(1);
            if let Some(report) = report {
                self.members.report(A, report.clone()).await;
            }
            let time = JobTime {
                now: Timestamp(0),
                uptime: self.uptime,
                rested: Duration::ZERO,
                term: Some(self.term),
            };
            if self.job.due(time).await == Some(Duration::ZERO) {
                self.job.run(time, &JobBoard::default().add("fleet-alerts")).await.expect("the job succeeds");
            }
        }
    }

    fn message(&self, kind: AlertKind) -> Option<String> {
        let state = self.members.test.node.state();
        state.unresolved_alert(&environment("default"), kind).map(|alert| alert.cause.message.clone())
    }
}

#[tokio::test]
async fn a_rejection_that_comes_and_goes_has_one_alert_without_the_reason() {
    let members = FleetMembers::new().await;
    let mut leader = AlertingLeader::new(&members);
    let healthy = report("web", "1");
    let rejecting = InstanceReport { rejected: vec![(key("k"), "private".to_owned())], ..healthy.clone() };
    let before = members.test.node.proposals();
    for _ in 0..3 {
        leader.pass(1, Some(&rejecting)).await;
        leader.pass(9, Some(&healthy)).await;
        assert_eq!(
            leader.message(AlertKind::InstancesRejecting).as_deref(),
            Some("1 instance rejects a config: web")
        );
    }
    leader.pass(1, Some(&healthy)).await;
    assert_eq!(
        (leader.message(AlertKind::InstancesRejecting), members.test.node.proposals()),
        (None, before + 2)
    );
}

#[tokio::test]
async fn a_new_leader_neither_counts_nor_resolves_losses_at_first() {
    let members = FleetMembers::new().await;
    members.report(A, report("web", "1")).await;
    members.advance(60_000);
    let mut leader = AlertingLeader::new(&members);
    leader.pass(45, None).await;
    assert_eq!(leader.message(AlertKind::InstancesLost), None);
    leader.pass(1, None).await;
    assert_eq!(leader.message(AlertKind::InstancesLost).as_deref(), Some("1 instance is lost: web"));
    leader.term += 1;
    let before = members.test.node.proposals();
    leader.pass(70, None).await;
    assert_eq!(members.test.node.proposals(), before, "the alert stays open");
    members.goodbye(&members.test.admin, A, "web").await;
    leader.pass(10, None).await;
    assert_eq!(leader.message(AlertKind::InstancesLost), None);
}

#[tokio::test]
async fn a_leader_that_was_frozen_or_cut_off_counts_no_losses_at_first() {
    let members = FleetMembers::new().await;
    let mut leader = AlertingLeader::new(&members);
    leader.pass(1, Some(&report("web", "1"))).await;
    members.test.node.set_stale_for_ms(60_000);
    leader.pass(60, None).await;
    members.test.node.set_stale_for_ms(0);
    leader.pass(44, None).await;
    assert_eq!(leader.message(AlertKind::InstancesLost), None);
    leader.pass(1, None).await;
    assert!(leader.message(AlertKind::InstancesLost).is_some());
}

#[tokio::test]
async fn an_instance_lags_only_if_it_misses_one_change_for_a_minute() {
    let members = FleetMembers::new().await;
    let mut leader = AlertingLeader::new(&members);
    let mut follower = report("web", "1");
    for _ in 0..8 {
        follower.applied = members.test.node.state().revision();
        members.put("default", "k").await;
        leader.pass(10, Some(&follower)).await;
    }
    leader.pass(50, Some(&follower)).await;
    assert_eq!(leader.message(AlertKind::InstancesBehind), None);
    leader.pass(1, Some(&follower)).await;
    assert!(leader.message(AlertKind::InstancesBehind).is_some());
}

#[tokio::test]
async fn an_alert_without_instances_is_resolved_after_a_restart() {
    let mut members = FleetMembers::new().await;
    let rejecting = InstanceReport { rejected: vec![(key("k"), String::new())], ..report("web", "1") };
    AlertingLeader::new(&members).pass(1, Some(&rejecting)).await;
    members.restart(A);
    let mut leader = AlertingLeader::new(&members);
    leader.pass(45, None).await;
    assert!(leader.message(AlertKind::InstancesRejecting).is_some(), "the instance may still report");
    leader.pass(10, None).await;
    assert_eq!(leader.message(AlertKind::InstancesRejecting), None);
}

#[tokio::test]
async fn a_crash_loop_has_one_alert_while_it_slows_down() {
    let members = FleetMembers::new().await;
    let mut leader = AlertingLeader::new(&members);
    let before = members.test.node.proposals();
    for (boot, seconds) in [5, 5, 5, 5, 300, 550, 550, 550].into_iter().enumerate() {
        leader.pass(seconds, Some(&report("web", &boot.to_string()))).await;
        let expected = (boot >= 3).then_some("1 instance keeps restarting: web");
        assert_eq!(leader.message(AlertKind::InstancesRestarting).as_deref(), expected, "{boot}");
        leader.term += 1;
    }
    leader.pass(120, Some(&report("web", "7"))).await;
    assert_eq!(leader.message(AlertKind::InstancesRestarting), None);
    assert_eq!(members.test.node.proposals(), before + 2);
}

#[tokio::test]
async fn restarts_with_a_goodbye_or_a_candidate_open_no_alert() {
    let members = FleetMembers::new().await;
    let mut leader = AlertingLeader::new(&members);
    let before = members.test.node.proposals();
    for boot in ["1", "2", "3", "4", "5"] {
        let changes = [(1, application::fleet::CandidateVerdict::Applied)].into();
        leader.pass(5, Some(&InstanceReport { changes, ..report("member", boot) })).await;
        leader.pass(5, Some(&report("web", boot))).await;
        members.goodbye(&members.test.admin, A, "web").await;
    }
    assert_eq!(members.test.node.proposals(), before);
}
