//! The agent as an instance: it tries candidates, takes them back, and reports.

use super::fleet::Operator;
use super::link::{Link, Network};
use super::machine::{Machine, SOON};
use crate::dev_cluster::cluster;
use crate::shell::Shell;
use crate::supervision::supervisor::{signal, wrote};
use guardian_client::{InstanceOptions, Selection};
use serde_json::{Value, json};
use testkit::until;

/// An application that cannot check `unchecked` or load `unloadable`, and is unhealthy while the file `crashed` exists.
const APPLICATION: &str = r#"
[instance]
id = "web-1"
labels = { zone = "a" }
health = ["sh", "-c", "! cat crashed 2> /dev/null"]

[[file]]
key = "web"
path = "web.json"
format = "json"
check = ["sh", "-c", "cat $0 >> checked; ! grep unchecked $0 && ! test -e crashed", "{path}"]
reload = { command = ["sh", "-c", "cat web.json >> loaded; ! grep unloadable web.json"], debounce_ms = 0 }
"#;

/// A running agent that has reported the config `web` with the document 1.
pub async fn started(settings: &str) -> (Machine, Operator) {
    let mut machine = Machine::new(settings).await;
    let operator = Operator::of(&machine.shell).await;
    let revision = operator.set("web", json!(1)).await;
    machine.start();
    operator.sees_current(revision).await;
    (machine, operator)
}

async fn served(machine: &Machine) -> String {
    machine.config("/web/content").await.expect("an answer").2
}

async fn status(machine: &Machine) -> Value {
    let (.., status) = until("the agent answers", SOON, async || machine.get("/status").await).await;
    serde_json::from_str(&status).expect("JSON")
}

#[tokio::test]
async fn a_candidate_that_fails_its_check_or_reload_is_rejected_and_not_tried_again() {
    let (mut machine, operator) = started(APPLICATION).await;
    let id = operator.roll_out(json!({"web": "unchecked"})).await;
    let reason = operator.sees_candidate(id, "rejected").await;
    assert!(reason.contains("web.json: ") && reason.contains("the check failed"), "{reason}");
    machine.is_in("web.json", "applied", "").await;
    assert_eq!((machine.text("loaded").as_str(), served(&machine).await.as_str()), ("1\n", "1"));
    assert_eq!(status(&machine).await["environments"][0]["candidates"][0]["state"], "rejected");

    // Not even by the next process.
    machine.has_copy("rejections").await;
    let boot = operator.instances().await[0]["boot_id"].clone();
    signal(machine.id(), "TERM");
    operator.sees_nobody().await;
    machine.kill();
    machine.start();
    operator.sees("has restarted", |instance| instance["boot_id"] != boot).await;
    assert_eq!(operator.sees_candidate(id, "rejected").await, reason);
    assert_eq!(machine.text("checked"), "1\n\"unchecked\"\n");
    operator.step(id, "abort").await;

    let id = operator.roll_out(json!({"web": "unloadable"})).await;
    assert!(operator.sees_candidate(id, "rejected").await.contains("the reload failed"));
    machine.has("web.json", "1\n").await;
    wrote(&machine.shell, "loaded", "\"unloadable\"\n1\n").await;
}

#[tokio::test]
async fn a_candidate_is_not_served_or_reported_before_it_has_passed() {
    let wait = |file| {
        format!("touch {file}.began; while [ -e {file}.waits -a -e config.toml ]; do sleep 0.05; done")
    };
    let check = wait("check");
    let health = wait("health");
    let settings = format!(
        "[instance]\nhealth = ['sh', '-c', 'grep 1 web.json && exit; {health}']\nhealth_timeout_ms = 600000\n[[file]]\nkey = 'web'\n\
         path = 'web.json'\ncheck = ['sh', '-c', '{check}', '{{path}}']\ncheck_timeout_ms = 600000"
    );
    let (machine, operator) = started(&settings).await;
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").expect("a host name");
    assert_eq!(operator.instances().await[0]["id"], host.trim());
    let remove = |file: &str| std::fs::remove_file(machine.shell.path(file)).expect("the file exists");
    let exists =
        async |file: &str| until(file, SOON, async || machine.shell.path(file).exists().then_some(())).await;
    remove("check.began");
    machine.shell.write("check.waits", "");
    machine.shell.write("health.waits", "");
    let id = operator.roll_out(json!({"web": 2})).await;
    exists("check.began").await;
    assert_eq!(served(&machine).await, "1");
    remove("check.waits");
    exists("health.began").await;
    assert_eq!((machine.text("web.json").as_str(), served(&machine).await.as_str()), ("2\n", "2"));
    assert_eq!(status(&machine).await["environments"][0]["candidates"][0]["state"], "pending");
    assert_eq!(operator.instances().await[0]["changes"], Value::Null);
    remove("health.waits");
    operator.sees_candidate(id, "applied").await;
    assert_eq!(status(&machine).await["targets"][0]["change_requests"], json!([id]));
}

#[tokio::test]
async fn an_application_that_crashes_later_gets_stable_back_without_a_node() {
    let (machine, operator) = started(APPLICATION).await;
    let id = operator.roll_out(json!({"web": 2})).await;
    operator.sees_candidate(id, "applied").await;
    assert_eq!((machine.text("loaded").as_str(), served(&machine).await.as_str()), ("1\n2\n", "2"));
    machine.link.set(Network::Closed);
    // The check fails now too, which must not block the way back.
    std::fs::rename(machine.shell.write("crash", "out of memory"), machine.shell.path("crashed"))
        .expect("a file");
    machine.has("loaded", "1\n2\n1\n").await;
    assert_eq!(served(&machine).await, "1");
    machine.link.lead_to(cluster().await.url(0));
    let reason = operator.sees_candidate(id, "rejected").await;
    assert!(reason.contains("the health check failed") && reason.contains("out of memory"), "{reason}");
}

#[tokio::test]
async fn an_abort_takes_back_what_a_candidate_changed_created_and_deleted() {
    let targets = "[[file]]\nkey = 'new'\npath = 'new.json'\n[[tree]]\nprefix = 'app/'\npath = 'app'\n";
    let (machine, operator) = started(&format!("{APPLICATION}{targets}")).await;
    operator.set("app/a", json!(1)).await;
    operator.sees_current(operator.set("app/b", json!(1)).await).await;
    let id = operator.roll_out(json!({"web": 2, "new": 2, "app/a": null})).await;
    operator.sees_candidate(id, "applied").await;
    let texts = ["web.json", "new.json", "app/a.json"].map(|file| machine.text(file));
    assert_eq!(texts, ["2\n", "2\n", ""]);
    // Stable changes of other keys arrive meanwhile, and stay.
    operator.set("app/b", json!(3)).await;
    machine.has("app/b.json", "3\n").await;
    operator.step(id, "abort").await;
    for (file, text) in [("web.json", "1\n"), ("new.json", ""), ("app/a.json", "1\n"), ("app/b.json", "3\n")]
    {
        machine.has(file, text).await;
    }
    assert_eq!(machine.config("/new").await.expect("an answer").0, 404);

    let id = operator.roll_out(json!({"web": null})).await;
    assert!(operator.sees_candidate(id, "rejected").await.contains("allow_empty"));
    assert_eq!(machine.text("web.json"), "1\n");
}

#[tokio::test]
async fn an_agent_that_started_in_a_cohort_restores_stable_after_a_kill_without_a_node() {
    let mut machine = Machine::new(APPLICATION).await;
    let operator = Operator::of(&machine.shell).await;
    operator.set("web", json!("stable")).await;
    // A stage needs an instance to begin with.
    let other = operator.environment.instance(InstanceOptions::new("other"), Selection::all()).await;
    operator.sees("reports", |_| true).await;
    operator.roll_out(json!({"web": "candidate"})).await;
    machine.start();
    machine.has("web.json", "\"candidate\"\n").await;
    machine.has_copy("stable").await;
    machine.kill();
    other.expect("an instance").goodbye().await;
    assert!(!std::fs::read_to_string(machine.copy()).expect("the copy").contains("candidate"));
    machine.link.set(Network::Closed);
    machine.shell.write("loaded", "");
    machine.start();
    machine.has("web.json", "\"stable\"\n").await;
    assert_eq!(status(&machine).await["environments"][0]["candidates"], Value::Null);
    assert_eq!(served(&machine).await, "\"stable\"");
    wrote(&machine.shell, "loaded", "stable").await;
}

#[tokio::test]
async fn an_agent_that_stops_takes_the_candidate_back_and_says_goodbye() {
    let (machine, operator) = started(APPLICATION).await;
    assert_eq!(operator.instances().await[0]["labels"], json!({"zone": "a"}));
    operator.sees_candidate(operator.roll_out(json!({"web": 2})).await, "applied").await;
    signal(machine.id(), "TERM");
    machine.has("loaded", "1\n2\n1\n").await;
    operator.sees_nobody().await;
}

#[tokio::test]
async fn an_agent_that_may_not_report_stays_on_stable_until_the_rollout_is_applied() {
    let (machine, operator) = started(APPLICATION).await;
    let settings = "configs = ['mark']\n[[file]]\nkey = 'web'\npath = 'web.json'\n";
    let shell = Shell::without_project().await;
    let shell = shell.with("GUARDIAN_PROJECT", machine.shell.variable("GUARDIAN_PROJECT"));
    let mut plain = Machine::of(shell, Link::to(&machine.link.url).await, settings);
    let reader = "api-key create reader --permission config:document:read -o raw";
    plain.shell.write("admin.key", machine.shell.run_line(reader).ok());
    plain.start();
    let id = operator.roll_out(json!({"web": 2})).await;
    operator.sees_candidate(id, "applied").await;
    // An agent that has this later change has seen the start of the rollout.
    operator.set("mark", json!(1)).await;
    until("it has the mark", SOON, async || (plain.config("/mark").await?.0 == 200).then_some(())).await;
    plain.has("web.json", "1\n").await;
    assert_eq!((served(&plain).await.as_str(), operator.instances().await.len()), ("1", 1));
    operator.finish(id).await;
    plain.has("web.json", "2\n").await;
    machine.has_copy("\"version\":2").await;
    assert_eq!(machine.text("loaded"), "1\n2\n", "the same content is not reloaded");
}

#[tokio::test]
async fn the_rejection_of_a_stable_change_is_reported_and_an_abort_returns_to_the_accepted_content() {
    let (machine, operator) = started(APPLICATION).await;
    operator.set("web", json!("unchecked")).await;
    let instance = operator.sees("rejects", |instance| instance["state"] == "rejected").await;
    assert_eq!(instance["rejected"][0]["key"], "web");
    let id = operator.roll_out(json!({"web": 2})).await;
    operator.sees_candidate(id, "applied").await;
    operator.step(id, "abort").await;
    machine.has("loaded", "1\n2\n1\n").await;
    operator.sees_current(operator.set("web", json!(3)).await).await;
}

#[tokio::test]
async fn the_contract_of_an_agent_refuses_what_its_application_cannot_read() {
    let contract = "[[instance.contract]]\nkey = 'web'\nconsumer = 'proxy-2'\nschema = 'web.yaml'\n";
    let mut machine = Machine::new(&format!("{APPLICATION}{contract}")).await;
    let refused = machine.shell.run(&["agent", "--config", "agent.toml"]);
    assert!(refused.status != 0 && refused.err.contains("the contract of web"), "{refused:?}");
    machine.shell.write("web.yaml", "maximum: 200");
    machine.start();
    wrote(&machine.shell, "log", "the contract proxy-2 of default/web is registered").await;
    let refused = machine.shell.run(&["set", "web", "201"]);
    assert!(refused.status != 0 && refused.err.contains("proxy-2"), "{refused:?}");
}
