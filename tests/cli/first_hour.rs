//! `project init`, `env protect`, and the answers of commands for which nobody chose an environment.

use crate::shell::Shell;
use crate::terminal::on_terminal;
use serde_json::{Value, json};
use testkit::fresh_name;

#[track_caller]
fn check(text: &str, part: &str) {
    assert!(text.contains(part), "{text}");
}

#[track_caller]
fn init(shell: &Shell) -> String {
    shell.run(&["project", "init", shell.variable("GUARDIAN_PROJECT")]).ok()
}

#[track_caller]
fn environments(shell: &Shell) -> String {
    shell.run_line("env list -o name").ok().replace('\n', " ")
}

#[track_caller]
fn policy(shell: &Shell, name: &str) -> Value {
    serde_json::from_str(&shell.run(&["policy", "show", name, "-o", "json"]).ok()).expect("JSON")
}

async fn initialized() -> Shell {
    let shell = Shell::without_project().await.with("GUARDIAN_PROJECT", &fresh_name("init"));
    init(&shell);
    shell
}

#[tokio::test]
async fn init_makes_dev_and_a_protected_prod() {
    let project = fresh_name("init");
    let shell = Shell::without_project().await.with("GUARDIAN_PROJECT", &project);
    check(&shell.run(&["project", "init", &project, "--dry-run"]).ok(), "would protect prod");
    shell.run_line("env list").fails(3);

    check(&init(&shell), &format!("guardian api-key create app --for-instance --project {project}"));
    assert_eq!(environments(&shell), "dev prod");
    assert_eq!(shell.run_line("policy list -o name").ok(), "prod");
    let stored = policy(&shell, "prod");
    let stages = json!([{ "percent": 5, "bake_seconds": 60 }, { "percent": 100, "bake_seconds": 60 }]);
    let plan = &stored["min_plan"];
    assert_eq!([&stored["approvals"], &stored["automatic"]], [&json!(0), &json!(true)]);
    assert_eq!(
        [&plan["stages"], &plan["guard_seconds"], &plan["untested"]],
        [&stages, &json!(300), &json!("allow")]
    );

    check(&init(&shell), "Nothing was changed.");
    assert_eq!(shell.run(&["project", "init", &project, "-o", "name"]).ok(), project);
    assert_eq!(policy(&shell, "prod"), stored);
}

#[tokio::test]
async fn init_completes_an_interrupted_run() {
    let shell = Shell::new().await;
    shell.run_line("env create prod --unprotected").ok();
    shell.run_line("api-key create everywhere").ok();

    init(&shell);
    assert_eq!(environments(&shell), "dev prod");
    assert_eq!(policy(&shell, "prod")["automatic"], true);
}

#[tokio::test]
async fn init_changes_no_config_and_no_policy() {
    let shell = Shell::new().await;
    for line in [
        "env create prod --unprotected",
        "set db 1 -e prod",
        "env create dev",
        "policy set dev --approvals 2",
    ] {
        shell.run_line(line).ok();
    }
    let before = policy(&shell, "dev");

    let found = init(&shell);
    for part in ["configs in prod", "a policy for dev", "guardian env protect prod"] {
        check(&found, part);
    }
    shell.run_line("policy show prod").fails(3);
    assert_eq!(policy(&shell, "dev"), before);
    assert_eq!(shell.run_line("get db -e prod").ok(), "1");
}

#[tokio::test]
async fn init_keeps_a_default_that_something_depends_on() {
    for (lines, reason) in [
        (&["set db 1"][..], "it has configs"),
        (&["set db 1", "delete db"], "it has deleted configs"),
        (&["set db 1 --propose"], "it has change requests"),
        (&["policy set default --approvals 0"], "it has a policy"),
        (&["env create staging --base default"], "it is the base of staging"),
        (&["env create common", "env update default --base common"], "somebody has set it up"),
        (&["api-key create reader --only-env default"], "the access of reader names it"),
        (&["join-token create hosts --only-env default"], "the access of hosts names it"),
        (
            &["api PUT projects/PROJECT/environments/default/instances/web-1 -f report.json"],
            "instances read it",
        ),
    ] {
        let shell = Shell::new().await;
        shell.write("report.json", r#"{"boot_id": "1", "applied_revision": 0}"#);
        for line in lines {
            shell.run_line(&line.replace("PROJECT", shell.variable("GUARDIAN_PROJECT"))).ok();
        }

        check(&init(&shell), &format!("default stays, because {reason}."));
        check(&environments(&shell), "default dev prod");
    }
}

#[tokio::test]
async fn protect_gives_the_policy_of_init_and_changes_no_other() {
    let shell = initialized().await;
    shell.run_line("set db 1 -e dev").ok();
    check(&shell.run_line("env protect dev").ok(), "Protected dev");
    for member in ["approvals", "automatic", "min_plan"] {
        assert_eq!(policy(&shell, "dev")[member], policy(&shell, "prod")[member]);
    }

    shell.run_line("env create staging").ok();
    shell.run_line("policy set staging --approvals 0 --min-stages 50% --no-automatic").ok();
    let before = policy(&shell, "staging");
    let again = shell.run_line("env protect staging");
    check(&again.err, "guardian policy set staging --automatic --propose --wait");
    check(&again.ok(), "has a policy already, so nothing was changed");
    assert_eq!(policy(&shell, "staging"), before);
    shell.run_line("env protect missing").fails(3);
}

#[tokio::test]
async fn production_is_protected_by_every_way_and_a_first_policy_needs_no_request() {
    let shell = Shell::new().await;
    check(&shell.run_line("env create prod").ok(), "Protected prod");
    let project = shell.variable("GUARDIAN_PROJECT");
    let environments = "{prod-eu: {base: default}, live: {}, prod-lab: {unprotected: true}}";
    shell.write("config/guardian.yaml", format!("{{project: {project}, environments: {environments}}}"));
    shell.write("config/prod-eu/db.json", "1");
    shell.run_line("apply -f config --yes").ok();
    assert_eq!(shell.run_line("policy list -o name").ok(), "live\nprod\nprod-eu");

    let copy = Shell::new().await;
    copy.write("all.ndjson", shell.run_line("export --all").ok());
    copy.run_line("import all.ndjson").ok();
    assert_eq!(policy(&copy, "prod-eu")["by_name"], true);

    for (line, name, approvals) in [
        ("env protect prod", "prod", 0),
        ("policy set live", "live", 1),
        ("policy set prod-eu --min-bake 5s", "prod-eu", 0),
    ] {
        shell.run_line(line).ok();
        let stored = policy(&shell, name);
        assert_eq!(json!([stored["by_name"], stored["approvals"]]), json!([null, approvals]), "{line}");
        assert_eq!(stored["min_plan"]["guard_seconds"], 300, "{line}");
    }
}

#[tokio::test]
async fn only_its_own_options_change_whether_a_policy_is_automatic() {
    let shell = Shell::new().await;
    let is_automatic = || policy(&shell, "default")["automatic"] == true;
    let advice = "policy set default --automatic --propose --wait";
    assert!(!shell.run_line("policy set default --approvals 0 --min-stages 10%").fails(0).contains(advice));
    assert!(is_automatic(), "a new policy");
    shell.run_line("policy set default --no-automatic").ok();
    check(&shell.run_line("policy set default --min-bake 1m").fails(0), advice);
    shell.run_line(advice).ok();

    assert!(!shell.run_line("policy set default --min-bake 2m").fails(0).contains(advice));
    shell.run_line("policy freeze default --from 30d --until 31d --reason sale").ok();
    assert!(is_automatic());
    check(&shell.run_line("policy show default").ok(), "The policy is automatic");
    check(&shell.run_line("policy list").ok(), "AUTOMATIC");

    shell.run_line("policy set default --no-automatic").ok();
    assert!(!is_automatic());
}

#[tokio::test]
async fn stages_alone_say_that_a_new_policy_also_demands_an_approval() {
    let shell = Shell::new().await;
    let refused = on_terminal(&shell, "n\n", "policy set default --min-stages 10%");
    assert!(refused.status == 1 && refused.out.contains("--approvals 0"), "{refused:?}");
    shell.run_line("policy show default").fails(3);

    check(&shell.run_line("policy set default --min-stages 10%").fails(0), "--approvals 0");
    assert_eq!(policy(&shell, "default")["approvals"], 1);
    assert!(!shell.run_line("policy set default --min-bake 2m").fails(0).contains("--approvals 0"));
}

#[tokio::test]
async fn a_key_for_instances_comes_with_the_variables_that_reach_prod() {
    let shell = initialized().await;
    let created = shell.run_line("api-key create app --for-instance");
    let advice = created.err.clone();
    let secret = created.ok().lines().last().expect("a secret").to_owned();
    assert!(!advice.contains(&secret), "{advice}");
    check(&advice, "GUARDIAN_ENVIRONMENT=prod");

    let shown = on_terminal(&shell, "", "api-key create app --for-instance").ok();
    let (_, command) = shown.split_once("variables:\n").expect("the variables");
    let command = command.replace("COMMAND", &format!("{} list", testkit::guardian().display()));
    let listed = Shell::empty().command("sh".as_ref(), &["-c", &command]).output().expect("sh can be run");
    assert_eq!(String::from_utf8_lossy(&listed.stderr), "No configs.\n");
}

#[tokio::test]
async fn without_a_default_a_command_names_the_environments() {
    let shell = initialized().await;
    for line in [
        "set db 1",
        "get db",
        "list",
        "log",
        "search db",
        "delete db",
        "flag list",
        "flag kill pay",
        "watch db --once",
    ] {
        check(&shell.run_line(line).err, "The project has dev, prod; choose with --env");
    }
    check(&shell.run_line("run --key db -- true").fails(125), "environment default");
}

#[tokio::test]
async fn text_names_an_environment_that_nobody_chose() {
    const NOTE: &str = "this is about the environment default. The project also has prod";
    let shell = Shell::new().await;
    assert_eq!(shell.run_line("list").fails(0), "No configs.\n");
    shell.run_line("env create prod").ok();
    shell.run_line("set db 1 -e prod").ok();

    check(&shell.run_line("set db 2").fails(2), "db exists only in prod");
    assert!(!shell.run_line("set db 2 -e default").fails(0).contains("warning"));
    for line in ["set db 3", "list", "log --since 1h", "search nothing", "history db", "flag list"] {
        check(&shell.run_line(line).fails(0), NOTE);
    }
    check(&shell.run_line("set db 4 --create").fails(4), NOTE);
    check(&on_terminal(&shell, "", "get db").ok(), NOTE);

    for line in ["get db", "list -o json", "list -o name", "list -e default", "env list", "log --all-envs"] {
        assert_eq!(shell.run_line(line).fails(0), "", "{line}");
    }
    assert_eq!(shell.with("GUARDIAN_ENVIRONMENT", "default").run_line("list").fails(0), "");
}

#[test]
fn a_command_that_users_expect_names_the_real_one() {
    let shell = Shell::empty();
    for (line, tip) in [
        ("status", "guardian rollout list"),
        ("project use shop", "GUARDIAN_PROJECT"),
        ("flag get pay", "guardian get KEY"),
        ("flag -p shop delete pay", "guardian delete KEY"),
        ("change view 7", "guardian change show ID"),
        ("env create dev prod", "guardian project init"),
    ] {
        check(&shell.run_line(line).fails(2), tip);
    }
    assert!(!shell.run_line("env create dev --bass x").fails(2).contains("project init"));
}
