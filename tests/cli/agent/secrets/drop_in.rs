//! The drop-in endpoints.

use super::{MARK, PERMISSION, api_key, seal};
use crate::agent::fleet::Operator;
use crate::dev_cluster::cluster;
use crate::shell::Shell;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use guardian_client::api::CIPHERTEXT_PREFIX;
use guardian_client::{CallPrecondition, FLAG_SCHEMA};
use serde_json::{Value, json};

/// A project with an API key that may reveal, and one that may not.
struct Readers {
    shell: Shell,
    operator: Operator,
    holder: String,
    viewer: String,
}

impl Readers {
    async fn new() -> Self {
        let shell = Shell::new().await;
        let holder = api_key(&shell, true);
        let viewer = api_key(&shell, false);
        Self { operator: Operator::of(&shell).await, shell, holder, viewer }
    }

    /// The status and the body. `@` in the path stands for the project.
    async fn read(&self, key: &str, path: &str) -> (u16, String) {
        let url = format!(
            "{}/compat/{}",
            cluster().await.url(0),
            path.replace('@', self.operator.environment.project())
        );
        let client = reqwest::Client::new();
        let request = if path.starts_with("ofrep") {
            client
                .post(url + "?consistency=linearizable")
                .body(r#"{"context":{}}"#)
                .header("content-type", "application/json")
        } else {
            client.get(url)
        };
        let answer = request.bearer_auth(key).send().await.expect("an answer");
        assert_eq!(answer.headers()["cache-control"], "private, no-store", "{path}");
        let status = answer.status().as_u16();
        let body = answer.text().await.expect("a body");
        assert!(!body.contains(CIPHERTEXT_PREFIX), "{path}: {body}");
        (status, body)
    }

    async fn json(&self, key: &str, path: &str) -> Value {
        let (status, body) = self.read(key, path).await;
        assert_eq!(status, 200, "{path}: {body}");
        serde_json::from_str(&body).expect("JSON")
    }
}

#[tokio::test]
async fn every_dialect_reveals_or_refuses() {
    let readers = Readers::new().await;
    let first = seal(&readers.operator, "db", "hunter1").await;
    seal(&readers.operator, "db", "hunter2").await;
    let encoded = BASE64_STANDARD.encode(r#"{"password":"hunter2"}"#);
    for (path, expected) in [
        ("spring/@/db/default", "hunter2"),
        ("spring/@/db-default.properties", "hunter2"),
        (&format!("spring/@/db/default/{first}"), "hunter1"),
        ("consul/@/default/v1/kv/db?raw", "hunter2"),
        ("consul/@/default/v1/kv/?recurse", &encoded),
        ("consul/@/default/v1/kv/db?index=999999999&wait=1ms", &encoded),
        ("eso/@/default/db?property=/password", "hunter2"),
        (&format!("eso/@/default/db?revision={first}"), "hunter1"),
        ("ofrep/@/default/ofrep/v1/evaluate/flags/db", "hunter2"),
    ] {
        let (status, body) = readers.read(&readers.holder, path).await;
        assert!(status == 200 && body.contains(expected), "{path}: {status} {body}");
        let (status, body) = readers.read(&readers.viewer, path).await;
        assert!(
            status == 403 && body.contains(PERMISSION) && !body.contains(expected),
            "{path}: {status} {body}"
        );
    }
    assert_eq!(readers.json(&readers.viewer, "consul/@/default/v1/kv/?keys").await, json!(["db"]));
}

#[tokio::test]
async fn a_sealed_object_belongs_to_the_source_of_its_layer() {
    let readers = Readers::new().await;
    let put = readers.operator.environment.put(
        "app",
        &json!({"db": {"password": "hunter1"}}),
        CallPrecondition::Any,
    );
    put.secret("/db").await.expect("a change");
    readers.shell.run_line("env create prod --unprotected --base default").ok();
    readers.shell.write("layer.json", json!({"content": {"port": 1}, "mode": "merge"}).to_string());
    let project = readers.operator.environment.project();
    readers
        .shell
        .run_line(&format!(
            "api PUT projects/{project}/environments/prod/configs/app?overwrite=true -f layer.json"
        ))
        .ok();
    let sources = &readers.json(&readers.holder, "spring/@/app/prod").await["propertySources"];
    assert_eq!(sources[0]["source"], json!({"port": 1}));
    assert_eq!(sources[1]["source"], json!({"db.password": "hunter1"}));
    assert_eq!(readers.read(&readers.viewer, "spring/@/app/prod").await.0, 403);
}

#[tokio::test]
async fn a_base_that_passes_on_no_secret_is_a_refusal() {
    let readers = Readers::new().await;
    let rights = "--permission project:environment:write --permission config:document:read --permission config:document:write";
    let key = readers.shell.run_line(&format!("api-key create builder -o raw {rights}")).ok();
    let builder = Shell::without_project()
        .await
        .with("GUARDIAN_TOKEN", &key)
        .with("GUARDIAN_PROJECT", readers.operator.environment.project());
    builder.run_line("env create test --base default").ok();
    seal(&readers.operator, "db", "hunter1").await;
    for path in [
        "spring/@/db/test",
        "consul/@/test/v1/kv/?recurse",
        "eso/@/test/db",
        "ofrep/@/test/ofrep/v1/evaluate/flags/db",
    ] {
        let (status, body) = readers.read(&readers.holder, path).await;
        assert!(status == 403 && body.contains("secret_not_inherited"), "{path}: {status} {body}");
    }
    let all = readers.json(&readers.holder, "ofrep/@/test/ofrep/v1/evaluate/flags").await;
    assert_eq!(all["flags"][0]["errorCode"], "GENERAL");
    readers.shell.run_line("run --env test --key db -- true").fails(125);
}

#[tokio::test]
async fn a_sealed_flag_fails_alone_in_a_bulk_evaluation() {
    let readers = Readers::new().await;
    let flag = json!({"state": "ENABLED", "variants": {"a": "hunter1"}, "defaultVariant": "a"});
    let put = readers.operator.environment.put("a", &flag, CallPrecondition::Any);
    put.schema(FLAG_SCHEMA).secret("/variants/a").await.expect("a flag");
    readers.operator.set("b", json!(true)).await;
    let path = "ofrep/@/default/ofrep/v1/evaluate/flags";
    assert_eq!(readers.json(&readers.holder, path).await["flags"][0]["value"], "hunter1");
    let public = readers.shell.run_line("api-key create web -o raw --permission config:flag:evaluate").ok();
    for (key, other) in [(&readers.viewer, json!(true)), (&public, Value::Null)] {
        let flags = &readers.json(key, path).await["flags"];
        assert_eq!((&flags[0]["errorCode"], &flags[1]["value"]), (&json!("GENERAL"), &other), "{flags}");
        assert!(!flags.to_string().contains(MARK), "{flags}");
    }
}
