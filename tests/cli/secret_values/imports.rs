//! Imports point out passwords, and seal them on request.

use super::{check, follow, revealed, sealed};
use crate::shell::Shell;
use std::os::unix::fs::PermissionsExt as _;

#[tokio::test]
async fn the_suggested_commands_seal_what_was_imported() {
    let shell = Shell::new().await;
    let document = r#"{"it's $a/b":{"password":"hunter1"},"urls":["amqp://u:hunter2@h"],"token":"${T}"}"#;
    shell.write("d/web.json", document);
    shell.write("d/db/password.json", r#""hunter3""#);
    check(&shell, "import --from dir d --dry-run", 0, &["(hidden)", "${T}", "an import with --seal"]);
    let warned = check(&shell, "import --from dir d --yes", 0, &["/urls/0 is an address"]);
    assert!(!warned.contains("/token"), "{warned}");
    check(&shell, "import --from dir d --seal --dry-run", 0, &["2 to update", "rotate"]);
    assert!(follow(&shell, &warned, "To seal what is stored: ").contains("rotate"));
    assert_eq!(revealed(&shell, "web"), document);
    assert_eq!(revealed(&shell, "db/password"), r#""hunter3""#);
}

#[tokio::test]
async fn a_sealing_import_leaves_no_plaintext_in_the_history() {
    let shell = Shell::new().await;
    shell.write("s/web.yml", "db.password: hunter1\nkey: '{cipher}AQ'\n");
    shell.write("s/web-prod.yml", "db.password: hunter2\n");
    shell.write("consul.json", r#"[{"key":"c/password","flags":0,"value":"aHVudGVy"}]"#);
    shell.write(
        "etcd.json",
        r#"{"header":{"revision":1},"kvs":[{"key":"ZS9wd2Q=","value":"aHVudGVy"}],"count":1}"#,
    );
    check(&shell, "import --from spring s --seal --dry-run", 0, &["at its source", "set web --secret /key"]);
    for source in ["spring s", "consul consul.json", "etcd etcd.json"] {
        check(&shell, &format!("import --from {source} --seal --dry-run"), 0, &["(secret)"]);
        check(&shell, &format!("import --from {source} --seal --yes"), 0, &["--seal covers"]);
        check(&shell, &format!("import --from {source} --seal --yes"), 0, &["No changes."]);
    }
    for config in ["web", "web -e prod", "c/password", "e/pwd"] {
        assert!(revealed(&shell, &format!("{config} --version 1")).contains("hunter"), "{config}");
    }
    shell.run_with("hunter3", &["set", "web", "--secret", "/key"]).ok();
    check(&shell, "import --from spring s --seal --yes", 0, &["keeps its stored secret for /key"]);
    assert!(revealed(&shell, "web").contains("hunter3"));
}

#[tokio::test]
async fn only_a_revealed_export_moves_to_another_project() {
    let shell = sealed().await;
    let other = Shell::new().await;
    shell.run_line(r#"set web {"n":1.10,"password":"hunter2"}"#).ok();
    let target = other.variable("GUARDIAN_PROJECT");
    check(&shell, "export file --all", 0, &["--reveal"]);
    check(&shell, "import file", 0, &["2 unchanged", "default/web: /password looks like"]);
    check(&shell, &format!("import file -p {target}"), 2, &["export --reveal"]);
    let file = shell.write("open", "");
    check(&shell, "export open --all --reveal", 0, &[]);
    assert_eq!(file.metadata().expect("the file").permissions().mode() & 0o777, 0o600);
    check(&shell, &format!("import open -p {target} --seal"), 0, &["--seal covers /password"]);
    assert_eq!(revealed(&other, "db"), r#"{"host":"a","pin":"hunter1"}"#);
    assert_eq!(revealed(&other, "web --version 1"), r#"{"n":1.10,"password":"hunter2"}"#);
}

#[tokio::test]
async fn keys_and_tokens_are_sealed_and_encrypted_values_are_pointed_out() {
    let shell = Shell::new().await;
    shell.write("d/web.env", "APP_KEY=base64:hunter\nVAULT_ENC_KEY=hunter\nANON=eyJhIjoxfQ.e30.hunter\n");
    shell.write("d/db.env", "PIN=ENC[AES256_GCM,data:AA==,type:str]\n");
    let import = "import --from dir d --dotenv --seal --yes";
    check(&shell, import, 0, &["/PIN is encrypted by a tool such as SOPS", "set db --secret /PIN"]);
    assert_eq!(revealed(&shell, "web").matches("hunter").count(), 3);
    shell.run_with("hunter", &["set", "db", "--secret", "/PIN"]).ok();
    check(&shell, import, 0, &["keeps its stored secret for /PIN"]);
}
