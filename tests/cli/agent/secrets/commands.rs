//! `guardian run` and `guardian watch`.

use super::{MARK, PERMISSION, api_key, database, seal, stored, unseal};
use crate::agent::fleet::Operator;
use crate::agent::link::{Link, Network};
use crate::dev_cluster::cluster;
use crate::shell::Shell;
use crate::supervision::supervisor::{IDLE, Supervisor, shell, wrote};
use guardian_client::CallPrecondition;
use guardian_client::api::CIPHERTEXT_PREFIX;
use serde_json::json;

async fn application(may_reveal: bool) -> (Shell, Operator) {
    let shell = shell().await;
    let key = api_key(&shell, may_reveal);
    let operator = Operator::of(&shell).await;
    shell.write("app.sh", format!("echo $DB_PASSWORD >> seen; {IDLE}"));
    (shell.with("GUARDIAN_TOKEN", &key), operator)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn run_stores_secrets_only_on_request() {
    let (shell, operator) = application(true).await;
    let link = Link::to(cluster().await.url(0)).await;
    let shell = shell.with("GUARDIAN_SERVER", &link.url);
    seal(&operator, "db", "hunter1").await;
    let run = |options: &str| {
        shell.run_line(&format!("run --prefix db --state-dir {options} -- printenv DB_PASSWORD"))
    };
    assert_eq!([run("bare").ok(), run("full --store-secrets").ok()], ["hunter1"; 2]);
    assert!(!stored(&shell.path("bare")).contains(MARK));

    let names = json!({"hunter-a": 1, "hunter_a": 2});
    operator.environment.put("names", &names, CallPrecondition::Any).secret("").await.expect("a change");
    let refused = shell.run_line("run --key names -- true").fails(125);
    assert!(refused.contains("details_withheld") && !refused.to_lowercase().contains(MARK), "{refused}");
    operator.set("web", json!({"a-b": 1, "a_b": 2})).await;
    assert!(shell.run_line("run --key db --key web -- true").fails(125).contains("the variable WEB_A_B"));

    link.set(Network::Closed);
    assert!(run("bare --timeout 1").fails(125).contains("secrets_not_stored"));
    assert_eq!(run("full --store-secrets --timeout 1").ok(), "hunter1");
}

#[tokio::test]
async fn run_takes_part_in_the_rollout_of_a_secret() {
    let (shell, operator) = application(true).await;
    let revision = seal(&operator, "db", "hunter1").await;
    let _running = Supervisor::start(&shell, "exec $G run --instance --key db -- sh app.sh");
    operator.sees_current(revision).await;
    let id = operator.roll_out(json!({"db": database("hunter2")})).await;
    wrote(&shell, "seen", "hunter1\nhunter2\n").await;
    operator.step(id, "abort").await;
    wrote(&shell, "seen", "hunter1\nhunter2\nhunter1\n").await;
    assert!(!wrote(&shell, "err", "the rollout has ended").await.contains(MARK));
}

#[tokio::test]
async fn no_command_gets_ciphertext() {
    let (shell, operator) = application(false).await;
    operator.set("db", database("plain")).await;
    let _running = Supervisor::start(&shell, "exec $G run --restart --key db -- sh app.sh");
    wrote(&shell, "seen", "plain\n").await;
    seal(&operator, "db", "hunter1").await;
    wrote(&shell, "err", PERMISSION).await;
    for (line, status) in
        [("run --key db -- true", 125), ("watch db --once -- cat", 6), ("watch db --once --reveal", 6)]
    {
        assert!(shell.run_line(line).fails(status).contains(PERMISSION), "{line}");
    }
    assert!(shell.run_line("watch db --once").ok().contains(CIPHERTEXT_PREFIX));
    unseal(&operator, "db", "open").await;
    assert_eq!(wrote(&shell, "seen", "open\n").await, "plain\nopen\n");
}

#[tokio::test]
async fn watch_prints_plaintext_only_on_request() {
    let (shell, operator) = application(true).await;
    seal(&operator, "db", "hunter1").await;
    for (options, is_plain) in [("", false), (" --reveal", true), (" -- cat", true)] {
        let out = shell.run_line(&format!("watch db --once{options}")).ok();
        assert_eq!((out.contains(MARK), out.contains(CIPHERTEXT_PREFIX)), (is_plain, !is_plain), "{out}");
    }
}
