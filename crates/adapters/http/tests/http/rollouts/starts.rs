//! Values that processes read only at their start, and values that only clients without reports read. Both are judged by
//! the documents that stay.

use super::*;
use application::testing::FakeKeyring;
use std::sync::Arc;

const REVEALED: &str = "/environments/prod/configs/own?reveal=true";

/// A process of the service `shop`, which reads `own` at its start, and finishes 100 requests in five seconds.
struct Process {
    boot_id: u32,
    document: Value,
    uptime_ms: u64,
    failed: u64,
}

struct StartingFleet {
    site: RolloutSite,
    job: Box<dyn Job>,
    processes: Vec<Process>,
}

impl StartingFleet {
    async fn new(site: RolloutSite) -> Self {
        let plan = json!({ "stages": [{ "percent": 5, "bake_seconds": 600 }, { "bake_seconds": 600 }], "guard_seconds": 300 });
        site.policy(json!({ "approvals": 0, "automatic": true, "min_plan": plan })).await.is(200);

        let document = site.get(REVEALED).await["content"].take();
        let process = |_| Process { boot_id: 0, document: document.clone(), uptime_ms: 0, failed: 0 };
        let job = site.server.test.application.rollouts.job();
        let mut fleet = Self { site, job, processes: (0..3).map(process).collect() };
        fleet.pass(120, |_| false).await;
        fleet
    }

    /// Returns the request after a minute.
    async fn change(&mut self, operation: Value) -> Value {
        let number = self.site.roll(&[operation], Value::Null).await;
        self.pass(60, |_| false).await;
        self.site.get(&format!("/changes/{number}")).await
    }

    async fn restart(&mut self, index: usize) {
        let boot_id = self.processes[index].boot_id;
        self.site.send("DELETE", &format!("{INSTANCE}-{index}?boot_id={boot_id}"), Value::Null).await.is(204);
        let document = self.stable().await;
        self.processes[index] = Process { boot_id: boot_id + 1, document, uptime_ms: 0, failed: 0 };
    }

    /// All requests of a process fail while `fails` holds for the document that it has started with.
    async fn pass(&mut self, seconds: u32, fails: fn(&Value) -> bool) {
        for _ in 0..seconds / 5 {
            for index in 0..self.processes.len() {
                self.report(index).await;
                let process = &mut self.processes[index];
                process.uptime_ms += 5000;
                process.failed += 100 * u64::from(fails(&process.document));
            }
            self.site.run(&mut *self.job, 0).await;
            self.site.run(&mut *self.job, 5000).await;
        }
    }

    async fn report(&self, index: usize) {
        let Process { boot_id, document, uptime_ms, failed } = &self.processes[index];
        let server = &self.site.server;
        let name = format!("\"web-{index}\";service=\"shop\"");
        let read =
            server.send("GET", &format!("{PROJECT}{OWN}"), &[("guardian-instance", &name)], "").await.is(200);
        let candidate = read.headers.get("guardian-change-requests").and_then(|value| value.to_str().ok());
        let candidates = candidate.into_iter().filter_map(|id| id.parse::<u64>().ok());

        let is_outdated = self.stable().await != *document;
        let total = uptime_ms / 50;
        let work = json!({
            "started": total, "finished": total, "failed": failed, "client_errors": 0, "throttled": 0, "oldest_open_ms": 0,
            "durations": (0..30).map(|bucket| if bucket == 0 { total - failed } else { 0 }).collect::<Value>(),
        });
        let report = json!({
            "boot_id": boot_id.to_string(),
            "labels": { "service": "shop" },
            "sdk": "test",
            "applied_revision": server.test.node.state().revision().0,
            "changes": candidates.map(|id| json!({ "id": id, "state": "applied" })).collect::<Value>(),
            "signals": { "http": { "total": total, "bad": failed } },
            "measures": { "uptime_ms": uptime_ms, "work": work },
            "at_start": ["own"],
            "needs_restart": if is_outdated { json!(["own"]) } else { json!([]) },
        });
        self.site.send("PUT", &format!("{INSTANCE}-{index}"), report).await.is(204);
    }

    async fn stable(&self) -> Value {
        self.site.get(REVEALED).await["content"].take()
    }

    async fn guard_state(&self, number: u64) -> Value {
        self.site.get(&format!("/changes/{number}")).await["guard"]["state"].take()
    }
}

fn own(content: Value) -> Value {
    with(put("prod/own", 0), "content", content)
}

async fn monitor(site: &RolloutSite) -> String {
    let new = json!({ "name": "pager", "monitor": true, "environments": ["prod"] });
    let key = site.send("POST", "/api-keys", new).await.is(201).json();
    format!("Bearer {}", key["key"].as_str().expect("a secret"))
}

async fn raise_alarm(site: &RolloutSite, bearer: &str, name: &str) {
    site.server.test.clock.advance(1000);
    let alert = json!({ "status": "firing", "labels": { "alertname": name }, "startsAt": site.server.test.clock.now().to_string() });
    let path = format!("{PROJECT}/environments/prod/alarms");
    let body = json!({ "alerts": [alert] }).to_string();
    site.server.raw("POST", &path, &[("authorization", bearer)], body.into()).await.is(204);
}

#[tokio::test(start_paused = true)]
async fn a_good_value_skips_its_bakes_and_is_tested_by_the_first_restart() {
    let mut fleet = StartingFleet::new(RolloutSite::new().await).await;
    let body = json!({ "operations": [put("prod/own", 2)] });
    let preview = fleet.site.send("POST", "/transactions?dry_run=true", body).await.is(200).json();
    let readers = &preview["impact"]["readers"];
    assert_eq!((&readers["at_start"][0]["key"], &readers["only_at_start"]), (&json!("own"), &json!(true)));

    let request = fleet.change(put("prod/own", 2)).await;
    assert_eq!(
        request["guard"]["awaited"],
        json!([{ "environment": "prod", "service": "shop" }]),
        "{request}"
    );
    fleet.pass(600, |_| false).await;
    assert_eq!(
        fleet.site.get("/changes?state=awaiting_restart").await["items"][0]["guard"]["state"],
        "waiting"
    );

    fleet.restart(0).await;
    fleet.pass(60, |_| false).await;
    assert_eq!(fleet.guard_state(1).await, "watching");
    fleet.pass(300, |_| false).await;
    assert_eq!((fleet.guard_state(1).await, fleet.stable().await), (json!("passed"), json!({ "n": 2 })));
}

#[tokio::test(start_paused = true)]
async fn a_bad_value_is_undone_at_its_first_use_and_an_earlier_good_one_stays() {
    let site = RolloutSite::new().await;
    site.write(&[own(json!({ "host": "db", "pool": 1 }))]).await.is(200);
    let mut fleet = StartingFleet::new(site).await;
    fleet.change(own(json!({ "host": "db", "pool": 2 }))).await;
    fleet.change(own(json!({ "host": "typo", "pool": 2 }))).await;
    assert_eq!([fleet.guard_state(1).await, fleet.guard_state(2).await], ["waiting"; 2]);

    fleet.restart(0).await;
    fleet.pass(45, |document| document["host"] == "typo").await;
    assert_eq!(fleet.stable().await, json!({ "host": "db", "pool": 2 }));
    let request = fleet.site.get("/changes/2").await;
    assert_says(
        &request["guard"]["reason"],
        "if new code or an outage came with that start, either may be the cause",
    );
    assert_says(&request["rollout"]["detail"], "restart web-0");

    // That process goes on failing, but not for the older change.
    fleet.pass(900, |document| document["host"] == "typo").await;
    assert_eq!(fleet.guard_state(1).await, "waiting");
    fleet.restart(0).await;
    fleet.pass(400, |document| document["host"] == "typo").await;
    assert_eq!(
        (fleet.guard_state(1).await, fleet.stable().await),
        (json!("passed"), json!({ "host": "db", "pool": 2 }))
    );
}

#[tokio::test(start_paused = true)]
async fn an_untested_value_that_an_undo_brings_back_is_guarded_again() {
    let mut fleet = StartingFleet::new(RolloutSite::new().await).await;
    fleet.change(put("prod/own", 2)).await;
    fleet.change(put("prod/own", 3)).await;

    for restored in [2, 1] {
        fleet.restart(0).await;
        fleet.pass(90, |document| document["n"] != 1).await;
        assert_eq!(fleet.stable().await["n"], restored);
    }
}

#[tokio::test]
async fn a_replaced_secret_returns_only_while_processes_work_with_it() {
    for (passwords, restarted, state, password) in [
        (&["typo"][..], 1, "undone", "old"),
        (&["typo"], 3, "failed", "typo"),
        // No process has ever had the one that would return.
        (&["leaked", "typo"], 1, "failed", "typo"),
    ] {
        let mut site = RolloutSite::new().await;
        site.server.test.optional.keyring = Some(Arc::new(FakeKeyring::default()));
        site.server.replace_ports(|_| {});
        let write = |password| with(own(json!({ "password": password })), "secrets", json!(["/password"]));
        site.write(&[write("old")]).await.is(200);
        let mut fleet = StartingFleet::new(site).await;
        for password in passwords {
            fleet.change(write(password)).await;
        }

        for index in 0..restarted {
            fleet.restart(index).await;
        }
        fleet.pass(200, |document| document["password"] == "typo").await;
        assert_eq!(
            [&fleet.guard_state(passwords.len() as u64).await, &fleet.stable().await["password"]],
            [state, password]
        );
    }
}

#[tokio::test(start_paused = true)]
async fn an_alarm_counts_only_once_a_process_uses_the_change() {
    let site = RolloutSite::new().await;
    let bearer = monitor(&site).await;
    let mut fleet = StartingFleet::new(site).await;
    fleet.change(put("prod/own", 2)).await;

    raise_alarm(&fleet.site, &bearer, "Before").await;
    fleet.pass(30, |_| false).await;
    fleet.restart(0).await;
    fleet.pass(30, |_| false).await;
    assert_eq!(fleet.stable().await["n"], 2);

    raise_alarm(&fleet.site, &bearer, "After").await;
    fleet.pass(10, |_| false).await;
    assert_eq!(fleet.stable().await["n"], 1);
}

#[tokio::test(start_paused = true)]
async fn beyond_a_hundred_waiting_guards_the_oldest_ends_untested() {
    let site = RolloutSite::new().await;
    let mut job = site.server.test.application.rollouts.job();
    site.run(&mut *job, 120_000).await;
    for number in 1..=101 {
        let key = format!("k{number}");
        site.roll(&[put(&format!("prod/{key}"), 1)], guarded()).await;
        let report = json!({ "keys": [key], "at_start": [key], "needs_restart": [key], "changes": [{ "id": number, "state": "applied" }] });
        while site.server.test.node.state().has_rollouts() {
            site.report(report.clone()).await;
            site.run(&mut *job, 250).await;
        }
    }
    let state = async |number| site.get(&format!("/changes/{number}")).await["guard"].take();
    assert_eq!([&state(1).await["untested"], &state(2).await["state"]], [&json!(true), &json!("waiting")]);
}

#[tokio::test(start_paused = true)]
async fn without_a_database_of_reads_any_write_beside_a_monitor_gets_a_guard() {
    let site = RolloutSite { server: Server::new().await };
    site.send("POST", "/environments", json!({ "name": "prod" })).await.is(201);
    site.write(&[put("prod/own", 1)]).await.is(200);
    let bearer = monitor(&site).await;
    site.write(&[put("prod/own", 2)]).await.is(200);

    raise_alarm(&site, &bearer, "WrongPrices").await;
    site.settle(1).await;
    assert_eq!(site.get(OWN).await["content"]["n"], 1);
}

#[tokio::test(start_paused = true)]
async fn the_guard_of_a_direct_write_survives_a_write_to_another_value() {
    let site = RolloutSite { server: Server::with_users().await };
    site.send("POST", "/environments", json!({ "name": "prod" })).await.is(201);
    site.write(&[own(json!({ "a": 1, "b": 1 }))]).await.is(200);
    monitor(&site).await;
    site.get(OWN).await;

    site.write(&[own(json!({ "a": 2, "b": 1 }))]).await.is(200);
    site.write(&[own(json!({ "a": 2, "b": 2 }))]).await.is(200);
    assert_eq!(site.fail().await["state"], "undone");
    assert_eq!(site.get(OWN).await["content"], json!({ "a": 1, "b": 2 }));
}

#[tokio::test(start_paused = true)]
async fn a_write_that_only_clients_without_reports_read_gets_a_guard_for_alarms() {
    for query in ["", "?apply=if_ready", "?propose=true"] {
        let site = RolloutSite { server: Server::with_users().await };
        site.send("POST", "/environments", json!({ "name": "prod" })).await.is(201);
        site.write(&[put("prod/own", 1), put("prod/unread", 1)]).await.is(200);
        let bearer = monitor(&site).await;
        site.get(OWN).await;

        for config in ["prod/own", "prod/unread"] {
            let body = json!({ "operations": [put(config, 2)] });
            if query.contains("propose") {
                site.settle(site.roll(&[put(config, 2)], Value::Null).await).await;
            } else {
                let answer = site.send("POST", &format!("/transactions{query}"), body).await.is(200);
                assert_eq!(answer.headers.contains_key("guardian-warning"), config == "prod/own");
            }
        }

        raise_alarm(&site, &bearer, "WrongPrices").await;
        site.settle(1).await;
        let unread = site.get("/environments/prod/configs/unread").await;
        assert_eq!([&site.get(OWN).await["content"]["n"], &unread["content"]["n"]], [1, 2], "{query}");
    }
}
