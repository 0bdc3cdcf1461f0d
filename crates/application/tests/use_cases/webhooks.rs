//! The deliveries of webhooks over hours and days, on a clock that the test advances.

use crate::world::{World, project};
use application::jobs::{Job, JobBoard, JobTime, Leadership};
use application::ports::Clock;
use application::testing::{FakeEndpoints, FakeKeyring};
use application::{OptionalPorts, Webhooks};
use domain::{AlertState, Webhook, WebhookFormat, WebhookId, WebhookPatch, WebhookPause, WebhookSettings};
use serde_json::Value;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

const URL: &str = "https://a.example/hook";
const OTHER: &str = "https://b.example/hook";
const DAY: u64 = 24 * 60 * 60;

pub struct AlwaysLeading;

impl Leadership for AlwaysLeading {
    fn term(&self) -> Option<u64> {
        Some(1)
    }
}

struct Office {
    world: Box<World>,
    endpoints: Arc<FakeEndpoints>,
    webhooks: Webhooks,
    job: Box<dyn Job>,
    uptime: Duration,
}

impl Office {
    /// A project with a webhook for each URL.
    async fn new(urls: &[&str]) -> Self {
        let world = Box::new(Box::pin(World::new()).await);
        let endpoints = Arc::new(FakeEndpoints::default());
        let webhooks = application::Application::new(
            &world.test.ports,
            OptionalPorts { webhooks: Some(endpoints.ports()), ..OptionalPorts::default() },
        )
        .webhooks
        .expect("added");
        for url in urls {
            let events = ["config.*".to_owned()].into();
            let environments = BTreeSet::new();
            let settings = WebhookSettings {
                url: (*url).to_owned(),
                events,
                environments,
                format: WebhookFormat::Standard,
            };
            webhooks.create(&world.test.admin, project("p"), settings).await.expect("created");
        }
        Self {
            job: webhooks.job(Arc::new(AlwaysLeading)),
            world,
            endpoints,
            webhooks,
            uptime: Duration::ZERO,
        }
    }

    /// Runs the job `times` times, with `seconds` before each run.
    async fn pass(&mut self, times: usize, seconds: u64) {
        for _ in 0..times {
            self.uptime += Duration::from_secs(seconds);
            self.world.test.clock.advance(seconds.cast_signed() * 1000);
            let now = self.world.test.clock.now();
            let time = JobTime { now, uptime: self.uptime, rested: Duration::ZERO, term: Some(1) };
            self.job.run(time, &JobBoard::default().add("webhooks")).await.expect("the job succeeds");
            self.endpoints.settle().await;
        }
    }

    /// For each post to the URL: the key of its event, or else its type.
    fn received(&self, url: &str) -> Vec<String> {
        let name =
            |body: Value| body["data"]["key"].as_str().or(body["type"].as_str()).expect("text").to_owned();
        self.endpoints
            .posts(url)
            .iter()
            .map(|post| name(serde_json::from_str(&post.body).expect("JSON")))
            .collect()
    }

    fn first(&self) -> Webhook {
        self.world.test.node.state().webhook(&first_id()).expect("it exists").clone()
    }

    async fn enable(&self, enabled: bool) {
        let update = WebhookPatch { enabled: Some(enabled), ..WebhookPatch::default() };
        self.webhooks.update(&self.world.test.admin, &first_id(), update).await.expect("changed");
    }

    async fn patch(&self, patch: WebhookPatch) -> Webhook {
        self.webhooks.update(&self.world.test.admin, &first_id(), patch).await.expect("changed").item.webhook
    }

    async fn skip_last(&self) {
        let event = self.endpoints.posts(URL).pop().expect("an attempt").id;
        self.webhooks.skip(&self.world.test.admin, &first_id(), &event).await.expect("skipped");
    }

    async fn prune(&self) -> u64 {
        self.world.test.application.housekeeping.prune_audit().await.expect("pruned")
    }
}

fn first_id() -> WebhookId {
    WebhookId { project: project("p"), number: 1 }
}

#[tokio::test]
async fn an_hour_of_failures_loses_nothing_and_delays_no_other_endpoint() {
    let mut office = Office::new(&[URL, OTHER]).await;
    office.endpoints.respond(URL, 503);
    for key in ["a", "b", "c"] {
        office.world.put(key, "1").await;
    }
    office.pass(1, 1).await;
    assert_eq!(office.received(OTHER), ["a", "b", "c"]);
    office.pass(720, 5).await;
    let failed = office.endpoints.posts(URL);
    assert!((50..80).contains(&failed.len()), "about one attempt a minute: {}", failed.len());
    assert!(failed.iter().all(|post| post.id == failed[0].id), "a later event overtook the first");
    assert!(office.first().failing_since.is_some());

    office.endpoints.respond(URL, 200);
    office.pass(20, 5).await;
    assert_eq!(office.received(URL)[failed.len()..], ["a", "b", "c"]);
    assert_eq!(office.first().failing_since, None);
}

#[tokio::test]
async fn three_days_of_failures_disable_a_webhook_until_it_is_enabled() {
    let mut office = Office::new(&[URL]).await;
    office.endpoints.respond(URL, 500);
    office.world.put("a", "1").await;
    office.pass(71, 3600).await;
    assert_eq!(office.first().disabled, None);
    office.pass(3, 3600).await;
    assert_eq!(office.first().disabled, Some(WebhookPause::Failing));
    let alerts = |office: &Office| {
        office.world.test.node.state().alerts(&project("p")).map(|alert| alert.state).collect::<Vec<_>>()
    };
    assert_eq!(alerts(&office), [AlertState::Open]);

    let failures = office.received(URL).len();
    office.endpoints.respond(URL, 200);
    office.pass(3, 3600).await;
    office.enable(true).await;
    office.pass(2, 1).await;
    assert_eq!(office.received(URL)[failures..], ["a"]);
    assert_eq!(alerts(&office), [AlertState::Resolved]);
}

#[tokio::test]
async fn cursors_cost_one_revision_in_thirty_seconds_and_none_at_rest() {
    let mut office = Office::new(&[URL, OTHER]).await;
    let start = office.world.test.node.state().revision().0;
    for number in 0..90 {
        office.world.put("a", &number.to_string()).await;
        office.pass(1, 1).await;
    }
    office.pass(31, 1).await;
    let end = office.world.test.node.state().revision().0;
    assert_eq!(office.received(URL).len(), 90);
    assert!((2..=5).contains(&(end - start - 90)), "{} commits of cursors", end - start - 90);
    office.pass(48, 3600).await;
    assert_eq!(office.world.test.node.state().revision().0, end);
}

#[tokio::test]
async fn a_new_leader_repeats_only_what_the_cursor_lacks_with_the_same_ids() {
    let mut office = Office::new(&[URL]).await;
    office.world.put("a", "1").await;
    office.pass(2, 31).await;
    office.world.put("b", "1").await;
    office.pass(1, 1).await;
    office.job = office.webhooks.job(Arc::new(AlwaysLeading));
    office.pass(1, 1).await;
    assert_eq!(office.received(URL), ["a", "b", "b"]);
    let posts = office.endpoints.posts(URL);
    assert!(posts[1].id == posts[2].id && posts[0].id != posts[1].id);
}

#[tokio::test]
async fn pruning_waits_for_an_enabled_webhook_and_a_disabled_one_learns_of_the_gap() {
    let mut office = Office::new(&[URL]).await;
    let written = office.world.put("a", "1").await;
    office.world.test.clock.advance(100 * DAY.cast_signed() * 1000);
    office.prune().await;
    assert!(office.world.test.node.state().header().audit_pruned() < written);

    office.enable(false).await;
    assert!(office.prune().await > 0);
    office.world.put("b", "1").await;
    office.enable(true).await;
    office.pass(2, 1).await;
    assert_eq!(office.received(URL), ["webhook.gap", "b"]);
}

#[tokio::test]
async fn a_retry_waits_as_long_as_the_endpoint_asks_up_to_an_hour() {
    for (asked, waited) in [(10, 10), (u64::MAX, 3600)] {
        let mut office = Office::new(&[URL]).await;
        office.endpoints.respond(URL, 429);
        office.endpoints.ask_for_pause(Duration::from_secs(asked));
        office.world.put("a", "1").await;
        office.pass(10, waited / 10).await;
        assert_eq!(office.received(URL), ["a"]);
        office.pass(1, waited / 10).await;
        assert_eq!(office.received(URL), ["a", "a"]);
    }
}

#[tokio::test]
async fn a_chat_gets_one_message_a_second() {
    let mut office = Office::new(&[URL]).await;
    office.patch(WebhookPatch { format: Some(WebhookFormat::Chat), ..WebhookPatch::default() }).await;
    for key in ["a", "b", "c"] {
        office.world.put(key, "1").await;
    }
    for count in 1..=3 {
        office.pass(1, 1).await;
        office.pass(3, 0).await;
        assert_eq!(office.endpoints.posts(URL).len(), count);
    }
}

#[tokio::test]
async fn a_skipped_event_or_gap_holds_nothing_back_even_under_a_new_leader() {
    let mut office = Office::new(&[URL]).await;
    office.world.put("pruned", "1").await;
    office.world.test.clock.advance(100 * DAY.cast_signed() * 1000);
    office.enable(false).await;
    office.prune().await;
    office.enable(true).await;
    office.endpoints.respond(URL, 422);
    for key in ["a", "b"] {
        office.world.put(key, "1").await;
        office.pass(1, 1).await;
        office.skip_last().await;
    }
    office.endpoints.respond(URL, 200);
    office.job = office.webhooks.job(Arc::new(AlwaysLeading));
    office.pass(2, 1).await;
    assert_eq!(office.received(URL), ["webhook.gap", "a", "b"]);
    office
        .webhooks
        .skip(&office.world.test.admin, &first_id(), "gap_1_2_00")
        .await
        .expect_err("no such event");
}

#[tokio::test]
async fn a_stored_webhook_is_sealed_once_there_is_a_root_key_and_signs_as_before() {
    let mut office = Office::new(&[URL]).await;
    office.webhooks.rotate(&office.world.test.admin, &first_id(), 60_000).await.expect("rotated");
    let now = office.world.test.clock.now();
    let secrets = office.first().secrets(now);
    let time = JobTime { now, uptime: Duration::ZERO, rested: Duration::ZERO, term: Some(1) };
    assert_eq!(office.webhooks.sealing_job().due(time).await, None);

    let ports = OptionalPorts {
        webhooks: Some(office.endpoints.ports()),
        keyring: Some(Arc::new(FakeKeyring::default())),
        ..OptionalPorts::default()
    };
    let keyed = application::Application::new(&office.world.test.ports, ports).webhooks.expect("added");
    office.job = keyed.sealing_job();
    assert_eq!(office.job.due(time).await, Some(Duration::ZERO));
    office.pass(1, 1).await;
    assert_eq!(office.job.due(time).await, None);
    let stored = serde_json::to_string(&office.first()).expect("JSON");
    assert!(!stored.contains("whsec_") && !stored.contains(URL), "{stored}");
    office.job = keyed.job(Arc::new(AlwaysLeading));
    office.world.put("a", "1").await;
    office.pass(1, 1).await;
    assert_eq!(office.endpoints.posts(URL)[0].secrets, secrets);

    // A node that lacks the key stores no plaintext.
    office.webhooks.rotate(&office.world.test.admin, &first_id(), 0).await.expect_err("no key");
    assert_eq!(office.patch(WebhookPatch::default()).await.settings.url, "(sealed)");
}
