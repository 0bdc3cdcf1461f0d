//! A folder without a server: `check`, `render` and `run --folder`. A server only writes the folder, and says what is right.

use crate::shell::Shell;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fs;

const MANIFEST: &str = "environments:
  common: {abstract: true}
  dev: {base: common}
  prod: {base: common, unprotected: true}
bindings: {db: db, cart: guardian.flag}
";

fn write_folder(shell: &Shell, project: &str) {
    shell.write("f/guardian.yaml", format!("project: {project}\n{MANIFEST}"));
    let members =
        json!({"pool": {"$ref": "schema:size"}, "tls": {"type": "boolean"}, "pin": {"type": "integer"}});
    shell.write("f/schemas/db.json", json!({"required": ["host"], "properties": members}).to_string());
    shell.write("f/schemas/size.yaml", "minimum: 1");
    shell.write("f/common/db.yaml", "pool: 5\ntls: yes\nratio: 1.10\n");
    shell.write(
        "f/common/cart.yaml",
        "state: ENABLED\nvariants: {'on': true, 'off': false}\ndefaultVariant: off\n",
    );
    shell.write("f/dev/.merge/db.yaml", "host: localhost\n");
    shell.write("f/prod/.merge/db.yaml", "host: db.internal\npool: 20\n");
}

/// The text of each document of an export.
fn documents(export: &str) -> BTreeMap<String, String> {
    let configs = export.lines().filter(|line| line.starts_with(r#"{"config""#));
    let document = |line: &str| {
        let key = serde_json::from_str::<Value>(line).expect("JSON")["config"]["key"].to_string();
        (key, line.split_once(r#""content":"#).expect("a document").1.to_owned())
    };
    configs.map(document).collect()
}

#[test]
fn check_names_the_file_and_the_line_of_each_error() {
    let shell = Shell::empty();
    fs::create_dir(shell.path("tmp")).expect("a folder");
    let temporary = shell.path("tmp").display().to_string();
    let shell = shell.with("TMPDIR", &temporary);
    write_folder(&shell, "shop");
    assert!(shell.run_line("check -f f").ok().contains("No errors in 4 config files of 3 environments."));

    for (file, text, place) in [
        ("prod/.merge/db.yaml", "host: a\npool: 0\n", "prod/.merge/db.yaml:2: "),
        ("dev/.merge/db.yaml", "host: a\n  pool: [\n", "dev/.merge/db.yaml:2: "),
        ("dev/.merge/db.yaml", "pool: 2\n", "dev/.merge/db.yaml:1: "),
        ("common/cart.yaml", "state: ENABLED\nvariants: {a: 1}\ndefaultVariant: b\n", "common/cart.yaml:3: "),
        ("schemas/size.yaml", "title: size\nminimum: one\n", "schemas/size.yaml:2: "),
    ] {
        write_folder(&shell, "shop");
        shell.write(&format!("f/{file}"), text);
        let message = shell.run_line("check -f f").fails(5);
        assert!(message.contains(place), "{file}: {message}");
    }

    write_folder(&shell, "shop");
    shell.write("f/dev/.merge/bd.yaml", "pool: 2\n");
    shell.write("f/common/new.yaml", "state: ENABLED\nvariants: {a: 1}\ndefaultVariant: a\n");
    let warnings = shell.run_line("check -f f").err;
    assert!(warnings.contains("no base has bd") && warnings.contains("looks like a flag"), "{warnings}");
    assert_eq!(fs::read_dir(temporary).expect("a folder").count(), 0, "the nodes leave nothing behind");
}

#[tokio::test]
async fn render_and_run_give_what_the_server_does_and_never_ask_it() {
    let server = Shell::new().await;
    write_folder(&server, server.variable("GUARDIAN_PROJECT"));
    server.run_line("apply -f f --yes").ok();
    server.run_line(r#"set db {"pin":4711} --merge --secret /pin -e prod"#).ok();
    server.run_line("pull -f f").ok();
    let exported = documents(&server.run_line("export -e prod --reveal").ok());

    // The folder now has ciphertext, whose placeholder is no integer.
    let folder = server.path("f").display().to_string();
    let shell = Shell::empty();
    let line = |words: &str| shell.run_line(&words.replace("DIR", &folder));
    line("check -f DIR").ok();
    assert_eq!(line("run -f DIR -e dev --key db -- printenv DB_HOST").ok(), "localhost");
    let refusal = line("run -f DIR -e prod --key db -- printenv DB_PIN").fails(125);
    assert!(refusal.contains(".secrets.yaml, under prod: db: pin:"), "{refusal}");
    assert!(line("render -f DIR -e prod").err.contains("cannot read db"));

    server.write("f/.secrets.yaml", "prod:\n  db: {pin: 4711}\n");
    let rendered = line("render -f DIR -e prod").ok();
    assert_eq!(documents(&rendered), exported);

    // The file wins over a server that has other values.
    server.run_line("set db 7 --pointer /pool -e prod").ok();
    let file = server.write("prod.ndjson", rendered).display().to_string();
    let offline = server.with("GUARDIAN_OFFLINE_FILE", &file);
    assert_eq!(offline.run_line("run -e prod --key db --restart -- printenv DB_POOL").ok(), "20");

    assert!(offline.command("git".as_ref(), &["init", "--quiet"]).status().expect("Git").success());
    assert!(line("render -f DIR -e prod").fails(2).contains("Git does not ignore it"));
    assert!(line("check -f DIR").fails(5).contains("Git does not ignore it"));
    offline.write(".gitignore", ".secrets.yaml\n");
    line("render -f DIR -e prod").ok();
}

#[tokio::test]
async fn the_key_of_a_pipeline_changes_a_schema_and_its_documents_in_one_commit() {
    let admin = Shell::new().await;
    write_folder(&admin, admin.variable("GUARDIAN_PROJECT"));
    admin.run_line("apply -f f --yes").ok();
    let key = admin.run_line("api-key create pipeline --for-pipeline -o raw").ok();
    let pipeline = admin.with("GUARDIAN_TOKEN", &key);
    let db = |environment: &str| -> Value {
        serde_json::from_str(&pipeline.run_line(&format!("get db -e {environment}")).ok()).expect("JSON")
    };

    // Neither schema accepts the documents of the other.
    let renamed = json!({"required": ["address"], "properties": {"host": false, "tls": {"type": "boolean"}}});
    pipeline.write("f/schemas/db.json", renamed.to_string());
    pipeline.write("f/dev/.merge/db.yaml", "address: localhost\n");
    assert!(pipeline.run_line("apply -f f --yes").fails(5).contains("prod"));
    pipeline.write("f/prod/.merge/db.yaml", "address: db.internal\n");
    assert!(pipeline.run_line("plan -f f").err.contains("first pins 3 configs to its version 1"));

    // No instance is there for the stage, so it aborts. The stable documents can still be changed as they are.
    pipeline.write("plan.yaml", "stages: [{bake_seconds: 0}]\ntimeout_seconds: 1\n");
    pipeline.run_line("apply -f f --yes --plan plan.yaml --wait").fails(13);
    pipeline.run_line("set db 9 --pointer /pool -e dev").ok();
    assert_eq!([&db("dev")["host"], &db("dev")["pool"]], [&json!("localhost"), &json!(9)]);

    pipeline.write("f/prod/.merge/db.yaml", "address: db-2.internal\n");
    pipeline.run_line("apply -f f --yes --overwrite").ok();
    assert_eq!(db("prod")["address"], "db-2.internal");
    pipeline.run_line("plan -f f --exit-code").ok();
    pipeline.run_line(r#"set db "x" --pointer /host -e dev"#).fails(5);
}

#[tokio::test]
async fn a_schema_commit_follows_references_and_respects_hotfixes_and_deletions() {
    let shell = Shell::new().await;
    write_folder(&shell, shell.variable("GUARDIAN_PROJECT"));
    shell.run_line("apply -f f --yes").ok();
    let prod = |pointer: &str| shell.run_line(&format!("get db -e prod --pointer {pointer} -o raw")).ok();

    // Only the schema that `db` refers to changes, and the present documents fail it.
    shell.run_line(r#"set db "failover" --pointer /host -e prod"#).ok();
    shell.write("f/schemas/size.yaml", "minimum: 10");
    shell.write("f/common/db.yaml", "pool: 10\n");
    for _ in 0..2 {
        shell.run_line("apply -f f --yes").ok();
        assert_eq!(prod("/host"), r#""failover""#);
    }
    shell.run_line("set db 9 --pointer /pool -e dev").fails(5);

    // The documents that fail the next version go away with the same commit.
    shell.write("f/schemas/db.json", r#"{"required": ["address"]}"#);
    for file in ["common/db.yaml", "dev/.merge/db.yaml", "prod/.merge/db.yaml"] {
        fs::remove_file(shell.path(&format!("f/{file}"))).expect("a file");
    }
    shell.write("f/common/store.yaml", "address: a\n");
    let project = shell.variable("GUARDIAN_PROJECT");
    shell
        .write("f/guardian.yaml", format!("project: {project}\n{}", MANIFEST.replace("db: db", "store: db")));
    shell.run_line("apply -f f --yes --prune --allow-missing --overwrite --allow in_use").ok();
    shell.run_line("get db -e prod").fails(3);
}

#[tokio::test]
async fn one_user_deletes_a_project_with_its_configs_after_all_checks() {
    let shell = Shell::new().await;
    let project = shell.variable("GUARDIAN_PROJECT");
    write_folder(&shell, project);
    shell.run_line("apply -f f --yes").ok();
    shell.run_line("api-key create web").ok();
    // This policy holds only the last step, because its environment has no configs.
    shell.run_line("env create vault").ok();
    shell.run_line("policy set vault --approvals 1").ok();
    let delete = |options: &str| shell.run_line(format!("project delete {project} {options}").trim());

    assert!(delete("").fails(4).contains("API keys that depend on it: web"));
    assert!(delete("--with-configs --yes").fails(4).contains("needs 1 approval for vault"));
    shell.run_line("get db -e dev").ok();
    delete("--with-configs --yes --emergency alone").ok();
    shell.run_line(&format!("project get {project}")).fails(3);
}
