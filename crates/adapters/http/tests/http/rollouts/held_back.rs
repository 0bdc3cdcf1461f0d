//! What an application really has while it refuses a config, or has read one only at its start.

use super::*;

fn refusing(sdk: &str, reason: &str) -> Value {
    json!({ "sdk": sdk, "rejected": [{ "key": "own", "reason": reason }] })
}

fn rejected_keys(instance: &Value) -> Value {
    instance["rejected"].as_array().into_iter().flatten().map(|entry| entry["key"].clone()).collect()
}

/// `own` has changed, and then the inherited `shared`.
async fn changed_twice() -> RolloutSite {
    let site = RolloutSite::new().await;
    for config in ["prod/earlier", "prod/own", "default/shared"] {
        site.write(&[put(config, 2)]).await.is(200);
    }
    site
}

async fn reader_of(site: &RolloutSite, key: &str) -> Value {
    site.get(&format!("/environments/prod/instances?key={key}")).await["items"][0].take()
}

#[tokio::test]
async fn each_kind_of_client_holds_back_what_it_really_lacks() {
    let site = changed_twice().await;
    let newer = with(refusing("go/0.4.0", "own: no"), "measures", json!({ "uptime_ms": 1 }));
    for (report, keys) in [
        (refusing("go/0.3.0", "no"), json!(["own", "shared"])),
        (refusing("rust/0.3.0", "own: no"), json!(["own", "shared"])),
        (with(refusing("go/0.3.0", "no"), "keys", json!(["own", "earlier"])), json!(["own"])),
        (with(refusing("rust/0.3.0", "own: no"), "reloads_by_restart", json!(true)), json!(["own"])),
        (newer.clone(), json!(["own"])),
        (with(newer.clone(), "held_back", json!(["shared"])), json!(["own", "shared"])),
        (with(newer, "held_back_since", json!(1)), json!(["own", "earlier", "shared"])),
    ] {
        assert_eq!(rejected_keys(&site.report(report.clone()).await), keys, "{report}");
    }
}

#[tokio::test]
async fn a_second_bad_version_does_not_hide_what_a_minimal_client_holds_back() {
    let site = RolloutSite::new().await;
    site.report(json!({ "sdk": "go/0.3.0" })).await;
    let delete =
        json!({ "op": "delete", "environment": "default", "key": "shared", "expected_version": "any" });
    for operation in [put("prod/own", 2), delete, put("prod/own", 3)] {
        site.write(&[operation]).await.is(200);
        site.report(refusing("go/0.3.0", "no")).await;
    }

    let held = json!({ "key": "shared", "reason": "held back, because the application rejects own" });
    let instance = site.get(INSTANCE).await;
    assert_eq!([&instance["rejected"][1], &instance["held_back"]], [&held, &json!(["shared"])]);
    assert_eq!(site.report(json!({ "sdk": "go/0.3.0" })).await["state"], "current");
}

#[tokio::test]
async fn a_version_that_the_application_lacks_is_not_shown_as_running() {
    let site = changed_twice().await;
    for report in [refusing("go/0.3.0", "no"), json!({ "needs_restart": ["shared"] })] {
        site.report(report).await;
        assert_eq!(reader_of(&site, "shared").await["runs"], json!({}));
        assert_eq!(reader_of(&site, "earlier").await["runs"]["version"], 1);
    }
}
