//! Commands that give access: they lose no secret, and give no more than was asked for.

use crate::canned::canned;
use crate::dev_cluster::cluster;
use crate::shell::{CommandOutput, Shell};
use serde_json::Value;
use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Stdio;
use std::thread;
use testkit::{DevCluster, fresh_name, guardian};

#[track_caller]
fn check(text: &str, part: &str) {
    assert!(text.contains(part), "no {part:?} in: {text}");
}

/// Creates an API key, and returns its id and its secret.
fn create_key(shell: &Shell, options: &str) -> (String, String) {
    let created = shell.run_line(&format!("api-key create {options} -o json")).ok();
    let created: Value = serde_json::from_str(&created).expect("JSON");
    let text = |name: &str| created[name].as_str().expect("a text").to_owned();
    (text("id"), text("key"))
}

/// The id of the API key whose secret is in a text. The text may also have the prefix of that secret.
fn key_in(shell: &Shell, text: &str) -> String {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    let secret = words.filter(|word| word.starts_with("gdn_sk_")).max_by_key(|word| word.len());
    let secret = secret.unwrap_or_else(|| panic!("no secret in: {text}"));
    let output = shell.command(guardian(), &["whoami", "-o", "name"]).env("GUARDIAN_TOKEN", secret).output();
    CommandOutput::new(&output.expect("guardian can be run"), "whoami".to_owned()).ok()
}

fn run_into(shell: &Shell, line: &str, output: impl Into<Stdio>) -> CommandOutput {
    let mut command = shell.command(guardian(), &line.split(' ').collect::<Vec<_>>());
    CommandOutput::new(&command.stdout(output).output().expect("guardian can be run"), line.to_owned())
}

fn full_disk() -> File {
    File::options().write(true).open("/dev/full").expect("the device exists")
}

/// Starts a proxy that turns the first response of the node into a 504, and returns its URL.
fn losing_first_response(node: &str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    let node = node.trim_start_matches("http://").to_owned();
    thread::spawn(move || {
        for (number, client) in listener.incoming().enumerate() {
            let mut client = client.expect("a connection");
            let mut server = TcpStream::connect(&node).expect("the node runs");
            let mut requests = client.try_clone().expect("a socket");
            let mut forwarded = server.try_clone().expect("a socket");
            thread::spawn(move || io::copy(&mut requests, &mut forwarded));
            if number == 0 {
                server.read_exact(&mut [0]).expect("a response");
                let timeout =
                    b"HTTP/1.1 504 Gateway Timeout\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
                client.write_all(timeout).expect("the client waits");
            } else {
                thread::spawn(move || io::copy(&mut server, &mut client));
            }
        }
    });
    url
}

#[tokio::test]
async fn every_format_shows_a_new_secret() {
    let shell = Shell::new().await;
    let created = shell.run_line("api-key create app -o name");
    let id = key_in(&shell, &created.err);
    assert_eq!(created.ok(), id);
    for format in ["table", "json", "yaml", "name", "raw"] {
        let printed = shell.run_line(&format!("api-key rotate {id} --overlap 0 -o {format}")).ok();
        assert_eq!(key_in(&shell, &printed), id, "{format}");
    }

    let created = shell.run_line(&format!("webhook create {} -o name", canned("200 OK", "")));
    check(&created.err, "whsec_");
    assert_eq!(created.ok(), "1");
    check(&shell.run_line("webhook rotate 1 --overlap 0 -o name").ok(), "1 whsec_");
    shell.run_line("webhook delete 1").ok();

    let token = shell.run_line("join-token create web -o name");
    check(&token.err, "It is shown only now:");
    assert_eq!(token.ok(), shell.run_line("join-token list -o name").ok());
}

#[tokio::test]
async fn a_secret_that_cannot_be_written_is_no_success() {
    let shell = Shell::new().await;
    let (id, _) = create_key(&shell, "app");
    let (reader, closed_pipe) = io::pipe().expect("a pipe");
    drop(reader);
    let rotation = format!("api-key rotate {id} --overlap 0 -o raw");
    for output in [Stdio::from(closed_pipe), full_disk().into()] {
        let said = run_into(&shell, &rotation, output).fails(1);
        check(&said, "the change was made, but its secret was not delivered");
        assert_eq!(key_in(&shell, &said), id);
    }

    check(&run_into(&shell, "backup new-key", full_disk()).fails(1), "No space left");
}

#[tokio::test]
async fn a_lost_response_says_how_to_get_a_secret() {
    let shell = Shell::new().await;
    let node = cluster().await.url(0);
    let lose = |shell: &Shell, line: &str| {
        shell.run_line(&format!("{line} --server {}", losing_first_response(node)))
    };

    let said = lose(&shell, "api-key create app").fails(4);
    let id = shell.run_line("api-key list -o name").ok();
    check(&said, &format!("guardian api-key rotate {id} --overlap 0"));
    check(
        &lose(&shell, &format!("api-key rotate {id}")).fails(4),
        "ends the secret that your programs use at once",
    );
    check(&lose(&shell, "join-token create web").fails(4), "guardian join-token delete ");

    // The rotation ends the secret with which its retry authenticates.
    let (id, secret) = create_key(&shell, "own --platform --permission project:key:write");
    let own = Shell::without_project().await.with("GUARDIAN_TOKEN", &secret);
    let said = lose(&own, &format!("api-key rotate {id} --platform --overlap 0 -o raw")).fails(9);
    check(&said, "the rotation may have happened");
    check(&said, "guardian recover-access");
    shell.run_line(&format!("api-key revoke {id} --platform")).ok();
}

#[test]
fn an_option_that_cannot_limit_the_access_is_refused() {
    // The refusals come before the request, so a server that refuses everything keeps the test from giving any access.
    let server = canned("404 Not Found", "");
    let shell = Shell::empty()
        .with("GUARDIAN_SERVER", &server)
        .with("GUARDIAN_PROJECT", "shop")
        .with("GUARDIAN_ENVIRONMENT", "dev");
    for (line, option) in [
        ("api-key create k --platform --permission config:document:read", "--project shop"),
        ("api-key create k --only-env prod", "--env dev"),
        ("api-key grant k config:secret:read --platform", "--project shop"),
        ("api-key grant k config:secret:read", "--env dev"),
        ("member grant ed editor --platform", "--project shop"),
        ("member grant ed editor --org acme", "--project shop"),
        ("member revoke ed", "--env dev"),
        ("invitation create z@example.org --role editor", "--env dev"),
        ("invitation create z@example.org --role editor --in-org acme", "--project shop"),
        ("invitation create z@example.org --role editor --in-project other", "--project shop"),
        ("group add payments ed", "--project shop"),
        ("group set payments --parent admins", "--env dev"),
        ("role set deployer --permission config:document:write", "--env dev"),
        ("org add-project acme shop", "--env dev"),
        ("user reset-password ed", "--project shop"),
        ("account sign-in-code", "--env dev"),
    ] {
        check(&shell.run_line(&format!("{line} {option}")).fails(2), &format!("{option} cannot limit"));
        let said = shell.run_line(line).err;
        assert!(!said.contains("cannot limit"), "{line}: {said}");
    }
}

#[tokio::test]
async fn lists_show_the_limits_of_an_access() {
    let shell = Shell::new().await;
    let row = |line: &str, name: &str| {
        let table = shell.run_line(line).ok();
        let row = table.lines().find(|row| row.contains(name)).unwrap_or_else(|| panic!("{table}"));
        row.split_whitespace().collect::<Vec<_>>().join(" ")
    };
    let limits = "-e default --only-prefix web.";
    let group = fresh_name("team");
    for line in [
        "api-key create wide".to_owned(),
        format!("api-key create narrow {limits}"),
        format!("join-token create hosts {limits}"),
        format!("group set {group}"),
        format!("member grant group:{group} viewer {limits}"),
    ] {
        shell.run_line(&line).ok();
    }
    check(&row("api-key list", "wide"), "wide all config:document:read fleet:instance:report");
    check(&row("api-key list", "narrow"), "narrow default web. config:");
    check(&row("join-token list", "hosts"), "default web.");
    check(&row("member list", &group), "viewer default web.");

    check(&shell.run_line(&format!("member grant group:{group} editor")).ok(), "It keeps its limit");
    check(&row("member list", &group), "editor default web.");
    shell.run_line(&format!("member grant group:{group} editor --all-envs")).ok();
    check(&row("member list", &group), "editor all web.");
    shell.run_line(&format!("group delete {group}")).ok();
}

#[tokio::test]
async fn the_rotation_of_a_leaked_administrator_key_ends_its_requests_and_invitations() {
    let cluster = DevCluster::single().await;
    let shell = Shell::in_new_project(&cluster);
    let project = shell.variable("GUARDIAN_PROJECT").to_owned();
    shell.run_line("set a 666 --propose --at 1h").ok();
    let invited =
        shell.run_line(&format!("invitation create new@example.org --role editor -p {project} -o name"));
    check(&invited.err, "Give this token to new@example.org");
    check(&shell.run_line("invitation list").ok(), &format!("project {project}"));

    let rotated = shell.run_line("api-key rotate admin --platform --overlap 0 -o raw");
    check(&rotated.err, &format!("{project}/changes/1"));
    let shell = shell.with("GUARDIAN_TOKEN", &rotated.ok());
    assert_eq!(shell.run_line("change list --state withdrawn -o name").ok(), "1");
    assert_eq!(shell.run_line("invitation list -o name").ok(), "");
    shell.run_line("change retry 1").ok();
}
