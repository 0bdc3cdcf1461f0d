//! `guardian import --from` imports configs of other systems: it first shows a plan, and makes all changes or none.

use crate::shell::Shell;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::json;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use testkit::{free_ports, skip_without, until};

const SOON: Duration = Duration::from_secs(20);

/// A running etcd.
struct Etcd(Child);

impl Drop for Etcd {
    fn drop(&mut self) {
        // The process may have exited.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn encoded(text: &str) -> String {
    BASE64_STANDARD.encode(text)
}

#[tokio::test]
async fn configs_are_imported_from_etcd() {
    let shell = Shell::new().await;
    let ports = free_ports(2);
    let url = format!("http://127.0.0.1:{}", ports[0]);
    let peer = format!("http://127.0.0.1:{}", ports[1]);
    let mut command = Command::new("etcd");
    command.arg("--data-dir").arg(shell.path("etcd")).args([
        "--listen-client-urls",
        &url,
        "--advertise-client-urls",
        &url,
    ]);
    command.args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer]);
    command
        .arg("--initial-cluster")
        .arg(format!("default={peer}"))
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    let Ok(child) = command.spawn() else {
        skip_without("the import from etcd", "etcd");
        return;
    };
    let _etcd = Etcd(child);
    let client = reqwest::Client::new();
    let put = async |key: &str, value: &str| {
        let body = json!({"key": encoded(key), "value": encoded(value)});
        client.post(format!("{url}/v3/kv/put")).json(&body).send().await?.error_for_status()
    };
    until("etcd accepts changes", SOON, async || put("/app/web", r#"{"price": 1.10}"#).await.ok()).await;
    put("/app/motd page", "hello: world").await.expect("a change");
    put("/other/x", "1").await.expect("a change");
    // More than one page.
    for batch in 0..6 {
        let many = (0..100).map(|at| {
            json!({"request_put": {"key": encoded(&format!("/app/many/{batch}-{at}")), "value": encoded("true")}})
        });
        let body = json!({ "success": many.collect::<Vec<_>>() });
        let sent = client.post(format!("{url}/v3/kv/txn")).json(&body).send().await.expect("an answer");
        assert!(sent.status().is_success());
    }

    let import = ["import", "--from", "etcd", &url, "--strip-prefix", "/app/"];
    let plan = shell.run(&[&import[..], &["--dry-run"]].concat());
    assert!(plan.err.contains("/app/motd page becomes default/motd-page\n"), "{}", plan.err);
    assert!(plan.ok().ends_with("602 to create.\nThe configs change in 1 transaction."));
    assert_eq!(shell.run(&["list", "-o", "name"]).ok(), "");
    assert!(shell.run(&import).fails(2).contains("add --yes"), "it asks first");
    let import = [&import[..], &["--yes"]].concat();
    assert_eq!(shell.run(&import).ok(), "Imported: 602 created.");
    assert_eq!(shell.run(&["get", "web"]).ok(), r#"{"price":1.10}"#);
    assert_eq!(shell.run(&["get", "motd-page"]).ok(), "\"hello: world\"");
    assert_eq!(shell.run(&import).ok(), "No changes.", "a repetition changes nothing");
}

#[tokio::test]
async fn configs_are_imported_from_consul() {
    let shell = Shell::new().await;
    let pair = |key: &str, value: &str| json!({"key": key, "flags": 0, "value": encoded(value)});
    let mut pairs = vec![pair("app/", ""), pair("app/a", "1"), pair("app/b", "text")];
    shell.write("kv.json", json!(pairs).to_string());
    let import = ["import", "--from", "consul", "kv.json", "--strip-prefix", "app/", "--yes"];
    assert_eq!(shell.run(&import).ok(), "Imported: 2 created.");

    // One document breaks its schema, so nothing is changed.
    shell.write("number.json", r#"{"type": "number"}"#);
    shell.run(&["schema", "set", "number", "@number.json"]).ok();
    shell.run(&["set", "a", "1", "--schema", "number"]).ok();
    pairs[1] = pair("app/a", "none");
    pairs.push(pair("app/c", "3"));
    shell.write("kv.json", json!(pairs).to_string());
    assert!(shell.run(&import).fails(5).contains("app/a"));
    assert_eq!(shell.run(&["list", "-o", "name"]).ok(), "a\nb");

    pairs[3] = pair("app/a/", "");
    pairs[1] = pair("app/b?", "none");
    pairs.push(pair("app/b", "none"));
    shell.write("kv.json", json!(pairs).to_string());
    let clash = shell.run(&import).fails(2);
    assert!(clash.contains("would both be the config default/b"), "{clash}");
}

#[tokio::test]
async fn configs_are_imported_from_folders() {
    let shell = Shell::new().await;
    shell.write("conf/db/main.properties", "url = jdbc:postgresql://db/app\npool.size=10\n");
    shell.write("conf/web.toml", "port = 80\n");
    shell.write("conf/readme.md", "not a config");
    assert_eq!(shell.run(&["import", "--from", "dir", "conf", "--yes"]).ok(), "Imported: 2 created.");
    let properties = shell.run(&["get", "db/main"]).ok();
    assert_eq!(properties, r#"{"pool.size":"10","url":"jdbc:postgresql://db/app"}"#);

    shell.write("spring/application.yml", "a: 1\n");
    shell.write("spring/my-shop.yml", "b: 1\n");
    shell.write("spring/my-shop-prod.yml", "b: 2\n");
    let imported = shell.run(&["import", "--from", "spring", "spring", "--yes"]).ok();
    assert_eq!(imported, "Imported: 4 created.", "the count includes the environment");
    assert_eq!(shell.run(&["get", "my-shop", "-e", "prod"]).ok(), r#"{"b":2}"#);
    assert_eq!(shell.run(&["get", "my-shop"]).ok(), r#"{"b":1}"#);

    // This import needs a new environment, `qa`, and more than one transaction. A document in the last
    // transaction breaks its schema. The configs of the earlier transactions must not be created either.
    shell.run(&["schema", "set", "shop", r#"{"properties": {"b": {"type": "number"}}}"#]).ok();
    shell.run(&["schema", "bind", "shop", "--key", "my-shop", "-e", "prod"]).ok();
    shell.write("spring/my-shop-prod.yml", "b: x\n");
    shell.write("spring/my-shop-qa.yml", "b: 3\n");
    (0..130).for_each(|at| drop(shell.write(&format!("spring/many/{at}.yml"), "a: 1\n")));
    let refused = shell.run(&["import", "--from", "spring", "spring", "--yes"]).fails(5);
    assert!(refused.contains("my-shop") && refused.contains("/b"), "{refused}");
    assert_eq!(shell.run(&["list", "many/", "-o", "name"]).ok(), "");
}

#[tokio::test]
async fn spring_profiles_inherit_from_the_environment_of_the_command() {
    let shell = Shell::new().await;
    shell.write("spring/web.yml", "db: {pool: 5, url: a}\n");
    shell.write("spring/web-prod.yml", "db: {url: b}\n");
    shell.write("spring/web-qa.yml", "# Nothing differs.\n");
    shell.write("spring/hosts.yml", "[a]\n");
    shell.write("spring/hosts-prod.yml", "b: 1\n");
    let import = |base: &str| shell.run(&["import", "--from", "spring", "spring", "--yes", "-e", base]);
    let get = |key: &str, environment: &str| shell.run(&["get", key, "-e", environment]).ok();
    // The base environment is new, and its name sorts after the names of the Spring profiles.
    assert_eq!(import("shared").ok(), "Imported: 8 created.");
    assert_eq!(get("web", "prod"), r#"{"db":{"pool":5,"url":"b"}}"#);
    assert_eq!(get("web", "qa"), r#"{"db":{"pool":5,"url":"a"}}"#);
    assert_eq!(get("hosts", "prod"), r#"{"b":1}"#);
    assert_eq!(get("hosts", "qa"), r#"["a"]"#);
    assert_eq!(import("shared").ok(), "No changes.");

    // Simulates the state after an interrupted import.
    shell.write("spring/web-test.yml", "db: {pool: 1}\n");
    shell.run(&["env", "create", "test", "--base", "shared", "--abstract"]).ok();
    assert_eq!(import("shared").ok(), "Imported: 1 created, 1 updated.");
    assert_eq!(import("shared").ok(), "No changes.");

    assert!(import("default").fails(4).contains("add --env shared"));
    assert_eq!(shell.run(&["list", "-o", "name"]).ok(), "");
    assert!(import("prod").fails(2).contains("would be its own base"));
}

#[tokio::test]
async fn an_existing_environment_gets_a_base_that_has_only_imported_configs() {
    let shell = Shell::new().await;
    shell.write("spring/web.yml", "db: {pool: 5, url: a}\n");
    shell.write("spring/web-prod.yml", "db: {url: b}\n");
    shell.run_line("env create prod").ok();
    shell.run_line("set own 1 -e prod").ok();
    shell.run_line("set other 2 -e default").ok();

    let import =
        |base: &str| shell.run_line(&format!("import --from spring spring --profiles prod -e {base} --yes"));
    assert!(import("default").fails(4).contains("guardian env update prod --base default"));
    import("common").ok();
    assert_eq!(shell.run_line("get web -e prod").ok(), r#"{"db":{"pool":5,"url":"b"}}"#);
    assert_eq!(shell.run_line("list -e prod -o name").ok(), "own\nweb");
}
