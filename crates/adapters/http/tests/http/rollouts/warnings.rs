//! Every way to write gives the same warnings.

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
    let pro = json!({ "==": [{ "var": "plan" }, "pro"] });
    vec![
        case("kill_missed", FLAG, plain(), killed()),
        case("equal_branches", FLAG, plain(), rules(&json!([pro, "on"]))),
        case("unreachable_rule", FLAG, plain(), rules(&json!([pro, "off", pro, "on"]))),
        case("unbound_flag", None, json!({ "n": 1 }), plain()),
        case("plaintext_secret", None, json!({ "n": 1 }), json!({ "STRIPE_KEY": "hunter2" })),
        case("emptied", None, json!({ "hosts": [1] }), json!({ "hosts": [] })),
        case("doubled", None, json!({ "hosts": vec![1; 20] }), json!({ "hosts": vec![1; 40] })),
        case("schedule_stopped", None, json!({ "n": 1 }), json!({ "n": 2 })),
        case("frozen", None, json!({ "n": 1 }), json!({ "n": 2 })),
    ]
}

impl RolloutSite {
    /// `default/a` had the later document in its version 1, and `source/a` has it now. Returns the revision of both.
    async fn before_case(case: &WarningCase) -> (Self, Value) {
        let site = Self::new().await;
        site.send("POST", "/environments", json!({ "name": "source" })).await.is(201);
        site.write(&["default/a", "source/a"].map(|config| document(config, &case.after, case.schema)))
            .await
            .is(200);
        let revision = site.get(CONFIG).await["revision"].take();
        site.write(&[with(document("default/a", &case.before, case.schema), "expected_version", json!(1))])
            .await
            .is(200);

        match case.code {
            "kill_missed" => {
                site.environment("eu").await;
                site.write(&[replacing(document("eu/a", &case.before, FLAG))]).await.is(200);
            }
            "schedule_stopped" => {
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
        let previewed = [case.code, "inherited_change"];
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
                assert!(!body["impact"].to_string().contains("hunter2"));
            }

            site.post(&format!("/changes/{number}/withdraw")).await.is(200);

            // A freeze refuses the write itself.
            if case.code != "frozen" {
                let made = site.write_by(way, &case, &revision, "").await.is(200);
                assert_eq!(made.header("guardian-warning-codes"), case.code, "{way:?}");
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
async fn a_rename_in_a_base_names_the_overrides_that_stay_behind() {
    let site = RolloutSite::new().await;
    let db = json!({ "host": "test", "pool": 1 });
    let live = with(document("prod/db", &json!({ "host": "live" }), None), "mode", json!("merge"));
    site.write(&[document("default/db", &db, None), live]).await.is(200);

    let deletion = json!({ "op": "delete", "environment": "default", "key": "db", "expected_version": 1 });
    let request =
        site.submit(&[deletion, document("default/database", &db, None)], Value::Null).await.is(201).json();
    let expected = json!([
        "prod keeps only its overrides of db, and loses the values of its base",
        "prod overrides db but not its new key database, which gets the values of the base",
        "prod inherits this change: database is new, db changes and loses /pool",
    ]);
    assert_eq!(request["impact"]["warnings"], expected);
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
async fn ordinary_changes_have_no_warning() {
    let site = RolloutSite::new().await;
    for (before, after) in [
        (json!(vec![1; 19]), json!(vec![1; 50])),
        (json!(vec![1; 21]), json!(vec![1; 41])),
        (json!([{ "tags": [1] }, { "tags": [] }]), json!([{ "tags": [] }])),
        (json!({ "password": "hunter2", "n": 1 }), json!({ "password": "hunter2", "n": 2, "new": [] })),
    ] {
        site.write(&[document("default/a", &before, None)]).await.is(200);
        let made = site.write(&[document("default/a", &after, None)]).await.is(200);
        assert_eq!(made.header("guardian-warning"), "");
    }
}

#[tokio::test]
async fn a_shortened_list_of_warnings_says_so() {
    let site = RolloutSite::new().await;
    let content = json!({ "\u{1b}ä_password": "hunter2" });
    let operations: Vec<_> = (0..120).map(|n| document(&format!("prod/k{n}"), &content, None)).collect();
    let answer = site.submit(&operations, Value::Null).await.is(201);

    assert!(answer.header("guardian-warning").contains(r"/\u{1b}\u{e4}_password"));
    assert!(answer.header("guardian-warning-codes").ends_with("plaintext_secret, incomplete"));
    assert_eq!(codes(&answer.json()["impact"]["warning_details"])[99..], ["plaintext_secret", "incomplete"]);
}
