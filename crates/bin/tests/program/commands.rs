//! Tests of the program's own commands, and of their exit codes.

use clap::error::ErrorKind;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Command, Output};

fn guardian(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_guardian")).args(arguments).output().expect("guardian can be run")
}

#[test]
fn guardian_openapi_prints_the_committed_document() {
    let printed = guardian(&["openapi"]);
    assert!(printed.status.success(), "{}", String::from_utf8_lossy(&printed.stderr));
    let committed = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../openapi.yaml");
    let committed = fs::read_to_string(committed).expect("openapi.yaml can be read");
    assert!(
        String::from_utf8_lossy(&printed.stdout).trim_end() == committed.trim_end(),
        "guardian openapi prints a document that differs from openapi.yaml"
    );
}

#[test]
fn an_unknown_setting_is_named_and_exits_with_64() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("guardian.toml");
    fs::write(&file, "[http]\nno_such_setting = 1\n").expect("the file can be written");
    let checked = guardian(&["check-config", "--config", file.to_str().expect("a path in UTF-8")]);
    let text =
        String::from_utf8_lossy(&checked.stderr).into_owned() + &String::from_utf8_lossy(&checked.stdout);
    assert_eq!(checked.status.code(), Some(64), "{text}");
    assert!(text.contains("no_such_setting"), "{text}");
}

#[test]
fn a_log_filter_with_a_bare_module_is_refused() {
    let folder = tempfile::tempdir().expect("a folder");
    let out = folder.path().join("cluster");
    let member = "a=127.0.0.1:9080=http://127.0.0.1:8080";
    let made = guardian(&["init", "--out", out.to_str().expect("a path in UTF-8"), "--member", member]);
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    let file = out.join("a/guardian.toml");
    let file = file.to_str().expect("a path in UTF-8");
    for filter in ["log.filter=info,openraft", "log.filter="] {
        let checked = guardian(&["check-config", "--config", file, "--set", filter]);
        let text = String::from_utf8_lossy(&checked.stderr);
        assert_eq!(checked.status.code(), Some(64), "{text}");
        assert!(text.contains("log.filter") && text.contains("nor module=level"), "{text}");
    }
}

#[test]
fn a_damaged_backup_is_refused() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("prod.backup");
    fs::write(&file, "GDNBACK1").expect("the file can be written");
    let checked = guardian(&["backup", "verify", file.to_str().expect("a path in UTF-8")]);
    let text = String::from_utf8_lossy(&checked.stderr);
    assert_eq!(checked.status.code(), Some(1), "{text}");
    assert!(text.contains("it ends too early"), "{text}");
}

#[test]
fn only_the_owner_can_read_the_file_of_a_new_key() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("backup.key");
    let file = fs::File::create(&path).expect("the file can be created");
    file.set_permissions(fs::Permissions::from_mode(0o644)).expect("the mode can be changed");
    let program =
        Command::new(env!("CARGO_BIN_EXE_guardian")).args(["backup", "new-key"]).stdout(file).status();
    assert!(program.expect("guardian can be run").success());
    assert!(fs::read_to_string(&path).expect("the key").contains("AGE-SECRET-KEY-1"));
    assert_eq!(fs::metadata(&path).expect("the file").permissions().mode() & 0o777, 0o600);
}

#[test]
fn a_restore_can_run_before_each_start_of_every_member() {
    let folder = tempfile::tempdir().expect("a folder");
    let cluster = folder.path().join("cluster");
    let missing = folder.path().join("prod.backup");
    let text = |path: &Path| path.to_str().expect("a path in UTF-8").to_owned();
    let member = "a=127.0.0.1:9080=http://127.0.0.1:8080";
    let created = guardian(&["init", "--out", &text(&cluster), "--member", member]);
    assert!(created.status.success(), "{}", String::from_utf8_lossy(&created.stderr));
    let config = text(&cluster.join("a/guardian.toml"));
    for (name, status) in [("b", 0), ("a", 1)] {
        let restored =
            guardian(&["restore", "--from", &text(&missing), "--config", &config, "--only-on", name]);
        let text = String::from_utf8_lossy(&restored.stderr);
        assert_eq!(restored.status.code(), Some(status), "on {name}: {text}");
    }
}

/// Parses the commands in the documentation without running them. This also covers commands that no other test
/// executes, such as those in `docs/alerts.md`.
#[test]
fn the_commands_in_the_documentation_exist() {
    let mut program = guardian::cli::program();
    let mut checked = 0;
    let mut unknown = Vec::new();
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let folders =
        ["docs", "docs/incidents"].map(|folder| fs::read_dir(root.join(folder)).expect("the pages"));
    let pages = folders.into_iter().flatten().map(|page| page.expect("a page").path());
    for page in pages.chain([root.join("README.md")]) {
        if page.extension().is_none_or(|extension| extension != "md") {
            continue;
        }
        let text = fs::read_to_string(&page).expect("the page can be read");
        let commands = text.split('`').chain(text.lines()).filter(|code| code.starts_with("guardian "));
        // Skip commands with quoted arguments, which need a shell. The tests that execute the documentation cover them.
        for command in commands.filter(|command| !command.contains(['\'', '"', '`'])) {
            // The command ends at several spaces (an explanation follows) or at one of these shell characters.
            let end = command.find("   ").unwrap_or(command.len());
            let shell = |word: &&str| word.contains(['|', '>', '<', '&', '#', '\\', '…']);
            let words = command[..end].split_whitespace().take_while(|word| !shell(word));
            let error = program.try_get_matches_from_mut(words).err().map(|error| error.kind());
            if matches!(error, Some(ErrorKind::UnknownArgument | ErrorKind::InvalidSubcommand)) {
                unknown.push(format!("{}: {command}", page.display()));
            }
            checked += 1;
        }
    }
    assert!(unknown.is_empty(), "{unknown:#?}");
    assert!(checked > 100, "only {checked} commands were found");
}
