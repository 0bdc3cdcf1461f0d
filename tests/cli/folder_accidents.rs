//! A folder after an accident: input that is skipped, empty or missing deletes nothing, on the server or on the disk.

use crate::shell::Shell;
use std::fs;
use std::os::unix::fs::symlink;

const PRUNE: &[&str] = &["apply", "-f", "f", "--yes", "--prune"];
const PULL: &[&str] = &["pull", "-f", "f"];

/// A shell whose folder `f` has these environments and files, and is applied.
async fn applied(environments: &str, files: &[(&str, &str)]) -> Shell {
    let shell = Shell::new().await;
    let project = shell.variable("GUARDIAN_PROJECT");
    shell.write("f/guardian.yaml", format!("# Ours.\nproject: {project}\nenvironments:\n  {environments}\n"));
    for (name, text) in files {
        shell.write(&format!("f/{name}"), text);
    }
    shell.run(PRUNE).ok();
    shell
}

fn rename(shell: &Shell, from: &str, to: &str) {
    let to = shell.path("f").join(to);
    fs::create_dir_all(to.parent().expect("a parent")).expect("a folder");
    fs::rename(shell.path("f").join(from), to).expect("it can be renamed");
}

fn text(shell: &Shell, name: &str) -> String {
    fs::read_to_string(shell.path("f").join(name)).expect(name)
}

#[tokio::test]
async fn extensions_have_any_letter_case_and_every_other_file_is_named() {
    let documents =
        [("2024/a.YAML", "a: 1"), ("2024/b.Json", "2"), ("2024/c.TOML", "c = 3"), ("2024/d.yMl", "4")];
    let shell = applied("2024:", &documents).await;
    let others =
        ["2024/.env", "2024/app.env", "2024/app.properties", "2024/x/y.jsonc", "README.md", "schemas/s.txt"];
    for name in others.iter().chain(&["2024/.old/e.json", "staging/e.json"]) {
        shell.write(&format!("f/{name}"), "PASSWORD=secret");
    }
    for command in [&["plan", "-f", "f", "--prune", "--exit-code"][..], PRUNE, PULL] {
        let done = shell.run(command);
        for name in others.iter().chain(&["2024/.old/", "staging/"]) {
            assert!(done.err.contains(&format!("skipped f/{name}: ")), "{command:?}: {name}: {}", done.err);
        }
        assert_eq!(done.err.lines().count(), 8, "{}", done.err);
        assert!(
            ["No changes.", "f: 0 files written, 0 removed."].contains(&done.ok().as_str()),
            "{command:?}"
        );
    }
    assert_eq!(shell.run(&["list", "-e", "2024", "-o", "name"]).ok(), "a\nb\nc\nd");
    assert_eq!(shell.run(&["plan", "-f", "f", "-o", "name"]).ok(), "");
    assert_eq!(shell.run(&["plan", "-f", "f", "-o", "json"]).ok(), "[]", "a skipped file is no difference");
}

#[tokio::test]
async fn an_empty_file_is_refused() {
    let shell = applied(
        "{default: {}, prod: {base: default}}",
        &[("default/db.yaml", "1"), ("prod/.hide/db.yaml", "")],
    )
    .await;
    shell.run(&["get", "db", "-e", "prod"]).fails(3);
    let manifest = text(&shell, "guardian.yaml");
    for (name, content) in [
        ("default/new.toml", ""),
        ("prod/.merge/new.yaml", "# later\n"),
        ("schemas/new.yml", "---\n"),
        ("default/db.yaml", ""),
        ("guardian.yaml", "\n"),
    ] {
        let file = shell.write(&format!("f/{name}"), content);
        let message = shell.run(PRUNE).fails(2);
        assert!(message.contains(name) && message.contains("empty"), "{message}");
        fs::remove_file(file).expect("the file");
    }
    assert_eq!(shell.run(&["get", "db"]).ok(), "1");
    shell.write("f/guardian.yaml", format!("{manifest}bindngs: {{}}\n"));
    let message = shell.run(PRUNE).fails(2);
    assert!(message.contains("f/guardian.yaml: line 5") && message.contains("bindngs"), "{message}");
    let utf16 = format!("\u{feff}{manifest}").encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>();
    shell.write("f/guardian.yaml", utf16);
    shell.run(&["plan", "-f", "f"]).ok();
}

#[tokio::test]
async fn prune_deletes_nothing_because_input_is_missing_or_skipped() {
    let files = [
        ("default/old.json", "1"),
        ("prod/db.yaml", "a: 1"),
        ("prod/team/web.json", "1"),
        ("prod/.merge/m.json", "{}"),
        ("prod/.hide/old.json", "null"),
        ("schemas/s.json", "{}"),
    ];
    let shell = applied("{default: {}, prod: {base: default}}", &files).await;
    let refused = |cause: &str| {
        let message = shell.run(PRUNE).fails(2);
        assert!(message.contains(cause) && message.contains("--allow-missing"), "{cause}: {message}");
    };
    for (from, to, cause) in [
        ("prod", "Prod", "prod/db, prod/m, prod/old, prod/team/web"),
        ("prod", "production", "f/prod does not exist"),
        ("default/old.json", "old.json", "f/default has no documents: default/old"),
        ("prod/.merge", "prod/.Merge", "prod/m"),
        ("prod/.merge", "prod/merge", "f/prod/.merge does not exist: prod/m"),
        ("prod/.hide/old.json", "old.json", "f/prod/.hide has no documents: prod/old"),
        ("prod/db.yaml", "prod/db.yaml.bak", "f/prod/db.yaml.bak is skipped: prod/db"),
        ("prod/db.yaml", "prod/db.jsonc", "f/prod/db.jsonc is skipped"),
        ("prod/db.yaml", "prod/.db.yaml", "f/prod/.db.yaml is skipped"),
        ("prod/team", "prod/.team", "f/prod/.team is skipped: prod/team/web"),
        ("prod/team", "prod/.off/team", "f/prod/.off is skipped: prod/team/web"),
        ("prod/db.yaml", "PROD/db.yaml", "f/PROD is skipped: prod/db"),
    ] {
        rename(&shell, from, to);
        refused(cause);
        rename(&shell, to, from);
    }
    rename(&shell, "prod/db.yaml", "db.yaml");
    let place = shell.path("f/prod/db.yaml");
    fs::create_dir(&place).expect("a folder");
    refused("f/prod/db.yaml is skipped");
    fs::remove_dir(&place).expect("the folder");
    symlink("gone.yaml", &place).expect("a link");
    assert!(shell.run(PRUNE).fails(1).contains("cannot follow f/prod/db.yaml"));
    rename(&shell, "db.yaml", "prod/db.yaml");
    rename(&shell, "schemas", "Schemas");
    assert_eq!(shell.run(PRUNE).ok(), "No changes.");
    shell.run(&["schema", "get", "s"]).ok();

    // A removed file is evidence, even beside a skipped one. For a whole folder, the flag is.
    shell.write("f/prod/README.md", "");
    fs::remove_dir_all(shell.path("f/prod/team")).expect("the folder");
    assert_eq!(shell.run(PRUNE).ok(), "Applied: 1 deleted.");
    rename(&shell, "prod", "Prod");
    shell.run(&["plan", "-f", "f", "--prune"]).fails(2);
    assert_eq!(shell.run(&[PRUNE, &["--allow-missing"]].concat()).ok(), "Applied: 3 deleted.");
}

#[tokio::test]
async fn pull_removes_only_what_the_server_has_deleted() {
    let shell = applied("default: {base: null}", &[]).await;
    let manifest = text(&shell, "guardian.yaml");
    shell.write("f/schemas/s.json", "{}");
    shell.write("f/default/new.json", "1");
    let pulled = shell.run(PULL);
    for name in ["schemas/s.json", "default/new.json"] {
        assert!(
            pulled.err.contains(&format!("kept f/{name}")) && !text(&shell, name).is_empty(),
            "{}",
            pulled.err
        );
    }
    assert_eq!(text(&shell, "guardian.yaml"), manifest, "the comment stays");
    shell.run(PRUNE).ok();
    shell.run(&["delete", "new"]).ok();
    shell.run(&["schema", "delete", "s"]).ok();
    shell.write("f/default/newer.json", "1");
    let pulled = shell.run(PULL);
    assert!(pulled.err.contains("Removed f/default/new.json."), "{}", pulled.err);
    assert!(pulled.err.contains("kept f/schemas/s.json"), "a new schema would look the same: {}", pulled.err);
    assert_eq!(pulled.ok(), "f: 0 files written, 1 removed.");
    assert_eq!(text(&shell, "default/newer.json"), "1");
    assert_eq!(shell.run(&[PULL, &["--prune"]].concat()).ok(), "f: 0 files written, 2 removed.");
}

#[tokio::test]
async fn pull_loses_no_edit_that_the_server_has_never_had() {
    let files = [("default/a.yaml", "n: 1"), ("default/gone.json", "1"), ("schemas/s.json", "{}")];
    let shell = applied("default: {}", &files).await;
    for line in [r#"set a {"n":2,"pin":"old"}"#, r#"set a {"n":3,"pin":"new"} --secret /pin"#, "delete gone"]
    {
        shell.run_line(line).ok();
    }
    let manifest = text(&shell, "guardian.yaml");
    for (name, edit) in [
        ("default/a.yaml", "n: 9"),
        ("default/a.yaml", "n: ["),
        ("default/a.yaml", "{n: 3, pin: newer}"),
        ("default/gone.json", "9"),
        ("schemas/s.json", r#"{"title": "s"}"#),
        ("guardian.yaml", &format!("{manifest}bindings: {{a: s}}")),
    ] {
        let before = text(&shell, name);
        shell.write(&format!("f/{name}"), edit);
        let refused = shell.run(PULL).fails(4);
        assert!(refused.contains(name) && refused.contains("--overwrite"), "{refused}");
        assert_eq!(text(&shell, name), edit);
        shell.write(&format!("f/{name}"), before);
    }

    // A version that was never applied from this folder counts too.
    shell.write("f/default/a.yaml", "{pin: old, n: 2}");
    assert_eq!(shell.run(PULL).ok(), "f: 1 file written, 1 removed.");
}

#[tokio::test]
async fn a_pull_that_is_refused_changes_no_file() {
    let files = [("default/a.json", "1"), ("default/gone.json", "1"), ("default/z.toml", "z = 1")];
    let shell = applied("default: {}", &files).await;
    let refused = |cause: &str| {
        let message = shell.run(PULL).fails(2);
        assert!(message.contains(cause), "{message}");
        assert_eq!([text(&shell, "default/a.json"), text(&shell, "default/gone.json")], ["1", "1"]);
    };
    shell.run(&["delete", "gone"]).ok();
    for (key, value) in [("a", "2"), ("link", "3"), ("z", "4")] {
        shell.run(&["set", key, value]).ok();
    }
    refused("TOML files cannot be rewritten");
    fs::remove_file(shell.path("f/default/z.toml")).expect("the file");
    fs::create_dir(shell.path("f/default/z.json")).expect("a folder");
    refused("f/default/z.json is in the way");
    fs::remove_dir(shell.path("f/default/z.json")).expect("the folder");
    symlink("a.json", shell.path("f/default/link.json")).expect("a link");
    refused("f/default/a.json and f/default/link.json are one file");
    // The link shows the document of `a`, which `link` must have had, or else it counts as a local edit.
    shell.run(&["set", "link", "1"]).ok();
    shell.run(&["set", "link", "2"]).ok();
    shell.run(PULL).ok();
    assert!(shell.path("f/default/link.json").is_symlink());
    assert_eq!(shell.run(&["plan", "-f", "f", "--prune"]).ok(), "No changes.");
}

#[tokio::test]
async fn a_renamed_flag_keeps_its_users_unless_the_user_gives_them_up() {
    let shell = Shell::new().await;
    shell.run_line("flag set cart --split on=30").ok();
    shell.run_line("pull -f config").ok();
    let manifest = std::fs::read_to_string(shell.path("config/guardian.yaml")).expect("a manifest");
    shell.write("config/guardian.yaml", manifest.replace("cart", "basket"));
    let files = std::fs::read_dir(shell.path("config/default")).expect("a folder");
    let file = files.map(|entry| entry.expect("an entry").path()).next().expect("the flag's file");
    std::fs::rename(&file, file.to_string_lossy().replace("/cart.", "/basket.")).expect("renamed");

    for line in ["plan -f config --prune", "apply -f config --prune --yes"] {
        assert!(shell.run_line(line).fails(4).contains("--allow-new-buckets"), "{line}");
    }
    assert_eq!(shell.run_line("list -o name").ok(), "cart");
    shell.run_line("apply -f config --prune --yes --allow-new-buckets").ok();
    assert_eq!(shell.run_line("list -o name").ok(), "basket");
}
