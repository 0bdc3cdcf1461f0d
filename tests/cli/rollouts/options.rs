//! The plan that the options make, and the commands that have them.

use super::fleet::PlayedFleet;
use crate::changes::team::Team;
use crate::shell::Shell;
use serde_json::json;

#[tokio::test]
async fn the_options_and_the_file_make_one_plan() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    shell.write("limits.yaml", "abort_after_failures: 3\ntimeout_seconds: 120\n");
    shell.write("whole.yaml", "stages: [{percent: 5, bake_seconds: 600}]\n");
    let options = "--stages zone=a+10%+manual,50%+1h30m --bake 5m --plan limits.yaml --waive old --propose";
    let request =
        fleet.json(&format!("set web 2 {options} --guard 10m --max-unavailable 5% --ignore cpu,4xx"));
    assert_eq!((&request["state"], &request["plan"]["abort_after_failures"]), (&json!("open"), &json!(3)));
    let page = shell.run_line("change show 1").ok();
    for fact in [
        "Stages    zone=a+10%+manual+5m,50%+1h30m,100%+1h30m\n",
        "Aborts    at 3 failed instances, or when a measure of the cohort stays worse, or when a stage waits 2m\n",
        "Ignores   4xx, cpu\n",
        "Waives    old\n",
        "Guard     for 10m after the last stage\n",
        "Pace      at most 5% of a service at a time\n",
        "warning: stage 1 has no instance",
    ] {
        assert!(page.contains(fact), "{fact}: {page}");
    }
    for (options, percent, bake) in [
        ("--stages 7%", 7, 60),
        ("--plan whole.yaml", 5, 600),
        ("--plan whole.yaml --bake 90", 5, 90),
        ("--plan whole.yaml --stages 7%", 7, 600),
    ] {
        let request = fleet.json(&format!("set web 2 {options} --at 1h"));
        let stage = &request["plan"]["stages"][0];
        assert_eq!((&stage["percent"], &stage["bake_seconds"]), (&json!(percent), &json!(bake)), "{options}");
        assert_eq!(request["state"], "open", "{options}");
    }
    let started = shell.run_line("change apply 1");
    assert!(started.err.contains("no instance is in the first stage"), "{started:?}");
    assert_eq!(started.ok(), "Change request 1 is rolling out in stage 1 of 3.");
    assert!(shell.run_line("change apply 1").fails(4).contains("see its progress: guardian change follow 1"));
    assert!(shell.run_line("set web 3 --stages 5%").ok().contains("waits in the queue for change request 1"));
    assert!(shell.run_line("set db 1 --stages region=a").fails(0).contains("`guardian change undo 7`"));
}

#[tokio::test]
async fn every_change_to_documents_takes_a_plan_and_waits_for_its_approval() {
    let team = Team::new().await;
    let shell = team.author.with("EDITOR", "sed -i s/2/7/");
    let config: serde_json::Value =
        serde_json::from_str(&shell.run_line("get web -o json").ok()).expect("JSON");
    for line in ["set web 5 --env default", "schema set any true"] {
        shell.run_line(line).ok();
    }
    for line in ["set web 2", r#"set db {"pool":1}"#, "set old 1", "delete old"] {
        shell.run_line(&format!("{line} --emergency setup")).ok();
    }
    shell.write("files/new.json", "1");
    shell.run_line("pull -f config").ok();
    shell.write("config/prod/db.json", "3");
    shell.write("prod.ndjson", shell.run_line("export").ok().replace(r#""pool":1"#, r#""pool":4"#) + "\n");
    shell.write(
        "one.yaml",
        "operations: [{op: put, environment: prod, key: a, content: 1, expected_version: 0}]",
    );
    let lines = [
        "set web 3",
        "set db 2 --pointer /pool",
        r#"patch db --merge {"pool":3}"#,
        "edit web",
        "delete web",
        "undelete old",
        "rollback web",
        &format!("rollback --all --to {} --yes", config["revision"]),
        "promote web --from default --to prod --strategy from --yes",
        "schema bind any --key db",
        "apply -f config --yes",
        "import prod.ndjson",
        "import files --from dir --yes",
        "change submit @one.yaml",
    ];
    for (id, line) in (1..).zip(lines) {
        let printed = shell.run_line(&format!("{line} --stages {id}%")).ok();
        assert!(
            printed.starts_with(&format!("Proposed change request {id}. It needs 1")),
            "{line}: {printed}"
        );
        let page = shell.run_line(&format!("change show {id}")).ok();
        assert!(page.contains(&format!("Stages    {id}%+1m,100%+1m")), "{line}: {page}");
    }
}

#[tokio::test]
async fn a_slip_in_the_options_changes_nothing() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    shell.write("typo.yaml", "stage: []\n");
    shell.write("list.yaml", "[1, 2]\n");
    for (line, reason) in [
        ("set web 2 --stages 5", "a number needs a unit, such as 5%"),
        ("set web 2 --stages 0.5%", "from 1% to 100%"),
        ("set web 2 --stages 5%,101%", "stage 2: `101%`"),
        ("set web 2 --stages 5%,", "stage 2: expected a share"),
        ("set web 2 --stages 5%+25%", "a comma begins the next stage"),
        ("set web 2 --stages 5%,10m", "as in 5%+10m"),
        ("set web 2 --stages 5%+manul", "`manul` is not a share"),
        ("set web 2 --stages zone=", "needs a name and a value"),
        ("set web 2 --stages @", "as in @staging"),
        ("set web 2 --stages @nowhere+5%", "nowhere"),
        ("set web 2 --stages 5% --max-unavailable 1", "from 1% to 100%"),
        ("policy exception set --approvals 0", "--key"),
        ("set web 2 --bake 5m", "as in --stages 1%,25%"),
        ("set web 2 --plan missing.yaml", "missing.yaml"),
        ("set web 2 --plan typo.yaml", "unknown field `stage`"),
        ("set web 2 --plan list.yaml", "a plan is an object"),
        ("set web 2 --stages 5% --emergency now", "cannot be used with"),
        ("change apply 1 --wait-timeout 5", "--wait"),
        ("schema set any true --stages 5%", "unexpected argument"),
        ("policy set --min-bake 5m", "as in --min-stages 1%,25%"),
    ] {
        let message = shell.run_line(line).fails(2);
        assert!(message.contains(reason), "{line}: {message}");
    }
    assert_eq!(shell.run_line("get web").ok(), "1");
    assert_eq!(shell.run_line("change list --state all -o name").ok(), "");
}

#[test]
fn rollout_with_a_name_restarts_members() {
    let help = |line: &str| Shell::empty().run_line(&format!("{line} --help")).ok();
    for line in ["rollout --name guardian", "rollout --timeout 5 --name=guardian"] {
        assert_eq!(help(line), help("restart-members"), "{line}");
    }
}

#[tokio::test]
async fn a_policy_decides_which_measures_may_be_ignored() {
    let shell = Shell::new().await;
    let unknown = shell.run_line("set web 1 --stages 5% --ignore memory").fails(2);
    assert!(unknown.contains("errors, hang, 4xx, cpu, duration, traffic"), "{unknown}");

    let policy =
        shell.run_line("policy set default --approvals 0 --min-stages 5% --ignore cpu --no-automatic").ok();
    assert!(policy.contains("Ignores cpu"), "{policy}");
    shell.run_line("policy set default --no-ignore").ok();
    let refused = shell.run_line("set web 1 --stages 5% --ignore cpu");
    assert!(refused.err.contains("ignore must not include cpu"), "{refused:?}");
}
