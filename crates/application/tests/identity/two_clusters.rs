//! Two clusters are given one identity database. The audit of the second waits, and a stopped audit can be resumed.

use crate::world::*;
use application::identity::*;
use application::jobs::{JobBoard, JobTime};
use application::ports::Archive as _;
use application::ports::identity::{AuditLog as _, AuditSourceStore as _, GrantHorizon, UseKind};
use application::testing::{EPOCH_MS, FakeSchemas, TestApplication, application_at};
use domain::{
    AlertKind, AlertState, ApiKeyId, ClusterId, Digest, DisplayName, LostRevocations, NewApiKey, Permission,
    Restore, Revision, State, Timestamp,
};
use std::sync::Arc;
use std::time::Duration;

const MINUTE_MS: i64 = 60_000;

/// A second cluster on the database of the world.
struct SecondCluster {
    test: TestApplication,
    identity: Box<Identity>,
}

impl SecondCluster {
    /// A new cluster, which shares no change with the first one.
    fn unrelated(world: &World, at_ms: i64) -> Self {
        let test = application_at(at_ms, Arc::new(FakeSchemas));
        let identity = Identity::new(&test.ports, world.id.ports.clone(), rules());
        Self { test, identity }
    }

    fn restored(world: &World, backup: &State, at_ms: i64) -> Self {
        let copy = Self::unrelated(world, at_ms);
        for entry in world.test.node.archive().audit_entries(Revision(0), usize::MAX).expect("the chain") {
            if entry.revision <= backup.revision() {
                copy.test.node.archive().record_audit(entry);
            }
        }
        let admin_key = NewApiKey {
            id: ApiKeyId::parse("fresh").expect("an id"),
            name: label("fresh"),
            hash: Digest::of(&[b"fresh"]),
            prefix: String::new(),
            permissions: [Permission::DocumentRead].into(),
            environments: None,
            key_prefixes: None,
            expires_at: None,
            networks: None,
        };
        let restore = Restore {
            cluster_id: ClusterId::parse("copy").expect("an id"),
            admin_key,
            at: Timestamp(at_ms),
            request_id: request_id(),
            invalid: Vec::new(),
            revocations: LostRevocations { steps: Vec::new(), message: None },
        };
        copy.test.node.restore(backup.clone(), &restore);
        copy
    }
}

/// Does what the job of a leader does for the audit, and returns why it has stopped.
async fn run(identity: &Identity) -> Option<AuditStop> {
    identity.projector.watch().await.expect("the database is available");
    while identity.projector.run().await.expect("the database is available") {}
    identity.projector.stop()
}

async fn create(test: &TestApplication, name: &str) {
    let created = test.application.projects.create(&test.admin, project(name), DisplayName::default());
    created.await.expect("a new project");
}

/// The projects whose creation is in the audit log, the oldest record first.
async fn audited_projects(world: &World) -> Vec<String> {
    world.audited("project.create").await.into_iter().rev().map(|stored| stored.record.resource).collect()
}

/// A world whose audit log follows a copy that has run while the world did not. The copy has stopped.
async fn after_a_practice_restore() -> (World, SecondCluster) {
    let world = World::new().await;
    let backup = world.test.node.state();
    create(&world.test, "after-backup").await;
    assert_eq!(run(world.identity()).await, None);

    let copy = SecondCluster::restored(&world, &backup, EPOCH_MS + MINUTE_MS);
    assert_eq!(run(&copy.identity).await, None);
    world.test.clock.advance(2 * MINUTE_MS);
    (world, copy)
}

#[tokio::test]
async fn a_copy_does_not_take_the_log_or_the_roles_of_a_running_cluster() {
    let world = World::new().await;
    let backup = world.test.node.state();
    create(&world.test, "newer").await;
    let (ann, _) = world.member("ann", "editor", in_project("newer")).await;
    assert_eq!(run(world.identity()).await, None);

    let copy = SecondCluster::restored(&world, &backup, EPOCH_MS + 1000);
    assert!(
        matches!(run(&copy.identity).await, Some(AuditStop::DatabaseInUse(name)) if name.starts_with("test/"))
    );
    assert_eq!(refused(copy.identity.audit.resume(&world.test.admin).await), "AuditStopped");

    // The first cluster runs on for a minute. A pause after that does not make the copy its successor.
    world.test.clock.advance(MINUTE_MS);
    create(&world.test, "later").await;
    assert_eq!(run(world.identity()).await, None);
    copy.test.clock.advance(10 * MINUTE_MS);
    assert_eq!(run(&copy.identity).await, Some(AuditStop::OtherHistory));

    assert_eq!(audited_projects(&world).await, ["a", "b", "newer", "later"]);
    assert_eq!(world.id.ports.roles.grants(&ann.id, GrantHorizon::Now).await.expect("a read").len(), 1);
}

#[tokio::test]
async fn a_stopped_audit_is_reported_and_resumes_without_a_loss() {
    let (world, copy) = after_a_practice_restore().await;
    let audit = &world.identity().audit;
    let admin = &world.test.admin;
    let complete = world.test.node.state().revision();
    create(&world.test, "while-stopped").await;
    assert_eq!(run(world.identity()).await, Some(AuditStop::OtherHistory));
    assert_eq!(world.identity().projector.reached(), complete, "the lag counts from the last copied change");
    assert_eq!(refused(audit.verify(admin).await), "AuditStopped");
    assert!(
        world.id.store.last_use(UseKind::Stopped).await.expect("a read").is_some(),
        "a restore sees it run"
    );
    let ann = world.new_user("ann").await.id;
    assert_eq!(
        refused(world.give(admin, &ann, "editor", in_project("while-stopped")).await),
        "IdentityUnavailable"
    );
    world
        .give(admin, &ann, "editor", in_project("a"))
        .await
        .expect("no deletion of it is missing from the log");

    // The entries outlast their retention.
    world.test.clock.advance(200 * 24 * 60 * MINUTE_MS);
    let housekeeping = world.test.with_identity(world.id.services.clone()).housekeeping;
    assert_eq!(refused(housekeeping.prune_audit().await), "AuditStopped");

    let resumed = audit.resume(admin).await.expect("permitted");
    assert_eq!(resumed, AuditResumption { was_stopped: true, after: complete, foreign_scopes: 0 });
    assert_eq!(run(world.identity()).await, None);
    assert_eq!(audited_projects(&world).await, ["a", "b", "after-backup", "while-stopped"]);
    assert_eq!(audit.verify(admin).await.expect("the audit runs").first_bad, None);
    assert!(!audit.resume(admin).await.expect("permitted").was_stopped);
    assert_eq!(world.audited("audit.resume").await.len(), 1);

    assert_eq!(
        run(&copy.identity).await,
        Some(AuditStop::OtherHistory),
        "the copy cannot take the log again"
    );
}

#[tokio::test]
async fn roles_outlast_a_resume_after_the_chain_was_pruned_in_silence() {
    // As in 0.4.0, the node grants a role and prunes its chain before it notices the stop.
    let (world, _copy) = after_a_practice_restore().await;
    create(&world.test, "while-stopped").await;
    let (ann, _) = world.member("ann", "editor", in_project("while-stopped")).await;
    world.test.clock.advance(200 * 24 * 60 * MINUTE_MS);
    assert!(world.test.application.housekeeping.prune_audit().await.expect("pruned") > 0);

    world.identity().audit.resume(&world.test.admin).await.expect("permitted");
    assert_eq!(run(world.identity()).await, None);
    assert_eq!(world.audited("audit.gap").await.len(), 1);
    assert_eq!(world.id.ports.roles.grants(&ann.id, GrantHorizon::Now).await.expect("a read").len(), 1);
}

#[tokio::test]
async fn every_project_has_an_alert_while_the_audit_has_stopped() {
    let (world, _copy) = after_a_practice_restore().await;
    let mut job = world.test.with_identity(world.id.services.clone()).warnings.job();
    let mut uptime = Duration::ZERO;
    let mut alerts = async || {
        run(world.identity()).await;
        for _ in 0..5 {
            uptime += job.plan().interval;
            let time = JobTime { now: world.now(), uptime, rested: Duration::ZERO, term: Some(1) };
            job.run(time, &JobBoard::default().add("warnings")).await.expect("the job succeeds");
        }
        let state = world.test.node.state();
        let of_project = |name| {
            state.alerts(&project(name)).map(|alert| (alert.cause.kind, alert.state)).collect::<Vec<_>>()
        };
        ["a", "b"].map(of_project).concat()
    };

    assert_eq!(alerts().await, [(AlertKind::AuditStopped, AlertState::Open); 2]);
    world.identity().audit.resume(&world.test.admin).await.expect("permitted");
    assert_eq!(alerts().await, [(AlertKind::AuditStopped, AlertState::Resolved); 2]);
}

#[tokio::test]
async fn a_new_cluster_does_not_continue_the_log_of_an_unrelated_one() {
    let world = World::new().await;
    let (ann, _) = world.member("ann", "editor", in_project("a")).await;
    assert_eq!(run(world.identity()).await, None);
    let position = world.id.store.projected().await.expect("a read").revision;

    let other = SecondCluster::unrelated(&world, EPOCH_MS + MINUTE_MS);
    assert_eq!(run(&other.identity).await, Some(AuditStop::OtherHistory));
    let mut expected = audited_projects(&world).await;
    for number in 0..=position.0 {
        expected.push(format!("p{number}"));
        create(&other.test, &format!("p{number}")).await;
    }
    assert_eq!(
        run(&other.identity).await,
        Some(AuditStop::OtherHistory),
        "its revisions have passed the log's"
    );

    let resumed = other.identity.audit.resume(&other.test.admin).await.expect("permitted");
    assert_eq!(resumed, AuditResumption { was_stopped: true, after: Revision(0), foreign_scopes: 1 });
    assert_eq!(run(&other.identity).await, None);
    assert_eq!(audited_projects(&world).await, expected);
    assert!(world.id.ports.roles.grants(&ann.id, GrantHorizon::Now).await.expect("a read").is_empty());
}

#[tokio::test]
async fn a_restore_copies_the_changes_of_its_backup_that_a_stopped_audit_lacks() {
    let (world, _copy) = after_a_practice_restore().await;
    create(&world.test, "while-stopped").await;
    let backup = world.test.node.state();

    let lost = find_lost_changes(&backup, backup.revision(), &*world.id.store).await.expect("a read");
    let since = Timestamp(EPOCH_MS + MINUTE_MS);
    assert_eq!(lost.warnings, [LostChangeWarning::OtherCluster { cluster: "copy".to_owned(), since }]);

    let successor = SecondCluster::restored(&world, &backup, EPOCH_MS + 5 * MINUTE_MS);
    assert_eq!(run(&successor.identity).await, None);
    assert_eq!(audited_projects(&world).await, ["a", "b", "after-backup", "while-stopped"]);
}

#[tokio::test]
async fn a_node_without_a_leader_does_not_hold_the_database() {
    let world = World::new().await;
    world.test.node.set_stale_for_ms(60_000);
    assert_eq!(run(world.identity()).await, None);
    assert_eq!(world.id.store.last_use(UseKind::Audited).await.expect("a read"), None);
}
