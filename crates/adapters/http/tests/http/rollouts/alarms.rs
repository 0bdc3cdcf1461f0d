//! The alarms of a monitor, judged by the documents that stay. Time is paused, so that a slow machine cannot miss the
//! deadline of a delivery.

use super::*;

const ALARMS: &str = "/environments/prod/alarms";
const MINUTE_MS: i64 = 60_000;

struct MonitoredSite {
    site: RolloutSite,
    secret: String,
}

fn alert(name: &str, began: &str) -> Value {
    json!({ "status": "firing", "labels": { "alertname": name }, "startsAt": began, "fingerprint": "0f" })
}

fn slow() -> Value {
    with(guarded(), "stages", json!([{ "bake_seconds": 3600 }]))
}

impl MonitoredSite {
    async fn new() -> Self {
        let site = RolloutSite::new().await;
        let new = json!({ "name": "pager", "monitor": true, "environments": ["prod"] });
        let key = site.send("POST", "/api-keys", new).await.is(201).json();
        Self { secret: key["key"].as_str().expect("a secret").to_owned(), site }
    }

    /// As curl sends it, without the media type of JSON.
    async fn send(&self, method: &str, path: &str, body: String) -> Answer {
        let bearer = format!("Bearer {}", self.secret);
        let headers =
            [("authorization", bearer.as_str()), ("content-type", "application/x-www-form-urlencoded")];
        self.site.server.raw(method, &format!("{PROJECT}{path}"), &headers, body.into()).await
    }

    /// An alarm that has just begun.
    fn alarm(&self, name: &str) -> Value {
        let clock = &self.site.server.test.clock;
        clock.advance(1000);
        let began = clock.now().to_string();
        clock.advance(1000);
        alert(name, &began)
    }

    /// Delivers the alarm, and runs the controller for two minutes.
    async fn deliver(&self, alarm: &Value) {
        self.send("POST", ALARMS, json!({ "version": "4", "alerts": [alarm] }).to_string()).await.is(204);
        self.site.settle(1).await;
    }

    /// Returns its number once its first stage has begun, or its guard.
    async fn change(&self, config: &str, n: u64, plan: Value) -> u64 {
        let number = self.site.roll(&[put(config, n)], plan).await;
        self.site.settle(number).await;
        number
    }

    /// Starts a rollout that only the service `shop` reads, and returns its controller.
    async fn roll_to_shop(&self) -> Box<dyn application::jobs::Job> {
        let mut job = self.site.server.test.application.rollouts.job();
        self.site.roll(&[put("prod/own", 2)], slow()).await;
        let report = json!({ "labels": { "service": "shop" }, "changes": [{ "id": 1, "state": "applied" }] });
        for _ in 0..20 {
            self.site.report(report.clone()).await;
            self.site.run(&mut *job, 4000).await;
        }
        job
    }

    /// The values of `shared` and `own` in `prod`.
    async fn values(&self) -> Value {
        let shared = self.site.get("/environments/prod/configs/shared").await;
        json!([shared["content"]["n"], self.site.get(OWN).await["content"]["n"]])
    }

    async fn state(&self, number: u64) -> Value {
        self.site.get(&format!("/changes/{number}")).await["state"].take()
    }

    fn revision(&self) -> u64 {
        self.site.server.test.node.state().revision().0
    }
}

#[tokio::test(start_paused = true)]
async fn an_alarm_undoes_only_the_newest_guarded_change_however_often_it_comes() {
    let monitored = MonitoredSite::new().await;
    monitored.change("default/shared", 2, guarded()).await;
    monitored.change("prod/own", 2, guarded()).await;
    let alarm = monitored.alarm("Wrong\u{1b}[2J<b>Prices");
    for _ in 0..4 {
        monitored.deliver(&alarm).await;
        assert_eq!(monitored.values().await, json!([2, 1]));
    }

    let request = monitored.site.get("/changes/2").await;
    assert_eq!(request["rollout"]["reason_code"], "alarm");
    assert_says(
        &request["guard"]["reason"],
        "the alarm \"Wrong [2J<b>Prices\" of the monitor \"pager\" began at ",
    );
    assert_eq!(request["plan"]["guard_seconds"], 900);
}

#[tokio::test(start_paused = true)]
async fn a_change_that_replaced_a_guarded_one_is_undone_at_once() {
    let monitored = MonitoredSite::new().await;
    monitored.change("prod/own", 2, guarded()).await;
    monitored.change("prod/own", 3, guarded()).await;
    monitored.deliver(&monitored.alarm("WrongPrices")).await;
    assert_eq!(monitored.values().await, json!([1, 2]));
}

#[tokio::test(start_paused = true)]
async fn after_an_abort_only_an_alarm_that_goes_on_undoes_the_guarded_change() {
    for (status, shared) in [("firing", 1), ("resolved", 2)] {
        let monitored = MonitoredSite::new().await;
        monitored.change("default/shared", 2, guarded()).await;
        monitored.change("prod/own", 2, slow()).await;
        let alarm = monitored.alarm("WrongPrices");
        monitored.deliver(&alarm).await;
        assert_eq!((monitored.state(2).await, monitored.values().await), (json!("aborted"), json!([2, 1])));

        monitored.deliver(&with(alarm.clone(), "status", json!(status))).await;
        // A late copy does not raise a resolved alarm again.
        monitored.deliver(&alarm).await;
        assert_eq!(monitored.values().await, json!([shared, 1]), "{status}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_late_alarm_about_a_change_that_is_gone_undoes_no_other() {
    let monitored = MonitoredSite::new().await;
    monitored.change("default/shared", 2, guarded()).await;
    monitored.change("prod/own", 2, slow()).await;
    monitored.site.post("/changes/2/abort").await.is(200);
    monitored.deliver(&monitored.alarm("WrongPrices")).await;
    assert_eq!(monitored.values().await, json!([2, 1]));
}

#[tokio::test(start_paused = true)]
async fn an_alarm_never_stops_its_own_fix() {
    let monitored = MonitoredSite::new().await;
    let dated = monitored.alarm("WrongPrices");
    let ahead = alert("ClockAhead", "2090-01-01T00:00:00Z");
    let deliver_all = async || {
        monitored.send("POST", ALARMS, json!({ "alerts": [dated, ahead] }).to_string()).await.is(204);
        monitored.send("POST", ALARMS, String::new()).await.is(204);
    };
    deliver_all().await;
    monitored.change("prod/own", 2, guarded()).await;
    deliver_all().await;
    monitored.site.settle(1).await;
    assert_eq!(monitored.values().await, json!([1, 2]));

    // After 15 minutes, a body without alerts is a new alarm.
    monitored.change("prod/own", 3, slow()).await;
    monitored.site.server.test.clock.advance(10 * MINUTE_MS);
    monitored.send("POST", ALARMS, "{}".to_owned()).await.is(204);
    assert_eq!(monitored.site.settle(2).await["rollout"]["reason_code"], "alarm");
}

#[tokio::test(start_paused = true)]
async fn an_alarm_of_one_service_leaves_the_changes_of_another() {
    for (service, state) in [("shop", "aborted"), ("billing", "rolling")] {
        let monitored = MonitoredSite::new().await;
        let site = &monitored.site;
        let mut job = monitored.roll_to_shop().await;

        let mut alarm = monitored.alarm("WrongPrices");
        alarm["labels"]["service"] = json!(service);
        monitored.send("POST", ALARMS, json!({ "alerts": [alarm] }).to_string()).await.is(204);
        site.run(&mut *job, 1000).await;
        assert_eq!(monitored.state(1).await, state, "{service}");

        let restarted =
            application::Application::new(&site.server.test.ports, application::OptionalPorts::default());
        site.run(&mut *restarted.rollouts.job(), 1000).await;
        assert_eq!(monitored.state(1).await, state, "{service}, before the first report to a new process");
    }
}

#[tokio::test(start_paused = true)]
async fn an_alarm_undoes_no_rollback() {
    let monitored = MonitoredSite::new().await;
    let site = &monitored.site;
    site.write(&[put("prod/own", 2)]).await.is(200);
    site.policy(json!({ "approvals": 0, "min_plan": guarded(), "automatic": false })).await.is(200);
    site.send("POST", &format!("{OWN}/rollback?propose=true"), json!({ "to_version": 1 })).await.is(202);
    site.start(1).await;
    assert_eq!(site.settle(1).await["guard"]["state"], "watching");

    monitored.deliver(&monitored.alarm("WrongPrices")).await;
    assert_eq!(monitored.values().await, json!([1, 1]));
}

#[tokio::test(start_paused = true)]
async fn repeated_and_irrelevant_alarms_stay_out_of_the_log_and_a_flood_is_refused() {
    let monitored = MonitoredSite::new().await;
    let send = async |names: std::ops::Range<u32>| {
        let began = monitored.alarm("any")["startsAt"].take();
        let alerts: Value =
            names.map(|name| alert(&name.to_string(), began.as_str().expect("a time"))).collect();
        monitored.send("POST", ALARMS, json!({ "alerts": alerts }).to_string()).await
    };
    let before = monitored.revision();
    for _ in 0..10 {
        send(0..200).await.is(204);
    }
    assert_eq!(monitored.revision(), before + 1, "only the time of the first is stored");
    let keys = monitored.site.get("/api-keys").await;
    assert!(keys["items"][0]["last_alarm_at"].is_string(), "{keys}");

    monitored.change("prod/own", 2, slow()).await;
    send(0..200).await.is(204);
    let full = monitored.revision();
    assert_eq!(send(200..201).await.json()["limit"], "alarms");
    monitored.send("POST", ALARMS, " ".repeat(300_000)).await.is_problem(413, "body_too_large");
    monitored.send("POST", ALARMS, "{".to_owned()).await.is_problem(400, "invalid_json");
    assert_eq!(monitored.revision(), full);
}

#[tokio::test(start_paused = true)]
async fn resolved_alarms_make_room_for_a_new_one() {
    let monitored = MonitoredSite::new().await;
    let site = &monitored.site;
    let mut job = monitored.roll_to_shop().await;
    let mut other = monitored.alarm("any");
    other["labels"]["service"] = json!("billing");
    for status in ["firing", "resolved"] {
        let flapping = |pod: u32| {
            let mut alarm = with(other.clone(), "status", json!(status));
            alarm["labels"]["pod"] = json!(pod.to_string());
            alarm
        };
        let alerts: Value = (0..100).map(flapping).collect();
        monitored.send("POST", ALARMS, json!({ "alerts": alerts }).to_string()).await.is(204);
    }
    site.run(&mut *job, 1000).await;
    assert_eq!(monitored.state(1).await, "rolling");

    monitored.deliver(&monitored.alarm("WrongPrices")).await;
    assert_eq!(site.get("/changes/1").await["rollout"]["reason_code"], "alarm");
    assert_eq!(monitored.state(1).await, "aborted");
}

#[tokio::test(start_paused = true)]
async fn the_key_of_a_monitor_does_nothing_else_and_no_other_key_sends_alarms() {
    let monitored = MonitoredSite::new().await;
    let site = &monitored.site;
    for path in [OWN, "/environments", "/changes", "/alerts"] {
        monitored.send("GET", path, String::new()).await.is_problem(403, "forbidden");
    }
    monitored.send("POST", "/environments/default/alarms", String::new()).await.is_problem(403, "forbidden");
    assert_says(
        &site.send("POST", ALARMS, json!({})).await.is_problem(403, "forbidden")["detail"],
        "--for-monitor",
    );

    let id = site.get("/api-keys").await["items"][0]["id"].take();
    let grant = json!({ "permissions": ["config:document:read"] });
    site.send("POST", &format!("/api-keys/{}/permissions", id.as_str().expect("an id")), grant).await.is(403);

    // Its alarms take changes back, so the right to create keys is not enough.
    let maker = site.server.platform_key(1, &[domain::Permission::KeyWrite]);
    let headers = [("x-api-key", maker.as_str()), ("content-type", "application/json")];
    let new = json!({ "name": "other", "monitor": true, "environments": ["prod"] }).to_string();
    site.server.raw("POST", &format!("{PROJECT}/api-keys"), &headers, new.into()).await.is(403);
}
