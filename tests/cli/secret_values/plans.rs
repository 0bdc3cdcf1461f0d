//! A folder in Git has ciphertext, and a plan prints no secret.

use super::{CIPHERTEXT, check, editor, revealed, sealed};
use crate::shell::Shell;
use std::fs;

#[tokio::test]
async fn a_folder_with_ciphertext_converges_without_the_permission() {
    let shell = sealed().await;
    let pipeline = editor(&shell).await;
    pipeline.run_line("pull -f c --format yaml").ok();
    let file = fs::read_to_string(pipeline.path("c/default/db.yaml")).expect("the file");
    assert!(file.contains(CIPHERTEXT), "{file}");
    pipeline.write("c/default/db.yaml", file.replace("host: a", "host: b"));
    assert!(!check(&pipeline, "plan -f c", 0, &["\n   \"pin\": \"(secret)\""]).contains("warning"));
    check(&pipeline, "apply -f c --yes", 0, &["1 updated"]);
    check(&pipeline, "plan -f c --exit-code", 0, &["No changes."]);
    assert_eq!(revealed(&shell, "db"), r#"{"host":"b","pin":"hunter1"}"#);
    shell.run_with("hunter2", &["set", "db", "--secret", "/pin"]).ok();
    check(
        &pipeline,
        "plan -f c --restore-secrets",
        0,
        &["(secret changed)", "brings back an earlier secret for /pin"],
    );
    pipeline.write("c/default/copy.yaml", file);
    check(&pipeline, "apply -f c --yes", 2, &["copy.yaml", "only where it was sealed"]);
}

#[tokio::test]
async fn plaintext_at_a_sealed_pointer_is_not_printed() {
    let shell = sealed().await;
    shell.run_line("pull -f c").ok();
    shell.write("c/default/db.json", r#"{"host":"a","pin":"hunter2"}"#);
    check(&shell, "plan -f c -o json", 0, &["(secret changed)", "db.json has plaintext for /pin"]);
    check(&shell, "apply -f c --yes", 0, &["1 updated"]);
    check(&shell, "plan -f c --exit-code", 0, &["No changes."]);

    // Only the server remembers the pointer now. It also stays hidden in a refused plan, and in a new layer.
    shell.run_line(r#"patch db --merge {"host":null,"pin":null}"#).ok();
    check(&shell, "plan -f c --overwrite", 0, &["(secret)"]);
    shell.run_line("schema set never false").ok();
    let project = shell.variable("GUARDIAN_PROJECT");
    let environments = "{default: {}, prod: {base: default}}";
    shell.write(
        "c/guardian.yaml",
        format!("project: {project}\nenvironments: {environments}\nbindings: {{bad: never}}"),
    );
    shell.write("c/default/bad.json", "1");
    shell.write("c/prod/.merge/db.json", r#"{"pin":"hunter3"}"#);
    check(&shell, "plan -f c --overwrite", 5, &["(secret)", "(hidden)"]);
}

#[tokio::test]
async fn what_a_schema_marks_and_what_looks_like_a_password_is_not_printed() {
    let shell = Shell::new().await;
    let project = shell.variable("GUARDIAN_PROJECT");
    shell.run_line(r#"schema set pin {"x-secret":true,"type":"string"}"#).ok();
    shell.write(
        "c/guardian.yaml",
        format!("project: {project}\nenvironments: {{default: {{}}}}\nbindings: {{db*: db}}"),
    );
    shell.write("c/schemas/db.json", r#"{"properties":{"pin":{"$ref":"schema:pin"}}}"#);
    shell.write("c/default/db.json", r#"{"pin":"hunter1"}"#);
    shell.write("c/default/web.json", r#"{"port":80,"password":"hunter2"}"#);
    check(
        &shell,
        "plan -f c",
        0,
        &["(no diff", "\"port\": 80", "(hidden)", "guardian set web --seal /password"],
    );
    check(&shell, "apply -f c --yes", 0, &["looks like a password"]);
    assert_eq!(revealed(&shell, "db"), r#"{"pin":"hunter1"}"#);
    shell.write("c/default/db2.json", r#"{"pin":"hunter3"}"#);
    check(&shell, "plan -f c", 0, &["(secret)", "1 to create."]);
    shell.write("c/default/db2.json", r#"{"pin":["hunter3"]}"#);
    check(&shell, "plan -f c", 5, &["(no diff"]);
}

#[tokio::test]
async fn no_diff_or_table_prints_what_looks_like_a_password() {
    let shell = Shell::new().await;
    let document = |n: u8| format!(r#"{{"password":"hunter{n}","conf":"port 1\nrequirepass hunter{n}\n"}}"#);
    shell.run(&["set", "db", &document(1)]).ok();
    shell.run(&["set", "db", &document(2)]).ok();
    shell.run_line("env create test").ok();
    shell.run(&["set", "db", &document(3), "-e", "test"]).ok();
    shell.write("db.json", document(4));
    for line in [
        "set db @db.json --dry-run",
        "diff db",
        "diff db --effective",
        "diff --from default --to test",
        "diff --from default --to test --values",
        "log --diff",
        "history db 1",
        "blame db",
        "search pass",
        "search pass --all-envs",
    ] {
        check(&shell, line, 0, &["(hidden"]);
    }
    check(&shell, "set db @db.json --propose", 0, &[]);
    check(&shell, "change show 1", 0, &["requirepass (hidden, changed)"]);
}

#[tokio::test]
async fn the_copies_of_a_secret_are_sealed_with_it() {
    let shell = Shell::new().await;
    shell.write("d/app.env", "PIN=hunter1\nLOGIN=robot/${PIN}\n");
    check(&shell, "set app @d/app.env --variables expand --secret /PIN", 0, &["sealed too: /LOGIN"]);
    assert_eq!(revealed(&shell, "app"), r#"{"PIN":"hunter1","LOGIN":"robot/hunter1"}"#);

    // An import knows the stored secrets, and those of `--seal`.
    shell.write(
        "d/app.env",
        "PIN=hunter1\nLOGIN=robot/${PIN}\nNEW=${LOGIN}\nDB_PASS=hunter2\nCOPY=a${DB_PASS}\n",
    );
    check(&shell, "import --from dir d --dotenv --variables expand --seal --yes", 0, &[]);
    assert!(revealed(&shell, "app").ends_with(r#""COPY":"ahunter2"}"#));
}

#[tokio::test]
async fn a_folder_does_not_bring_a_rotated_secret_back() {
    let shell = Shell::new().await;
    shell.run_line(r#"set db {"host":"old.example","a":"hunter1","b":"hunter1"} --secret /a"#).ok();
    let pipeline = editor(&shell).await;
    pipeline.run_line("pull -f c").ok();
    shell.run_line(r#"set db {"a":"hunter2","b":"hunter2"} --merge --secret /b"#).ok();
    check(&pipeline, "apply -f c --yes", 0, &["No changes.", "is outdated at /a, /b"]);
    let file = fs::read_to_string(pipeline.path("c/default/db.json")).expect("the file");
    pipeline.write("c/default/db.json", file.replace("old.example", "new"));
    check(&pipeline, "apply -f c --yes", 0, &["1 updated"]);
    assert_eq!(revealed(&shell, "db"), r#"{"host":"new","a":"hunter2","b":"hunter2"}"#);
    check(&pipeline, "apply -f c --yes --restore-secrets", 0, &["1 updated"]);
    assert_eq!(revealed(&shell, "db"), r#"{"host":"new","a":"hunter1","b":"hunter1"}"#);
    shell.run_with("hunter3", &["set", "db", "--secret", "/c"]).ok();
    pipeline.write("c/default/db.json", file.replace("old.example", "newer"));
    check(&pipeline, "apply -f c --yes", 0, &["1 updated", "db.json omits the secret at /c"]);
    assert!(revealed(&shell, "db").contains(r#""c":"hunter3""#));
    check(&pipeline, "apply -f c --yes --restore-secrets", 0, &["1 updated"]);
    shell.run_line("get db --pointer /c").fails(3);
}
