//! The audit chain is pruned when its entries are old and copied, and an older database continues after a named gap.

use crate::world::*;
use application::identity::*;
use application::ports::Archive as _;
use application::ports::identity::{ChainPosition, GrantHorizon, Observation, Subject};
use application::testing::identity::identity;
use application::{Error, Housekeeping};
use domain::{Actor, Command, DisplayName, EnvironmentId, EnvironmentName, Outcome, Proposal, Revision};

const HOUR_MS: i64 = 60 * 60 * 1000;
const DAY_MS: i64 = 24 * HOUR_MS;

impl World {
    /// Housekeeping on a node with the identity database.
    fn housekeeping(&self) -> Housekeeping {
        self.test.with_identity(self.id.services.clone()).housekeeping
    }

    /// Housekeeping on a node without one.
    async fn prune_uncopied(&self) -> u64 {
        self.test.application.housekeeping.prune_audit().await.expect("pruned")
    }

    async fn project_all(&self) {
        while self.identity().projector.run().await.expect("runs") {}
    }

    fn commit_as_system(&self, command: Command) -> Revision {
        let outcome = self.test.node.apply(&Proposal {
            command,
            actor: Actor::System,
            request_id: request_id(),
            at: self.now(),
            idempotency: None,
            user_rights: None,
            provenance: domain::Provenance::default(),
        });
        let Outcome::Accepted { revision, .. } = outcome else { panic!("{outcome:?}") };
        revision
    }

    fn add_entry(&self) -> Revision {
        self.commit_as_system(Command::SetReadOnly { on: false })
    }

    fn pruned_up_to(&self) -> Revision {
        self.test.node.state().header().audit_pruned()
    }
}

#[tokio::test]
async fn entries_are_pruned_once_an_hour_after_the_retention() {
    let world = World::empty(rules()).await;
    world.test.clock.advance(HOUR_MS);
    let expired = world.add_entry();
    world.test.clock.advance(1);
    world.add_entry();
    world.test.clock.advance(90 * DAY_MS - 2);
    assert_eq!(world.prune_uncopied().await, 0, "the oldest entry expired less than an hour ago");
    world.test.clock.advance(1);
    assert_eq!((world.prune_uncopied().await, world.pruned_up_to()), (expired.0, expired));
    world.test.clock.advance(HOUR_MS - 1);
    assert_eq!(world.prune_uncopied().await, 0);

    let cluster = &world.test.application.cluster;
    cluster.set_audit_retention(&world.test.admin, None).await.expect("permitted");
    world.test.clock.advance(1000 * DAY_MS);
    assert_eq!(world.prune_uncopied().await, 0, "all entries are retained");
}

#[tokio::test]
async fn a_long_chain_is_pruned_in_several_commands() {
    let world = World::empty(rules()).await;
    let last = (0..10_100).map(|_| world.add_entry()).max().expect("entries");
    world.test.clock.advance(91 * DAY_MS);
    assert_eq!((world.prune_uncopied().await, world.pruned_up_to()), (last.0, last));
    assert_eq!(world.test.node.state().header().audit_entries(), 2);
}

#[tokio::test]
async fn entries_wait_for_the_audit_log() {
    let world = World::new().await;
    world.project_all().await;
    let copied = world.identity().projector.reached();
    let last = world.add_entry();
    world.test.clock.advance(91 * DAY_MS);
    world.id.store.set_unavailable(true);
    assert_eq!(refused(world.housekeeping().prune_audit().await), "IdentityUnavailable");
    world.id.store.set_unavailable(false);
    world.housekeeping().prune_audit().await.expect("pruned");
    assert_eq!(world.pruned_up_to(), copied);
    world.project_all().await;
    world.housekeeping().prune_audit().await.expect("pruned");
    assert_eq!(world.pruned_up_to(), last);
    world.project_all().await;
    let prunings = world.audited("audit.prune").await;
    let anchors: Vec<&str> = prunings.iter().map(|pruning| pruning.record.resource.as_str()).collect();
    assert_eq!(anchors, [last.to_string(), copied.to_string()]);
    assert!(world.audited("audit.gap").await.is_empty());
}

#[tokio::test]
async fn an_altered_chain_is_not_pruned() {
    let world = World::empty(rules()).await;
    let archive = world.test.node.archive();
    let mut entry = archive.audit_entries(Revision(1), 1).expect("reads").remove(0);
    entry.record = entry.record.replace("project.create", "project.update");
    archive.record_audit(entry);
    world.test.clock.advance(91 * DAY_MS);
    let refused = world.test.application.housekeeping.prune_audit().await;
    let Err(Error::Internal(why)) = refused else { panic!("{refused:?}") };
    assert_eq!(why.to_string(), "the audit chain of this node breaks at revision 2");
    assert_eq!(world.pruned_up_to(), Revision(0));
}

#[tokio::test]
async fn an_older_database_continues_after_a_gap_without_the_roles_in_deleted_resources() {
    let world = World::new().await;
    let admin = &world.test.admin;
    let projects = &world.test.application.projects;
    let name = |text: &str| EnvironmentName::parse(text).expect("a name");
    let environment = |text: &str| EnvironmentId { project: project("b"), name: name(text) };
    projects.create(admin, project("c"), DisplayName::default()).await.expect("created");
    for text in ["kept", "gone", "again"] {
        projects.create_environment(admin, environment(text)).await.expect("created");
    }
    let ann = world.new_user("ann").await;
    for scope in ["a", "c"] {
        world.give(admin, &ann.id, "admin", in_project(scope)).await.expect("permitted");
    }
    let limited = PutMember {
        scope: in_project("b"),
        subject: Subject::User(ann.id.clone()),
        role: role("editor"),
        environments: Some(["kept", "gone", "again"].map(name).into()),
        key_prefixes: None,
        kept: KeptLimits::default(),
    };
    world.identity().members.put(admin, limited).await.expect("permitted");
    world.project_all().await;
    let dumped = world.identity().projector.reached();

    // This database sees none of the following changes, as if a dump of this moment were put back later.
    world.commit_as_system(Command::DeleteProject { name: project("c") });
    world.commit_as_system(Command::DeleteProject { name: project("a") });
    projects.create(admin, project("a"), DisplayName::default()).await.expect("created again");
    for text in ["gone", "again"] {
        world.commit_as_system(Command::DeleteEnvironment { id: environment(text) });
    }
    let through = world.commit_as_system(Command::CreateEnvironment { id: environment("again") });
    world.test.clock.advance(91 * DAY_MS);
    world.prune_uncopied().await;

    world.project_all().await;
    let grants = world.id.ports.roles.grants(&ann.id, GrantHorizon::Now).await;
    let left: Vec<_> =
        grants.expect("grants").into_iter().map(|grant| (grant.project, grant.environments)).collect();
    assert_eq!(left, [(Some(project("b")), Some([name("kept")].into()))]);
    let gaps = world.audited("audit.gap").await;
    let named: Vec<&str> = gaps.iter().map(|gap| gap.record.resource.as_str()).collect();
    assert_eq!(named, [format!("{}-{through}", dumped.next())]);
    assert_eq!(world.id.observed.count(Observation::AuditGap { after: dumped, through }), 1);
    assert_eq!(world.audited("audit.prune").await.len(), 1, "the entries after the gap are copied");
    assert_eq!(world.identity().audit.verify(admin).await.expect("permitted").first_bad, None);

    let empty = identity(&world.test, rules());
    while empty.services.projector.run().await.expect("runs") {}
    assert_eq!(empty.store.audited()[0].record.resource, format!("1-{through}"));
    assert_eq!(empty.services.projector.reached(), world.test.node.state().revision());
}

#[tokio::test]
async fn pruning_of_the_audit_log_continues_while_it_is_behind() {
    let world = World::new().await;
    world.project_all().await;
    world.test.clock.advance(91 * DAY_MS);
    // A pruning that reaches its time limit leaves a new anchor and expired records.
    let end = world.id.ports.audit.chain(1, 1).await.expect("the chain").end;
    world.commit_as_system(Command::AnchorAudit { cut: ChainPosition::default(), end });
    assert_eq!(world.identity().pruner.prune().await.expect("prunes").records, end.number);
}

#[tokio::test]
async fn a_record_without_a_time_is_as_old_as_the_next() {
    let dated = World::new().await.id.store.audited()[0].record.clone();
    let mut undated = dated.clone();
    undated.at = domain::Timestamp(0);
    let world = World::empty(rules()).await;
    world.id.ports.audit.append(&[undated.clone(), undated, dated]).await.expect("written");
    let prune = async || world.identity().pruner.prune().await.expect("pruned").records;
    assert_eq!(prune().await, 0);
    let anchored = world.test.node.state().header().revision;
    assert_eq!(prune().await, 0);
    assert_eq!(world.test.node.state().header().revision, anchored, "the next anchor is not due yet");
    world.test.clock.advance(91 * DAY_MS);
    assert_eq!(prune().await, 3);
}

#[tokio::test]
async fn an_entry_without_a_time_is_as_old_as_the_next() {
    let test =
        application::testing::application_at(0, std::sync::Arc::new(application::testing::FakeSchemas));
    let prune = async || test.application.housekeeping.prune_audit().await.expect("pruned");
    test.clock.advance(1000 * DAY_MS);
    test.application
        .projects
        .create(&test.admin, project("a"), DisplayName::default())
        .await
        .expect("a project");
    assert_eq!(prune().await, 0);
    test.clock.advance(91 * DAY_MS);
    assert_eq!(prune().await, 2);
}
