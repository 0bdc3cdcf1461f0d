//! Every way to write gives the same warnings, and is refused for the same hazards.

use super::*;

const CONFIG: &str = "/environments/default/configs/a";
const FLAG: Option<&str> = Some("guardian.flag");

#[derive(Clone, Copy, Debug)]
enum WriteWay {
    Put,
    Transaction,
    Import,
    Promotion,
    Rollback,
    EnvironmentRollback,
    Plan,
}

/// A change of `default/a`, and the code that it must cause.
struct WarningCase {
    code: &'static str,
    schema: Option<&'static str>,
    before: Value,
    after: Value,
}

fn flag(targeting: &Value) -> Value {
    json!({ "state": "ENABLED", "variants": { "on": true, "off": false }, "defaultVariant": "on", "targeting": targeting })
}

fn rules(branches: &Value) -> Value {
    flag(&json!({ "if": branches }))
}

fn killed() -> Value {
    rules(&json!(["killed", "off", null]))
}

fn document(config: &str, content: &Value, schema: Option<&str>) -> Value {
    with(with(put(config, 0), "content", content.clone()), "schema", binding(schema))
}

fn binding(schema: Option<&str>) -> Value {
    schema.map_or(Value::Null, |name| json!({ "name": name }))
}

fn replacing(operation: Value) -> Value {
    with(operation, "mode", json!("replace"))
}

fn codes(details: &Value) -> Vec<String> {
    let details = details.as_array().into_iter().flatten();
    details.map(|detail| detail["code"].as_str().expect("a code").to_owned()).collect()
}

fn cases() -> Vec<WarningCase> {
    let case = |code, schema, before, after| WarningCase { code, schema, before, after };
    let plain = || flag(&json!({}));
    vec![
        case("change_missed", FLAG, plain(), killed()),
        case("unbound_flag", None, json!({ "n": 1 }), plain()),
        case("overtaken", None, json!({ "n": 1 }), json!({ "n": 2 })),
        case("frozen", None, json!({ "n": 1 }), json!({ "n": 2 })),
    ]
}

impl RolloutSite {
    /// `default/a` had the later document in its version 1, and `source/a` has it now. Returns the revision of both.
    async fn before_case(case: &WarningCase) -> (Self, Value) {
        let site = Self::new().await;
        site.send("POST", "/environments", json!({ "name": "source" })).await.is(201);
        let operations = ["default/a", "source/a"].map(|config| document(config, &case.after, case.schema));
        site.send("POST", "/transactions?allow=idle_rule", json!({ "operations": operations })).await.is(200);
        let revision = site.get(CONFIG).await["revision"].take();
        site.write(&[with(document("default/a", &case.before, case.schema), "expected_version", json!(1))])
            .await
            .is(200);

        match case.code {
            "change_missed" => {
                site.environment("eu").await;
                site.write(&[replacing(document("eu/a", &case.before, FLAG))]).await.is(200);
            }
            "overtaken" => {
                let start = domain::Timestamp(EPOCH_MS + DAY_MS).to_string();
                site.send(
                    "POST",
                    "/changes",
                    json!({ "operations": [put("default/a", 9)], "not_before": start }),
                )
                .await
                .is(201);
            }
            "frozen" => {
                site.policy(json!({ "approvals": 0, "freezes": freezes() })).await.is(200);
            }
            _ => {}
        }
        (site, revision)
    }

    async fn write_by(&self, way: WriteWay, case: &WarningCase, revision: &Value, query: &str) -> Answer {
        let transaction = json!({ "operations": [document("default/a", &case.after, case.schema)] });
        let (path, body) = match way {
            WriteWay::Put => (CONFIG, json!({ "content": case.after })),
            WriteWay::Transaction => ("/transactions", transaction),
            WriteWay::Promotion => (
                "/promotions",
                json!({ "from": "source", "to": "default", "keys": ["a"], "strategy": "copy" }),
            ),
            WriteWay::Rollback => ("/environments/default/configs/a/rollback", json!({ "to_version": 1 })),
            WriteWay::EnvironmentRollback => {
                ("/environments/default/rollback", json!({ "to_revision": revision }))
            }
            WriteWay::Plan => ("/plan-checks", json!({ "steps": [{ "transaction": transaction }] })),
            WriteWay::Import => return self.import(case, query).await,
        };
        let method = if path == CONFIG { "PUT" } else { "POST" };
        let headers = if path.starts_with(CONFIG) { &[("if-match", "*")][..] } else { &[] };
        self.server.send(method, &format!("{PROJECT}{path}?{query}"), headers, &body.to_string()).await
    }

    async fn import(&self, case: &WarningCase, query: &str) -> Answer {
        let head = json!({ "export": { "format": 1, "project": "demo", "revision": 1 } });
        let config = json!({ "config": { "environment": "default", "key": "a", "content": case.after, "schema": binding(case.schema) } });
        let path = format!("{PROJECT}/import?mode=merge&{query}");
        self.server
            .send("POST", &path, &[("content-type", "application/x-ndjson")], &format!("{head}\n{config}\n"))
            .await
    }
}

#[tokio::test]
async fn every_way_to_write_gives_every_warning() {
    use WriteWay as W;
    for case in cases() {
        let previewed = [case.code];
        let (site, revision) = RolloutSite::before_case(&case).await;
        let plan = site.write_by(W::Plan, &case, &revision, "").await.is(200).json();
        assert_eq!(codes(&plan["warning_details"]), previewed);

        for way in [W::Put, W::Transaction, W::Import, W::Promotion, W::Rollback, W::EnvironmentRollback] {
            let (site, revision) = RolloutSite::before_case(&case).await;
            let tried = site.write_by(way, &case, &revision, "dry_run=true").await.is(200).json();
            let proposed = site.write_by(way, &case, &revision, "propose=true").await.is(202).json();
            let number = proposed["id"].clone();
            let reviewed = site.get(&format!("/changes/{number}")).await;
            for body in [tried, proposed, reviewed] {
                assert_eq!(codes(&body["impact"]["warning_details"]), previewed, "{way:?}: {body}");
            }

            site.post(&format!("/changes/{number}/withdraw")).await.is(200);

            // A freeze refuses the write itself, and a guess belongs in previews only.
            if case.code != "frozen" {
                let made = site.write_by(way, &case, &revision, "").await.is(200);
                let expected = if case.code == "unbound_flag" { "" } else { case.code };
                assert_eq!(made.header("guardian-warning-codes"), expected, "{way:?}");
            }
        }
    }
}

#[tokio::test]
async fn only_a_writer_that_has_read_a_kill_ends_it() {
    use WriteWay as W;
    let after = rules(&json!([{ "==": [{ "var": "plan" }, "pro"] }, "off", "on"]));
    let case = WarningCase { code: "kept", schema: FLAG, before: killed(), after };
    for way in [W::Put, W::Transaction, W::Import, W::Promotion, W::Rollback, W::EnvironmentRollback] {
        let (site, revision) = RolloutSite::before_case(&case).await;
        let made = site.write_by(way, &case, &revision, "").await.is(200);
        assert_eq!(made.header("guardian-warning-codes"), "kept", "{way:?}");
        let rule = json!({ "if": ["killed", "off", case.after["targeting"]] });
        assert_eq!(site.get(CONFIG).await["content"]["targeting"], rule, "{way:?}");

        let (path, body) = (format!("{PROJECT}{CONFIG}"), json!({ "content": case.after }).to_string());
        let tag = site.server.send("GET", &path, &[], "").await.header("etag").to_owned();
        let ended = site.server.send("PUT", &path, &[("if-match", &tag)], &body).await.is(200);
        assert_eq!(ended.header("guardian-warning-codes"), "kill_ended", "{way:?}");
    }
}

#[tokio::test]
async fn every_way_forward_is_refused_for_a_hazard_until_it_is_allowed() {
    use WriteWay as W;
    let pro = json!({ "==": [{ "var": "plan" }, "pro"] });
    let after = rules(&json!([pro, "off", pro, "on"]));
    let case = WarningCase { code: "idle_rule", schema: FLAG, before: flag(&json!({})), after };

    for way in [W::Plan, W::Put, W::Transaction, W::Import, W::Promotion] {
        let (site, revision) = RolloutSite::before_case(&case).await;
        for query in ["", "dry_run=true", "propose=true", "allow=in_use"] {
            let refused = site.write_by(way, &case, &revision, query).await.is_problem(409, "unsafe_change");
            assert_eq!((&refused["allow"], &refused["key"]), (&json!("idle_rule"), &json!("a")), "{way:?}");
        }
        assert_eq!(site.get(CONFIG).await["content"], case.before, "{way:?}");
        site.write_by(way, &case, &revision, "allow=in_use,idle_rule").await.is(200);
    }

    for way in [W::Rollback, W::EnvironmentRollback] {
        let (site, revision) = RolloutSite::before_case(&case).await;
        site.write_by(way, &case, &revision, "").await.is(200);
        assert_eq!(site.get(CONFIG).await["content"], case.after, "{way:?}");
    }
}

#[tokio::test]
async fn no_override_loses_the_document_of_its_base() {
    let site = RolloutSite::new().await;
    let db = json!({ "host": "test", "pool": 1 });
    let live = with(document("prod/db", &json!({ "host": "live" }), None), "mode", json!("merge"));
    site.write(&[document("default/db", &db, None), live]).await.is(200);
    site.send("POST", "/environments", json!({ "name": "empty" })).await.is(201);

    let deletion = |name| json!({ "op": "delete", "environment": name, "key": "db", "expected_version": 1 });
    let (path, any) = (|rest| format!("{PROJECT}/environments/{rest}"), [("if-match", "*")]);
    for answer in [
        site.server.send("DELETE", &path("default/configs/db"), &any, "").await,
        site.server.send("PATCH", &path("prod"), &any, r#"{"base":"empty"}"#).await,
        site.submit(&[deletion("default"), document("default/database", &db, None)], Value::Null).await,
    ] {
        let refused = answer.is_problem(409, "unsafe_change");
        assert_eq!((&refused["allow"], &refused["environment"]), (&json!("fragment"), &json!("prod")));
    }
    assert_eq!(
        site.get("/environments/prod/configs/db").await["content"],
        json!({ "host": "live", "pool": 1 })
    );

    site.write(&[deletion("default"), deletion("prod")]).await.is(200);
}

#[tokio::test]
async fn a_rename_in_a_base_takes_the_overrides_along() {
    let site = RolloutSite::new().await;
    let (test, live) = (json!({ "host": "test" }), json!({ "host": "live" }));
    site.write(&[document("default/db", &test, None), replacing(document("prod/db", &live, None))])
        .await
        .is(200);

    let deletion = |name| json!({ "op": "delete", "environment": name, "key": "db", "expected_version": 1 });
    let mut rename = vec![deletion("default"), document("default/database", &test, None)];
    assert_eq!(site.write(&rename).await.is_problem(409, "unsafe_change")["allow"], "fragment");

    rename.extend([deletion("prod"), replacing(document("prod/database", &live, None))]);
    site.write(&rename).await.is(200);
}

#[tokio::test]
async fn a_freeze_counts_at_the_scheduled_time() {
    let site = RolloutSite::new().await;
    let day = |days: i64| domain::Timestamp(EPOCH_MS + days * DAY_MS).to_string();
    site.policy(
        json!({ "approvals": 0, "freezes": [{ "from": day(1), "until": day(3), "reason": "the sale" }] }),
    )
    .await
    .is(200);

    for (config, days, expected) in [("prod/a", 2, &["frozen"][..]), ("prod/b", 4, &[])] {
        let body = json!({ "operations": [put(config, 1)], "not_before": day(days) });
        let proposed = site.send("POST", "/changes", body).await.is(201).json();
        let reviewed = site.get(&format!("/changes/{}", proposed["id"])).await;
        assert_eq!(codes(&proposed["impact"]["warning_details"]), expected);
        assert_eq!(codes(&reviewed["impact"]["warning_details"]), expected);
    }
}

#[tokio::test]
async fn a_warning_tells_nothing_that_its_reader_may_not_read() {
    let site = RolloutSite::new().await;
    let plain = flag(&json!({}));
    site.write(&[document("default/a", &plain, FLAG), replacing(document("prod/a", &plain, FLAG))])
        .await
        .is(200);

    for (permissions, content, expected) in [
        (json!(["config:document:write", "config:document:read"]), killed(), "incomplete"),
        (json!(["config:document:write"]), plain, ""),
    ] {
        let key = json!({ "name": format!("key{expected}"), "permissions": permissions, "environments": ["default"] });
        let key = site.send("POST", "/api-keys", key).await.is(201).json();
        let read = site.send("GET", CONFIG, Value::Null).await;
        let headers = [
            ("x-api-key", key["key"].as_str().expect("a secret")),
            ("if-match", read.header("etag")),
            ("content-type", "application/json"),
        ];
        let body = axum::body::Body::from(json!({ "content": content }).to_string());
        let made = site.server.raw("PUT", &format!("{PROJECT}{CONFIG}"), &headers, body).await.is(200);
        assert_eq!(made.header("guardian-warning-codes"), expected);
        assert!(!made.header("guardian-warning").contains("prod"));
    }
}

#[tokio::test]
async fn a_shortened_list_of_warnings_says_so() {
    let site = RolloutSite::new().await;
    let operations: Vec<_> =
        (0..120).map(|n| document(&format!("prod/k{n}"), &flag(&json!({})), None)).collect();
    let answer = site.submit(&operations, Value::Null).await.is(201);

    assert!(answer.header("guardian-warning-codes").ends_with("unbound_flag, incomplete"));
    assert_eq!(codes(&answer.json()["impact"]["warning_details"])[99..], ["unbound_flag", "incomplete"]);
}
