//! Files as editors and Windows save them give the same result as clean files, or a message with the cause.

use crate::shell::Shell;
use std::fs;

/// The text with the line ends of Windows: in UTF-8 with a byte order mark, and in UTF-16 as PowerShell writes it.
fn as_windows_saves(text: &str) -> [Vec<u8>; 2] {
    let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    [text.as_bytes().to_vec(), text.encode_utf16().flat_map(u16::to_le_bytes).collect()]
}

#[tokio::test]
async fn set_reads_every_syntax_in_every_encoding() {
    let shell = Shell::new().await;
    shell.run(&["set", "a", r#"{"port":"80","name":"grün"}"#]).ok();
    for (file, text) in [
        ("a.JSON", "{\n  // why\n  \"port\": \"80\",\n  \"name\": \"grün\",\n}\n"),
        ("a.YAML", "port: '80'\nname: grün\n"),
        ("a.toml", "port = '80'\nname = 'grün'\n"),
        ("a.properties", "port=80\nname=grün\n"),
        (".env", "port=80\nexport name='grün'\n"),
    ] {
        for bytes in as_windows_saves(text) {
            shell.write(file, bytes);
            assert_eq!(
                shell.run(&["set", "a", &format!("@{file}")]).ok(),
                "a is unchanged, at version 1.",
                "{file}"
            );
        }
    }
    shell.write("a.properties", b"port=80\nname=gr\xfcn\n");
    assert_eq!(shell.run(&["set", "a", "@a.properties"]).ok(), "a is unchanged, at version 1.");
    shell.write("a.properties", b"price=5 \x80\n");
    let refused = shell.run(&["set", "a", "@a.properties"]).fails(2);
    assert!(refused.contains("a.properties: line 1, column 9: the file is not UTF-8"), "{refused}");
}

#[tokio::test]
async fn the_digits_of_a_yaml_file_reach_the_server() {
    let shell = Shell::new().await;
    shell.write("a.yaml", "- 1.10\n- 0.12345678901234567890123\n- 123456789012345678901234567890\n");
    shell.run(&["set", "a", "@a.yaml"]).ok();
    assert_eq!(
        shell.run(&["get", "a"]).ok(),
        "[1.10,0.12345678901234567890123,123456789012345678901234567890]"
    );
}

#[tokio::test]
async fn a_syntax_is_named_and_never_guessed() {
    let shell = Shell::new().await;
    assert!(shell.run_with("port: 80", &["set", "a", "-"]).fails(2).contains("--syntax"));
    shell.run_with("required: [port]", &["schema", "set", "a", "-", "--syntax", "yaml"]).ok();
    shell.write("a.conf", "port = 80");
    shell.run(&["set", "a", "@a.conf", "--syntax", "toml", "--schema", "a"]).ok();
    assert_eq!(shell.run(&["get", "a"]).ok(), r#"{"port":80}"#);
    shell.run(&["set", "a", "host: a", "--syntax", "yaml"]).fails(5);
}

#[tokio::test]
async fn only_a_schema_gives_the_type_of_a_value_that_readers_of_yaml_disagree_on() {
    let shell = Shell::new().await;
    let project = shell.variable("GUARDIAN_PROJECT");
    let manifest = format!("project: {project}\nenvironments: {{default: {{}}}}\n");
    shell.write("f/guardian.yaml", &manifest);
    shell.write("f/default/app.yaml", "port: 80\ndebug: no\nmode: 0666\n");
    let import = "import --from dir f/default --yes";
    for line in ["set app @f/default/app.yaml", "plan -f f", import] {
        let refused = shell.run_line(line).fails(2);
        assert!(refused.contains("app.yaml: line 2, column 8: yes, no"), "{line}: {refused}");
    }

    shell.write("f/guardian.yaml", manifest + "bindings: {app: app, cart: guardian.flag}\n");
    shell.write(
        "f/schemas/app.json",
        r#"{"properties":{"debug":{"type":"boolean"},"mode":{"type":"string"}}}"#,
    );
    let rule = "targeting: {if: [{var: beta}, on, off]}";
    let flag = format!("state: ENABLED\nvariants: {{on: true, off: false}}\ndefaultVariant: off\n{rule}\n");
    shell.write("f/default/cart.yaml", flag);
    shell.run_line("apply -f f --yes").ok();
    assert_eq!(shell.run_line("get app").ok(), r#"{"port":80,"debug":false,"mode":"0666"}"#);
    assert_eq!(shell.run_line("pull -f f").ok(), "f: 0 files written, 0 removed.");

    // A placeholder does not stop an import.
    shell.write("f/default/later.properties", "# port=81\n");
    let imported = shell.run_line(import);
    assert!(imported.err.contains("skipped f/default/later.properties"), "{}", imported.err);
    assert_eq!(imported.ok(), "No changes.");

    shell.run_line("set app on --syntax yaml --pointer /debug").ok();
    let editor = shell.script("editor", "sed -i s/true/off/ \"$1\"");
    let shell = shell.with("EDITOR", &editor);
    assert_eq!(shell.run_line("edit app").ok(), "app has version 3.");
    assert_eq!(shell.run_line("get app --pointer /debug").ok(), "false");
}

#[tokio::test]
async fn empty_input_replaces_no_document() {
    let shell = Shell::new().await;
    shell.run(&["set", "a", "1"]).ok();
    for file in ["a.yaml", "a.toml", "a.json", "a.properties", "a.env"] {
        shell.write(file, "");
        let refused = shell.run(&["set", "a", &format!("@{file}")]).fails(2);
        assert!(refused.contains(&format!("{file}: it is empty")), "{refused}");
    }
    assert!(shell.run(&["set", "a", "-", "--string"]).fails(2).contains("standard input: it is empty"));
    let editor = shell.script("editor", ": > \"$1\"");
    let shell = shell.with("EDITOR", &editor);
    assert!(shell.run(&["edit", "a"]).fails(5).contains("it is empty"));
    assert_eq!(shell.run(&["get", "a"]).ok(), "1");
}

#[tokio::test]
async fn an_edit_in_another_encoding_is_not_lost() {
    let shell = Shell::new().await;
    shell.run(&["set", "a", r#"{"name":"red"}"#]).ok();
    let editor = shell.script("editor", r#"printf 'name: gr\374n\n' > "$1"; printf %s "$1" > edited"#);
    let folder = shell.path("").display().to_string();
    let shell = shell.with("EDITOR", &editor).with("TMPDIR", &folder);
    let refused = shell.run(&["edit", "a"]).fails(2);
    let file = fs::read_to_string(shell.path("edited")).expect("the editor ran");
    assert!(refused.contains(&file) && refused.contains("not UTF-8"), "{refused}");
    assert_eq!(fs::read(file).expect("the file is kept"), b"name: gr\xfcn\n");
}

#[tokio::test]
async fn a_context_and_its_api_key_may_come_from_windows() {
    let shell = Shell::new().await;
    shell.run(&["set", "a", "1"]).ok();
    let [context, key] =
        ["config.toml", "admin.key"].map(|name| fs::read_to_string(shell.path(name)).expect(name));
    for (context, key) in as_windows_saves(&context).into_iter().zip(as_windows_saves(&key)) {
        shell.write("config.toml", context);
        let key = shell.write("windows.key", key);
        let output =
            shell.command(testkit::guardian(), &["get", "a"]).env("GUARDIAN_TOKEN_FILE", key).output();
        let output = output.expect("guardian can be run");
        assert_eq!(output.stdout, b"1\n", "{}", String::from_utf8_lossy(&output.stderr));
    }
}

#[tokio::test]
async fn valid_input_that_is_probably_a_slip_gets_a_warning() {
    let shell = Shell::new().await;
    let project = shell.variable("GUARDIAN_PROJECT");
    shell.run(&["schema", "set", "db", "true"]).ok();
    shell.write(
        "f/guardian.yaml",
        format!("project: {project}\nenvironments: {{default: {{}}}}\nbindings: {{dbb: db, u*: db}}"),
    );
    shell.write("f/default/db.yaml", "port:8080\nhost:x\n");
    shell.write("f/default/url.yaml", "https://example.org\n");
    let revision = shell.run(&["set", "first", "1", "-o", "json"]).ok();
    let revision =
        serde_json::from_str::<serde_json::Value>(&revision).expect("JSON")["revision"].to_string();
    let applied = shell.run(&["apply", "-f", "f", "--yes"]);
    let warnings: Vec<_> = applied.err.lines().filter(|line| line.starts_with("warning")).collect();
    assert_eq!((applied.status, warnings.len()), (0, 2), "{}", applied.err);
    assert!(
        warnings[0].contains("`dbb` matches no file")
            && warnings[1].contains("db.yaml: the whole document is one")
    );
    let undone = shell.run(&["rollback", "--all", "--to", &revision, "--yes"]).fails(0);
    assert!(undone.contains("this deletes 2 configs"), "{undone}");
}

#[tokio::test]
async fn a_file_for_another_command_or_system_is_named() {
    let shell = Shell::new().await;
    shell.write("f/web.yml", "port: 80\n");
    for source in ["f", "f/web.yml"] {
        assert!(shell.run(&["import", source]).fails(2).contains("--from dir"), "{source}");
    }
    shell.run(&["set", "a", r#"{"port":80}"#]).ok();
    let script = shell.script("start", "");
    shell.write("start", "#!/bin/sh\r\ntrue\r\n");
    assert!(shell.run(&["run", "--key", "a", "--", &script]).fails(127).contains("line ends of Unix"));
}
