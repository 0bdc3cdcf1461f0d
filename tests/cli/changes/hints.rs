//! Notes, warnings and advice that keep users of protected environments out of dead ends.

use super::team::Team;
use crate::shell::Shell;

/// What a successful command prints on standard error.
#[track_caller]
fn notes(shell: &Shell, line: &str) -> String {
    shell.run_line(line).fails(0)
}

#[tokio::test]
async fn a_time_that_has_only_just_passed_is_accepted() {
    let team = Team::new().await;
    team.author.run(&["set", "web", "2", "--at", "5s ago"]).ok();
    assert!(team.author.run(&["set", "web", "2", "--at", "2m ago"]).fails(2).contains("has passed"));
    assert_eq!(team.author.run_line("change list -o name").ok(), "1");
}

#[tokio::test]
async fn an_emergency_change_mentions_its_alert_once() {
    let team = Team::new().await;
    let shell = team.author.with("EDITOR", "sed -i s/2/7/");
    shell.run_line("pull -f config").ok();
    shell.write("config/prod/web.json", "3");
    shell.write("config/schemas/any.json", "true");
    shell.write("prod.ndjson", shell.run_line("export").ok() + "\n");
    for (line, count) in [
        ("set web 2 --dry-run", 0),
        ("schema set any true --dry-run", 0),
        ("set web 2", 1),
        ("edit web", 1),
        ("apply -f config --yes --overwrite", 1),
        ("import prod.ndjson --mode merge --dry-run", 0),
        ("import prod.ndjson --mode merge", 1),
    ] {
        let printed = notes(&shell, &format!("{line} --emergency outage"));
        assert_eq!(printed.matches("until it is acknowledged").count(), count, "{line}: {printed}");
    }
    assert_eq!(notes(&shell, "set web 2 --env default"), "");
}

#[tokio::test]
async fn a_policy_says_who_can_approve_and_has_a_way_out() {
    let team = Team::new().await;
    let shell = &team.author;
    let printed = notes(shell, "policy set --approvals 5");
    assert!(
        printed.contains("change:request:approve") && printed.contains("author never counts"),
        "{printed}"
    );
    assert_eq!(notes(shell, "policy set default --approvals 0"), "");
    shell.run_line("policy set prod --approvals 1 --any-approver --emergency stuck").ok();

    shell.run_line("set web 2 --propose").ok();
    assert!(!team.approver.run_line("change show 1").ok().contains("Approvers"));
    shell.run(&["policy", "set", "--approver", &team.email]).ok();
    let page = team.approver.run_line("change show 1").ok();
    let listed = page.lines().find(|line| line.starts_with("Approvers Ann"));
    assert!(listed.is_some_and(|line| line.ends_with(" for prod")), "{page}");
}

#[tokio::test]
async fn a_request_that_a_freeze_defeats_gets_a_warning() {
    let team = Team::new().await;
    let shell = &team.author;
    shell.run_line("policy freeze --from 20d --until 22d --reason audit").ok();
    shell.run_line("policy freeze --until 10d --reason sale").ok();
    let is_only_held = |line: &str| {
        let printed = notes(shell, line);
        assert!(printed.starts_with("warning: prod is frozen") && printed.lines().count() == 1, "{printed}");
    };
    is_only_held("set web 2 --propose --not-after 11d");
    let printed = notes(shell, "set web 2 --propose");
    assert!(printed.contains("before the freeze ends") && printed.contains("--replaces 2"), "{printed}");

    is_only_held("policy unfreeze --covering 21d --propose --not-after 11d");
    let printed = notes(shell, "policy unfreeze --propose --not-after 11d");
    assert!(printed.contains("holds the request") && printed.contains("--emergency REASON"), "{printed}");
}

#[tokio::test]
async fn a_stale_request_points_its_reviewer_to_what_changed() {
    let team = Team::new().await;
    team.author.run_line("set web 2 --propose").ok();
    team.author.run_line("set web 9 --emergency outage").ok();
    for line in ["change approve 1 --yes", "change apply 1", "change wait 1"] {
        let message = team.approver.run_line(line).fails(12);
        let advice = "`guardian change show 1`; the author can propose it again with --replaces 1";
        assert!(message.contains(advice), "{line}: {message}");
    }
}
