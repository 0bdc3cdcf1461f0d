//! Slips of a user that look like valid input. Each is refused or named, and destroys nothing.

use crate::shell::Shell;
use std::fs;

#[track_caller]
fn check(text: &str, part: &str) {
    assert!(text.contains(part), "{text}");
}

#[tokio::test]
async fn a_placeholder_in_place_of_a_yaml_file_gets_a_warning() {
    let shell = Shell::new().await;
    let pointer = "version https://git-lfs.github.com/spec/v1\noid sha256:00\nsize 12\n";
    for text in ["<html><body>404 Not Found</body></html>", pointer, "../common/db.yaml"] {
        shell.write("db.yaml", text);
        check(&shell.run_line("set db @db.yaml").err, "the whole document is one string");
    }
}

#[tokio::test]
async fn the_agent_does_not_replace_its_own_files() {
    let shell = Shell::new().await;
    shell.run_line("set db 1").ok();
    let template = shell.write("t.j2", "{{ configs.db }}");
    for (target, cause) in [
        ("[[template]]\ntemplate = 't.j2'\nconfigs = ['db']\npath = './t.j2'", "which the agent reads"),
        ("[[file]]\nkey = 'db'\nformat = 'json'\npath = 'agent.toml'", "which the agent reads"),
        ("[[file]]\nkey = 'db'\npath = '~/db.json'", "`~` is not expanded"),
    ] {
        shell.write("agent.toml", target);
        check(&shell.run_line("agent --config agent.toml --once").fails(2), cause);
    }
    assert_eq!(fs::read_to_string(template).expect("the template"), "{{ configs.db }}");
}

#[tokio::test]
async fn run_names_a_replaced_path_and_an_empty_prefix() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", r#"{"path": "/api"}"#]).ok();
    check(&shell.run_line("run -k web --no-key -- true").fails(127), "a config sets PATH to \"/api\"");
    check(&shell.run_line("run --prefix wep -- true").fails(0), "no config with the prefix \"wep\"");
}

#[tokio::test]
async fn pull_refuses_a_key_that_is_the_folder_of_another_before_it_writes() {
    let shell = Shell::new().await;
    for key in ["app", "app.json/x"] {
        shell.run(&["set", key, "1"]).ok();
    }
    check(&shell.run_line("pull -f f").fails(2), "would be both a file and the folder");
    shell.run_line("pull -f f --format yaml").ok();
}

#[tokio::test]
async fn the_wrong_kind_of_file_is_named() {
    let shell = Shell::new().await;
    check(&shell.run_line("cluster backup --to missing/").fails(2), "names a folder");
    shell.write("pretty.json", "{\n  \"export\": {}\n}\n");
    check(&shell.run_line("import pretty.json").fails(2), "jq -c");
    check(&shell.run_with("data", &["backup", "verify", "/dev/stdin"]).err, "save it in a file first");
    shell.write("consul.json", r#"[{"key": "apple/x", "flags": 0, "value": "MQ=="}]"#);
    let imported = shell.run_line("import consul.json --from consul --strip-prefix app --yes");
    check(&imported.err, "ends inside a word of apple/x");
}

#[tokio::test]
async fn a_key_of_another_environment_is_not_created_in_default_by_accident() {
    let shell = Shell::new().await;
    for line in ["env create eu", "set db 1 -e eu", "flag set cart --on -e eu", "set web 1"] {
        shell.run_line(line).ok();
    }
    for line in ["set db 2", "set db 2 --dry-run", "flag set cart --on"] {
        assert!(shell.run_line(line).fails(2).contains("exists only in eu"), "{line}");
    }
    assert_eq!(shell.run_line("list -o name").ok(), "web");

    for line in ["set d 2", "set db 2 -e default", "set db 3"] {
        shell.run_line(line).ok();
    }
}
