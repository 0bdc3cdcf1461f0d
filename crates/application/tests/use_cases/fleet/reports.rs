//! Reports on one member: states, restarts, rights and quotas.

use super::members::{A, FleetMembers, environment, key, report};
use application::fleet::{
    CandidateVerdict, InstanceFilter, InstanceHealth, InstanceReport, InstanceState, ReportRefusal,
};
use application::testing::InjectedFault;
use application::{CreateEnvironment, Error, KeyFilter};
use domain::{Actor, Revision, Version};
use std::collections::BTreeSet;
use std::time::Duration;

async fn states(members: &FleetMembers, within: &str) -> Vec<&'static str> {
    let list = members.list(&members.test.admin, within, &InstanceFilter::default()).await;
    list.page.items.iter().map(|instance| instance.state.name()).collect()
}

#[tokio::test]
async fn a_silent_instance_is_lost_and_then_forgotten() {
    let members = FleetMembers::new().await;
    members.report(A, report("web", "1")).await;
    members.advance(44_999);
    assert_eq!(states(&members, "default").await, ["current"]);
    members.advance(1);
    assert_eq!(states(&members, "default").await, ["lost"]);
    members.advance(3_555_000);
    assert!(members.instances(A).is_empty());
}

#[tokio::test]
async fn a_report_needs_no_leader_and_proposes_nothing() {
    let members = FleetMembers::new().await;
    let before = members.test.node.proposals();
    members.test.node.set_fault(Some(InjectedFault::NoLeader));
    members.report(A, report("web", "1")).await;
    members.report(A, report("web", "1")).await;
    members.goodbye(&members.test.admin, A, "web").await;
    let left = members.instance(A);
    let counts = members.table(A).report_counts();
    assert_eq!((left.has_left, left.report.boot_id.as_str()), (true, "1"));
    assert_eq!((counts.changed, counts.repeated, members.test.node.proposals()), (1, 1, before));
}

#[tokio::test]
async fn only_changes_to_its_keys_put_an_instance_behind() {
    let members = FleetMembers::new().await;
    let test = &members.test;
    let child = environment("child");
    let new = CreateEnvironment { base: Some(environment("default").name), ..child.clone().into() };
    test.application.projects.create_environment(&test.admin, new).await.expect("a new environment");
    members.put("default", "hidden").await;
    members.put("default", "team/a").await;
    let applied = members.put("child", "hidden").await;
    let only = |text| KeyFilter::new([key(text)].into(), BTreeSet::new());
    let filters =
        [KeyFilter::default(), KeyFilter::prefix("team/"), only("team/a"), KeyFilter::prefix("h"), only("x")];
    for (id, reads) in filters.into_iter().enumerate() {
        let report = InstanceReport { applied, reads: reads.into(), ..report(&id.to_string(), "1") };
        members
            .app(A)
            .fleet
            .report(&test.admin, &child, report, &application::ReportedUses::default())
            .await
            .expect("stored");
    }
    members.put("default", "hidden").await;
    assert_eq!(states(&members, "child").await, ["current"; 5]);
    members.put("default", "team/a").await;
    assert_eq!(states(&members, "child").await, ["behind", "behind", "behind", "current", "current"]);
}

#[tokio::test]
async fn a_list_says_which_version_each_reader_runs() {
    let members = FleetMembers::new().await;
    let first = members.put("default", "k").await;
    let second = members.put("default", "k").await;
    let later = members.put("default", "other").await;
    for (id, applied) in [("a", Revision(first.0 - 1)), ("b", first), ("c", later)] {
        members.report(A, InstanceReport { applied, ..report(id, "1") }).await;
    }
    let rejected = vec![(key("k"), "no".to_owned())];
    members.report(A, InstanceReport { applied: later, rejected, ..report("d", "1") }).await;
    members.report(A, InstanceReport { reads: KeyFilter::prefix("o").into(), ..report("e", "1") }).await;
    let filter = InstanceFilter { key: Some(key("k")), ..InstanceFilter::default() };
    let list = members.list(&members.test.admin, "default", &filter).await;
    let runs: Vec<_> =
        list.page.items.iter().map(|instance| instance.runs.expect("asked for").stable).collect();
    assert_eq!(runs, [None, Some((Version(1), first)), Some((Version(2), second)), None]);
    assert_eq!(InstanceState::ALL.map(|state| list.counts.of(state)), [1, 2, 1, 0]);
}

#[tokio::test]
async fn restarts_are_counted_after_two_seconds() {
    let members = FleetMembers::new().await;
    for boot in 0..20 {
        members.report(A, report("web", &boot.to_string())).await;
        members.advance(1_999);
    }
    assert_eq!(members.instance(A).restarts, 18);
    members.advance(1);
    let found = members.instance(A);
    assert_eq!(
        (found.restarts, found.restarted, found.is_duplicate),
        (19, Some(Duration::from_secs(2)), false)
    );
}

#[tokio::test]
async fn clean_stops_are_no_restarts() {
    let members = FleetMembers::new().await;
    for boot in 0..20 {
        members.report(A, report("web", &boot.to_string())).await;
        for _ in 0..3 {
            members.goodbye(&members.test.admin, A, "web").await;
        }
    }
    members.advance(5_000);
    assert_eq!(members.instance(A).restarts, 0);
}

#[tokio::test]
async fn ids_belong_to_their_credential_and_leave_with_it() {
    let members = FleetMembers::new().await;
    let one = members.caller(None).await;
    let other = members.caller(None).await;
    for (caller, boot) in [(&one, "1"), (&other, "2"), (&one, "1")] {
        members.report_as(caller, A, report("web", boot)).await.expect("stored");
    }
    let left = || {
        members
            .instances(A)
            .iter()
            .map(|instance| (instance.has_left, instance.is_duplicate))
            .collect::<Vec<_>>()
    };
    members.goodbye(&one, A, "web").await;
    assert_eq!(left(), [(true, false), (false, false)]);
    members.goodbye(&members.test.admin, A, "web").await;
    assert_eq!(left(), [(true, false); 2], "an administrator forgets the id of any credential");
    members.report_as(&other, A, report("web", "2")).await.expect("stored");
    assert_eq!(left(), [(true, false), (false, false)]);
    let Actor::ApiKey(revoked) = other.actor else { panic!("an API key") };
    members
        .test
        .application
        .access
        .revoke(&members.test.admin, environment("default").project, revoked.id)
        .await
        .expect("revoked");
    assert_eq!(left(), [(true, false); 2]);
}

#[tokio::test]
async fn every_named_key_must_be_in_the_scope() {
    let members = FleetMembers::new().await;
    let team = members.caller(Some("team/")).await;
    for (third, is_stored) in [("team/c", true), ("a", false), ("team", false), ("teams", false)] {
        let reads = KeyFilter::new(["team/a", "team/b", third].map(key).into(), BTreeSet::new());
        let stored =
            members.report_as(&team, A, InstanceReport { reads: reads.into(), ..report("web", "1") }).await;
        assert_eq!(stored.is_ok(), is_stored, "{third}");
    }
}

#[tokio::test]
async fn keys_and_reasons_need_the_right_to_read_them() {
    let members = FleetMembers::new().await;
    let team = members.caller(Some("team/")).await;
    let rejected = vec![(key("team/a"), "ours".to_owned()), (key("vault"), "theirs".to_owned())];
    let reads = KeyFilter::new([key("team/a"), key("vault")].into(), ["v".to_owned()].into());
    let wide = InstanceReport { reads: reads.clone().into(), rejected: rejected.clone(), ..report("a", "1") };
    for refused in [
        InstanceReport { reads: reads.into(), ..report("b", "1") },
        InstanceReport { rejected, ..report("b", "1") },
    ] {
        let outcome = members.report_as(&team, A, refused).await;
        assert!(matches!(outcome, Err(ReportRefusal::Failed(Error::Forbidden(_)))), "{outcome:?}");
    }
    members.report(A, wide).await;
    members.report_as(&team, A, report("b", "1")).await.expect("stored");
    let items = members.list(&team, "default", &InstanceFilter::default()).await.page.items;
    assert_eq!(items[0].instance.report.rejected, [(key("team/a"), "ours".to_owned())]);
    assert_eq!(*items[0].instance.report.reads, KeyFilter::new([key("team/a")].into(), BTreeSet::new()));
    assert_eq!(*items[1].instance.report.reads, KeyFilter::prefix("team/"), "the scope of its key");
}

#[tokio::test]
async fn an_instance_counts_once_for_each_config_that_the_caller_may_read() {
    let members = FleetMembers::new().await;
    let rejected = vec![(key("team/a"), "ours".to_owned()), (key("vault"), "theirs".to_owned())];
    let prefixes = ["v".to_owned(), "va".to_owned()].into();
    let reads = KeyFilter::new([key("team/a"), key("other"), key("vault")].into(), prefixes);
    for id in ["a", "b"] {
        let rejecting =
            InstanceReport { reads: reads.clone().into(), rejected: rejected.clone(), ..report(id, "1") };
        members.report(A, rejecting).await;
    }
    for id in ["all", "gone"] {
        members.report(A, InstanceReport { reads: KeyFilter::default().into(), ..report(id, "1") }).await;
    }
    members.goodbye(&members.test.admin, A, "gone").await;
    let team = members.caller(Some("team/")).await;
    for (caller, expected) in [
        (&members.test.admin, "other 2, team/a 2, v* 2, * 1, team/a 2 ours, vault 2 theirs"),
        (&team, "team/a 2, * 1, team/a 2 ours"),
    ] {
        let within = crate::world::environment("default");
        let filter = InstanceFilter::default();
        let counted =
            members.app(A).fleet.by_key(caller, &within, &filter, application::ports::Freshness::STALE);
        let counted = counted.await.expect("permitted");
        let keys = counted.keys.iter().map(|(key, count)| format!("{key} {count}"));
        let prefixes = counted.prefixes.iter().map(|(prefix, count)| format!("{prefix}* {count}"));
        let rejections = counted
            .rejections
            .iter()
            .map(|rejection| format!("{} {} {}", rejection.key, rejection.instances, rejection.reason));
        assert_eq!(keys.chain(prefixes).chain(rejections).collect::<Vec<_>>().join(", "), expected);
    }
}

#[tokio::test]
async fn a_flood_is_refused_and_evicts_no_live_instance() {
    let members = FleetMembers::new().await;
    let flooder = members.caller(None).await;
    for id in 0..20_000 {
        members.report_as(&flooder, A, report(&id.to_string(), "1")).await.expect("within the quota");
    }
    let refused = members.report_as(&flooder, A, report("more", "1")).await;
    assert!(matches!(refused, Err(ReportRefusal::Quota(quota)) if quota.name == "instances_per_credential"));
    let rejecting = InstanceReport { rejected: vec![(key("k"), "no".to_owned())], ..report("0", "1") };
    members.report_as(&flooder, A, rejecting).await.expect("a known instance still reports");
    members.report(A, report("of-another-key", "1")).await;
    members.goodbye(&flooder, A, "1").await;
    members.report_as(&flooder, A, report("more", "1")).await.expect("the goodbye made room");
    members.advance(299_000);
    members.report_as(&flooder, A, report("late", "1")).await.expect_err("lost instances stay for 5 minutes");
    assert_eq!(members.instances(A).len(), 20_001);
    members.advance(1_000);
    members.report_as(&flooder, A, report("late", "1")).await.expect("now they make room");
    assert_eq!(members.instances(A).len(), 2);
}

#[tokio::test]
async fn a_new_environment_of_the_same_name_has_no_instances() {
    let members = FleetMembers::new().await;
    let projects = &members.test.application.projects;
    let admin = &members.test.admin;
    let id = environment("again");
    projects.create_environment(admin, id.clone()).await.expect("new");
    members
        .app(A)
        .fleet
        .report(admin, &id, report("web", "1"), &application::ReportedUses::default())
        .await
        .expect("stored");
    projects.delete_environment(admin, id.clone(), false).await.expect("empty");
    projects.create_environment(admin, id.clone()).await.expect("new");
    assert!(states(&members, "again").await.is_empty());
    members
        .app(A)
        .fleet
        .report(admin, &id, report("web", "1"), &application::ReportedUses::default())
        .await
        .expect("stored");
    assert_eq!(states(&members, "again").await, ["current"]);
}

#[test]
fn a_report_that_may_precede_a_crash_is_not_routine() {
    let is_routine = |change: fn(&mut InstanceReport)| {
        let mut one = report("web", "1");
        change(&mut one);
        one.is_routine()
    };
    assert!(is_routine(|report| report.changes = [(1, CandidateVerdict::Applied)].into()));
    assert!(!is_routine(|report| report.changes = [(1, CandidateVerdict::Rejected(String::new()))].into()));
    assert!(!is_routine(|report| report.vitals.pending = [1].into()));
    assert!(!is_routine(|report| report.vitals.health = Some(InstanceHealth::Failing(String::new()))));
    assert!(!is_routine(|report| report.vitals.is_stopping = true));
}

#[tokio::test]
async fn held_back_keys_and_crashes_reveal_no_other_config() {
    let members = FleetMembers::new().await;
    let team = members.caller(Some("team/")).await;
    let mut wide = InstanceReport { rejected: vec![(key("vault"), "no".to_owned())], ..report("a", "1") };
    wide.vitals.held_back = [key("team/a"), key("vault.b")].into();
    wide.vitals.needs_restart = [key("team/c"), key("vault.c")].into();
    wide.vitals.crash = Some("vault is empty".to_owned());
    members.report(A, wide).await;

    let items = members.list(&team, "default", &InstanceFilter::default()).await.page.items;
    let shown = &items[0].instance.report;
    assert!(!format!("{shown:?}").contains("vault"), "{shown:?}");
    assert_eq!(shown.rejected[0].0, key("team/a"));
    assert_eq!(shown.vitals.needs_restart, [key("team/c")].into());
    assert_eq!(items[0].state, InstanceState::Lost);
}
