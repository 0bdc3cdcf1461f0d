//! Configs that no instance reads under a minimum plan, and the exceptions of a policy.

use super::fleet::PlayedFleet;
use crate::changes::team::Background;
use crate::shell::Shell;
use serde_json::json;

/// The command in backticks that begins with these words, without `guardian`.
#[track_caller]
fn hinted<'a>(text: &'a str, words: &str) -> &'a str {
    text.split('`')
        .filter_map(|part| part.strip_prefix("guardian "))
        .find(|line| line.starts_with(words))
        .expect(text)
}

#[tokio::test]
async fn a_config_without_readers_gets_advice_at_once_that_runs_as_printed() {
    let shell = Shell::new().await;
    for line in [
        "flag set sale --on",
        "set old 1",
        "policy set --approvals 0 --min-stages 10% --min-bake 0 --no-automatic",
    ] {
        shell.run_line(line).ok();
    }
    let elsewhere = Shell::without_project().await;
    let project = shell.variable("GUARDIAN_PROJECT");
    let text = elsewhere
        .run_line(&format!("flag disable sale -p {project} --propose --wait --wait-timeout 0"))
        .fails(15);
    assert!(text.contains("Untested: no instance uses default/sale."), "{text}");
    assert!(text.contains(&format!("again: guardian change wait 1 --project {project}\n")), "{text}");
    for words in ["change undo 1", "policy exception set"] {
        elsewhere.run_line(hinted(&text, words)).ok();
    }
    shell.run_line("flag disable sale").ok();

    shell.run_line("delete old --stages 10% --allow-untested").fails(2);
    elsewhere.run_line(hinted(&text, "policy set default --allow-untested --propose")).ok();
    for line in ["delete old --propose --wait", "set new 1 --stages 10% --bake 0 --allow-untested --wait"] {
        Background::start(&shell, line).end().await.ok();
    }
    assert_eq!(shell.run_line("list -o name").ok(), "new\nsale");

    shell.write("strict.yaml", "untested: refuse");
    let message =
        Background::start(&shell, "set new 2 --stages 10% --plan strict.yaml --wait").end().await.fails(13);
    assert!(message.contains("no instance reads new"), "{message}");
}

#[tokio::test]
async fn the_advice_of_a_folder_names_its_project() {
    let fleet = PlayedFleet::new().await;
    let elsewhere = Shell::without_project().await;
    elsewhere.run(&["pull", "-p", fleet.shell.variable("GUARDIAN_PROJECT"), "-f", "config"]).ok();
    elsewhere.write("config/default/web.json", "2");
    let text = elsewhere.run_line("apply -f config --yes --stages 5%").fails(0);
    elsewhere.run_line(hinted(&text, "change undo")).ok();
    assert_eq!(fleet.json("rollout show 1")["state"], "aborted");
}

#[tokio::test]
async fn a_policy_loses_nothing_that_a_command_does_not_name() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    shell.run_line("policy exception set --key web").fails(3);
    shell.write("plan.yaml", "{signals: true, min_events: 50}");
    let plan = "--min-plan plan.yaml --min-stages @default+5% --min-guard 10m --max-unavailable 10% --allow-untested";
    shell.run_line(&format!("policy set --approvals 0 {plan}")).ok();
    let edit = |line: &str| shell.run_line(&format!("policy {line} --propose --wait"));
    assert!(!edit("exception set --key web --prefix w --min-stages 50%").fails(0).contains("warning"));
    assert!(
        shell
            .run_line("policy exception set --prefix nothing. --dry-run")
            .fails(0)
            .contains("matches no config")
    );
    edit("exception set --prefix nothing.").ok();

    let mut expected = fleet.json("policy show");
    edit("exception set --prefix w --key web --approvals 2").ok();
    edit("set --min-guard 20m").ok();
    edit("freeze --from 10d --until 11d --reason sale").ok();
    expected["exceptions"][0]["approvals"] = json!(2);
    expected["min_plan"]["guard_seconds"] = json!(1200);
    let found = fleet.json("policy show");
    assert_eq!(found["exceptions"], expected["exceptions"]);
    assert_eq!(found["min_plan"], expected["min_plan"]);
    let page = shell.run_line("policy show").ok();
    for fact in [
        "  Stages  @default+5%+1m,100%+1m\n",
        "  Pace    at most 10% of a service at a time\n  Signals each stage waits for 50 events\n  Allows  untested",
        "Exception for --key web --prefix w: 2 approvals, and a rollout at least as careful as this:\n  Stages  50%",
        "Exception for --prefix nothing.: no approval, and the policy's rollout.\n",
    ] {
        assert!(page.contains(fact), "{fact}: {page}");
    }

    edit("exception remove --key web").fails(3);
    shell.run_line("policy exception remove --key web --prefix w --emergency over").ok();
    assert!(edit("exception set --prefix nothing.more").fails(2).contains("--first"));
    edit("exception set --prefix nothing.more --first --no-min-plan").ok();
    assert_eq!(fleet.json("policy show")["exceptions"][0]["rollout"], false);
    edit("exception remove --prefix nothing.more").ok();
    edit("set --min-guard 0").ok();
    edit("exception remove --prefix nothing.").ok();
    edit("set --no-allow-untested").ok();
    let page = shell.run_line("policy show").ok();
    assert!(
        !["Exception", "Guard", "Allows"].iter().any(|gone| page.contains(gone)) && page.contains("Pace"),
        "{page}"
    );
}
