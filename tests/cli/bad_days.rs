//! Invalid input and failures: each has a clear message and its exit status, and nothing is lost.

use crate::shell::{CommandOutput, Shell};
use std::fs::{self, Permissions};
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::process::Stdio;
use std::time::Duration;
use testkit::{free_ports, guardian, until};

#[tokio::test]
async fn an_unreachable_cluster_has_the_status_unavailable() {
    let server = format!("http://127.0.0.1:{}", free_ports(1)[0]);
    let message = Shell::new().await.run(&["get", "web", "--server", &server]).fails(7);
    assert!(message.contains(&server) && message.contains("Connection refused"), "{message}");
    assert!(message.contains("help: check that the nodes run"), "{message}");
}

#[tokio::test]
async fn a_missing_server_is_reported() {
    let message = Shell::empty().run(&["get", "web", "--project", "demo"]).fails(2);
    assert!(message.contains("no server is configured") && message.contains("GUARDIAN_SERVER"), "{message}");
}

#[tokio::test]
async fn http_needs_no_certificate_authorities() {
    let shell = Shell::new().await.with("SSL_CERT_FILE", "/missing").with("SSL_CERT_DIR", "/missing");
    shell.run(&["set", "web", "1"]).ok();
    let message = shell.run(&["get", "web", "--server", "https://127.0.0.1:1"]).fails(2);
    assert!(message.contains("TLS cannot be set up") && message.contains("CA certificates"), "{message}");
}

#[tokio::test]
async fn a_proxy_is_not_used_for_this_machine() {
    let shell = Shell::without_project().await.with("http_proxy", "http://127.0.0.1:1");
    shell.run(&["project", "list"]).ok();
}

#[tokio::test]
async fn a_wrong_credential_is_reported() {
    let shell = Shell::new().await.with("GUARDIAN_TOKEN", "gdn_key_wrong");
    let message = shell.run(&["get", "web"]).fails(6);
    assert!(message.contains("check GUARDIAN_TOKEN"), "{message}");
}

#[tokio::test]
async fn a_similar_context_is_suggested() {
    let message = Shell::new().await.run(&["get", "web", "--context", "def"]).fails(2);
    assert!(message.contains("no context `def`") && message.contains("did you mean `dev`?"), "{message}");
}

#[tokio::test]
async fn invalid_yaml_has_a_line_and_a_column() {
    let shell = Shell::new().await;
    shell.write("web.yaml", "port: 80\nhosts: [a\nb: 1\n");
    let message = shell.run(&["set", "web", "@web.yaml"]).fails(2);
    assert!(message.contains("web.yaml: not YAML: line 3, column"), "{message}");
}

#[tokio::test]
async fn a_failing_editor_changes_nothing() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", "1"]).ok();
    let editor = shell.script("editor", "echo 2 > \"$1\"; exit 1");
    let shell = shell.with("EDITOR", &editor);
    assert!(shell.run(&["edit", "web"]).fails(1).contains("nothing was changed"));
    assert_eq!(shell.run(&["get", "web"]).ok(), "1");
}

#[tokio::test]
async fn a_missing_editor_is_reported() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", "1"]).ok();
    // `PATH` contains only `sh`, so no editor is found.
    fs::create_dir(shell.path("bin")).expect("a folder");
    symlink("/bin/sh", shell.path("bin/sh")).expect("a link");
    let path = shell.path("bin").display().to_string();
    let message = shell.with("PATH", &path).run(&["edit", "web"]).fails(2);
    assert!(message.contains("`vi` was not found") && message.contains("set EDITOR"), "{message}");
}

#[tokio::test]
async fn a_refused_document_is_opened_again_with_the_reasons() {
    let shell = Shell::new().await;
    shell.run(&["schema", "set", "web", r#"{"properties": {"port": {"type": "integer"}}}"#]).ok();
    shell.run(&["set", "web", r#"{"port": 80}"#, "--schema", "web"]).ok();
    // The editor first writes an invalid port. On its second run, the file contains the error comment.
    let editor = shell.script(
        "editor",
        "if grep -q '^#! .*/port' \"$1\"; then echo 'port: 81' > \"$1\"; else echo 'port: x' > \"$1\"; fi",
    );
    let shell = shell.with("EDITOR", &editor);
    assert_eq!(shell.run(&["edit", "web"]).ok(), "web has version 2.");
    assert_eq!(shell.run(&["get", "web"]).ok(), r#"{"port":81}"#);
}

#[tokio::test]
async fn a_concurrent_change_is_merged_in_the_editor() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", r#"{"a": 1, "b": 1, "c": 1, "d": 1, "e": 1}"#]).ok();
    let guardian = guardian().display();
    // While the editor is open for the first time, another user changes the config.
    let editor = shell.script(
        "editor",
        &format!(
            "if ! grep -q 'were merged' \"$1\"; then \
             {guardian} patch web --merge '{{\"e\": 2}}' > /dev/null; sed -i 's/a: 1/a: 2/' \"$1\"; fi"
        ),
    );
    let shell = shell.with("EDITOR", &editor);
    shell.run(&["edit", "web"]).ok();
    assert_eq!(shell.run(&["get", "web"]).ok(), r#"{"a":2,"b":1,"c":1,"d":1,"e":2}"#);
}

#[tokio::test]
async fn a_concurrent_change_of_the_base_is_merged_in_the_editor() {
    let shell = Shell::new().await;
    shell.run(&["env", "create", "prod", "--unprotected", "--base", "default"]).ok();
    shell.run(&["set", "web", r#"{"hosts": ["a", "x", "y", "z"]}"#]).ok();
    let guardian = guardian().display();
    let changed = r#"{"hosts": ["a", "x", "y", "z", "b"]}"#;
    let script = format!(
        "if ! grep -q 'were merged' \"$1\"; then {guardian} set web '{changed}' > /dev/null; sed -i 's/- a/- c/' \"$1\"; fi"
    );
    let editor = shell.script("editor", &script);
    let shell = shell.with("EDITOR", &editor);
    shell.run(&["edit", "web", "-e", "prod"]).ok();
    assert_eq!(shell.run(&["get", "web", "-e", "prod"]).ok(), r#"{"hosts":["c","x","y","z","b"]}"#);
}

#[tokio::test]
async fn the_text_is_kept_if_the_editor_fails_after_a_refusal() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", "1"]).ok();
    let editor = shell.script("editor", "grep -q '^#!' \"$1\" && exit 1; echo '[my work' > \"$1\"");
    let folder = shell.path("").display().to_string();
    let shell = shell.with("EDITOR", &editor).with("TMPDIR", &folder);
    let message = shell.run(&["edit", "web"]).fails(1);
    let kept = message.lines().find_map(|line| line.strip_prefix("Your text is in ")?.strip_suffix('.'));
    assert_eq!(fs::read_to_string(kept.expect(&message)).expect("the file"), "[my work\n");
}

#[tokio::test]
async fn a_closed_pipe_is_not_a_failure() {
    let shell = Shell::new().await;
    let long = format!("[{}1]", "1,".repeat(100_000));
    shell.write("long.json", &long);
    shell.run(&["set", "long", "@long.json"]).ok();
    let mut command = shell.command(guardian(), &["get", "long"]);
    let mut child =
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("guardian can be run");
    let mut first = [0; 1];
    child.stdout.take().expect("a pipe").read_exact(&mut first).expect("the command prints output");
    let ended =
        CommandOutput::new(&child.wait_with_output().expect("it exits"), "guardian get long".to_owned());
    assert_eq!((ended.status, ended.err.as_str()), (0, ""));
}

#[tokio::test]
async fn a_watch_ends_at_the_first_change_after_its_pipe_is_closed() {
    let shell = Shell::new().await;
    shell.run(&["set", "a", "1"]).ok();
    let script = format!("{} watch | head -n 1 > first", guardian().display());
    let mut child = shell.command("sh".as_ref(), &["-c", &script]).spawn().expect("a shell can be run");
    until("the watch has ended", Duration::from_secs(20), async || {
        shell.run(&["patch", "a", "--json", r#"[{"op": "replace", "path": "", "value": 2}]"#]).ok();
        shell.run(&["set", "a", "1"]).ok();
        child.try_wait().expect("the status of the process is readable")
    })
    .await;
    assert_eq!(fs::read_to_string(shell.path("first")).expect("the file").lines().count(), 1);
}

#[tokio::test]
async fn without_a_terminal_there_are_no_questions() {
    let shell = Shell::new().await;
    assert!(shell.run(&["login"]).fails(2).contains("use --email ADDRESS"));
    assert!(shell.run(&["login", "--email", "a@b"]).fails(2).contains("standard input"));
    shell.write("guardian.yaml", "project: demo\nenvironments: {default: {}}\n");
    shell.write("default/no-terminal.json", "1");
    assert!(shell.run(&["apply"]).fails(2).contains("add --yes"));
}

#[tokio::test]
async fn output_fits_forty_columns() {
    let shell = Shell::new().await.with("COLUMNS", "40");
    shell.run(&["set", "a-rather-long-key.of-a-config", "1", "-m", "a message that does not fit"]).ok();
    for command in [&["list"][..], &["history", "a-rather-long-key.of-a-config"], &["cluster", "members"]] {
        let text = shell.run(command).ok();
        assert!(text.lines().all(|line| line.chars().count() <= 40), "{command:?}: {text}");
    }
}

#[tokio::test]
async fn a_too_large_document_is_refused_with_the_limit() {
    let shell = Shell::new().await;
    shell.write("large.json", format!("\"{}\"", "x".repeat(2_000_000)));
    let message = shell.run(&["set", "large", "@large.json"]).fails(2);
    assert!(message.contains("1048576"), "{message}");
}

#[tokio::test]
async fn a_link_that_leaves_the_folder_is_refused() {
    let shell = Shell::new().await;
    shell.write("f/guardian.yaml", "project: demo\nenvironments: {default: {}}\n");
    shell.write("f/default/a.json", "1");
    symlink("/etc", shell.path("f/default/etc")).expect("a link");
    let message = shell.run(&["plan", "-f", "f"]).fails(2);
    assert!(message.contains("f/default/etc is a symbolic link out of"), "{message}");
}

#[tokio::test]
async fn keys_and_documents_of_all_kinds_work() {
    let shell = Shell::new().await;
    shell.run(&["set", "a/b/c.d", "{\r\n  \"größe\": \"🦀\"\r\n}"]).ok();
    assert_eq!(shell.run(&["get", "a/b/c.d", "--pointer", "/größe"]).ok(), "\"🦀\"");
    assert_eq!(shell.run(&["list", "a/b", "-o", "name"]).ok(), "a/b/c.d");
    assert!(shell.run(&["set", "größe", "1"]).fails(2).contains("größe"));
}

#[tokio::test]
async fn a_session_file_that_others_can_read_is_refused() {
    let shell = Shell::new().await;
    let session = shell.write("dev.session.json", "{}");
    fs::set_permissions(&session, Permissions::from_mode(0o644)).expect("the mode can be changed");
    let message = shell.run(&["whoami"]).fails(6);
    assert!(message.contains("mode 644") && message.contains("chmod 600"), "{message}");
}

#[tokio::test]
async fn an_invalid_context_file_is_reported() {
    let shell = Shell::new().await;
    shell.write("config.toml", "current_name = 'dev'\n");
    let message = shell.run(&["get", "web"]).fails(2);
    assert!(message.contains("config.toml is not valid") && message.contains("current_name"), "{message}");
}

/// A server that returns a fixed response. It simulates a release with different JSON members and codes.
fn server(status: &'static str, kind: &'static str, body: &'static str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = stream.expect("a connection");
            let lines = BufReader::new(stream.try_clone().expect("a second handle")).lines();
            lines.map_while(Result::ok).take_while(|line| !line.is_empty()).for_each(drop);
            let length = body.len();
            let head = format!("HTTP/1.1 {status}\r\nContent-Type: {kind}\r\nContent-Length: {length}\r\n");
            write!(stream, "{head}Connection: close\r\n\r\n{body}").expect("the response can be sent");
        }
    });
    url
}

#[tokio::test]
async fn members_of_a_newer_server_are_ignored() {
    let body = r#"{"project": "p", "environment": "e", "key": "web", "version": 1, "revision": 1, "schema": null,
        "message": "", "created_at": "", "updated_at": "", "updated_by": "", "content": {"port": 80}, "colour": "red"}"#;
    let url = server("200 OK", "application/json", body);
    let config = Shell::new().await.run(&["get", "web", "-o", "json", "--server", &url]).ok();
    assert!(config.contains("\"port\": 80") && !config.contains("red"), "{config}");
}

#[tokio::test]
async fn an_unknown_code_of_a_newer_server_is_printed() {
    let body = r#"{"type": "/problems/moon_phase", "title": "Wrong moon", "status": 409, "detail": "the moon is full",
        "instance": "r1", "code": "moon_phase"}"#;
    let url = server("409 Conflict", "application/problem+json", body);
    let message = Shell::new().await.run(&["get", "web", "--server", &url]).fails(4);
    assert!(message.contains("the moon is full (moon_phase)") && message.contains("request r1"), "{message}");
}

#[tokio::test]
async fn a_server_that_is_not_guardian_is_detected() {
    let url = server("404 Not Found", "text/html", "<h1>nginx</h1>");
    let message = Shell::new().await.run(&["get", "web", "--server", &url]).fails(1);
    assert!(message.contains("nginx") && message.contains("address points to a Guardian node"), "{message}");
}
