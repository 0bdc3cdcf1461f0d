//! Routes in reports and in plans.

use super::*;

/// The FNV-1a hash of `foobar`, from the test vectors of that function.
const FOOBAR: &str = "3214735720";

fn broken() -> Value {
    let past =
        json!({ "elapsed_ms": 60_000, "successes": 100, "redirects": 0, "client_errors": 0, "failures": 0 });
    let run = json!({ "kind": "failure", "results": 3, "began_ms": 2000, "last_ms": 10 });
    json!({ "items": [{ "name": "foobar", "past": past, "last_call_ms": 10, "run": run }] })
}

fn report(service: &str, routes: Value) -> Value {
    with(json!({ "boot_id": "1", "applied_revision": 1, "labels": { "service": service } }), "routes", routes)
}

fn ignoring(names: &[&str]) -> Value {
    with(quick(), "ignore_routes", json!(names))
}

#[tokio::test]
async fn an_unlikely_run_makes_the_node_ask_the_same_service_for_a_minute() {
    let site = RolloutSite::new().await;
    let asked = async |service| {
        let reply =
            site.send("PUT", &format!("{INSTANCE}-{service}"), report(service, json!({}))).await.is(204);
        reply.headers.get("guardian-routes").map(|value| value.to_str().expect("a text").to_owned())
    };
    assert_eq!(asked("shop").await, None);

    site.send("PUT", INSTANCE, report("shop", broken())).await.is(204);
    assert_eq!(asked("shop").await.as_deref(), Some(FOOBAR));
    assert_eq!(asked("billing").await, None);

    site.server.test.clock.advance(61_000);
    assert_eq!(asked("shop").await, None);
}

#[tokio::test]
async fn bad_routes_are_dropped_and_the_rest_of_the_report_counts() {
    let site = RolloutSite::new().await;
    assert_eq!(site.report(json!({ "routes": broken() })).await["measure_fault"], Value::Null);

    for (pointer, value, cause) in [
        ("", json!([1]), "wrong type"),
        ("/items", json!(vec![broken()["items"][0].clone(); 241]), "at most 240"),
        ("/items/0/name", json!("GET /\u{1b}[2J"), "control characters"),
        ("/items/0/name", json!("r".repeat(161)), "160 bytes"),
        ("/items/0/past/failures", json!(-1), "wrong type"),
        ("/items/0/past/failures", json!(9_000_000_000_u64), "too large"),
        ("/items/0/run/kind", json!("slow"), "wrong type"),
        ("/items/0/run/began_ms", json!(1), "must not rise"),
    ] {
        let mut bad = broken();
        *bad.pointer_mut(pointer).expect("a member") = value;
        let instance = site.report(json!({ "routes": bad, "health": { "state": "starting" } })).await;
        assert_says(&instance["measure_fault"], cause);
        assert_eq!(instance["health"]["state"], "starting");
    }

    let both = site.report(json!({ "routes": 1, "measures": 1, "health": { "state": "starting" } })).await;
    assert_eq!(both["health"]["state"], "starting");
}

#[tokio::test]
async fn impossible_counts_of_a_route_are_dropped_and_shown() {
    let site = RolloutSite::new().await;
    let fault = async |successes: u64, durations: Value| {
        let mut routes = broken();
        routes["items"][0]["counts"] = json!({ "successes": successes, "redirects": 0, "client_errors": 0,
            "throttled": 0, "failures": 3, "durations": durations });
        site.report(json!({ "routes": routes })).await["measure_fault"].take()
    };

    for (successes, durations, cause) in [
        (99, json!([]), "run backwards"),
        (u64::MAX, json!([]), "too large"),
        (90_000_000_000, json!([]), "grew faster"),
        (100, json!([200]), "more durations than calls"),
        (100, json!(vec![0; 31]), "at most 30"),
    ] {
        assert_eq!(fault(100, json!([])).await, Value::Null);
        assert_says(&fault(successes, durations.clone()).await, cause);
        assert_says(&fault(successes, durations).await, cause);
    }
}

#[tokio::test]
async fn only_during_a_rollout_twenty_instances_of_a_service_are_asked_for_all_routes() {
    let site = RolloutSite::new().await;
    let asked = async |service| {
        let mut count = 0;
        for number in 0..25 {
            let reply =
                site.send("PUT", &format!("{INSTANCE}-{service}-{number}"), report(service, json!({}))).await;
            count += u32::from(reply.is(204).headers.contains_key("guardian-all-routes"));
        }
        count
    };
    assert_eq!(asked("shop").await, 0);

    site.roll(&[put("prod/own", 2)], guarded()).await;
    assert_eq!([asked("shop").await, asked("shop").await, asked("billing").await], [20; 3]);
}

#[tokio::test]
async fn without_the_label_of_a_service_each_credential_has_its_own_twenty_instances() {
    let site = RolloutSite::new().await;
    site.roll(&[put("prod/own", 2)], guarded()).await;

    let mut counts = Vec::new();
    for name in ["shop", "billing"] {
        let new = json!({ "name": name, "permissions": ["config:document:read", "fleet:instance:report"] });
        let key = site.send("POST", "/api-keys", new).await.is(201).json();
        let headers =
            [("x-api-key", key["key"].as_str().expect("a secret")), ("content-type", "application/json")];
        let body = json!({ "boot_id": "1", "applied_revision": 1, "routes": {} }).to_string();

        let mut count = 0;
        for number in 0..25 {
            let path = format!("{PROJECT}{INSTANCE}-{name}-{number}");
            let reply = site.server.raw("PUT", &path, &headers, body.clone().into()).await.is(204);
            count += u32::from(reply.headers.contains_key("guardian-all-routes"));
        }
        counts.push(count);
    }
    assert_eq!(counts, [20; 2]);
}

#[tokio::test]
async fn a_policy_keeps_its_ignored_routes_until_an_empty_list_clears_them() {
    let site = RolloutSite::new().await;
    let old = json!(["GET /old"]);
    for (plan, kept) in [(ignoring(&["GET /old"]), &old), (quick(), &old), (ignoring(&[]), &Value::Null)] {
        let rules = json!({ "approvals": 0, "min_plan": plan, "automatic": false });
        let policy = site.send("PUT", &format!("{POLICY}?emergency=test"), rules).await.is(200).json();
        assert_eq!(&policy["min_plan"]["ignore_routes"], kept);
    }

    let refused = site.submit(&[put("prod/own", 2)], ignoring(&["GET /old"])).await;
    assert_says(
        &refused.is_problem(422, "plan_too_loose")["detail"],
        "ignore_routes must not include GET /old",
    );
}
