//! `guardian apply --propose --wait` in a pipeline, with each way in which a request can end.

use super::team::{Background, Team};
use crate::agent::link::{Link, Network};
use crate::shell::Shell;
use std::process::Command;
use testkit::DevCluster;

const APPLY: &str = "apply -f config --propose --wait";

/// Pulls the project into the folder `config`, and changes `web` there to 2.
fn edit_folder(shell: &Shell) {
    shell.run(&["pull", "-f", "config", "--overwrite"]).ok();
    shell.write("config/prod/web.json", "2");
}

/// Starts the pipeline, and waits for the link of the first request.
async fn start<'a>(shell: &'a Shell, options: &str) -> Background<'a> {
    edit_folder(shell);
    let mut pipeline = Background::start(shell, format!("{APPLY} {options}").trim_end());
    pipeline.prints(&format!("/ui/projects/{}/changes/1\n", shell.variable("GUARDIAN_PROJECT"))).await;
    pipeline
}

#[tokio::test]
async fn an_approved_request_is_applied_and_a_second_run_changes_nothing() {
    let team = Team::new().await;
    let mut pipeline = start(&team.author, "-m d6cd1e2").await;
    team.approver.run(&["change", "comment", "1", "Looks fine"]).ok();
    pipeline.prints("  > Looks fine").await;
    assert_eq!(team.web(), "1");
    team.approve("1");
    let printed = pipeline.end().await.ok();
    assert!(printed.starts_with("Proposed change request 1. It needs 1 approval.\nhttp://"), "{printed}");
    assert!(printed.ends_with("Applied: 1 updated."), "{printed}");
    assert_eq!(team.web(), "2");
    for command in ["history web", "history web 2", "log", "blame web"] {
        let text = team.approver.run_line(command).ok();
        assert!(text.contains("d6cd1e2") && text.contains("request 1, approved by Ann"), "{command}: {text}");
    }
    let version: serde_json::Value =
        serde_json::from_str(&team.author.run_line("history web 2 -o json").ok()).expect("JSON");
    assert_eq!((&version["content"], &version["review"]["change_request"]), (&2.into(), &1.into()));
    assert_eq!(team.author.run_line(APPLY).ok(), "No changes.");
    assert_eq!(team.author.run_line("change list --state all -o name").ok(), "1");
}

#[tokio::test]
async fn a_key_that_may_only_propose_plans_and_applies() {
    let team = Team::new().await;
    let permissions =
        ["config:document:read", "config:schema:read", "project:environment:read", "change:request:propose"];
    let options = permissions.map(|name| format!("--permission {name}")).join(" ");
    let key = team.author.run_line(&format!("api-key create ci -o raw {options}")).ok();
    let project = team.author.variable("GUARDIAN_PROJECT");
    let shell = Shell::without_project().await.with("GUARDIAN_PROJECT", project).with("GUARDIAN_TOKEN", &key);
    edit_folder(&shell);
    let plan = shell.run_line("plan -f config");
    assert!(plan.err.contains("prod is protected: the change needs 1 approval."), "{plan:?}");
    assert!(plan.ok().ends_with("1 to update."));
    let pipeline = start(&shell, "").await;
    team.approve("1");
    pipeline.end().await.ok();
    assert_eq!(team.web(), "2");
}

#[tokio::test]
async fn a_rejected_request_exits_with_10() {
    let team = Team::new().await;
    let pipeline = start(&team.author, "").await;
    team.approver.run(&["change", "reject", "1", "-m", "not today"]).ok();
    let message = pipeline.end().await.fails(10);
    assert!(
        message.contains("change request 1 was rejected by") && message.contains("not today"),
        "{message}"
    );
    assert_eq!(team.web(), "1");
}

#[tokio::test]
async fn a_replaced_request_is_withdrawn_and_exits_with_10() {
    let team = Team::new().await;
    let pipeline = start(&team.author, "-o json").await;
    assert_eq!(team.author.run_line("set web 3 --propose --replaces 1 -o name").ok(), "2");
    let ended = pipeline.end().await;
    let request: serde_json::Value = serde_json::from_str(&ended.out).expect("one JSON value");
    assert_eq!((ended.status, request["state"].as_str()), (10, Some("withdrawn")), "{ended:?}");
}

#[tokio::test]
async fn a_later_commit_withdraws_the_requests_of_the_files_that_it_changes() {
    let team = Team::new().await;
    let commit = |key: &str, content: &str| {
        team.author.write(&format!("config/prod/{key}.json"), content);
        team.author.run_line(&format!("{APPLY} --prune --wait-timeout 1s"))
    };
    let open = || team.author.run_line("change list -o name").ok();
    let first = start(&team.author, "").await;

    commit("web", "3").fails(15);
    assert!(first.end().await.fails(10).contains("the file of prod/web has changed since"));
    commit("new", "1").fails(15);
    assert_eq!(open(), "3\n2", "the file of request 2 is unchanged");

    // Both commits are reverted. Requests that are not from the folder, or that do not start by themselves, stay.
    team.author.run_line("set web 4 --propose --wait --wait-timeout 1s").fails(15);
    team.author.run_line("apply -f config --propose").ok();
    std::fs::remove_file(team.author.path("config/prod/new.json")).expect("the file exists");
    assert_eq!(commit("web", "1").ok(), "No changes.");
    assert_eq!(open(), "5\n4");
    assert_eq!(team.web(), "1");
}

#[tokio::test]
async fn two_commits_that_are_approved_in_their_order_are_both_applied() {
    let team = Team::new().await;
    let first = start(&team.author, "").await;
    team.author.write("config/prod/new.json", "1");
    team.author.run_line(&format!("{APPLY} --wait-timeout 1s")).fails(15);

    team.approve("1");
    first.end().await.ok();
    team.approve("2");
    team.author.run_line("change wait 2").ok();
    assert_eq!([team.web(), team.author.run_line("get new").ok()], ["2", "1"]);
}

#[tokio::test]
async fn an_expired_request_exits_with_11() {
    let team = Team::new().await;
    let message = start(&team.author, "--not-after 15s").await.end().await.fails(11);
    assert!(message.contains("change request 1 expired at"), "{message}");
    team.author.run_line("change wait 1").fails(11);
}

#[tokio::test]
async fn a_stale_request_exits_with_12() {
    let team = Team::new().await;
    let pipeline = start(&team.author, "").await;
    team.author.run_line("set web 9 --emergency outage").ok();
    let message = pipeline.end().await.fails(12);
    assert!(message.contains("is stale") && message.contains("--replaces 1"), "{message}");
    team.author.run_line("change apply 1").fails(12);
    assert_eq!(team.web(), "9");
}

#[tokio::test]
async fn a_scheduled_request_is_left_to_the_cluster() {
    let team = Team::new().await;
    let pipeline = start(&team.author, "--at 2s").await;
    team.approve("1");
    pipeline.end().await.ok();
    assert_eq!(team.request("1")["closed_by"], "system");
    assert_eq!(team.web(), "2");
}

#[tokio::test]
async fn a_folder_with_several_changes_takes_one_request_after_the_other() {
    let team = Team::new().await;
    let shell = &team.author;
    shell.run(&["schema", "set", "port", r#"{"type": "integer"}"#]).ok();
    shell.run_line("schema bind port --key web --emergency setup").ok();
    edit_folder(shell);
    shell.write("config/schemas/port.json", r#"{"type": ["integer", "string"]}"#);
    shell.write("config/prod/web.json", r#""http""#);
    let plan = shell.run_line("plan -f config");
    assert!(plan.status == 0 && plan.err.contains("prod is protected"), "{plan:?}");

    let message = shell.run_line("apply -f config --propose").fails(2);
    assert!(message.contains("2 change requests, one after the other: schema port, 1 config"), "{message}");
    assert!(message.contains("add --wait"), "{message}");
    assert!(shell.run_line(&format!("{APPLY} --at 1h")).fails(2).contains("--at needs one request"));
    assert_eq!(shell.run_line("change list --state all -o name").ok(), "");

    let mut pipeline = Background::start(shell, APPLY);
    for id in ["1", "2"] {
        pipeline.prints(&format!("/changes/{id}\n")).await;
        assert_eq!(team.web(), "1");
        team.approve(id);
    }
    assert!(pipeline.end().await.ok().ends_with("Applied: 2 updated."));
    assert_eq!(team.web(), r#""http""#);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_wait_outlasts_a_lost_leader_and_a_lost_network() {
    let cluster = DevCluster::start().await;
    let team = Team::of(&cluster);
    let status = team.author.run_line("cluster status").ok();
    let nodes = cluster.record()["nodes"].as_array().expect("nodes");
    let is_leader = |node: &serde_json::Value| {
        status.contains(&format!("leader {},", node["name"].as_str().expect("a name")))
    };
    let leader = nodes.iter().position(is_leader).expect("a leader");
    let follower = cluster.url((leader + 1) % nodes.len());
    let link = Link::to(follower).await;
    let mut pipeline = start(&team.author, &format!("--server {} --timeout 10", link.url)).await;

    let killed = Command::new("kill").args(["-s", "KILL", &nodes[leader]["pid"].to_string()]).status();
    assert!(killed.expect("kill can be run").success());
    link.set(Network::Closed);
    pipeline.prints("still waiting for change request 1").await;
    link.lead_to(follower);
    team.approve("1");
    pipeline.end().await.ok();
    assert_eq!(team.web(), "2");
}
