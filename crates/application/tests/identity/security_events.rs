//! What the security webhook sends, and what it does with an event that its endpoint refuses.

use crate::audit_stream::{URL, job, run};
use crate::world::*;
use application::jobs::Job;
use application::ports::identity::Observation;
use application::testing::FakeEndpoints;
use serde_json::Value;
use std::sync::Arc;

const ALL: [&str; 3] = ["user.create", "role.bind", "auth.login"];

struct Feed {
    world: World,
    endpoints: Arc<FakeEndpoints>,
    job: Box<dyn Job>,
}

impl Feed {
    /// The events in `ALL` are waiting.
    async fn new() -> Self {
        let world = World::new().await;
        world.identity().projector.run().await.expect("copied");
        let endpoints = Arc::new(FakeEndpoints::default());
        let mut job = job(&world, &endpoints);
        run(&world, job.as_mut()).await;
        world.member("ann", "admin", in_project("a")).await;
        Self { world, endpoints, job }
    }

    /// Runs the job, and returns the types that the last run posted.
    async fn run(&mut self, times: usize) -> Vec<Value> {
        let mut earlier = 0;
        for _ in 0..times {
            earlier = self.endpoints.posts(URL).len();
            run(&self.world, self.job.as_mut()).await;
        }
        let posts = self.endpoints.posts(URL).into_iter().skip(earlier);
        posts.map(|post| serde_json::from_str::<Value>(&post.body).expect("JSON")["type"].take()).collect()
    }

    /// What was delivered of each event that was passed over.
    async fn passed_over(&self) -> Vec<Value> {
        let records = self.world.audited("security.undelivered").await;
        let details =
            records.iter().map(|stored| serde_json::from_str::<Value>(&stored.record.detail).expect("JSON"));
        details.map(|mut detail| detail["delivered"].take()).collect()
    }
}

#[tokio::test]
async fn changes_of_rights_and_uses_of_platform_keys_are_sent() {
    let mut feed = Box::pin(Feed::new()).await;
    assert_eq!(feed.run(1).await, ALL);

    let audit = &feed.world.identity().audit;
    for project in [None, Some(project("a"))] {
        let id = domain::ApiKeyId::parse("k1").expect("an id");
        audit.record_key_use(&caller(), &domain::KeyRef { project, id });
    }
    audit.flush().await.expect("written");
    assert_eq!(feed.run(1).await, ["api_key.use"]);
}

#[tokio::test]
async fn an_event_with_a_refused_text_arrives_without_it() {
    for (status, runs) in [(400, 1), (403, 1), (500, 5)] {
        let mut feed = Box::pin(Feed::new()).await;
        feed.run(1).await;
        feed.endpoints.refuse("<script>", status);
        let mut stranger = caller();
        stranger.origin.user_agent = "<script>".into();
        feed.world.identity().sign_in.login(&stranger, login("ann", "wrong")).await.expect_err("refused");
        feed.world.new_user("bob").await;

        assert_eq!(feed.run(runs).await, ["auth.login", "auth.login", "auth.login", "user.create"]);
        assert_eq!(feed.passed_over().await, ["reduced"]);
        assert_eq!(feed.world.id.observed.count(Observation::SecurityEventPassedOver), 1);
        assert!(feed.run(1).await.is_empty());
    }
}

#[tokio::test]
async fn a_refused_type_is_passed_over_once_a_later_event_is_accepted() {
    let mut feed = Box::pin(Feed::new()).await;
    feed.endpoints.refuse("role.bind", 422);
    feed.run(1).await;
    assert_eq!(feed.passed_over().await, ["nothing"]);
    assert!(feed.run(1).await.is_empty());
}

#[tokio::test]
async fn a_refused_notice_of_a_gap_is_passed_over() {
    let mut feed = Box::pin(Feed::new()).await;
    let log = &feed.world.id.ports.audit;
    log.prune(log.chain(0, 0).await.expect("the chain").end).await.expect("pruned");
    feed.world.signed("ann").await;
    feed.endpoints.refuse("webhook.gap", 400);
    assert!(feed.run(2).await.is_empty());
    assert_eq!(feed.passed_over().await, ["nothing"]);
}

#[tokio::test]
async fn an_endpoint_that_accepts_nothing_loses_nothing() {
    for status in [400, 401, 429, 500, 503] {
        let mut feed = Box::pin(Feed::new()).await;
        feed.endpoints.respond(URL, status);
        feed.run(20).await;
        feed.endpoints.respond(URL, 204);
        assert_eq!(feed.run(1).await, ALL, "{status}");
        assert!(feed.passed_over().await.is_empty());
    }
}
