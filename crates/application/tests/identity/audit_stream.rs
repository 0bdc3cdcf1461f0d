//! Forward reads of the audit, and the security webhook.

use crate::world::*;
use application::identity::StreamStart;
use application::jobs::{Job, JobBoard, JobTime, Leadership};
use application::ports::identity::{AuditOutcome, AuditQuery, ChainPosition, StreamCursor};
use application::testing::FakeEndpoints;
use application::{SecurityEndpoint, SecurityWebhook};
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;

pub const URL: &str = "siem.example";

async fn end(world: &World) -> ChainPosition {
    world.id.ports.audit.chain(0, 0).await.expect("the chain").end
}

#[tokio::test]
async fn a_forward_read_finds_what_a_search_finds() {
    let world = World::new().await;
    let (ann, ctx) = world.member("ann", "admin", in_project("a")).await;
    let mut noise = world.audited("auth.login").await.remove(0).record;
    noise.outcome = AuditOutcome::Denied;
    world.id.ports.audit.append(&vec![noise; 2100]).await.expect("written");
    world.test.clock.advance(1000);
    world.member("bob", "admin", in_project("b")).await;
    let audit = &world.identity().audit;
    let all = AuditQuery::default;
    for query in [
        all(),
        AuditQuery { project: Some("b".to_owned()), ..all() },
        AuditQuery { actor: Some(format!("user:{}", ann.id)), ..all() },
        AuditQuery { action: Some("role.*".to_owned()), ..all() },
        AuditQuery { resource: Some(ann.id.to_string()), ..all() },
        AuditQuery { outcome: Some(AuditOutcome::Success), ..all() },
        AuditQuery { from: Some(world.now()), ..all() },
        AuditQuery { until: Some(world.now()), ..all() },
    ] {
        let mut found = Vec::new();
        let mut next = Some(StreamStart::Oldest);
        while let Some(start) = next {
            let batch = audit.events(&world.test.admin, query.clone(), start).await.expect("a batch");
            next = batch.has_more.then_some(StreamStart::After(batch.cursor));
            found.extend(batch.records);
        }
        let searched = audit.search(&world.test.admin, query.clone(), None, 5000).await.expect("a page");
        assert!(!found.is_empty() && found.iter().rev().eq(&searched.items), "{query:?}");
    }
    assert_eq!(refused(audit.events(&ctx, all(), StreamStart::Oldest).await), "Forbidden");
}

#[tokio::test]
async fn a_cursor_that_would_skip_records_is_refused() {
    let world = World::new().await;
    let early = end(&world).await;
    world.new_user("ann").await;
    let pruned = end(&world).await;
    world.signed("ann").await;
    world.id.ports.audit.prune(pruned).await.expect("pruned");
    let read = |at| {
        world.identity().audit.events(
            &world.test.admin,
            AuditQuery::default(),
            StreamStart::After(StreamCursor(at)),
        )
    };
    assert_eq!(read(pruned).await.expect("nothing is lost").records[0].number, pruned.number + 1);
    assert_eq!(refused(read(early).await), "AuditCursorPruned");
    // After a restore, the number is not used yet, or belongs to another record.
    for number in [u64::MAX, pruned.number, pruned.number + 1] {
        assert_eq!(refused(read(ChainPosition { number, ..early }).await), "AuditCursorUnknown");
    }
}

struct FirstTerm;

impl Leadership for FirstTerm {
    fn term(&self) -> Option<u64> {
        Some(1)
    }
}

pub fn job(world: &World, endpoints: &Arc<FakeEndpoints>) -> Box<dyn Job> {
    let webhook = SecurityWebhook {
        endpoint: SecurityEndpoint { url: URL.to_owned(), secrets: Vec::new() },
        audit: world.identity().audit.clone(),
        cursors: endpoints.clone(),
        ports: endpoints.ports(),
        clock: world.test.clock.clone(),
        leadership: Arc::new(FirstTerm),
    };
    webhook.job()
}

/// Runs a new job once, as a new leader does. Returns the seconds until its next run.
async fn deliver(world: &World, endpoints: &Arc<FakeEndpoints>) -> u64 {
    run(world, job(world, endpoints).as_mut()).await
}

pub async fn run(world: &World, job: &mut dyn Job) -> u64 {
    let time = JobTime { now: world.now(), uptime: Duration::ZERO, rested: Duration::ZERO, term: Some(1) };
    let result = job.run(time, &JobBoard::default().add("security-webhook")).await;
    let pause = job.due(time).await.expect("a next run");
    assert_eq!(result.is_ok(), pause.is_zero());
    pause.as_secs()
}

#[tokio::test]
async fn the_webhook_waits_for_its_endpoint_and_names_a_gap() {
    let world = World::new().await;
    let endpoints = Arc::new(FakeEndpoints::default());
    world.member("earlier", "admin", in_project("a")).await;
    deliver(&world, &endpoints).await;
    world.member("ann", "admin", in_project("a")).await;
    endpoints.respond(URL, 503);
    assert_eq!(deliver(&world, &endpoints).await, 1);
    endpoints.ask_for_pause(Duration::from_secs(90));
    assert_eq!(deliver(&world, &endpoints).await, 90);
    world.id.ports.audit.prune(end(&world).await).await.expect("pruned");
    world.signed("ann").await;
    endpoints.respond(URL, 204);
    deliver(&world, &endpoints).await;
    deliver(&world, &endpoints).await;
    let posts = endpoints.posts(URL);
    let kinds: Vec<Value> = posts
        .iter()
        .map(|post| serde_json::from_str::<Value>(&post.body).expect("JSON")["type"].take())
        .collect();
    assert_eq!(kinds, ["user.create", "user.create", "webhook.gap", "auth.login"]);
    assert!(posts[0].id == posts[1].id && posts[0].id != posts[3].id);
}
