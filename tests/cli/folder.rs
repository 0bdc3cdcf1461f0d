//! A folder as the desired state: plans, changes, conflicts, interruptions.

use crate::shell::Shell;
use crate::terminal::confirm_after;
use std::fs;
use std::process::Stdio;
use std::time::{Duration, Instant};
use testkit::{guardian, report_latency, until};

/// Writes `guardian.yaml` for the project of the shell, with two environments.
fn manifest(shell: &Shell, more: &str) {
    let project = shell.variable("GUARDIAN_PROJECT");
    shell.write(
        "f/guardian.yaml",
        format!("project: {project}\nenvironments:\n  staging: {{}}\n  prod: {{}}\n{more}"),
    );
}

#[tokio::test]
async fn a_folder_is_applied_once() {
    let shell = Shell::new().await;
    manifest(&shell, "bindings:\n  \"web*\": web\n");
    shell.write("f/schemas/web.json", r#"{"type": "object", "properties": {"port": {"type": "integer"}}}"#);
    shell.write("f/staging/web.yaml", "port: 80\n");
    shell.write("f/staging/a/b.json", "[1.10]");
    shell.write("f/prod/web.json", r#"{"port": 443}"#);
    let plan = shell.run(&["plan", "-f", "f", "--exit-code"]);
    assert_eq!(plan.status, 8, "{}", plan.err);
    assert!(!plan.err.contains("warning"), "{}", plan.err);
    for part in [
        "create environment prod",
        "create schema web",
        "create config staging/a/b",
        "+  \"port\": 443",
        "(schema web)",
    ] {
        assert!(plan.out.contains(part), "{part}: {}", plan.out);
    }
    shell.run(&["apply", "-f", "f", "--yes", "-m", "first"]).ok();
    assert_eq!(shell.run(&["get", "a/b", "-e", "staging"]).ok(), "[1.10]");
    assert!(shell.run(&["history", "web", "-e", "prod"]).ok().contains("first"));
    assert_eq!(shell.run(&["plan", "-f", "f", "--exit-code"]).ok(), "No changes.");
    assert_eq!(shell.run(&["apply", "-f", "f", "--yes"]).ok(), "No changes.");

    // The plan reports an invalid document and names its file.
    shell.write("f/prod/web.json", r#"{"port": "x"}"#);
    let refused = shell.run(&["plan", "-f", "f"]).fails(5);
    assert!(refused.contains("f/prod/web.json") && refused.contains("/port"), "{refused}");
}

#[tokio::test]
async fn configs_that_are_not_in_the_folder_stay_unless_pruned() {
    let shell = Shell::new().await;
    manifest(&shell, "");
    shell.write("f/staging/a.json", "1");
    shell.run(&["apply", "-f", "f", "--yes"]).ok();
    shell.run(&["set", "b", "1", "-e", "staging"]).ok();
    assert_eq!(
        shell.run(&["plan", "-f", "f"]).ok(),
        "No changes. Not in the folder: 1 config. Add --prune to delete."
    );
    assert!(shell.run(&["apply", "-f", "f", "--yes", "--prune"]).ok().contains("1 deleted"));
    assert_eq!(shell.run(&["list", "-e", "staging", "-o", "name"]).ok(), "a");
}

#[tokio::test]
async fn a_pulled_folder_has_the_state_of_the_server() {
    let shell = Shell::new().await;
    shell.run(&["schema", "set", "web", r#"{"type": "object"}"#]).ok();
    shell.run(&["set", "web", r#"{"port": 80}"#, "--schema", "web@1"]).ok();
    shell.run(&["set", "a/b", "[1e3]"]).ok();
    assert!(shell.run(&["pull", "-f", "f", "--format", "yaml"]).ok().contains("3 files written"));
    assert_eq!(fs::read_to_string(shell.path("f/default/web.yaml")).expect("the file"), "port: 80\n");
    assert!(shell.path("f/default/a/b.json").exists(), "YAML would change the number");
    assert!(fs::read_to_string(shell.path("f/guardian.yaml")).expect("the file").contains("web: web@1"));
    assert_eq!(shell.run(&["plan", "-f", "f", "--exit-code"]).ok(), "No changes.");
    shell.run(&["delete", "web"]).ok();
    assert!(shell.run(&["pull", "-f", "f"]).ok().contains("0 files written, 1 removed"));

    // An environment may be named `schemas`, like the folder that contains the schemas.
    shell.run(&["env", "create", "schemas"]).ok();
    shell.run(&["set", "web", "1", "-e", "schemas"]).ok();
    shell.run(&["pull", "-f", "g"]).ok();
    assert_eq!(shell.run(&["plan", "-f", "g", "--exit-code"]).ok(), "No changes.");
    assert!(fs::read_to_string(shell.path("g/schemas/web.json")).expect("the config").starts_with('1'));
    shell.write("g/guardian.yaml", "project: p\nenvironments: {schemas: {}}\n");
    assert!(shell.run(&["plan", "-f", "g"]).fails(2).contains("is both the schema folder"));
}

#[tokio::test]
async fn pull_does_not_choose_between_the_bindings_of_a_key() {
    let shell = Shell::new().await;
    shell.run(&["schema", "set", "web", "{}"]).ok();
    shell.run(&["set", "web", "1", "--schema", "web"]).ok();
    shell.run(&["env", "create", "staging"]).ok();
    shell.run(&["set", "web", "2", "-e", "staging"]).ok();
    let pulled = shell.run(&["pull", "-f", "f"]);
    assert!(pulled.err.contains("web has different bindings"), "{}", pulled.err);
    assert_eq!(shell.run(&["plan", "-f", "f", "--exit-code"]).ok(), "No changes.");
}

#[tokio::test]
async fn a_config_that_moves_out_of_a_base_stays_bound() {
    let shell = Shell::new().await;
    let project = shell.variable("GUARDIAN_PROJECT");
    let environments = "environments: {common: {}, next: {base: common}}";
    shell.write("f/guardian.yaml", format!("project: {project}\n{environments}\nbindings: {{db: db}}\n"));
    shell.write("f/schemas/db.json", r#"{"type": "integer"}"#);
    let file = shell.write("f/common/db.json", "1");
    shell.run(&["apply", "-f", "f", "--yes"]).ok();
    fs::remove_file(file).expect("the file");
    shell.write("f/next/db.json", "2");
    shell.run(&["apply", "-f", "f", "--yes", "--prune"]).ok();
    shell.run(&["set", "db", "true", "-e", "next"]).fails(5);
}

#[tokio::test]
async fn a_plan_downloads_what_environments_inherit_only_once() {
    let shell = Shell::new().await;
    let project = shell.variable("GUARDIAN_PROJECT");
    let environments = "environments: {common: {}, a: {base: common}, b: {base: a}}";
    shell.write("f/guardian.yaml", format!("project: {project}\n{environments}\nbindings: {{db: db}}\n"));
    shell.write("f/schemas/db.json", r#"{"type": "object"}"#);
    shell.write("f/common/db.json", r#"{"pool": 1}"#);
    shell.write("f/common/web.json", "1");
    shell.write("f/b/.merge/db.json", r#"{"pool": 2}"#);
    shell.run(&["apply", "-f", "f", "--yes"]).ok();

    let plan = shell.run(&["plan", "-f", "f", "--exit-code", "-v"]);
    let requests = |path: &str| plan.err.lines().filter(|line| line.contains(path)).count();
    // `a` has no layer, so only the list of its own layers is read. The bindings take two requests in all.
    assert_eq!((requests("/a/configs "), requests("/schemas/db/configs ")), (1, 2), "{}", plan.err);
    assert!(plan.ok().contains("No changes"));
}

#[tokio::test]
async fn pull_and_edit_keep_what_yaml_would_change() {
    for document in [r#"{"a":1e3,"port":80}"#, r#"{"a":"\u0041","port":80}"#] {
        let shell = Shell::new().await;
        shell.run(&["set", "web", r#"{"port": 80}"#]).ok();
        shell.run(&["pull", "-f", "f", "--format", "yaml"]).ok();
        // Another user writes the document while it is open in the editor as YAML.
        let other = format!("test -e done || {} set web '{document}' > done", guardian().display());
        let editor = shell.script("editor", &format!("{other}; sed -i s/80/81/ \"$1\""));
        let drafts = shell.path("").display().to_string();
        let shell = shell.with("EDITOR", &editor).with("TMPDIR", &drafts);
        assert!(shell.run(&["edit", "web"]).fails(4).contains("YAML cannot represent"));
        shell.run(&["edit", "web"]).ok();
        assert_eq!(shell.run(&["get", "web"]).ok(), document.replace("80", "81"));
        assert!(shell.run(&["pull", "-f", "f"]).ok().contains("1 removed"));
        assert_eq!(shell.run(&["plan", "-f", "f", "--exit-code"]).ok(), "No changes.");
    }
}

#[tokio::test]
async fn a_folder_contains_bases_and_layers() {
    let shell = Shell::new().await;
    let project = shell.variable("GUARDIAN_PROJECT");
    let manifest = |settings: &str| {
        let bindings = "bindings: {db: db}";
        let text =
            format!("project: {project}\nenvironments: {{common: {{{settings}}}, next: {{base: common}}}}");
        shell.write("f/guardian.yaml", format!("{text}\n{bindings}\n"));
    };
    manifest("abstract: true");
    shell.write("f/schemas/db.json", r#"{"required": ["url", "pool"]}"#);
    shell.write("f/common/db.json", r#"{"pool": 5}"#);
    shell.write("f/common/old.json", "1");
    shell.write("f/next/.merge/db.yaml", "url: a\n");
    shell.write("f/next/.hide/old.json", "null");
    let plan = shell.run(&["plan", "-f", "f"]).ok();
    for part in [
        "create environment common (abstract)",
        "create environment next (base common)",
        "create config next/db (merged) (schema db)",
        "create config next/old (hidden)",
    ] {
        assert!(plan.contains(part), "{part}: {plan}");
    }
    shell.run(&["apply", "-f", "f", "--yes"]).ok();
    assert_eq!(shell.run(&["get", "db", "-e", "next"]).ok(), r#"{"pool":5,"url":"a"}"#);
    shell.run(&["get", "old", "-e", "next"]).fails(3);
    assert_eq!(shell.run(&["plan", "-f", "f", "--exit-code"]).ok(), "No changes.");
    shell.run(&["pull", "-f", "g"]).ok();
    assert_eq!(shell.run(&["plan", "-f", "g", "--exit-code"]).ok(), "No changes.");
    let pulled = fs::read_to_string(shell.path("g/next/.merge/db.json")).expect("the layer");
    assert!(pulled.contains("url") && !pulled.contains("pool"), "{pulled}");

    // The layers of a key are changed together, because either change alone would make the result invalid.
    shell.write("f/common/db.json", r#"{"url": "b"}"#);
    shell.write("f/next/.merge/db.yaml", "pool: 6\n");
    shell.run(&["apply", "-f", "f", "--yes"]).ok();
    assert_eq!(shell.run(&["get", "db", "-e", "next"]).ok(), r#"{"url":"b","pool":6}"#);
    manifest("");
    let refused = shell.run(&["apply", "-f", "f", "--yes"]).fails(5);
    assert!(refused.contains("common/db"), "only an abstract environment may be incomplete: {refused}");
    shell.write("f/common/.merge/db.json", "{}");
    assert!(shell.run(&["plan", "-f", "f"]).fails(2).contains("are the same document"));
}

#[tokio::test]
async fn concurrent_applies_lose_nothing() {
    let shell = Shell::new().await.with("PAGER", "cat");
    manifest(&shell, "");
    shell.run(&["apply", "-f", "f", "--yes"]).ok();
    // Both applies create the config `b` in the first round, and update it in the second.
    for winner in ["1", "2"] {
        let added = shell.write("f/staging/a.json", "0");
        shell.write("f/staging/b.json", "0");
        // On a terminal, the first apply waits for confirmation after its plan. The second apply runs meanwhile.
        let second = || {
            fs::remove_file(added).expect("the file exists");
            shell.write("f/staging/b.json", winner);
            shell.run(&["apply", "-f", "f", "--yes"]).ok();
        };
        let first = confirm_after(&shell, "apply -f f", second).await;
        assert_eq!(first.status, 4, "{first:?}");
        assert_eq!(shell.run(&["get", "b", "-e", "staging"]).ok(), winner);
        shell.run(&["get", "a", "-e", "staging"]).fails(3);
    }
}

/// Kills an apply of three transactions in a new project; `None` if it was nearly complete by then.
async fn interrupted_apply() -> Option<Shell> {
    let shell = Shell::new().await;
    manifest(&shell, "");
    for key in 0..4001 {
        shell.write(&format!("f/prod/k{key}.json"), key.to_string());
    }
    let mut command = shell.command(guardian(), &["apply", "-f", "f", "--yes"]);
    let mut child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("guardian can be run");
    let exists = |key: &str| shell.run(&["get", key, "-e", "prod"]).status == 0;
    until("a first part is applied", Duration::from_mins(2), async || exists("k0").then_some(())).await;
    child.kill().expect("the process can be killed");
    child.wait().expect("it exits");
    // The second transaction may be under way. The next apply would conflict with it, and is then repeated.
    (!exists("k999")).then_some(shell)
}

#[tokio::test]
async fn an_interrupted_apply_can_be_resumed() {
    let shell = until("an apply is interrupted", Duration::from_mins(5), interrupted_apply).await;
    if shell.run(&["apply", "-f", "f", "--yes"]).status == 4 {
        shell.run(&["apply", "-f", "f", "--yes"]).ok();
    }
    let began = Instant::now();
    assert_eq!(shell.run(&["plan", "-f", "f", "--exit-code"]).ok(), "No changes.");
    report_latency("a plan of 4,001 files", began.elapsed(), Duration::from_secs(8));
    assert_eq!(shell.run(&["list", "-e", "prod", "-o", "name"]).ok().lines().count(), 4001);
}

#[tokio::test]
async fn an_option_that_a_file_overrides_is_refused() {
    let shell = Shell::new().await;
    manifest(&shell, "");
    shell.write("f/prod/a.json", "1");
    shell.run(&["export", "all.ndjson"]).ok();
    for command in [
        &["apply", "-f", "f", "--yes"][..],
        &["plan", "-f", "f"],
        &["pull", "-f", "f"],
        &["import", "all.ndjson"],
    ] {
        let refused = shell.run(&[command, &["-e", "staging"]].concat()).fails(2);
        assert!(refused.contains("--env staging cannot be used"), "{command:?}: {refused}");
    }
    let refused = shell.run(&["-p", "other", "apply", "-f", "f", "--yes"]);
    assert_eq!(refused.status, 2, "{}", refused.err);
    let refused = shell.run(&["apply", "-f", "f", "--yes", "-p", "other"]).fails(2);
    assert!(refused.contains("guardian.yaml names the project"), "{refused}");
    shell.run(&["get", "a", "-e", "prod"]).fails(3);
    // A variable is only a default.
    let project = shell.variable("GUARDIAN_PROJECT").to_owned();
    shell.with("GUARDIAN_ENVIRONMENT", "staging").run(&["apply", "-f", "f", "--yes", "-p", &project]).ok();
}

#[tokio::test]
async fn pull_removes_no_file_that_never_came_from_the_server() {
    let shell = Shell::new().await;
    for name in ["schemas/openapi.yaml", "default/values.yaml"] {
        let foreign = shell.write(name, "a: 1\n");
        assert!(shell.run(&["pull"]).fails(2).contains(name));
        fs::remove_file(foreign).expect("the file still exists");
    }
    manifest(&shell, "");
    let unapplied = shell.write("f/prod/a.json", "1");
    assert!(shell.run(&["pull", "-f", "f"]).err.contains("the server has no environment prod"));
    assert!(unapplied.exists());
}
