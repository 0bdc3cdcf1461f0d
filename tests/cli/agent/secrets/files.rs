//! The agent's files, state folder, reasons and local API.

use super::{PERMISSION, assert_no_leak, database, file, machine, seal, unseal};
use crate::agent::link::Network;
use crate::dev_cluster::cluster;
use guardian_client::CallPrecondition;
use serde_json::json;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;

const FILE: &str = "[[file]]\nkey = 'app/db'\npath = 'db.json'\nallow_empty = true\n";
const TREE: &str = "[[tree]]\nprefix = 'app/'\npath = 'all'\n";
const CONTENT: &str = "/app%2Fdb/content";

#[tokio::test]
async fn files_outlast_a_start_without_a_node_although_no_secret_is_stored() {
    let settings = format!("{FILE}{TREE}[[file]]\nkey = 'app/web'\npath = 'web.json'");
    let (mut machine, operator) = machine(&settings, true).await;
    operator.set("app/web", json!(1)).await;
    operator.set("app/db", database("plain")).await;
    machine.start();
    machine.has("db.json", &file("plain")).await;
    seal(&operator, "app/db", "hunter1").await;
    for name in ["db.json", "all/db.json"] {
        machine.has(name, &file("hunter1")).await;
        assert_eq!(fs::metadata(machine.shell.path(name)).expect("a file").permissions().mode() & 0o007, 0);
    }
    let (_, headers, body) = machine.config(CONTENT).await.expect("an answer");
    assert_eq!(body + "\n", file("hunter1"));
    assert_eq!(headers["cache-control"], "no-store");
    assert_eq!(machine.config("/app%2Fdb?reveal=false").await.expect("an answer").0, 501);
    machine.has_copy_with(&["guardian copy 2", "db.json", "web.json", r#""older":{}"#]).await;
    assert_no_leak(&machine, &operator).await;

    machine.kill();
    machine.link.set(Network::Closed);
    fs::remove_file(machine.shell.path("web.json")).expect("it exists");
    machine.start();
    machine.has("web.json", "1\n").await;
    for (target, name) in [("db.json", "db.json"), ("all", "all/db.json")] {
        machine.is_in(target, "pending", "secrets_not_stored").await;
        assert_eq!(machine.text(name), file("hunter1"));
    }
    for (path, status) in [
        (CONTENT, 503),
        ("/app%2Fdb", 503),
        ("?prefix=app/&include=content", 503),
        ("?prefix=app/", 200),
        ("/app%2Fweb", 200),
    ] {
        assert_eq!(machine.config(path).await.expect("an answer").0, status, "{path}");
    }

    // A lost file stays missing until a node answers.
    machine.kill();
    fs::remove_file(machine.shell.path("db.json")).expect("it exists");
    machine.start();
    machine.is_in("db.json", "pending", "secrets_not_stored").await;
    assert!(!machine.shell.path("db.json").exists());
    assert_eq!(machine.get("/readyz").await.expect("an answer").0, 503);
    machine.link.lead_to(cluster().await.url(0));
    machine.has("db.json", &file("hunter1")).await;
    machine.is_in("all", "applied", "").await;
}

#[tokio::test]
async fn stored_secrets_restore_a_file_and_go_with_the_setting() {
    let (mut machine, operator) = machine(FILE, true).await;
    let settings = machine.text("agent.toml");
    machine.shell.write("agent.toml", format!("store_secrets = true\n{settings}"));
    seal(&operator, "app/db", "hunter1").await;
    machine.start();
    machine.has_copy_with(&["hunter1", "db.json"]).await;
    machine.kill();
    machine.link.set(Network::Closed);
    fs::remove_file(machine.shell.path("db.json")).expect("it exists");
    machine.start();
    machine.has("db.json", &file("hunter1")).await;

    machine.kill();
    machine.shell.write("agent.toml", settings);
    machine.link.lead_to(cluster().await.url(0));
    machine.start();
    machine.has_copy_with(&["guardian copy 2"]).await;
    assert_no_leak(&machine, &operator).await;
}

#[tokio::test]
async fn without_the_permission_the_last_good_file_stays() {
    let (mut machine, operator) = machine(FILE, false).await;
    operator.set("app/db", database("plain")).await;
    machine.start();
    machine.has("db.json", &file("plain")).await;
    seal(&operator, "app/db", "hunter1").await;
    machine.is_in("db.json", "unauthorized", PERMISSION).await;
    assert_eq!(machine.text("db.json"), file("plain"));
    unseal(&operator, "app/db", "open").await;
    machine.has("db.json", &file("open")).await;
}

#[tokio::test]
async fn a_secret_that_came_and_went_during_an_outage_does_not_stop_the_agent() {
    for may_reveal in [true, false] {
        let (mut machine, operator) = machine(FILE, may_reveal).await;
        operator.set("app/db", database("plain")).await;
        machine.start();
        machine.has("db.json", &file("plain")).await;
        machine.link.set(Network::Closed);
        seal(&operator, "app/db", "hunter1").await;
        unseal(&operator, "app/db", "open").await;
        machine.link.lead_to(cluster().await.url(0));
        machine.has("db.json", &file("open")).await;
    }
}

#[tokio::test]
async fn reasons_quote_no_secret() {
    let settings = format!(
        "[instance]\n{FILE}check = ['sh', '-c', '! grep bad $0', '{{path}}']\n\
         reload = {{ command = ['sh', '-c', 'cat db.json; false'] }}\n\
         [[file]]\nkey = 'names'\npath = 'names.env'\n\
         [[template]]\ntemplate = 'app.tmpl'\nconfigs = ['app/db']\npath = 'app.conf'"
    );
    let (mut machine, operator) = machine(&settings, true).await;
    machine.shell.write("app.tmpl", "{{ [1] | map(configs['app/db'].password) | list }}");
    let names = json!({"hunter-a": 1, "hunter_a": 2});
    operator.environment.put("names", &names, CallPrecondition::Any).secret("").await.expect("a change");
    seal(&operator, "app/db", "hunter1").await;
    machine.start();
    let masked = r#"exit status: 1: {"password":"***"}"#;
    machine.is_in("db.json", "reload_failed", masked).await;
    for target in ["names.env", "app.conf"] {
        machine.is_in(target, "rejected", "details_withheld").await;
    }
    seal(&operator, "app/db", "hunter-bad").await;
    machine.is_in("db.json", "rejected", masked).await;
    operator.sees("rejects", |instance| instance["rejected"].to_string().contains("details_withheld")).await;
    machine.has_copy_with(&[r#""older":{""#]).await;
    assert_eq!(machine.text("db.json"), file("hunter1"));
    assert_no_leak(&machine, &operator).await;
}

#[tokio::test]
async fn a_port_without_a_token_serves_no_secret() {
    for (access, status) in [("unauthenticated = true", 403), ("token_file = 'local.token'", 200)] {
        let address = format!("127.0.0.1:{}", testkit::free_ports(1)[0]);
        let (mut machine, operator) = machine(&format!("listen = '{address}'\n{access}\n{TREE}"), true).await;
        let token = machine.shell.write("local.token", "local");
        fs::set_permissions(token, fs::Permissions::from_mode(0o600)).expect("the mode can be changed");
        seal(&operator, "app/db", "hunter1").await;
        machine.start();
        machine.is_in("all", "applied", "").await;
        let project = operator.environment.project();
        for path in [CONTENT, "/app%2Fdb?reveal=true", "?prefix=app/&include=content"] {
            let url =
                format!("http://{address}/api/v1/projects/{project}/environments/default/configs{path}");
            let answer =
                reqwest::Client::new().get(url).bearer_auth("local").send().await.expect("an answer");
            assert_eq!(answer.status(), status, "{path}");
            assert_eq!(answer.text().await.expect("a body").contains("hunter1"), status == 200);
        }
    }
}

#[tokio::test]
async fn a_join_token_can_carry_the_permission() {
    let settings = format!("[enrolment]\njoin_token_file = 'join.token'\n{FILE}");
    let (mut machine, operator) = machine(&settings, false).await;
    machine.shell.write("agent.toml", machine.text("agent.toml").replace("api_key_file", "# api_key_file"));
    let create =
        format!("join-token create hosts -o raw --permission config:document:read --permission {PERMISSION}");
    machine.shell.write("join.token", machine.shell.run_line(&create).ok());
    seal(&operator, "app/db", "hunter1").await;
    machine.start();
    machine.has("db.json", &file("hunter1")).await;
}

#[tokio::test]
async fn an_unreadable_secret_fails_only_its_config() {
    let settings = format!("[instance]\n{FILE}[[tree]]\nprefix = 'app/'\npath = 'all'\n");
    let (mut machine, operator) = machine(&settings, false).await;
    let revision = operator.set("app/db", database("plain")).await;
    machine.start();
    operator.sees_current(revision).await;
    seal(&operator, "app/db", "hunter1").await;
    seal(&operator, "app/new", "hunter2").await;
    operator.set("app/other", database("one")).await;
    machine.has("all/other.json", &file("one")).await;
    let instance =
        operator.sees("rejects both", |instance| instance["rejected"][1]["key"] == "app/new").await;
    assert!(instance["rejected"][0]["reason"].to_string().contains(PERMISSION), "{instance}");
    assert_eq!(machine.text("all/db.json"), file("plain"));

    // An agent without its state must not take the config for deleted.
    machine.kill();
    fs::remove_dir_all(machine.shell.path("agent.state")).expect("the state folder");
    machine.start();
    machine.is_in("db.json", "unauthorized", PERMISSION).await;
    machine.is_in("all", "unauthorized", PERMISSION).await;
    assert_eq!([machine.text("db.json"), machine.text("all/db.json")], [file("plain"), file("plain")]);
    unseal(&operator, "app/db", "open").await;
    operator.environment.delete("app/new", CallPrecondition::Any).await.expect("a deletion");
    operator.sees_current(operator.set("app/other", database("two")).await).await;
    machine.has("all/db.json", &file("open")).await;
}
