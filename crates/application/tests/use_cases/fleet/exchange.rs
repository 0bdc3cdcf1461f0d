//! The exchange between members: what arrives, when, and in which order.

use super::members::{A, B, C, FleetMembers, environment, key, report};
use application::exchange::{PullReadiness, UsageBucket};
use application::fleet::{InstanceReport, MeasureCounters};
use application::ports::Consistency;
use domain::{ChangeRequestId, Revision, Timestamp};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

#[tokio::test]
async fn changes_are_urgent_and_repetitions_are_small() {
    let members = FleetMembers::new().await;
    assert_eq!(members.readiness(B, A), PullReadiness::Idle);
    let large = InstanceReport { rejected: vec![(key("k"), "x".repeat(2000))], ..report("web", "1") };
    members.report(A, large.clone()).await;
    assert_eq!(members.readiness(B, A), PullReadiness::Now);
    members.advance(700);
    members.sync();
    assert_eq!(
        (members.instance(B).silent, &*members.instance(B).report),
        (Duration::from_millis(700), &large)
    );
    assert_eq!([members.readiness(B, A), members.readiness(A, B)], [PullReadiness::Idle; 2], "no echo");
    members.advance(15_000);
    members.report(A, large).await;
    assert_eq!(members.readiness(B, A), PullReadiness::Soon);
    let sizes = members.pull(B, A);
    assert!(sizes.iter().sum::<usize>() < 1000, "{sizes:?}");
    assert_eq!(members.instance(B).silent, Duration::ZERO);
}

#[tokio::test]
async fn a_restarted_member_gets_the_whole_table_in_bounded_messages() {
    let mut members = FleetMembers::new().await;
    for id in 0..2_000 {
        members.report(A, report(&id.to_string(), "1")).await;
    }
    members.pull(B, A);
    members.advance(50_000);
    members.restart(A);
    assert!(!members.table(A).is_warm());
    let sizes = members.pull(A, B);
    assert!(sizes.len() > 1 && sizes.iter().all(|size| *size < 1024 * 1024), "{sizes:?}");
    members.pull(A, C);
    assert!(members.table(A).is_warm());
    let silent: Vec<_> = members.instances(A).iter().map(|instance| instance.silent.as_secs()).collect();
    assert_eq!(silent, [50; 2_000]);
    members.report(A, report("new", "1")).await;
    members.pull(B, A);
    assert_eq!(members.instances(B).len(), 2_001, "the cursor of the earlier process is not used");
}

#[tokio::test]
async fn a_delayed_message_does_not_undo_a_newer_report() {
    let members = FleetMembers::new().await;
    members.report(A, report("web", "1")).await;
    let delayed = members.response(B, A);
    members.advance(1_000);
    members.report(B, InstanceReport { applied: Revision(9), ..report("web", "1") }).await;
    members.advance(3_000);
    members.app(B).exchange.receive(A as u64, &delayed).expect("decoded");
    assert_eq!(members.instance(B).report.applied, Revision(9));
}

#[tokio::test]
async fn a_goodbye_at_another_member_prevents_a_restart() {
    let members = FleetMembers::new().await;
    members.report(A, report("web", "1")).await;
    members.advance(5);
    members.goodbye(&members.test.admin, B, "web").await;
    members.advance(5);
    members.report(C, report("web", "2")).await;
    members.pull(C, A);
    members.advance(1_900);
    assert_eq!(members.instance(C).restarted, None);
    members.sync();
    members.advance(10_000);
    for found in [A, B, C].map(|node| members.instance(node)) {
        assert_eq!((found.restarts, found.has_left, found.report.boot_id.as_str()), (0, false, "2"));
    }
    members.report(A, report("web", "3")).await;
    members.sync();
    members.advance(2_000);
    assert_eq!([A, B, C].map(|node| members.instance(node).restarts), [1; 3]);
}

#[tokio::test]
async fn two_hosts_with_one_id_are_duplicates_until_one_stops() {
    let members = FleetMembers::new().await;
    for (node, boot) in [(A, "1"), (B, "2")].repeat(3) {
        members.advance(7_000);
        members.report(node, report("web", boot)).await;
        members.sync();
    }
    assert_eq!(
        [A, B, C]
            .map(|node| members.instance(node))
            .map(|instance| (instance.is_duplicate, instance.restarts)),
        [(true, 0); 3]
    );
    members.advance(38_000);
    assert!(!members.instance(C).is_duplicate);
}

#[tokio::test]
async fn a_member_that_misses_a_peer_learns_contacts_through_another() {
    let members = FleetMembers::new().await;
    members.report(A, report("web", "1")).await;
    members.app(C).exchange.pull_failed(A as u64);
    assert!(!members.table(C).is_complete());
    for _ in 0..2 {
        members.pull(B, A);
        members.pull(C, B);
        assert_eq!(members.instance(C).silent, Duration::ZERO);
        members.advance(15_000);
        members.report(A, report("web", "1")).await;
    }
}

#[tokio::test]
async fn a_report_that_two_members_received_first_stays_fresh_on_both() {
    let members = FleetMembers::new().await;
    members.report(A, report("web", "1")).await;
    members.advance(10);
    members.report(B, report("web", "1")).await;
    members.pull(B, A);
    members.advance(15_000);
    members.report(A, report("web", "1")).await;
    members.pull(B, A);
    members.pull(B, A);
    assert_eq!(members.instance(B).silent, Duration::ZERO);
}

#[tokio::test]
async fn notes_and_watchers_reach_the_peers_and_end() {
    let members = FleetMembers::new().await;
    let within = environment("default");
    let id = ChangeRequestId { project: within.project.clone(), number: 7 };
    let marks = [A, A, B].map(|node| members.table(node).watching(&within));
    for _ in 0..12 {
        members.advance(1_000);
        members.app(A).exchange.publish(&id, "baking".into());
        members.sync();
        assert_eq!(members.app(C).exchange.note(&id).as_deref(), Some("baking"));
    }
    assert_eq!(members.table(C).silent_watchers(&within), 3);
    drop(marks);
    members.advance(10_000);
    members.sync();
    assert_eq!((members.app(C).exchange.note(&id), members.table(C).silent_watchers(&within)), (None, 0));
}

#[tokio::test]
async fn a_reader_of_a_drop_in_endpoint_is_listed_on_every_member_for_a_day() {
    let mut members = FleetMembers::new().await;
    let within = environment("default");
    let caller = members.test.admin.clone();
    let listed = |members: &FleetMembers, node: usize, now: Timestamp| -> Vec<String> {
        let readers = members.table(node).silent_readers(&members.test.node.state(), &within, now);
        readers.into_iter().map(|reader| reader.dialect).collect()
    };
    let reads = &members.app(A).drop_in;
    let reading =
        reads.open(&caller, "spring", &within.project, Consistency::Stale).await.expect("permitted");
    assert!(
        reading.config(&within.name, &super::members::key("a"), None).await.expect("permitted").is_none()
    );
    let now = reading.now();
    drop(reading);
    members.sync();
    assert_eq!(listed(&members, C, now), ["spring"]);
    members.table(A).note_reader(&within, "spring", &caller.actor, Timestamp(now.0 + 9_000));
    assert_eq!(members.readiness(C, A), PullReadiness::Idle, "a further read causes no message");
    members.restart(A);
    members.sync();
    assert_eq!(listed(&members, A, now), ["spring"], "the peers tell a restarted member");
    assert!(listed(&members, C, Timestamp(now.0 + 24 * 60 * 60 * 1000)).is_empty());
}

#[tokio::test]
async fn usage_arrives_once_or_not_at_all() {
    let members = FleetMembers::new().await;
    let bucket = UsageBucket { class: 0, principal: 1 };
    let heard = Arc::new(AtomicU32::new(0));
    let counter = heard.clone();
    members.app(B).exchange.on_usage(move |_, requests| _ = counter.fetch_add(requests, Ordering::Relaxed));
    members.app(A).exchange.share_usage(bucket, 2);
    assert_eq!(members.readiness(B, A), PullReadiness::Soon);
    members.app(A).exchange.share_usage(bucket, 2);
    assert_eq!(members.readiness(B, A), PullReadiness::Now);
    drop(members.response(B, A));
    members.sync();
    assert_eq!(heard.load(Ordering::Relaxed), 2, "a lost response is sent again");
    members.app(A).exchange.share_usage(bucket, 2);
    members.advance(3_000);
    members.sync();
    assert_eq!(heard.load(Ordering::Relaxed), 2, "old usage is dropped");
}

#[tokio::test]
async fn notes_between_reports_all_arrive_in_bounded_messages() {
    let members = FleetMembers::new().await;
    let id = |number| ChangeRequestId { project: environment("default").project, number };
    for number in 0..200 {
        members.report(A, report(&number.to_string(), "1")).await;
        members.app(A).exchange.publish(&id(number), "x".repeat(16_000).into());
    }
    let sizes = members.pull(B, A);
    assert!(sizes.len() > 2 && sizes.iter().all(|size| *size < 1024 * 1024 + 16_000), "{sizes:?}");
    assert_eq!(members.instances(B).len(), 200);
    assert!((0..200).all(|number| members.app(B).exchange.note(&id(number)).is_some()));
}

#[tokio::test]
async fn progress_is_passed_on_only_to_a_member_that_misses_its_source() {
    let members = FleetMembers::new().await;
    let at = |applied| InstanceReport { applied: Revision(applied), ..report("web", "1") };
    let has_record = |node, peer| String::from_utf8_lossy(&members.response(node, peer)).contains("boot_id");
    // A member that has read nothing yet gets everything.
    members.report(B, report("web", "1")).await;
    members.sync();
    members.advance(1_000);
    members.report(A, InstanceReport { rejected: vec![(key("k"), String::new())], ..at(1) }).await;
    members.pull(B, A);
    assert_eq!([has_record(C, B), has_record(A, B)], [true, false], "news goes on, but not back");
    members.report(A, at(1)).await;
    members.sync();

    members.report(A, at(2)).await;
    assert_eq!(members.readiness(B, A), PullReadiness::Now);
    members.pull(B, A);
    assert_eq!((members.instance(B).report.applied, has_record(C, B)), (Revision(2), false));
    members.pull(C, B);

    // What was left out before the failure is asked for at the next contact.
    members.app(C).exchange.pull_failed(A as u64);
    for (applied, pulls) in [(2, 2), (3, 1)] {
        members.advance(1_000);
        members.report(A, at(applied)).await;
        members.pull(B, A);
        for _ in 0..pulls {
            members.pull(C, B);
        }
        assert_eq!(members.instance(C).report.applied, Revision(applied));
    }
}

#[tokio::test]
async fn a_member_gets_its_record_back_if_another_has_added_to_it() {
    let members = FleetMembers::new().await;
    members.report(A, report("web", "1")).await;
    members.sync();
    members.advance(5);
    members.goodbye(&members.test.admin, B, "web").await;
    members.advance(5);
    members.report(A, report("web", "2")).await;
    members.pull(B, A);
    members.pull(A, B);
    members.advance(10_000);
    assert_eq!(members.instance(A).restarts, 0, "the goodbye has arrived");
}

#[tokio::test]
async fn growing_measures_reach_the_other_members_without_urgency() {
    let members = FleetMembers::new().await;
    let after = |uptime_ms| {
        let mut report = report("web", "1");
        report.vitals.measures = Some(MeasureCounters { uptime_ms, cpu_ms: None, work: None }.into());
        report
    };
    members.report(A, after(1)).await;
    members.sync();

    members.advance(1_000);
    members.report(A, after(1_001)).await;
    assert_eq!(members.readiness(B, A), PullReadiness::Soon);
    members.pull(B, A);
    assert_eq!(members.instance(B).report.vitals, after(1_001).vitals);
}
