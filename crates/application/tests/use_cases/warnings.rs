//! The leader's warnings about quotas, old secret values and expiring API keys.

use crate::world::{World, config, content, context, project, put_request};
use AlertState::{Acknowledged, Open, Resolved};
use application::identity::IdentityRules;
use application::jobs::{Job, JobBoard, JobTime};
use application::ports::{Clock, Freshness};
use application::testing::EPOCH_MS;
use application::testing::identity::identity;
use application::{CreateApiKey, Error, RequestContext};
use domain::{
    Actor, AlertState, BindingChange, KeyLabel, KeyRef, Permission, Precondition, Quotas, Retention,
    SecretForm, SecretPlace, Timestamp,
};
use std::time::Duration;

const DAY_MS: i64 = 86_400_000;

struct WarningLeader<'a> {
    world: &'a World,
    job: Box<dyn Job>,
    uptime: Duration,
}

impl<'a> WarningLeader<'a> {
    fn new(world: &'a World) -> Self {
        Self { world, job: world.test.application.warnings.job(), uptime: Duration::ZERO }
    }

    async fn run(&mut self) {
        self.uptime += self.job.plan().interval;
        let time = JobTime {
            now: self.world.test.clock.now(),
            uptime: self.uptime,
            rested: Duration::ZERO,
            term: Some(1),
        };
        self.job.run(time, &JobBoard::default().add("warnings")).await.expect("the job succeeds");
    }

    /// The states of all alerts after these days. Further runs must commit nothing.
    async fn after(&mut self, days: i64) -> Vec<AlertState> {
        let test = &self.world.test;
        test.clock.advance(days * DAY_MS);
        let mut proposals = Vec::new();
        for _ in 0..10 {
            self.run().await;
            proposals.push(test.node.proposals());
        }
        assert_eq!(proposals[4], proposals[9]);
        test.node.state().alerts(&project("p")).map(|alert| alert.state).collect()
    }
}

async fn set_password(world: &World, password: &str, port: u16) {
    let mut request = put_request("db", "0", BindingChange::Keep, Precondition::Any);
    let place = SecretPlace { pointer: "/password".to_owned(), form: SecretForm::Open };
    request.content =
        content(&format!(r#"{{"password":"{password}","port":{port}}}"#)).with_secrets(vec![place]);
    world.test.application.configs.put(&world.test.admin, request).await.expect("sealed");
}

async fn set_max_age(world: &World, days: Option<i64>) -> Result<(), Error> {
    let warnings = &world.test.application.warnings;
    warnings
        .set_secret_policy(&world.test.admin, project("p"), days.map(|days| days * DAY_MS))
        .await
        .map(drop)
}

async fn overdue(world: &World, ctx: &RequestContext) -> Vec<i64> {
    let policy = world.test.application.warnings.secret_policy(ctx, &project("p"), Freshness::STALE).await;
    policy.expect("permitted").item.overdue.iter().map(|overdue| overdue.written_at.0).collect()
}

async fn expiring_key(world: &World, days: i64) -> KeyRef {
    let request = CreateApiKey {
        project: project("p"),
        name: KeyLabel::parse("key").expect("a label"),
        permissions: [Permission::DocumentRead].into(),
        environments: None,
        key_prefixes: None,
        expires_at: Some(Timestamp(EPOCH_MS + days * DAY_MS)),
        networks: None,
    };
    world.test.application.access.create(&world.test.admin, request).await.expect("permitted").item.key.key
}

async fn acknowledge(world: &World, number: u64) {
    let grant = domain::Grant {
        role: domain::RoleName::parse("own").expect("a name"),
        permissions: [Permission::AlertAcknowledge, Permission::EnvironmentRead].into_iter().collect(),
        project: None,
        environments: None,
        key_prefixes: None,
    };
    let rights = domain::UserRights { epoch: domain::Epoch(0), grants: vec![grant], as_of: None };
    let mut user = context(Actor::User(domain::UserId::parse("u-1").expect("an id")));
    user.user_rights = Some(rights.into());
    let id = domain::AlertId { project: project("p"), number };
    world.test.application.alerts.acknowledge(&user, &id).await.expect("permitted");
}

#[tokio::test]
async fn each_quota_has_one_alert_from_80_percent_until_below_75() {
    let world = World::new().await;
    let mut leader = WarningLeader::new(&world);
    let quotas = Quotas { bytes: Some(100), api_keys: Some(0), ..Quotas::default() };
    world.set_bounds(quotas, None).await;
    let fill = async |bytes: usize| world.put("k", &format!("{:?}", "x".repeat(bytes - 2))).await;
    for bytes in [99, 99, 10, 99, 99, 99, 79] {
        fill(bytes).await;
        leader.run().await;
    }
    assert_eq!(leader.after(0).await, [], "peaks of less than a minute");
    for bytes in [80, 75, 100] {
        fill(bytes).await;
        assert_eq!(WarningLeader::new(&world).after(0).await, [Open]);
    }
    world.set_bounds(Quotas { documents: Some(1), ..quotas }, None).await;
    assert_eq!(leader.after(0).await, [Open, Open]);
    fill(74).await;
    assert_eq!(leader.after(0).await, [Resolved, Open]);
}

#[tokio::test]
async fn a_secret_keeps_its_age_through_edits_rollbacks_and_pruning() {
    let world = World::new().await;
    let mut leader = WarningLeader::new(&world);
    for port in 0..20 {
        set_password(&world, "old", port).await;
        world.test.clock.advance(DAY_MS);
    }
    set_max_age(&world, Some(30)).await.expect("permitted");
    assert_eq!(leader.after(9).await, []);
    assert_eq!(leader.after(1).await, [Open]);
    set_password(&world, "new", 1).await;
    assert_eq!(leader.after(0).await, [Resolved]);
    let rollback = application::Rollback {
        id: config("db"),
        to_version: domain::Version(20),
        expected: Precondition::Present,
        secrets: application::RollbackSecrets::Restore,
        message: domain::Message::default(),
    };
    world.test.application.configs.rollback(&world.test.admin, rollback).await.expect("retained");
    assert_eq!(leader.after(0).await, [Resolved, Open]);

    set_password(&world, "old", 2).await;
    world.set_bounds(Quotas::default(), Some(Retention { versions: Some(1), age_ms: None })).await;
    world.test.application.housekeeping.prune().await.expect("pruned");
    assert_eq!(world.test.node.state().oldest_retained(&config("db")).0, 23);
    assert_eq!(WarningLeader::new(&world).after(0).await, [Resolved, Open]);
    assert_eq!(overdue(&world, &world.test.admin).await, [EPOCH_MS]);
    assert!(overdue(&world, &world.key(&[Permission::ProjectRead]).await).await.is_empty());
    world.delete("db").await;
    assert_eq!(leader.after(0).await, [Resolved, Resolved]);
}

#[tokio::test]
async fn an_api_key_in_use_has_an_alert_until_it_expires() {
    let world = World::new().await;
    let id = identity(&world.test, IdentityRules::default());
    let job = world.test.with_identity(id.services.clone()).warnings.job();
    let mut leader = WarningLeader { job, ..WarningLeader::new(&world) };
    expiring_key(&world, 5).await;
    for days in [1, 15, 20, 30] {
        id.services.key_uses.record(&expiring_key(&world, days).await);
    }
    assert_eq!(leader.after(0).await, [], "one key is unused, and one is short-lived");
    assert_eq!(leader.after(1).await, [Open]);
    id.store.set_unavailable(true);
    assert_eq!(leader.after(1).await, [Open]);
    id.store.set_unavailable(false);
    acknowledge(&world, 1).await;
    assert_eq!(leader.after(3).await, [Acknowledged]);
    assert_eq!(leader.after(1).await, [Resolved, Open], "the acknowledgement does not cover the next key");
    assert_eq!(leader.after(14).await, [Resolved, Resolved], "the last key is no longer in use");
}
