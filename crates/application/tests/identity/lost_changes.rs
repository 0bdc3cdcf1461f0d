//! A restore repeats the revocations that the audit log knows, and says what the log cannot know.

use crate::world::*;
use application::identity::*;
use application::ports::identity::{AuditLog as _, AuditOutcome, NewAuditRecord};
use domain::{
    Actor, ApiKeyId, ClusterId, Command, Digest, EnrolmentCommand, EnrolmentTerms, InstanceName, JoinTerms,
    KeyRef, KeyRotation, Labels, LostRevocations, Message, NewApiKey, Outcome, Permission, Proposal,
    Provenance, Reason, Restore, SeedChange, SeedCommand, State, SuspensionChange, Timestamp, TrustTerms,
    WebhookCommand, WebhookFormat, WebhookId, WebhookSecret, WebhookSettings, WrappedSeed,
};
use std::collections::{BTreeMap, BTreeSet};

fn hash(secret: &str) -> Digest {
    Digest::of(&[secret.as_bytes()])
}

fn key(owner: Option<&str>, id: &str) -> KeyRef {
    KeyRef { project: owner.map(project), id: ApiKeyId::parse(id).expect("an id") }
}

/// A key whose secret is its id.
fn new_key(id: &str) -> NewApiKey {
    NewApiKey {
        id: key(None, id).id,
        name: label(id),
        hash: hash(id),
        prefix: String::new(),
        permissions: [Permission::DocumentRead].into(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    }
}

#[track_caller]
fn run_as(world: &World, actor: Actor, command: Command) {
    let outcome = world.test.node.apply(&Proposal {
        command,
        actor,
        request_id: request_id(),
        at: world.now(),
        idempotency: None,
        user_rights: None,
        provenance: Provenance::default(),
    });
    assert!(matches!(outcome, Outcome::Accepted { .. }), "{outcome:?}");
}

#[track_caller]
fn run(world: &World, command: Command) {
    run_as(world, Actor::System, command);
}

fn create_key(world: &World, owner: Option<&str>, id: &str) -> KeyRef {
    run(world, Command::CreateApiKey { project: owner.map(project), key: new_key(id) });
    key(owner, id)
}

fn rotate(world: &World, key: &KeyRef, secret: &str) {
    let rotation =
        KeyRotation { key: key.clone(), hash: hash(secret), prefix: String::new(), overlap_ms: 60_000 };
    run(world, Command::RotateApiKey(rotation));
}

fn suspend(world: &World, name: &str, reason: Option<&str>) {
    let reason = reason.map(|text| Reason::parse(text).expect("a reason"));
    run(world, Command::Suspension(SuspensionChange { project: project(name), reason }));
}

async fn fill_log(world: &World) {
    while world.identity().projector.run().await.expect("the database is available") {}
}

async fn lost(world: &World, backup: &State) -> LostChangeReport {
    fill_log(world).await;
    find_lost_changes(backup, backup.revision(), &*world.id.store).await.expect("the database is available")
}

async fn is_replaced(world: &World, backup: &State, secret: &str) -> bool {
    fill_log(world).await;
    is_replaced_secret(backup, &hash(secret), &*world.id.store).await.expect("the database is available")
}

/// Restores the backup with the administrator key `fresh`.
async fn restore(world: &World, backup: &State) -> State {
    let steps = lost(world, backup).await.steps.into_iter().map(|step| step.revocation).collect();
    let restore = Restore {
        cluster_id: ClusterId::parse("restored").expect("an id"),
        admin_key: new_key("fresh"),
        // Each restore comes after all earlier changes.
        at: Timestamp(world.test.node.state().header().time.expect("a time").0 + 1000),
        request_id: request_id(),
        invalid: Vec::new(),
        revocations: LostRevocations { steps, message: Message::parse("repeated").ok() },
    };
    world.test.node.restore(backup.clone(), &restore);
    world.test.node.state()
}

#[tokio::test]
async fn no_secret_of_a_revoked_or_rotated_key_survives_the_first_or_the_second_restore() {
    let world = World::new().await;
    let revoked = create_key(&world, Some("a"), "revoked");
    let rotated = create_key(&world, None, "first");
    let kept = create_key(&world, Some("a"), "kept");
    create_key(&world, Some("b"), "of-deleted");
    rotate(&world, &rotated, "second");
    rotate(&world, &kept, "kept-2");
    let backup = world.test.node.state();
    run(&world, Command::RevokeApiKey { key: revoked });
    rotate(&world, &rotated, "third");
    run(&world, Command::DeleteProject { name: project("b") });
    create_key(&world, Some("a"), "later");
    let valid = |state: &State| {
        let mut secrets =
            vec!["revoked", "first", "second", "third", "of-deleted", "later", "kept-2", "fresh"];
        secrets.retain(|secret| state.api_key_by_hash(&hash(secret)).is_some());
        secrets
    };

    assert_eq!(valid(&restore(&world, &backup).await), ["kept-2", "fresh"]);
    fill_log(&world).await;
    let records = world.audited("api_key.revoke").await;
    assert_eq!(records.iter().filter(|stored| stored.record.detail.contains("repeated")).count(), 3);

    run(&world, Command::RevokeApiKey { key: kept });
    assert_eq!(valid(&restore(&world, &backup).await), ["fresh"]);
}

#[tokio::test]
async fn a_replaced_administrator_key_is_recognised_even_if_the_backup_never_had_it() {
    let world = World::new().await;
    let admin = create_key(&world, None, "first");
    let backup = world.test.node.state();
    assert!(!is_replaced(&world, &backup, "first").await);
    rotate(&world, &admin, "second");
    rotate(&world, &admin, "fresh");
    assert!(is_replaced(&world, &backup, "first").await);
    assert!(is_replaced(&world, &backup, "second").await);

    let restored = restore(&world, &backup).await;
    assert!(!is_replaced(&world, &backup, "fresh").await, "the restore gave this secret to a new key");
    rotate(&world, &restored.api_key_by_hash(&hash("fresh")).expect("added").key, "last");
    assert!(is_replaced(&world, &backup, "fresh").await);
}

#[tokio::test]
async fn hosts_join_tokens_and_trust_rules_stay_removed() {
    let world = World::new().await;
    let a = project("a");
    let host = |name: &str| InstanceName::parse(name).expect("a name");
    let join = EnrolmentTerms::Join(JoinTerms::new(3, Timestamp(i64::MAX)));
    let trust = EnrolmentTerms::Trust(TrustTerms {
        issuer: "issuer".to_owned(),
        audience: "guardian".to_owned(),
        claims: BTreeMap::new(),
        keys: None,
    });
    for (id, terms) in [("token", join), ("rule", trust)] {
        let key = Box::new(new_key(id));
        let create = EnrolmentCommand::Create {
            project: a.clone(),
            key,
            labels: Labels::new(),
            terms: Box::new(terms),
        };
        run(&world, Command::Enrolment(create));
    }
    let token = key(Some("a"), "token");
    let enrol = |name: &str| {
        let command =
            EnrolmentCommand::Enrol { project: a.clone(), name: host(name), public_key: name.to_owned() };
        run_as(&world, Actor::ApiKey(token.clone()), Command::Enrolment(command));
    };
    enrol("stolen");
    enrol("kept");
    let backup = world.test.node.state();

    run(
        &world,
        Command::Enrolment(EnrolmentCommand::Deregister { project: a.clone(), name: host("stolen") }),
    );
    enrol("stolen");
    for command in [
        EnrolmentCommand::DeleteJoinToken { project: a.clone(), id: token.id.clone(), deregister: false },
        EnrolmentCommand::DeleteTrustRule { project: a.clone(), name: "rule".to_owned() },
    ] {
        run(&world, Command::Enrolment(command));
    }
    assert_eq!(lost(&world, &backup).await.steps.len(), 3);
    let restored = restore(&world, &backup).await;
    assert_eq!(
        restored.enrolled_in(&a).map(|enrolled| enrolled.id.name.as_str()).collect::<Vec<_>>(),
        ["kept"]
    );
    assert!(restored.trust_rule(&a, "rule").is_none());
}

#[tokio::test]
async fn a_lasting_suspension_is_repeated_and_none_is_lifted() {
    let world = World::new().await;
    let before = world.test.node.state();
    suspend(&world, "b", Some("unpaid"));
    let during = world.test.node.state();
    suspend(&world, "b", None);
    suspend(&world, "a", Some("leak"));

    let restored = restore(&world, &during).await;
    assert!(restored.is_suspended(&project("a")) && restored.is_suspended(&project("b")));
    let restored = restore(&world, &before).await;
    assert!(restored.is_suspended(&project("a")) && !restored.is_suspended(&project("b")));
}

#[tokio::test]
async fn deleted_and_rotated_webhooks_are_deleted_and_a_changed_one_is_named() {
    let world = World::new().await;
    let id = |number| WebhookId { project: project("a"), number };
    let secret = |text: &str| WebhookSecret::new(text.to_owned());
    for _ in 1..=4 {
        let settings = WebhookSettings {
            url: "receiver".to_owned(),
            events: BTreeSet::new(),
            environments: BTreeSet::new(),
            format: WebhookFormat::Standard,
        };
        run(
            &world,
            Command::Webhook(WebhookCommand::Create {
                project: project("a"),
                settings,
                secret: secret("old"),
            }),
        );
    }
    let backup = world.test.node.state();
    for command in [
        WebhookCommand::Update { id: id(1), settings: None, enabled: Some(false) },
        WebhookCommand::Delete { id: id(1) },
        WebhookCommand::Rotate { id: id(2), secret: secret("new"), overlap_ms: 0 },
        WebhookCommand::Update { id: id(3), settings: None, enabled: Some(false) },
    ] {
        run(&world, Command::Webhook(command));
    }

    assert_eq!(lost(&world, &backup).await.warnings, [LostChangeWarning::Webhook(id(3))]);
    let restored = restore(&world, &backup).await;
    assert_eq!(restored.all_webhooks().map(|webhook| webhook.id.number).collect::<Vec<_>>(), [3, 4]);
    assert!(restored.all_webhooks().all(|webhook| webhook.disabled.is_some()));
}

#[tokio::test]
async fn a_replaced_root_key_is_named() {
    let world = World::new().await;
    let seed = |root_key: &str| WrappedSeed { root_key: root_key.to_owned(), ..WrappedSeed::default() };
    run(&world, Command::Seed(SeedCommand::Create { project: project("a"), seed: seed("old") }));
    let backup = world.test.node.state();
    let change = SeedChange { project: project("a"), expected: seed("old"), seed: seed("new") };
    run(&world, Command::Seed(SeedCommand::Rewrap(change)));
    assert_eq!(lost(&world, &backup).await.warnings, [LostChangeWarning::RootKey { name: "old".to_owned() }]);
}

#[tokio::test]
async fn all_pages_are_read_and_only_accepted_changes_count() {
    let world = World::new().await;
    let revoked = create_key(&world, Some("a"), "revoked");
    let kept = create_key(&world, Some("a"), "kept");
    let backup = world.test.node.state();
    run(&world, Command::RevokeApiKey { key: revoked });
    fill_log(&world).await;
    let record = world.audited("api_key.revoke").await.remove(0).record;
    let about = |resource: &str| NewAuditRecord { resource: resource.to_owned(), ..record.clone() };
    let mut later = vec![about("a/unknown"); 501];
    later.push(NewAuditRecord { outcome: AuditOutcome::Denied, revision: None, ..about(&kept.to_string()) });
    later.push(about("not a key"));
    world.id.store.append(&later).await.expect("appended");

    let found = lost(&world, &backup).await;
    assert_eq!(found.steps.len(), 1);
    assert!(matches!(found.warnings[..], [LostChangeWarning::Unreadable { .. }]), "{found:?}");
}

#[tokio::test]
async fn a_pruned_log_and_a_gap_give_warnings() {
    let world = World::new().await;
    let backup = world.test.node.state();
    suspend(&world, "a", Some("leak"));
    let found = lost(&world, &backup).await;
    assert_eq!(found.known_through, world.test.node.state().revision());
    assert!(found.warnings.is_empty());

    let log = &world.id.store;
    let record = world.audited("project.suspend").await.remove(0).record;
    log.prune(log.chain(1, 1).await.expect("read").end).await.expect("pruned");
    let gap = |resource: &str| NewAuditRecord {
        action: AuditAction::AuditGap.into(),
        resource: resource.to_owned(),
        revision: None,
        ..record.clone()
    };
    log.append(&[gap("1-2"), gap("3-99")]).await.expect("appended");
    let expected = [
        LostChangeWarning::Pruned { until: Some(record.at) },
        LostChangeWarning::Gap { revisions: "3-99".to_owned() },
    ];
    assert_eq!(lost(&world, &backup).await.warnings, expected);
}

#[tokio::test]
async fn a_lasting_lock_is_repeated_even_in_a_backup_from_before_locks() {
    let world = World::new().await;
    let ann = world.new_user("ann").await.id;
    let bob = world.new_user("bob").await.id;
    let backup = world.test.node.state();
    for (user, on) in [(&ann, true), (&bob, true), (&bob, false)] {
        run(&world, Command::SetUserLock { user: user.clone(), on });
    }

    let mut older = backup.clone();
    older.insert(domain::Row::Header(domain::Header { active_version: 4, ..backup.header().clone() }));
    for backup in [backup, older] {
        let restored = restore(&world, &backup).await;
        assert!(restored.has_user_lock(&ann) && !restored.has_user_lock(&bob));
    }
}

#[tokio::test]
async fn a_key_that_regains_a_deleted_environment_is_named() {
    let world = World::new().await;
    let name = domain::EnvironmentName::parse("staging").expect("a name");
    let id = domain::EnvironmentId { project: project("a"), name: name.clone() };
    run(&world, Command::CreateEnvironment { id: id.clone() });
    let limited = NewApiKey { environments: Some([name].into()), ..new_key("limited") };
    run(&world, Command::CreateApiKey { project: Some(project("a")), key: limited });
    let backup = world.test.node.state();
    run(&world, Command::DeleteEnvironment { id });
    assert_eq!(
        lost(&world, &backup).await.warnings,
        [LostChangeWarning::NarrowedKey(key(Some("a"), "limited"))]
    );
}
