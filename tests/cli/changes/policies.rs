//! `guardian policy` changes one part of a policy, and keeps the rest.

use super::team::Team;
use serde_json::Value;

fn policy(team: &Team) -> Value {
    serde_json::from_str(&team.author.run_line("policy show prod -o json").ok()).expect("JSON")
}

#[tokio::test]
async fn approvers_and_freezes_change_without_losing_each_other() {
    let team = Team::new().await;
    // The administrator of a project may not list the users of the platform.
    let set = team.approver.run(&["policy", "set", "--approver", &team.email]).ok();
    assert!(set.starts_with("A change to prod needs 1 approval from Ann"), "{set}");
    let unknown = team.approver.run_line("policy set --approver nobody@localhost").fails(3);
    assert!(unknown.contains("there is no user nobody@localhost"), "{unknown}");
    let approvers = policy(&team)["approvers"].clone();
    for line in ["--from 10d --until 12d --reason sale", "--from 20d --until 22d --reason audit"] {
        team.author.run_line(&format!("policy freeze {line}")).ok();
    }
    assert!(team.author.run_line("policy unfreeze").fails(3).contains("--covering TIME"));
    team.author.run_line("policy unfreeze --covering 11d").fails(4);
    team.author.run_line("policy unfreeze --covering 11d --propose").ok();
    team.approve("1");
    team.author.run_line("change apply 1").ok();
    team.author.run_line("policy set --approvals 1").ok();

    let after = policy(&team);
    let reasons: Vec<_> =
        after["freezes"].as_array().expect("a list").iter().map(|freeze| &freeze["reason"]).collect();
    assert_eq!(reasons, ["audit"]);
    assert_eq!((&after["approvals"], &after["approvers"]), (&1.into(), &approvers));
    assert_eq!(approvers.as_array().map(Vec::len), Some(1));
}

#[tokio::test]
async fn a_frozen_environment_says_how_to_schedule_the_change() {
    let team = Team::new().await;
    let shell = &team.author;
    shell.run_line("policy freeze default --until 1h --reason sale").ok();
    let message = shell.run_line("set web 1 --env default").fails(4);
    let options = message.split_once("repeat the command with ").and_then(|(_, rest)| rest.split(';').next());
    let printed = shell.run_line(&format!("set web 1 --env default {}", options.expect(&message))).ok();
    assert!(printed.starts_with("Proposed change request 1. It is scheduled for "), "{printed}");

    assert!(shell.run_line("policy unfreeze default").fails(4).contains("with --emergency REASON"));
    assert_eq!(
        shell.run_line("policy unfreeze default --emergency over").ok(),
        "A change to default needs no approval."
    );
    shell.run_line("set other 1 --env default").ok();
}
