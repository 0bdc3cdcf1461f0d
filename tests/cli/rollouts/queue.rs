//! A change waits in the server for the rollout that locks it, and then alters only its own values.

use super::fleet::PlayedFleet;
use super::running::RunningFleet;
use crate::changes::team::Background;

const WAITS: &str = "for change request";

#[tokio::test]
async fn the_next_commit_follows_the_rollout_of_the_last_one() {
    let mut fleet = RunningFleet::new(&["set db 10", "set pay 10", "pull -f config"]).await;
    fleet.start("web", "default/db", 1).await;
    fleet.start("till", "default/pay", 1).await;
    let shell = &fleet.shell;
    shell.write("config/default/db.json", "20");
    let mut first = Background::start(shell, "apply -f config --yes --stages 100%+manual --bake 0 --wait");
    first.prints("`guardian change advance 1`").await;

    shell.write("config/default/pay.json", "30");
    let line = "apply -f config --yes --stages 100% --bake 0 --wait";
    shell.run_line(&format!("{line} --wait-timeout 0")).fails(15);
    let mut second = Background::start(shell, line);
    second.prints(WAITS).await;
    shell.run_line("rollout advance 1").ok();
    first.end().await.ok();
    assert!(second.end().await.ok().contains("Applied: "));
    assert_eq!(fleet.starts("till", 30), 1);
    assert_eq!(
        shell.run_line("change list --state all -o name").ok(),
        "3\n2\n1",
        "a timeout leaves its request"
    );
}

#[tokio::test]
async fn direct_changes_and_requests_wait_and_leave_nothing_open() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    let put = |key, content| {
        format!("{{op: put, environment: default, key: {key}, content: {content}, expected_version: any}}")
    };
    shell.write("all.yaml", format!("operations: [{}]", ["a", "b", "c"].map(|key| put(key, 1)).join(", ")));
    shell.write("b.yaml", format!("operations: [{}]", put("b", 2)));
    for line in ["change submit @all.yaml --stages 100%", "change apply 1", "set c 2 --propose"] {
        shell.run_line(line).ok();
    }
    let lines = ["set a 2 --wait", "change submit @b.yaml --wait", "change apply 2 --wait"];
    let mut commands = lines.map(|line| Background::start(shell, line));
    for command in &mut commands {
        command.prints(WAITS).await;
    }
    shell.run_line("rollout abort 1").ok();
    for (command, key) in commands.into_iter().zip(["a", "b", "c"]) {
        command.end().await.ok();
        assert_eq!(shell.run(&["get", key]).ok(), "2");
    }
    assert_eq!(shell.run_line("change list -o name").ok(), "");
}

#[tokio::test]
async fn queued_changes_keep_their_order_and_outlast_their_commands() {
    let mut fleet = RunningFleet::new(&["set db 10"]).await;
    fleet.start("web", "default/db", 1).await;
    let shell = &fleet.shell;
    let mut first = Background::start(shell, "set db 20 --stages 100%+manual --bake 0 --wait");
    first.prints("`guardian change advance 1`").await;

    let mut commands = Vec::new();
    for value in [30, 40, 20, 50] {
        let mut command = Background::start(shell, &format!("set db {value} --wait"));
        command.prints(WAITS).await;
        commands.push(command);
    }
    let interrupted = commands.pop().expect("a command").terminate().await;
    assert!(interrupted.err.contains("guardian change withdraw 5"), "{interrupted:?}");

    shell.run_line("change advance 1").ok();
    fleet.runs("web-default-0", 50).await;
    for command in commands.into_iter().chain([first]) {
        command.end().await.ok();
    }
    let versions = [3, 4, 5, 6].map(|version| shell.run_line(&format!("get db --version {version}")).ok());
    assert_eq!(versions, ["30", "40", "20", "50"]);
}

#[tokio::test]
async fn a_waiting_command_names_the_change_that_has_stopped_it() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    shell.run_line("flag set cart --on").ok();
    let cases = [
        ("set web 2", "set web 3", "set web 9 --emergency fix", "in an emergency"),
        (
            "flag set cart --default off",
            "flag set cart --split on=25",
            "flag kill cart --emergency fix",
            "cart in default",
        ),
    ];
    for (rolling, waiting, stop, cause) in cases {
        let id = shell.run_line(&format!("{rolling} --stages 100% --propose -o name")).ok();
        shell.run_line(&format!("change apply {id}")).ok();
        let mut command = Background::start(shell, &format!("{waiting} --wait"));
        command.prints(WAITS).await;

        let stopped = shell.run_line(stop);
        assert!(stopped.err.contains("is stale, and will not be applied"), "{stopped:?}");
        let message = command.end().await.fails(4);
        assert!(message.contains(cause), "{message}");
    }
    assert_eq!(shell.run_line("get web").ok(), "9");
    assert_eq!(shell.run_line("flag evaluate cart -o raw").ok(), "false");
}

#[tokio::test]
async fn a_change_that_a_person_has_aborted_needs_a_retry() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    for line in [
        r#"set db {"pool":5,"wait":1}"#,
        "set db 0 --pointer /pool --stages 100% --propose",
        "change apply 1",
    ] {
        shell.run_line(line).ok();
    }
    let mut queued = Background::start(shell, r#"set db {"pool":0,"wait":2} --wait"#);
    queued.prints(WAITS).await;
    shell.run_line("change undo 1").ok();
    assert!(queued.end().await.err.contains("it repeats the values that change request 1 set"));

    // A change to another value does not end the refusal, but one to the same value does.
    shell.run_line("set db 3 --pointer /wait").ok();
    assert!(shell.run_line("set db 0 --pointer /pool").fails(4).contains("guardian change retry 1"));
    shell.run_line("set db 6 --pointer /pool").ok();
    shell.run_line("set db 0 --pointer /pool").ok();
}
