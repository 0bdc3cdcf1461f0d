//! What webhooks are told about a broken route.

use super::shop::{Conduct, Shop};
use crate::webhooks::AlwaysLeading;
use crate::world::project;
use application::jobs::{JobBoard, JobTime};
use application::ports::Clock as _;
use application::testing::FakeEndpoints;
use application::{Application, OptionalPorts, Webhooks};
use domain::{PlanStage, RolloutPlan, WebhookFormat, WebhookSettings};
use serde_json::Value;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

const STANDARD: &str = "https://a.example/hook";
const CHAT: &str = "https://b.example/hook";

/// A webhook of each format, for one type of event.
struct Listeners {
    endpoints: Arc<FakeEndpoints>,
    webhooks: Webhooks,
}

impl Listeners {
    async fn new(shop: &Shop, event: &str) -> Self {
        let endpoints = Arc::new(FakeEndpoints::default());
        let ports = OptionalPorts { webhooks: Some(endpoints.ports()), ..OptionalPorts::default() };
        let webhooks = Application::new(&shop.world.test.ports, ports).webhooks.expect("added");
        for (url, format) in [(STANDARD, WebhookFormat::Standard), (CHAT, WebhookFormat::Chat)] {
            let events = [event.to_owned()].into();
            let settings =
                WebhookSettings { url: url.to_owned(), events, environments: BTreeSet::new(), format };
            webhooks.create(&shop.world.test.admin, project("p"), settings).await.expect("created");
        }
        Self { endpoints, webhooks }
    }

    /// Checks that this field of the event has the sentence, and that the chat gets it as code.
    async fn expect_route_in(&self, field: &str, reference: &str, shop: &Shop) {
        let mut job = self.webhooks.job(Arc::new(AlwaysLeading));
        let now = shop.world.test.clock.now();
        let time = JobTime { now, uptime: Duration::from_secs(1), rested: Duration::ZERO, term: Some(1) };
        job.run(time, &JobBoard::default().add("webhooks")).await.expect("the job succeeds");
        self.endpoints.settle().await;

        let body = |url| -> Value {
            serde_json::from_str(&self.endpoints.posts(url).pop().expect("a post").body).expect("JSON")
        };
        let event = body(STANDARD);
        let told = event["data"][field].as_str().expect("a text");
        assert!(told.contains("POST /checkout failed ") && told.contains(reference), "{told}");
        let chat = body(CHAT);
        assert!(chat["text"].as_str().is_some_and(|text| text.contains(&format!("`{told}`"))), "{chat}");
    }
}

fn guarded() -> RolloutPlan {
    let plain = RolloutPlan::new(vec![PlanStage::new(100, 60)]);
    RolloutPlan { guard_seconds: Some(600), max_unavailable_percent: Some(100), ..plain }
}

#[tokio::test]
async fn the_event_of_an_abort_names_the_route() {
    let mut shop = Shop::new().await;
    let listeners = Listeners::new(&shop, "change.abort").await;
    shop.roll_out(&[("k", "2")], guarded()).await;
    shop.pass(200, Conduct::BreaksRouteWithCandidate).await;
    listeners.expect_route_in("reason", " without it", &shop).await;
}

#[tokio::test]
async fn the_event_of_an_undo_by_the_guard_names_the_route() {
    let mut shop = Shop::new().await;
    let listeners = Listeners::new(&shop, "rollout.undo").await;
    shop.roll_out(&[("k", "2")], guarded()).await;
    shop.finish(1, Conduct::Works).await;
    shop.pass(200, Conduct::BreaksRoute).await;
    listeners.expect_route_in("reason", "4 of 2,000 before it", &shop).await;
}

#[tokio::test]
async fn the_event_of_an_alert_names_the_route() {
    let mut shop = Shop::new().await;
    let listeners = Listeners::new(&shop, "alert.open").await;
    shop.world.put("k", "2").await;
    shop.pass(120, Conduct::BreaksRoute).await;
    listeners.expect_route_in("message", "Before, 4 of 2,000 calls failed", &shop).await;
}
