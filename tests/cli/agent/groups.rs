//! Targets that share a reload: the application never gets a part of a transaction.

use super::candidates::started;
use super::link::Network;
use super::machine::{Machine, SOON};
use serde_json::{Value, json};
use std::fs;
use testkit::until;

/// A certificate, its key and a folder of trusted CAs. The reload fails if the file `down` exists, unless the agent
/// has the variable `UP`. The check of the key refuses 13, and makes the replacement of 14 fail.
async fn machine() -> Machine {
    let reload = "reload = { command = ['sh', 'reload.sh'], debounce_ms = 0 }";
    let machine = Machine::new(&format!(
        "configs = ['*']
        [[file]]\nkey = 'cert'\npath = 'cert.json'\n{reload}
        [[tree]]\nprefix = 'ca/'\npath = 'ca'\n{reload}
        [[file]]\nkey = 'key'\npath = 'key.json'\ncheck = ['sh', 'check.sh', '{{path}}']\n{reload}
        check_in_place = false
        [[file]]\nkey = 'other'\npath = 'other.json'"
    ))
    .await;
    machine.shell.write(
        "reload.sh",
        "[ ! -e down ] || [ $UP ] || exit 1; echo $(cat cert.json ca/a.json key.json) >> reloads",
    );
    machine.shell.write("check.sh", "case $(cat $1) in 13) echo unlucky; exit 1;; 14) rm $1;; esac");
    machine
}

/// Gives all configs this value.
fn set_all(machine: &Machine, value: u32) {
    machine.set_together(["cert", "ca/a", "key", "other"], value);
}

fn files(machine: &Machine) -> String {
    ["cert.json", "ca/a.json", "key.json"].map(|name| machine.text(name)).join("").replace('\n', " ")
}

/// Waits for a reload with this value. Returns the different contents that the application has loaded.
async fn loaded(machine: &Machine, value: u32) -> Vec<String> {
    let last = format!("{value} {value} {value}\n");
    let text = until(&format!("{last} is loaded"), SOON, async || {
        Some(machine.text("reloads")).filter(|text| text.ends_with(&last))
    })
    .await;
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    lines.dedup();
    lines
}

/// The documents that the local API lists, read in pages of three.
async fn listed(machine: &Machine) -> Value {
    let mut documents = json!({});
    let mut token = String::new();
    loop {
        let page = machine.config(&format!("?include=content&page_size=3&page_token={token}")).await;
        let page: Value = serde_json::from_str(&page.expect("an answer").2).expect("JSON");
        for item in page["items"].as_array().expect("items") {
            documents[item["key"].as_str().expect("a key")] = item["content"].clone();
        }
        page["next_page_token"].as_str().unwrap_or_default().clone_into(&mut token);
        if token.is_empty() {
            return documents;
        }
    }
}

#[tokio::test]
async fn an_instance_reports_the_key_that_its_group_holds_back() {
    let reload = "reload = { command = ['true'], debounce_ms = 0 }";
    let (_machine, operator) = started(&format!(
        "[[file]]\nkey = 'web'\npath = 'web.json'\ncheck = ['grep', '-v', '13', '{{path}}']\n{reload}
        [[tree]]\nprefix = 'ca/'\npath = 'ca'\nallow_empty = true\n{reload}"
    ))
    .await;
    operator.set("web", json!(13)).await;
    let revision = operator.set("ca/a", json!(1)).await;
    let instance = operator
        .sees("has seen both", |instance| instance["applied_revision"].as_u64() >= Some(revision))
        .await;
    assert_eq!(instance["rejected"][0]["key"], "ca/a", "{instance}");
    assert_eq!(instance["rejected"][0]["reason"], "ca: it is held back, because web.json is rejected");
    assert!(instance["measures"]["uptime_ms"].is_u64() && instance["measures"]["cpu_ms"].is_null());

    operator.sees_current(operator.set("web", json!(2)).await).await;
}

#[tokio::test]
async fn a_failed_check_holds_back_the_whole_group() {
    let mut machine = machine().await;
    set_all(&machine, 1);
    machine.start();
    loaded(&machine, 1).await;
    machine.set_together(["cert", "ca/a", "ca/new", "key", "other"], 13);
    machine.is_in("key.json", "rejected", "unlucky").await;
    machine.is_in("ca", "pending", "held back, because key.json is rejected").await;
    let held = machine.is_in("cert.json", "pending", "held back").await;
    machine.has("other.json", "13\n").await;
    assert_eq!(files(&machine), "1 1 1 ");
    assert_eq!(machine.get("/readyz").await.expect("an answer").0, 200, "the old content is complete");

    // The local API agrees with the files.
    let (_, headers, document) = machine.config("/cert/content").await.expect("an answer");
    assert_eq!(document, "1");
    assert_eq!(headers["guardian-revision"], held["revision"].to_string());
    assert_eq!(machine.config("/ca%2Fnew").await.expect("an answer").0, 404);
    let old = json!({"ca/a": 1, "cert": 1, "key": 1, "other": 13});
    assert_eq!(listed(&machine).await, old);

    // That also holds after a reboot that loses a file.
    machine.has_copy_with(&[r#""older":{"ca""#, r#""newest":["other.json"]"#]).await;
    machine.kill();
    fs::remove_file(machine.shell.path("cert.json")).expect("the file exists");
    machine.start();
    machine.is_in("key.json", "rejected", "unlucky").await;
    assert_eq!((files(&machine).as_str(), listed(&machine).await), ("1 1 1 ", old));

    // A long poll ends when the files change.
    let project = machine.shell.variable("GUARDIAN_PROJECT");
    let url =
        format!("http://agent/api/v1/projects/{project}/environments/default/configs/cert/content?wait=60s");
    let client =
        reqwest::Client::builder().unix_socket(machine.shell.path("agent.sock")).build().expect("a client");
    let poll = tokio::spawn(client.get(url).header("If-None-Match", headers["etag"].clone()).send());
    machine.is_in("cert.json", "pending", "held back").await;
    set_all(&machine, 2);
    assert_eq!(poll.await.expect("no panic").expect("an answer").text().await.expect("a body"), "2");
    assert_eq!(loaded(&machine, 2).await, ["1 1 1", "2 2 2"]);
    assert_eq!(listed(&machine).await, json!({"ca/a": 2, "ca/new": 13, "cert": 2, "key": 2, "other": 2}));
}

#[tokio::test]
async fn a_missing_config_holds_back_the_whole_group() {
    let mut machine = machine().await;
    machine.set_together(["cert", "ca/a", "other"], 1);
    machine.start();
    machine.is_in("cert.json", "pending", "held back, because key.json is pending").await;
    assert_eq!(files(&machine), "");
    assert_eq!(machine.get("/readyz").await.expect("an answer").0, 503);
    assert_eq!(machine.config("/cert").await.expect("an answer").0, 503);
    assert_eq!(machine.config("/other").await.expect("an answer").0, 200);
    set_all(&machine, 1);
    loaded(&machine, 1).await;

    machine.shell.run(&["delete", "key"]).ok();
    machine.set_together(["cert", "ca/a"], 2);
    machine.is_in("cert.json", "pending", "held back").await;
    machine.is_in("key.json", "pending", "deleted by").await;
    set_all(&machine, 2);
    assert_eq!(loaded(&machine, 2).await, ["1 1 1", "2 2 2"]);
}

#[tokio::test]
async fn a_replacement_that_stops_halfway_is_undone() {
    let mut machine = machine().await;
    set_all(&machine, 1);
    machine.start();
    loaded(&machine, 1).await;
    set_all(&machine, 14);
    machine.is_in("key.json", "rejected", "No such file").await;
    // Each retry replaces two targets for a moment.
    until("the old content is back", SOON, async || (files(&machine) == "1 1 1 ").then_some(())).await;

    // The agent is killed after one replacement of the next change, and starts without a node.
    machine.shell.write("down", "");
    set_all(&machine, 4711);
    machine.is_in("key.json", "reload_failed", "").await;
    machine.has_copy_with(&[r#""content":4711"#, r#""older":{}"#]).await;
    machine.kill();
    machine.shell.write("cert.json", "5\n");
    machine.link.set(Network::Closed);
    // The file `down` stays, for a reload that has outlived the killed agent.
    machine.start_with(&["env", "UP=1"]);
    machine.is_in("cert.json", "applied", "").await;
    assert_eq!(files(&machine), "4711 4711 4711 ");
    assert_eq!(loaded(&machine, 4711).await, ["1 1 1", "4711 4711 4711"]);
}
