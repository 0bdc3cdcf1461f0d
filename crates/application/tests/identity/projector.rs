//! The projector records each change of the replicated state in the audit log, exactly once.

use crate::world::*;
use application::identity::IdentityHost;
use application::jobs::{JobBoard, JobError, JobTime};
use application::ports::identity::AuditRecord;
use domain::{Command, DisplayName, ProjectUpdate, Proposal, Revision};
use std::time::Duration;

/// The records projected from the replicated state, by revision and index.
fn projected(world: &World) -> Vec<AuditRecord> {
    let all = world.id.store.audited().into_iter();
    all.filter(|stored| stored.record.revision.is_some()).collect()
}

/// Makes `count` changes without the use cases.
fn change(world: &World, count: usize) {
    for n in 0..count {
        let command = Command::ChangeProject(ProjectUpdate {
            name: project("a"),
            display_name: Some(DisplayName::parse(&format!("number {n}")).expect("a name")),
            quotas: None,
            retention: None,
            kept: domain::KeptFields::NONE,
        });
        commit(world, command);
    }
}

fn commit(world: &World, command: Command) {
    let outcome = world.test.node.apply(&Proposal {
        command,
        actor: world.test.admin.actor.clone(),
        request_id: request_id(),
        at: world.now(),
        idempotency: None,
        user_rights: None,
        provenance: domain::Provenance::default(),
    });
    assert!(matches!(outcome, domain::Outcome::Accepted { .. }), "{outcome:?}");
}

#[tokio::test]
async fn every_change_is_copied_once() {
    let world = World::new().await;
    change(&world, 4100);
    let revision = world.test.node.state().revision();
    let projector = &world.identity().projector;
    projector.read_progress().await.expect("readable");
    assert_eq!(projector.reached(), Revision(0));
    let mut batches = 1;
    while projector.run().await.expect("runs") {
        batches += 1;
    }
    assert_eq!(batches, 3);
    assert_eq!(projector.reached(), revision);
    assert!(!projector.run().await.expect("nothing to do"));
    let records = projected(&world);
    let mut places: Vec<_> = records.iter().filter_map(|stored| stored.record.revision).collect();
    places.dedup();
    assert_eq!(places.len(), records.len());
    assert!(places.is_sorted());
    assert_eq!(places.last().map(|place| place.0), Some(revision));
    let last = &records.last().expect("a record").record;
    assert_eq!((&*last.action, last.project.as_deref()), ("project.update", Some("a")));
    assert_eq!((&*last.actor, last.request_id.as_str()), ("api-key:ak-admin", "req-test"));
    assert_eq!(last.detail, "{\"display_name\":\"number 4099\"}");
    assert_eq!(world.identity().audit.verify(&world.test.admin).await.expect("permitted").first_bad, None);
}

struct UsableHost;

#[async_trait::async_trait]
impl IdentityHost for UsableHost {
    async fn is_usable(&mut self) -> bool {
        true
    }

    fn store_anchor(&self, _: &domain::AuditAnchor) -> Result<(), JobError> {
        Ok(())
    }
}

#[tokio::test]
async fn a_follower_copies_changes_only_while_the_leader_does_not() {
    let world = World::new().await;
    let mut job = world.identity().job(Box::new(UsableHost));
    let handle = JobBoard::default().add("identity");
    let time = JobTime { now: world.now(), uptime: Duration::ZERO, rested: Duration::ZERO, term: None };
    // A follower does the leader's work in every fifth run.
    let mut changes_copied_in_a_turn = async || {
        let before = projected(&world).len();
        for _ in 0..5 {
            job.run(time, &handle).await.expect("runs");
        }
        projected(&world).len() - before
    };
    changes_copied_in_a_turn().await;

    change(&world, 1);
    world.identity().projector.run().await.expect("the leader copies");
    change(&world, 2);
    assert_eq!(changes_copied_in_a_turn().await, 0, "the log has moved");
    assert_eq!(changes_copied_in_a_turn().await, 2, "the log has not moved for a turn");
    change(&world, 3);
    assert_eq!(changes_copied_in_a_turn().await, 3, "only this node has moved it");
}

#[tokio::test]
async fn records_contain_the_origin_of_the_request() {
    let world = World::new().await;
    let trace_id = "0af7651916cd43dd8448eb211c80319c".to_owned();
    let origin = application::Origin {
        address: "2001:db8::7".into(),
        user_agent: "curl".into(),
        trace_id: trace_id.into(),
        message: Some(domain::Message::parse("for the shop").expect("text")),
        is_management: false,
    };
    let ctx = application::RequestContext { origin, ..world.test.admin.clone() };
    let projects = &world.test.application.projects;
    projects.create(&ctx, project("c"), DisplayName::default()).await.expect("permitted");
    projects.create(&world.test.admin, project("d"), DisplayName::default()).await.expect("permitted");
    while world.identity().projector.run().await.expect("runs") {}
    let records = projected(&world);
    let whence = |name: &str| {
        let of_project = records.iter().map(|stored| &stored.record).find(|stored| stored.resource == name);
        of_project.map(|record| (record.address.as_str(), record.trace_id.as_str())).expect("exists")
    };
    assert_eq!(whence("c"), ("2001:db8::7", &*ctx.origin.trace_id));
    assert_eq!(whence("d"), ("", ""));
    let detail = |name: &str| {
        let of_project = records.iter().map(|stored| &stored.record).find(|stored| stored.resource == name);
        of_project.map(|record| record.detail.clone()).expect("exists")
    };
    assert!(detail("c").contains(r#""message":"for the shop""#), "{}", detail("c"));
    assert!(!detail("d").contains("message"), "{}", detail("d"));
}

#[tokio::test]
async fn records_of_each_kind_of_change_name_their_project() {
    let world = World::new().await;
    let app = &world.test.application;
    let key = application::CreateApiKey {
        project: project("a"),
        name: label("key"),
        permissions: [domain::Permission::DocumentRead].into(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    };
    app.access.create(&world.test.admin, key).await.expect("a key");
    let environment = domain::EnvironmentName::parse("dev").expect("a name");
    let id = domain::EnvironmentId { project: project("b"), name: environment };
    app.projects.create_environment(&world.test.admin, id).await.expect("an environment");
    commit(&world, Command::HoldLayers { project: project("b"), hold: true });
    world.identity().projector.run().await.expect("runs");
    let records = projected(&world);
    let projects = |action: &str| {
        let found = records.iter().filter(|stored| &*stored.record.action == action);
        found.map(|stored| stored.record.project.as_deref().unwrap_or("none")).collect::<Vec<_>>()
    };
    assert_eq!(projects("cluster.name"), ["none"]);
    assert_eq!(projects("api_key.create"), ["none", "a"], "the first change concerns the platform");
    assert_eq!(projects("project.create"), ["a", "b"]);
    assert_eq!(projects("layers.hold"), ["b"]);
    assert_eq!(projects("environment.create"), ["a", "b", "b"]);
}

#[tokio::test]
async fn concurrent_projectors_copy_each_change_once() {
    let world = std::sync::Arc::new(World::new().await);
    change(&world, 4200);
    let mut tasks = tokio::task::JoinSet::new();
    for _ in 0..8 {
        let world = world.clone();
        tasks.spawn(async move { while world.identity().projector.run().await.expect("runs") {} });
    }
    tasks.join_all().await;
    while world.identity().projector.run().await.expect("runs") {}
    let mut places: Vec<_> = projected(&world).iter().filter_map(|stored| stored.record.revision).collect();
    let count = places.len();
    places.dedup();
    assert_eq!(places.len(), count);
    assert_eq!(places.last().map(|place| place.0), Some(world.test.node.state().revision()));
}

#[tokio::test]
async fn after_an_outage_or_data_loss_all_changes_are_copied_again() {
    let world = World::new().await;
    change(&world, 10);
    world.id.store.set_unavailable(true);
    assert_eq!(refused(world.identity().projector.run().await), "IdentityUnavailable");
    change(&world, 10);
    world.id.store.set_unavailable(false);
    world.identity().projector.run().await.expect("runs");
    let first = projected(&world);
    assert_eq!(
        first.last().and_then(|stored| stored.record.revision).map(|place| place.0),
        Some(revision(&world))
    );

    let anew = application::testing::identity::identity(&world.test, rules());
    anew.services.projector.run().await.expect("runs");
    let again: Vec<_> = anew.store.audited().into_iter().map(|stored| stored.record).collect();
    assert_eq!(again, first.into_iter().map(|stored| stored.record).collect::<Vec<_>>());
}

fn revision(world: &World) -> Revision {
    world.test.node.state().revision()
}
