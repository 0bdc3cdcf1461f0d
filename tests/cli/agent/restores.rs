//! The cluster is restored to an earlier state: the agent, `run`, `watch` and the Rust client get that state.

use super::link::Link;
use super::machine::{Machine, SOON};
use crate::shell::Shell;
use crate::supervision::supervisor::{IDLE, Supervisor, wrote};
use guardian_client::{CallPrecondition, Client, Selection};
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use testkit::{Options, TestCluster, guardian, until};

const TARGETS: &str = "[[tree]]\nprefix = 'app/'\npath = 'app'
    [[file]]\nkey = 'app/late'\npath = 'late.json'\nallow_empty = true\n";

async fn one_node(restore: Vec<String>) -> TestCluster {
    TestCluster::with(Options { nodes: 1, restore, ..Options::default() }).await
}

/// A machine whose commands all use its link. `once/agent.toml` has the settings of a second agent.
async fn machine(cluster: &TestCluster) -> Machine {
    let link = Link::to(cluster.node(0).url()).await;
    let shell = Shell::empty().with("GUARDIAN_SERVER", &link.url).with("GUARDIAN_PROJECT", "shop");
    let shell = shell.with("GUARDIAN_TOKEN", cluster.admin_key());
    let key = shell.write("admin.key", cluster.admin_key());
    fs::set_permissions(key, fs::Permissions::from_mode(0o600)).expect("the mode can be changed");
    shell.write("config.toml", "");
    shell.write("once/agent.toml", TARGETS);
    shell.run(&["project", "create", "shop"]).ok();
    Machine::of(shell, link, TARGETS)
}

fn names(machine: &Machine, folder: &str) -> Vec<String> {
    let entries = fs::read_dir(machine.shell.path(folder)).into_iter().flatten().flatten();
    let mut names: Vec<_> = entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    names
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn after_a_restore_one_step_removes_the_later_configs() {
    let old = one_node(Vec::new()).await;
    let mut machine = machine(&old).await;
    machine.start();
    let shell = &machine.shell;
    shell.run_line("set app/kept 1").ok();
    shell.run_line("cluster backup --to early.backup").ok();
    machine.set_together(["app/kept", "app/late", "app/mistake"], 2);

    let once = |more: &str| shell.run_line(&format!("agent --config once/agent.toml --once{more}"));
    let script = "echo $APP_KEPT $APP_MISTAKE";
    let run = |more: &[&str]| {
        shell.run(
            &[&["run", "--prefix", "app/", "--state-dir", "values"], more, &["--", "sh", "-c", script]]
                .concat(),
        )
    };
    let events = "echo $GUARDIAN_EVENT $GUARDIAN_KEY";
    let watch = || shell.run(&["watch", "--once", "--state-dir", "handled", "--", "sh", "-c", events]).ok();
    once("").ok();
    assert_eq!(run(&[]).ok(), "2 2");
    assert_eq!(watch().lines().count(), 3);
    let line = format!(
        "exec {} run --prefix app/ --restart -- sh -c '{script} >> ran; {IDLE}'",
        guardian().display()
    );
    let _running = Supervisor::start(shell, &line);
    let client =
        Client::builder().endpoints([&machine.link.url]).api_key(old.admin_key()).build().expect("a client");
    let snapshot =
        client.environment("shop", "default").snapshot(Selection::all()).await.expect("a snapshot");
    machine.has("app/mistake.json", "2\n").await;
    machine.has("ran", "2 2\n").await;

    let new = one_node(vec!["--from".to_owned(), shell.path("early.backup").display().to_string()]).await;
    machine.link.lead_to(new.node(0).url());

    // `watch` and the client need no step.
    assert_eq!(watch(), "put app/kept\ndelete app/late\ndelete app/mistake");
    until("the snapshot has the restored state", SOON, async || {
        let view = snapshot.view();
        view.iter().map(|(key, item)| (key, item.content.as_str())).eq([("app/kept", "1")]).then_some(())
    })
    .await;

    // The others keep the later configs, and name the step.
    let status = machine.is_in("app", "pending", "(and 1 more)").await;
    assert_eq!([machine.text("app/kept.json"), machine.text("app/mistake.json")], ["1\n", "2\n"]);
    let reason = status["reason"].as_str().expect("a reason");
    let step = reason.split_once("run: guardian ").expect("the reason names the step").1;
    let id = step.rsplit(' ').next().expect("the id of the cluster");
    wrote(shell, "log", step).await;
    let metric = async |count: u32| {
        let metrics = machine.get("/metrics").await.expect("an answer").2;
        let line = format!("guardian_agent_retained_configs{{environment=\"default\"}} {count}\n");
        assert!(metrics.contains(&line), "{metrics}");
    };
    metric(2).await;
    let option = format!("--accept-cluster {id}");
    assert!(once("").fails(1).contains(&option));
    wrote(shell, "err", &format!("restart guardian run with {option}")).await;
    let retaining = run(&[]);
    assert!(retaining.err.contains(&option), "{}", retaining.err);
    assert_eq!(retaining.ok(), "1 2");

    let mistyped = shell.run_line("agent --config agent.toml --accept-cluster other --timeout 2").fails(7);
    assert!(mistyped.contains("has not accepted the cluster other"), "{mistyped}");
    assert_eq!(names(&machine, "app").len(), 3);

    shell.run_line(step).ok();
    machine.is_in("app", "applied", "").await;
    machine.is_in("late.json", "applied", "").await;
    assert_eq!(names(&machine, "app"), ["kept.json"]);
    assert!(!shell.path("late.json").exists());
    metric(0).await;
    // An agent that is not running gets the request at its next start.
    let later = shell.run_line(&format!("agent --config once/agent.toml {option}"));
    assert!(later.err.contains("when it starts"), "{}", later.err);
    later.ok();
    for more in [String::new(), format!(" {option}")] {
        once(&more).ok();
        assert_eq!(names(&machine, "once/app"), ["kept.json"]);
        assert_eq!(names(&machine, "once/agent.state"), ["lock", "shop.default"], "the request is used up");
    }
    assert_eq!([run(&["--accept-cluster", id]).ok(), run(&[]).ok()], ["1", "1"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_secret_that_is_not_stored_keeps_its_files_if_another_cluster_answers() {
    let (old, other) = tokio::join!(one_node(Vec::new()), one_node(Vec::new()));
    let elsewhere = machine(&other).await;
    let mut machine = machine(&old).await;
    elsewhere.shell.run_line("set app/kept 1").ok();
    let client = Client::builder().endpoints([old.node(0).url()]).api_key(old.admin_key());
    let environment = client.build().expect("a client").environment("shop", "default");
    environment.put("app/late", &7, CallPrecondition::Any).secret("").await.expect("a change");
    machine.shell.run_line("agent --config agent.toml --once").ok();

    machine.link.lead_to(other.node(0).url());
    machine.shell.write("admin.key", other.admin_key());
    machine.shell =
        std::mem::replace(&mut machine.shell, Shell::empty()).with("GUARDIAN_TOKEN", other.admin_key());
    machine.start();
    for (target, file) in [("app", "app/late.json"), ("late.json", "late.json")] {
        machine.is_in(target, "pending", "--accept-cluster").await;
        assert_eq!(machine.text(file), "7\n");
    }
}
