//! Bodies survive a round trip through JSON. Responses ignore unknown members, requests refuse them.

use guardian_api::*;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::fmt::Debug;

/// Checks that a body survives a round trip. Returns the parsed body, and its JSON text with an unknown member added.
#[track_caller]
fn round_trip<T: DeserializeOwned + Serialize + Debug + PartialEq>(body: &Value) -> (T, String) {
    let read: T = serde_json::from_str(&body.to_string()).expect("the body can be read");
    let written = serde_json::to_string(&read).expect("the body can be written");
    assert_eq!(&serde_json::from_str::<Value>(&written).expect("JSON"), body);
    let mut more = body.clone();
    more.as_object_mut().expect("an object").insert("of_a_newer_version".to_owned(), json!({ "a": [1] }));
    (read, more.to_string())
}

#[track_caller]
fn response<T: DeserializeOwned + Serialize + Debug + PartialEq>(body: &Value) {
    let (read, more) = round_trip::<T>(body);
    assert_eq!(serde_json::from_str::<T>(&more).expect("unknown members are ignored"), read);
}

#[track_caller]
fn request<T: DeserializeOwned + Serialize + Debug + PartialEq>(body: &Value) {
    let (_, more) = round_trip::<T>(body);
    let refused = serde_json::from_str::<T>(&more).expect_err("unknown members are refused");
    assert!(refused.to_string().starts_with("unknown field"), "{refused}");
}

const AT: &str = "2026-11-21T09:30:00.125Z";

fn api_key() -> Value {
    json!({ "id": "k", "project": "demo", "name": "n", "prefix": "gdn", "permissions": ["config:document:read"],
        "environments": null, "key_prefixes": ["a."], "expires_at": null, "created_at": AT, "created_by": "system",
        "previous_secret_expires_at": null, "revision": 3 })
}

fn user() -> Value {
    json!({ "id": "u", "email": "a@b.c", "name": "Ada", "status": "active", "second_factor_required": false,
        "created_at": AT, "updated_at": AT })
}

fn config() -> Value {
    json!({ "project": "demo", "environment": "default", "key": "a", "version": 4, "revision": 9,
        "schema": { "name": "limits", "version": 2 }, "message": "", "created_at": AT, "updated_at": AT,
        "updated_by": "system", "content": { "n": [1, null] } })
}

fn schema() -> Value {
    json!({ "project": "demo", "name": "limits", "version": 1, "dialect": "d", "mode": "strict",
        "bound_documents": 0, "created_at": AT, "created_by": "system", "revision": 2,
        "uses": [{ "name": "port", "version": 3, "newest": true }], "schema": { "type": "object" } })
}

fn member() -> Value {
    json!({ "id": "1", "name": "node1", "role": "leader", "voter": true, "reachable": true, "applied_index": 4,
        "lag": null, "peer_addr": "h:1", "api_url": "http://h", "release": "0.1.0" })
}

fn with(mut body: Value, more: &Value) -> Value {
    let members = more.as_object().expect("an object").clone();
    body.as_object_mut().expect("an object").extend(members);
    body
}

#[test]
fn configs_round_trip() {
    response::<ConfigBody>(&config());
    response::<ConfigBody>(&with(config(), &json!({ "content": null, "unchanged": true })));
    response::<List<ConfigItem>>(&json!({ "items": [config()], "next_page_token": "t" }));
    request::<ConfigPut>(&json!({ "content": null, "schema": null, "message": "m" }));
    request::<ConfigPut>(&json!({ "content": 1, "schema": { "name": "s", "version": 2 }, "message": null }));
    request::<ConfigPut>(&json!({ "content": [], "message": null }));
    request::<BindingsBody>(&json!({ "keys": ["a"], "prefixes": [], "schema": null, "message": null }));
    request::<RollbackBody>(&json!({ "to_version": 1, "message": null }));
    response::<BoundConfigBody>(
        &json!({ "environment": "e", "key": "k", "version": 1, "revision": 2, "pinned_version": null }),
    );
    let item = json!({ "version": 1, "revision": 2, "kind": "update", "schema": null, "message": "",
        "created_at": AT, "created_by": "system", "content_sha256": null });
    response::<HistoryItem>(&item);
    response::<HistoryVersion>(&with(item, &json!({ "content": { "a": 1 } })));
}

#[test]
fn patches_and_transactions_round_trip() {
    let patch = json!([{ "op": "add", "path": "/a", "value": null }, { "op": "remove", "path": "/a" },
        { "op": "move", "from": "/a", "path": "/b" }, { "op": "test", "path": "/a", "value": [1] }]);
    let read: JsonPatch = serde_json::from_str(&patch.to_string()).expect("a patch");
    assert_eq!(serde_json::to_value(&read).expect("JSON"), patch);
    let change = json!({ "op": "replace", "path": "/a", "value": null });
    response::<DiffBody>(
        &json!({ "from_version": 1, "to_version": 2, "from_exists": true, "to_exists": true, "patch": [change],
        "text": "", "text_truncated": false }),
    );
    let put =
        json!({ "op": "put", "environment": "e", "key": "k", "expected_version": "any", "content": null });
    let check = json!({ "op": "check", "environment": "e", "key": "k", "expected_version": 3 });
    request::<TransactionBody>(&json!({ "operations": [put, check], "message": null }));
    request::<EnvironmentRollback>(&json!({ "to_revision": 1, "message": null }));
    let result = json!({ "op": "put", "environment": "e", "key": "k", "version": 1, "unchanged": true });
    response::<TransactionAnswer>(&json!({ "revision": 7, "results": [result] }));
    let effect = json!({ "action": "update", "kind": "config", "name": "n", "from_version": 1, "before": null,
        "after": { "a": 1 }, "patch": [change], "text": "t" });
    response::<DryRunAnswer<ConfigBody>>(&with(config(), &json!({ "dry_run": true, "effects": [effect] })));
    response::<DryRunAnswer<NoBody>>(&json!({ "dry_run": true, "effects": [] }));
}

#[test]
fn projects_and_schemas_round_trip() {
    request::<NewProject>(&json!({ "name": "demo", "display_name": null }));
    request::<ProjectChange>(&json!({ "display_name": "d", "retention": { "versions": 3 } }));
    request::<RetentionChange>(&json!({ "age_days": 3 }));
    request::<NewEnvironment>(&json!({ "name": "e" }));
    response::<EnvironmentBody>(&json!({ "project": "demo", "name": "e", "created_at": AT, "revision": 1 }));
    let usage = json!({ "documents": 1, "bytes": 1, "api_keys": 1, "history_bytes": 1, "history_versions": 1,
        "schema_versions": 1, "schema_bytes": 1 });
    response::<ProjectBody>(
        &json!({ "name": "demo", "display_name": "d", "status": "active", "created_at": AT,
        "updated_at": AT, "revision": 1, "quotas": with(usage.clone(), &json!({ "watchers": 1 })),
        "retention": { "versions": 3 }, "usage": usage }),
    );
    request::<NewSchema>(&json!({ "name": "s", "schema": true, "mode": null }));
    request::<SchemaChange>(&json!({ "schema": {}, "mode": "ratchet" }));
    response::<SchemaVersionBody>(&schema());
    response::<SchemaAnswer<SchemaVersionBody>>(&schema());
    let warnings =
        json!({ "warnings": [{ "pointer": "/a", "keyword": "a", "message": "m" }], "warnings_total": 1 });
    response::<SchemaAnswer<SchemaVersionBody>>(&with(schema(), &warnings));
    let violation = json!({ "pointer": "", "schema_pointer": "", "keyword": "type", "message": "m" });
    let failure = json!({ "environment": "e", "key": "k", "version": 1, "errors": [violation] });
    let breaks = json!({ "failing_documents": 1, "failures": [failure] });
    response::<UpdatedSchemaBody>(&with(schema(), &breaks));
    response::<DryRunAnswer<UpdatedSchemaBody>>(&with(
        with(schema(), &breaks),
        &json!({ "dry_run": true, "effects": [] }),
    ));
    response::<FailureListBody>(
        &json!({ "items": [failure], "next_page_token": "", "hidden": 0, "version": 2 }),
    );
}

#[test]
fn keys_users_and_the_cluster_round_trip() {
    request::<NewApiKeyBody>(&json!({ "name": "n", "permissions": ["p"], "environments": null,
        "key_prefixes": null, "expires_at": AT }));
    response::<CreatedApiKeyBody>(&with(api_key(), &json!({ "key": "secret" })));
    response::<CallerBody>(&json!({ "api_key": api_key(), "secret_expires_at": null }));
    response::<UpdatedUserBody>(&with(
        user(),
        &json!({ "api_keys": { "revoked": 1, "active": [api_key()], "more": 0 } }),
    ));
    request::<NewUserBody>(
        &json!({ "email": "e", "name": "n", "password": "p", "second_factor_required": true }),
    );
    request::<LoginBody>(&json!({ "email": "e", "password": "p", "device": "" }));
    request::<RefreshBody>(&json!({ "refresh_token": "t" }));
    response::<SignInResultBody>(
        &json!({ "second_factor_required": true, "challenge": "c", "expires_in": 3 }),
    );
    response::<SignInResultBody>(&json!({ "access_token": "a", "refresh_token": "r", "token_type": "Bearer",
        "expires_in": 900, "second_factor_enrolment_required": false, "session": "s", "user": user() }));
    request::<NewInvitationBody>(&json!({ "email": "e", "role": { "role": "editor", "project": "demo" } }));
    response::<InvitationBody>(
        &json!({ "id": "i", "email": "e", "role": { "role": "editor" }, "created_by": "u",
        "created_at": AT, "expires_at": AT }),
    );
    response::<ClusterBody>(
        &json!({ "cluster_id": "c", "node_id": "1", "leader_id": null, "term": 1, "revision": 2,
        "active_version": 1, "read_only": false, "members": [member()], "audit_head": "00" }),
    );
    request::<AuditRetentionChange>(&json!({ "age_days": null }));
    response::<AuditRetentionBody>(
        &json!({ "age_days": 90, "entries": 2, "anchor": { "revision": 1, "created_at": AT, "head": "00" } }),
    );
    request::<MemberChange>(&json!({ "peer_addr": "h:1" }));
    request::<LogFilterChange>(&json!({ "filter": "info" }));
    response::<LogFilterBody>(&json!({ "filter": "info" }));
    response::<AuditRecordBody>(
        &json!({ "number": 1, "created_at": AT, "actor": "system", "address": "", "user_agent": "",
        "action": "a", "resource": "", "project": null, "outcome": "success", "request_id": "", "trace_id": "",
        "revision": null, "detail": {}, "head": "00" }),
    );
    response::<Health>(&json!({ "status": "ok", "checks": [{ "name": "n", "ok": true, "detail": "" }] }));
}

#[test]
fn watch_events_and_export_lines_round_trip() {
    let put = config();
    response::<WatchPut>(&put);
    response::<WatchReset>(&json!({ "revision": 3, "items": [put] }));
    let event = WatchEvent::parse("put", &put.to_string()).expect("JSON").expect("a known event");
    assert_eq!(serde_json::to_value(&event).expect("JSON"), put);
    assert!(matches!(WatchEvent::parse("synced", "{\"revision\":3}"), Ok(Some(WatchEvent::Bookmark(_)))));
    assert_eq!(WatchEvent::parse("of_a_newer_server", "{}").expect("ignored"), None);
    for line in [
        r#"{"export":{"format":1,"project":"demo","revision":3}}"#,
        r#"{"config":{"environment":"e","key":"k","schema":null,"content":{"b": 1.50}}}"#,
        r#"{"end":{"environments":1,"schemas":0,"configs":1}}"#,
    ] {
        let read: ExportLineBody = serde_json::from_str(line).expect("a line");
        assert_eq!(serde_json::to_string(&read).expect("JSON"), line);
    }
}

#[test]
fn problems_round_trip() {
    let problem = json!({ "type": "/problems/version_conflict", "title": "t", "status": 412, "detail": "d",
        "instance": "i", "code": "version_conflict", "expected_version": 3, "future_member": 4 });
    let (read, _) = round_trip::<ProblemBody>(&problem);
    assert_eq!((read.code, read.expected_version), (ProblemCode::Known(Code::VersionConflict), Some(3)));
    assert_eq!(read.other["future_member"], 4);
    let (read, more) = round_trip::<ProblemBody>(&with(problem, &json!({ "code": "of_a_newer_server" })));
    assert_eq!(read.code, ProblemCode::Unknown("of_a_newer_server".to_owned()));
    assert!(serde_json::from_str::<ProblemBody>(&more).is_ok());
}

#[test]
fn documents_keep_their_text_and_secrets_are_not_printed() {
    let text = r#"{"content":{"b": 1.50, "a":[ ]},"message":null}"#;
    let put: ConfigPut = serde_json::from_str(text).expect("a body");
    assert_eq!(put.content.as_str(), r#"{"b": 1.50, "a":[ ]}"#);
    assert_eq!(serde_json::to_string(&put).expect("JSON"), text);
    assert!(Document::new("{").is_err() && Document::new("1 2").is_err());
    let login = LoginBody { email: "e".to_owned(), password: "hunter2".into(), device: String::new() };
    assert!(!format!("{login:?}").contains("hunter2"));
}

#[test]
fn a_reset_with_a_malformed_item_is_an_error() {
    use guardian_api::{WatchBookmark, WatchEvent};
    assert!(WatchEvent::parse("reset", r#"{"revision":7,"items":[{"key":1}]}"#).is_err());
    let without_items = WatchEvent::parse("reset", r#"{"revision":7}"#).expect("valid");
    assert_eq!(without_items, Some(WatchEvent::Bookmark(WatchBookmark { revision: 7 })));
}
