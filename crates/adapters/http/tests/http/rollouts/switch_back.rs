//! The switch back of a guard, judged by the documents that three instances read.

use super::*;
use crate::watch::first_event;
use application::testing::FakeKeyring;
use std::sync::Arc;

const SHARED: &str = "/environments/prod/configs/shared";

/// Each instance has 100 events in five seconds.
struct GuardedFleet {
    site: RolloutSite,
    job: Box<dyn Job>,
    events: u64,
    bad_events: [u64; 3],
    /// What each instance has last read.
    documents: [Value; 3],
}

impl GuardedFleet {
    /// The guard watches a change of `n` from 1 to 2 in the base.
    async fn new() -> Self {
        Self::guarding(RolloutSite::new().await, put("default/shared", 2)).await
    }

    async fn guarding(site: RolloutSite, operation: Value) -> Self {
        let job = site.server.test.application.rollouts.job();
        let mut fleet = Self { site, job, events: 0, bad_events: [0; 3], documents: Default::default() };
        fleet.pass(120, |_| false).await;

        fleet.site.roll(&[operation], guarded()).await;
        fleet.pass(120, |_| false).await;
        assert_eq!(fleet.request().await["guard"]["state"], "watching");
        fleet
    }

    /// Half of the events are bad while `fails` holds for the document of an instance.
    async fn pass(&mut self, seconds: u32, fails: fn(&Value) -> bool) {
        for _ in 0..seconds / 5 {
            self.events += 100;
            for number in 0..3 {
                self.bad_events[number] += 50 * u64::from(fails(&self.documents[number]));
                self.read_and_report(number).await;
            }
            self.site.run(&mut *self.job, 5000).await;
        }
    }

    async fn read_and_report(&mut self, number: usize) {
        let name = format!("\"web-{number}\"");
        let server = &self.site.server;
        let read = server
            .send("GET", &format!("{PROJECT}{SHARED}"), &[("guardian-instance", &name)], "")
            .await
            .is(200);
        let candidate = read.headers.get("guardian-change-requests").and_then(|value| value.to_str().ok());
        let candidates = candidate.into_iter().filter_map(|id| id.parse::<u64>().ok());

        let report = json!({
            "boot_id": "1",
            "applied_revision": server.test.node.state().revision().0,
            "changes": candidates.map(|id| json!({ "id": id, "state": "applied" })).collect::<Value>(),
            "signals": { "http": { "total": self.events, "bad": self.bad_events[number] } },
        });
        self.site.send("PUT", &format!("{INSTANCE}-{number}"), report).await.is(204);
        self.documents[number] = read.json()["content"].take();
    }

    /// Sorted.
    fn values(&self, member: &str) -> Vec<Option<u64>> {
        let mut values: Vec<_> = self.documents.iter().map(|document| document[member].as_u64()).collect();
        values.sort_unstable();
        values
    }

    async fn request(&self) -> Value {
        self.site.get("/changes/1").await
    }
}

#[tokio::test]
async fn the_change_is_undone_if_the_instance_with_the_earlier_document_recovers() {
    let mut fleet = GuardedFleet::new().await;
    fleet.pass(35, |document| document["n"] == 2).await;
    assert_eq!(fleet.values("n"), [1, 2, 2].map(Some));
    assert_eq!(fleet.site.get(SHARED).await["content"]["n"], 2, "other readers keep the change");
    assert_eq!(fleet.request().await["rollout"]["reason_code"], "switched_back");
    assert_eq!(fleet.site.open_alerts().await, json!(["shared_failure"]));

    fleet.pass(40, |document| document["n"] == 2).await;
    assert_eq!(fleet.values("n"), [Some(1); 3]);
    let rollout = fleet.request().await["rollout"].take();
    assert_eq!(rollout["reason_code"], "error_rate");

    let group = &rollout["groups"][0];
    assert_says(&group["comparison"]["sentence"], " events with the change, and 0 of ");
    assert_eq!(
        group["comparison"]["history"]
            .as_array()
            .and_then(|points| points.last())
            .map(|last| &last["cohort"]),
        Some(&json!(0.5))
    );
    assert_eq!(group["switch_backs"][0]["instances"], 1);
}

#[tokio::test]
async fn a_watch_that_resumes_during_a_switch_back_starts_from_the_documents_of_its_instance() {
    let mut fleet = GuardedFleet::new().await;
    fleet.pass(35, |document| document["n"] == 2).await;

    let server = &fleet.site.server;
    let revision = server.test.node.state().revision();
    let path =
        format!("{PROJECT}/environments/prod/watch?snapshot=one&prefix=shared&after_revision={revision}");
    let mut values = Vec::new();
    for number in 0..3 {
        let (name, data) = first_event(server, &path, &format!("\"web-{number}\"")).await;
        assert_eq!(name, "reset", "{data}");
        values.push(data["items"][0]["content"]["n"].as_u64());
    }
    values.sort_unstable();
    assert_eq!(values, [1, 2, 2].map(Some));
}

#[tokio::test]
async fn after_an_outage_all_get_the_change_again_and_other_edits_reach_them_meanwhile() {
    let mut fleet = GuardedFleet::new().await;
    fleet.pass(60, |_| true).await;
    let edit = with(put("prod/shared", 0), "content", json!({ "m": 5 }));
    fleet.site.write(&[with(edit, "mode", json!("merge"))]).await.is(200);
    fleet.pass(60, |_| true).await;
    assert_eq!(fleet.values("m"), [Some(5); 3]);

    fleet.pass(600, |_| false).await;
    assert_eq!(fleet.values("n"), [Some(2); 3]);
    assert_eq!(fleet.request().await["guard"]["state"], "passed");
    assert_eq!(fleet.site.open_alerts().await, json!([]));
}

#[tokio::test]
async fn a_guard_outlasts_writes_to_other_values_and_its_undo_keeps_them() {
    let mut site = RolloutSite::new().await;
    site.server.test.optional.keyring = Some(Arc::new(FakeKeyring::default()));
    site.server.replace_ports(|_| {});
    let write = |n, pin| {
        with(
            with(put("default/shared", 0), "content", json!({ "n": n, "pin": pin })),
            "secrets",
            json!(["/pin"]),
        )
    };
    site.write(&[write(1, 7)]).await.is(200);
    let mut fleet = GuardedFleet::guarding(site, write(2, 7)).await;
    fleet.pass(35, |document| document["n"] == 2).await;

    fleet.site.write(&[write(2, 8)]).await.is(200);
    let other = with(with(put("prod/shared", 0), "content", json!({ "m": 5 })), "mode", json!("merge"));
    fleet.site.write(&[other]).await.is(200);
    fleet.pass(60, |document| document["n"] == 2).await;
    assert_eq!(fleet.request().await["guard"]["state"], "undone");
    let document = fleet.site.get(&format!("{SHARED}?reveal=true")).await["content"].take();
    assert_eq!(document, json!({ "n": 1, "pin": 8, "m": 5 }));
}

#[tokio::test]
async fn a_newer_change_without_stages_is_named_and_the_guarded_one_stays() {
    let mut fleet = GuardedFleet::new().await;
    fleet.site.write(&[put("prod/own", 9)]).await.is(200);
    let revision = fleet.site.server.test.node.state().revision();
    fleet.pass(60, |_| true).await;
    let alerts = fleet.site.get("/alerts?state=open").await;
    assert_says(&alerts["items"][0]["message"], &format!("the newer change at revision {revision} "));

    fleet.pass(600, |_| true).await;
    assert_eq!(fleet.values("n"), [Some(2); 3]);
    let group = fleet.request().await["rollout"]["groups"][0].take();
    assert!(group["switch_backs"][0]["ended_at"].is_string(), "{group}");
}

#[tokio::test]
async fn a_value_that_the_change_has_sealed_never_returns_as_plaintext() {
    let mut site = RolloutSite::new().await;
    site.server.test.optional.keyring = Some(Arc::new(FakeKeyring::default()));
    site.server.replace_ports(|_| {});
    let write = |n| {
        with(with(put("prod/shared", 0), "content", json!({ "n": n, "pin": 7 })), "mode", json!("replace"))
    };
    site.write(&[write(1)]).await.is(200);

    let mut fleet = GuardedFleet::guarding(site, with(write(2), "secrets", json!(["/pin"]))).await;
    fleet.pass(60, |_| true).await;
    assert_eq!((fleet.values("n"), fleet.values("pin")), (vec![Some(2); 3], vec![None; 3]));
    assert_eq!(fleet.request().await["rollout"]["reason_code"], "shared_failure");
}
