//! Changes to many configs, and plans whose changes depend on each other.

use crate::shell::Shell;
use serde_json::Value;
use std::collections::BTreeSet;

fn manifest(shell: &Shell, rest: &str) {
    shell.write("guardian.yaml", format!("project: {}\n{rest}", shell.variable("GUARDIAN_PROJECT")));
}

/// The revisions that last changed the configs of an environment.
fn revisions(shell: &Shell, environment: &str) -> BTreeSet<u64> {
    let list: Vec<Value> =
        serde_json::from_str(&shell.run(&["list", "-e", environment, "-o", "json"]).ok()).expect("JSON");
    list.iter().map(|config| config["revision"].as_u64().expect("a revision")).collect()
}

#[tokio::test]
async fn five_hundred_configs_change_and_return_atomically() {
    let shell = Shell::new().await;
    manifest(&shell, "environments: {default: {}, prod: {}}\n");
    shell.write("schemas/any.json", "true");
    let write =
        |text: &str| (0..500).for_each(|key| drop(shell.write(&format!("default/k{key}.json"), text)));
    write("1");
    assert!(shell.run_line("plan").ok().ends_with("The configs change in 1 transaction."));
    shell.run_line("apply --yes").ok();
    let good = revisions(&shell, "default").pop_first().expect("configs");
    write("2");
    for (command, environment) in [
        ("apply --yes", "default"),
        ("schema bind any --prefix k -e default", "default"),
        ("promote --from default --to prod --yes", "prod"),
        (&format!("rollback --all --to {good} --yes -e default"), "default"),
    ] {
        let before = revisions(&shell, environment);
        shell.run_line(command).ok();
        let after = revisions(&shell, environment);
        assert!(after.len() == 1 && after != before, "{command}: {after:?}");
    }
    assert_eq!(shell.run_line("get k499 -e default").ok(), "1");
}

#[tokio::test]
async fn more_than_a_transaction_is_refused_with_advice_or_made_in_batches() {
    let shell = Shell::new().await;
    manifest(&shell, "environments: {default: {}}\n");
    let start: Value =
        serde_json::from_str(&shell.run_line("set a 1 -e default -o json").ok()).expect("JSON");
    for key in 0..2001 {
        shell.write(&format!("default/k{key}.json"), "1");
    }
    let applied = shell.run_line("apply --yes").fails(0);
    assert!(applied.contains("in 2 transactions"), "{applied}");
    let rollback = format!("rollback --all --to {} --yes -e default", start["revision"]);
    let refused = shell.run_line(&rollback).fails(2);
    assert!(refused.contains("at most 2000") && refused.contains("--batches"), "{refused}");
    let done = shell.run_line(&format!("{rollback} --batches"));
    assert!(done.err.contains("in 2 transactions"), "{}", done.err);
    assert!(done.ok().starts_with("Rolled back 2001 configs"));
    assert_eq!(shell.run_line("list -e default -o name").ok(), "a");
}

#[tokio::test]
async fn a_rollback_takes_a_prefix_and_the_revision_of_its_plan() {
    let shell = Shell::new().await;
    let good: Value = serde_json::from_str(&shell.run_line("set web.a 1 -o json").ok()).expect("JSON");
    shell.run_line("set web.a 2").ok();
    let rollback = format!("rollback --all --to {}", good["revision"]);
    let planned = shell.run_line(&format!("{rollback} --dry-run")).fails(0);
    let (_, option) = planned.trim_end().split_once("add ").expect("the option is named");
    shell.run_line("set hotfix 1").ok();
    assert!(shell.run_line(&format!("{rollback} --yes {option}")).fails(4).contains("hotfix"));
    shell.run_line(&format!("{rollback} --yes {option} --prefix web.")).ok();
    assert_eq!([shell.run_line("get web.a").ok(), shell.run_line("get hotfix").ok()], ["1", "1"]);
    shell.run_line("rollback web.a --prefix web.").fails(2);
}

/// Plan and apply both refuse the folder and name `place`, and the project stays as it is.
#[track_caller]
fn check_refused(shell: &Shell, place: &str) {
    let state = || ["schema list -o json", "env list -o json"].map(|list| shell.run_line(list).ok());
    let before = state();
    for command in ["plan", "apply --yes"] {
        let refused = shell.run_line(command).fails(5);
        assert!(refused.contains(place), "{command}: {refused}");
    }
    assert_eq!(state(), before);
}

#[tokio::test]
async fn a_plan_checks_documents_against_the_schemas_as_they_will_be() {
    let shell = Shell::new().await;
    manifest(&shell, "environments: {default: {}}\nbindings: {port: port, name: name}\n");
    shell.write("schemas/port.json", r#"{"type": "integer"}"#);
    shell.write("default/port.json", "80");
    shell.run_line("apply --yes").ok();

    // An unrelated schema is new.
    shell.write("schemas/name.json", r#"{"type": "string"}"#);
    shell.write("default/port.json", "\"x\"");
    check_refused(&shell, "default/port.json");
    // The document's own schema changes.
    shell.write("schemas/port.json", r#"{"type": "integer", "maximum": 100}"#);
    shell.write("default/port.json", "443");
    check_refused(&shell, "default/port.json");
    // The document's own schema is new. The other document satisfies only the new version of its schema.
    shell.write("schemas/port.json", r#"{"anyOf": [{"type": "integer"}, {"$ref": "schema:name"}]}"#);
    shell.write("default/port.json", "\"http\"");
    shell.write("default/name.json", "1");
    check_refused(&shell, "default/name.json");
    shell.write("default/name.json", "\"web\"");
    shell.run_line("plan").ok();
    shell.run_line("apply --yes").ok();
}

#[tokio::test]
async fn a_plan_checks_the_merged_documents_of_new_environments() {
    let shell = Shell::new().await;
    manifest(&shell, "environments: {common: {abstract: true}, prod: {base: common}}\nbindings: {db: db}\n");
    shell.write("schemas/db.json", r#"{"required": ["pool", "url"]}"#);
    shell.write("common/db.json", r#"{"pool": 5}"#);
    shell.write("prod/.merge/db.json", r#"{"uri": "x"}"#);
    check_refused(&shell, "prod/db");
    shell.write("prod/.merge/db.json", r#"{"url": "x"}"#);
    shell.run_line("plan").ok();
    shell.run_line("apply --yes").ok();
}

#[tokio::test]
async fn an_apply_keeps_a_base_that_was_set_during_its_question() {
    let shell = Shell::new().await.with("PAGER", "cat");
    manifest(&shell, "environments: {a: {}, b: {}, prod: {}}\n");
    shell.run_line("apply --yes").ok();
    manifest(&shell, "environments: {a: {}, b: {}, prod: {base: a}}\n");
    let meanwhile = || drop(shell.run_line("env update prod --base b").ok());
    let refused = crate::terminal::confirm_after(&shell, "apply", meanwhile).await;
    assert_eq!(refused.status, 4, "{refused:?}");
    assert!(shell.run_line("plan").ok().contains("update environment prod (base a)"));
}

#[tokio::test]
async fn a_comparison_has_one_row_for_each_value() {
    let shell = Shell::new().await;
    let long = format!("set big [{}0] -e prod", "0,".repeat(300));
    for line in [
        "env create prod --unprotected",
        r#"set db {"a":1,"b":2} -e default"#,
        r#"set db {"a":5,"c":3} -e prod"#,
        &long,
    ] {
        shell.run_line(line).ok();
    }
    assert!(shell.run_line("diff --from default --to prod").err.contains("--values"));

    let short = shell.run_line("diff --from default --to prod --values");
    let mut rows: Vec<_> =
        short.out.lines().skip(1).map(|row| row.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
    rows.sort();
    assert_eq!(
        rows,
        ["big only in prod", "db /a prod has 5", "db /b only in default", "db /c only in prod: 3"]
    );
    assert!(short.err.contains("Keys that differ: 2. Values: 4."), "{}", short.err);
}
