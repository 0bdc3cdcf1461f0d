//! Under an automatic policy, the plain commands roll their change out, and follow it.

use super::fleet::{PlayedFleet, applied};
use super::running::RunningFleet;
use crate::changes::team::Background;
use crate::shell::Shell;
use crate::terminal::on_terminal;
use serde_json::{Value, json};

const PROTECT: &str = "policy set default --approvals 0 --automatic --min-stages 50% --min-bake 0 \
    --min-guard 10m --allow-untested";
const TERMINATED: i32 = 128 + 15;

fn requests(shell: &Shell, state: &str) -> String {
    shell.run_line(&format!("change list --state {state} -o name")).ok().replace('\n', " ")
}

#[tokio::test]
async fn a_plain_change_exits_with_the_verdict_of_its_rollout() {
    let mut fleet = RunningFleet::new(&["set db 10"]).await;
    fleet.start("web", "default/db", 2).await;
    let shell = &fleet.shell;
    let unprotected = on_terminal(shell, "", "set db 11").ok();
    assert!(unprotected.ends_with("guardian env protect default"), "{unprotected}");
    shell.run_line("set db 12 --wait").ok();
    shell.run_line(PROTECT).ok();
    let planned = shell.run_line("set db 20 --dry-run").ok();
    assert!(planned.ends_with("would be rolled out, with at least the stages 50%+0s,100%+0s."), "{planned}");

    let good = Background::start(shell, "set db 20 -o json").end().await;
    let first = "Rolling out change request 1 to default, which takes a few seconds. If it cannot wait";
    assert!(good.err.starts_with(first), "{good:?}");
    assert!(good.err.contains("was applied. For 10m, its guard undoes it"), "{good:?}");
    assert_eq!(good.ok(), shell.run_line("get db -o json").ok());

    shell.write("fatal.web", "0\n");
    let bad = Background::start(shell, "set db 0 --ignore cpu").end().await;
    assert_eq!(bad.out, "");
    let message = bad.fails(13);
    let verdict = &message[message.find("error: change request 2 was aborted").expect(&message)..];
    assert_eq!(verdict.lines().count(), 3, "{verdict}");
    assert!(verdict.contains("help: the cohort, 1 of 2 instances, returns"), "{verdict}");
    assert_eq!(fleet.starts("", 0), 1);

    let request: Value = serde_json::from_str(&shell.run_line("rollout show 2 -o json").ok()).expect("JSON");
    assert_eq!(
        (&request["plan"]["ignore"], &request["plan"]["guard_seconds"]),
        (&json!(["cpu"]), &json!(600))
    );
}

#[tokio::test]
async fn an_interrupted_command_leaves_its_request_and_another_waits_for_the_lock() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    shell.run_line(PROTECT).ok();
    fleet.report("web-1", json!({"labels": {"zone": "a"}}));

    let mut first = Background::start(shell, "set web 2");
    first.prints("Rolling out change request 1").await;
    let message = first.terminate().await.fails(TERMINATED);
    assert!(message.ends_with("the rollout goes on; to wait again: guardian change wait 1\n"), "{message}");

    let mut other = Background::start(shell, "set web 4");
    other.prints("see `guardian change show 1`. If it cannot wait, use --emergency").await;
    assert!(other.terminate().await.fails(TERMINATED).contains("guardian change withdraw 2"));
    shell.run_line("change withdraw 2").ok();

    let mut next = Background::start(shell, "set web 3");
    next.prints("waits for change request 1").await;
    fleet.report("web-1", applied("a", 1));
    next.prints("Rolling out change request 3").await;
    shell.run_line("set web 3 --emergency outage").ok();
    next.end().await.fails(13);
}

#[tokio::test]
async fn a_change_waits_for_a_place_among_the_rollouts() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    shell.run_line(PROTECT).ok();
    for id in 1..=8 {
        shell.run_line(&format!("set held{id} 1 --stages 50%+manual --propose")).ok();
        shell.run_line(&format!("change apply {id}")).ok();
    }

    let mut abandoned = Background::start(shell, "set web 2");
    abandoned.prints("waits for change request 1").await;
    abandoned.terminate().await.fails(TERMINATED);
    shell.run_line("change withdraw 9").ok();

    let mut set = Background::start(shell, "set web 2");
    set.prints("waits for change request 1").await;
    shell.run_line("rollout abort 1").ok();
    assert_eq!(set.end().await.ok(), "web has version 2.");
}

#[tokio::test]
async fn every_change_to_documents_prints_what_it_prints_without_a_policy() {
    let lines = [
        "set db 2 --pointer /pool",
        r#"patch db --merge {"pool":3}"#,
        "edit db",
        r#"set login {"password":"hunter2-hunter2"} --secret /password"#,
        "delete old",
        "undelete old --version 1",
        "rollback db 1",
        "promote web --from dev --to default --strategy from --yes",
        "schema bind any --key db",
        "flag set sale --on",
        "flag disable sale",
        "segment set beta --add ann",
        "apply -f config --yes",
        "import import.ndjson",
        "import files --from dir --yes",
        "copy db db2",
        "move db2 db3 --yes",
    ];
    let setup = [
        r#"set db {"pool":1}"#,
        "set old 1",
        "set old 2",
        "env create dev",
        "set web 5 -e dev",
        "schema set any true",
    ];

    let mut outputs = Vec::new();
    for policy in [None, Some(PROTECT)] {
        let shell = Shell::new().await.with("EDITOR", "sed -i s/3/7/");
        for line in setup.into_iter().chain(policy) {
            shell.run_line(line).ok();
        }
        shell.write("files/imported.json", "1");
        let project = shell.variable("GUARDIAN_PROJECT");
        shell.write(
            "config/guardian.yaml",
            format!("{{project: {project}, environments: {{default: {{}}}}}}"),
        );
        shell.write("config/default/applied.json", "1");
        let header = json!({"export": {"format": 1, "project": "other"}});
        let config = json!({"config": {"environment": "default", "key": "line", "content": 1}});
        shell.write("import.ndjson", format!("{header}\n{config}\n"));

        let mut printed = Vec::new();
        for line in lines {
            let ended = Background::start(&shell, line).end().await;
            assert_eq!(ended.err.contains("nothing has tested it"), policy.is_some(), "{line}: {ended:?}");
            printed.push(ended.ok().replace(project, "PROJECT"));
        }
        outputs.push(printed);
    }
    assert_eq!(outputs[0], outputs[1]);
}

#[tokio::test]
async fn an_undo_and_a_retry_follow_their_rollouts() {
    let shell = Shell::new().await;
    for line in ["set web 1", "set web 2", PROTECT, "set web 3 --propose", "change withdraw 1"] {
        shell.run_line(line).ok();
    }
    let run = async |line| Background::start(&shell, line).end().await.ok();

    assert_eq!(run("change retry 1").await, "Retried change request 1 as 2.");

    // The undo of a rollback takes stages.
    run("rollback web 1").await;
    assert_eq!(run("change undo 3").await, "Undid change request 3.");
    assert_eq!(requests(&shell, "applied"), "4 3 2");
    assert_eq!(shell.run_line("get web").ok(), "3");
}

#[tokio::test]
async fn a_key_that_may_only_write_learns_which_permission_it_lacks() {
    let shell = Shell::new().await;
    shell.run_line(PROTECT).ok();
    let with_key = async |permissions: &str| {
        let line = format!("api-key create ci --permission config:document:write{permissions} -o raw");
        let key = shell.run_line(&line).ok();
        let other = Shell::without_project().await.with("GUARDIAN_TOKEN", &key);
        other.with("GUARDIAN_PROJECT", shell.variable("GUARDIAN_PROJECT"))
    };

    let message = with_key("").await.run_line("set web 1").fails(6);
    assert!(message.contains("lacks the permission change:request:propose"), "{message}");

    let proposer = with_key(" --permission change:request:propose").await;
    assert_eq!(
        Background::start(&proposer, "set web 1").end().await.ok(),
        "Made the change as change request 1."
    );
}

#[tokio::test]
async fn a_guard_alone_takes_the_stages_of_the_policy_or_else_one_for_everyone() {
    let fleet = PlayedFleet::new().await;
    let percentages = || {
        let plan = fleet.json("set web 2 --guard 5m --propose")["plan"].take();
        assert_eq!(plan["guard_seconds"], 300);
        plan["stages"]
            .as_array()
            .expect("stages")
            .iter()
            .map(|stage| stage["percent"].clone())
            .collect::<Vec<_>>()
    };

    assert_eq!(percentages(), [100]);
    fleet.shell.run_line("policy set --approvals 0 --min-stages 5%").ok();
    assert_eq!(percentages(), [5, 100]);
}
