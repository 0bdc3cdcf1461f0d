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
        ("/items", json!(vec![broken()["items"][0].clone(); 41]), "at most 40"),
        ("/items/0/name", json!("GET /\u{1b}[2J"), "control characters"),
        ("/items/0/name", json!("r".repeat(161)), "160 bytes"),
        ("/items/0/past/failures", json!(-1), "wrong type"),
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
