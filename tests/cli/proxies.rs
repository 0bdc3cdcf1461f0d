//! The commands behind a proxy: the example of the documentation works, and each mistake in a proxy is named.

use crate::canned::canned;
use crate::dev_cluster::cluster;
use crate::nginx::Nginx;
use crate::shell::Shell;
use guardian_client::{Client, Selection, WatchUpdate};
use std::fs;
use testkit::{DevCluster, EVENTUALLY};

const PAGE: &str =
    "<!DOCTYPE html>\n<html><head><title>Corporate\nportal</title></head><body>…</body></html>";

/// Writes a folder whose documents exceed nginx's default limit of 1 MiB.
fn write_large_folder(shell: &Shell) {
    let project = shell.variable("GUARDIAN_PROJECT");
    shell.write("f/guardian.yaml", format!("project: {project}\nenvironments: {{default: {{}}}}\n"));
    for key in ["a", "b"] {
        shell.write(&format!("f/default/large/{key}.json"), format!("\"{}\"", key.repeat(600_000)));
    }
}

fn nginx_example() -> &'static str {
    let page = include_str!("../../docs/production.md");
    page.split("```nginx\n").nth(1).and_then(|rest| rest.split("```").next()).expect("an example")
}

#[tokio::test]
async fn the_nginx_example_limits_only_short_requests_and_hides_the_metrics() {
    let hung = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let example = nginx_example()
        .replace("443 ssl", "ADDRESS")
        .replace("ssl_certificate", "# ")
        .replace("10.0.0.1:8080", &hung.local_addr().expect("an address").to_string())
        .replace("server 10.", "# ")
        .replace("proxy_read_timeout 15s", "proxy_read_timeout 100ms");
    let Some(nginx) = Nginx::start(&example).await else { return };
    let client = reqwest::Client::builder().no_proxy().timeout(EVENTUALLY).build().expect("a client");
    let get = |path: &str| client.get(format!("{}{path}", nginx.url())).send();

    let long = ["/a?wait=60s", "/a?raw&index=3", "/a?w%61it=60s", "/a/watch", "/a/events", "/a/import"];
    let waiting = long.map(|path| tokio::spawn(get(path)));
    for path in ["/a", "/a?prefix=wait", "/a?prefix=b%2F"] {
        assert_eq!(get(path).await.expect("a response").status(), 504, "{path}");
    }
    for (path, request) in long.iter().zip(waiting) {
        assert!(!request.is_finished(), "{path}");
    }
    assert_eq!(get("/metrics").await.expect("a response").status(), 403);
}

#[tokio::test]
async fn the_nginx_example_works() {
    let cluster = DevCluster::start().await;
    let shell = Shell::in_new_project(&cluster);
    let example = nginx_example();
    let own = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).expect("a certificate");
    let certificate = shell.write("guardian.crt", own.cert.pem()).display().to_string();
    shell.write("guardian.key", own.signing_key.serialize_pem());
    let mut example =
        example.replace("443", "ADDRESS").replace("/etc/nginx/", &shell.path("").display().to_string());
    for at in 0..3 {
        example = example
            .replace(&format!("10.0.0.{}:8080", at + 1), cluster.url(at).trim_start_matches("http://"));
    }
    let mut servers = example.lines().filter_map(|line| line.trim().strip_prefix("server "));
    assert!(servers.all(|server| server == "{" || server.starts_with("127.0.0.1:")), "{example}");
    let Some(nginx) = Nginx::start(&example).await else { return };
    let url = format!("https://{}", nginx.address);
    let shell = shell
        .with("GUARDIAN_SERVER", &url)
        .with("SSL_CERT_FILE", &certificate)
        .with("GUARDIAN_TOKEN", cluster.api_key());

    let client = Client::builder()
        .endpoints([url])
        .api_key(cluster.api_key())
        .ca(own.cert.pem())
        .build()
        .expect("a client");
    let (sender, mut keys) = tokio::sync::mpsc::channel(100);
    let environment = client.environment(shell.variable("GUARDIAN_PROJECT"), "default");
    let on_change = move |update: &WatchUpdate| {
        if let WatchUpdate::Put(put) = update {
            sender.try_send(put.meta.key.clone()).expect("there is room");
        }
    };
    let snapshot =
        tokio::time::timeout(EVENTUALLY, environment.snapshot_with(Selection::all(), on_change)).await;
    let snapshot = snapshot.expect("the watch is not buffered").expect("a watch");
    for (key, value) in [("web", "1"), ("web/content", "2"), ("team/a:b@c+d", "3")] {
        shell.run(&["set", key, value]).ok();
        assert_eq!(shell.run(&["get", key]).ok(), value);
        let seen = tokio::time::timeout(EVENTUALLY, keys.recv()).await.expect("the watch is not buffered");
        assert_eq!(seen.as_deref(), Some(key));
    }
    drop(snapshot);

    write_large_folder(&shell);
    assert_eq!(shell.run(&["apply", "-f", "f", "--yes"]).ok(), "Applied: 2 created.");
    shell.run(&["export", "all.ndjson"]).ok();
    assert!(shell.run(&["import", "all.ndjson"]).ok().contains("5 unchanged"));
    assert!(shell.run(&["cluster", "backup", "--to", "all.backup"]).ok().starts_with("Wrote "));
    assert!(fs::metadata(shell.path("all.backup")).expect("the backup").len() > 1_200_000);
}

#[tokio::test]
async fn a_proxy_that_decodes_slashes_is_named() {
    let node = cluster().await.url(0);
    let shell = Shell::new().await;
    let Some(nginx) = Nginx::with_location(&format!("proxy_pass {node}/;")).await else { return };
    let proxy = nginx.url();
    for key in ["web", "team/web", "web/content"] {
        shell.run(&["set", key, &format!("\"{key}\"")]).ok();
    }
    let project = shell.variable("GUARDIAN_PROJECT");
    let raw = format!("projects/{project}/environments/default/configs/web%2fcontent");
    for command in [
        &["get", "team/web"][..],
        &["set", "team/web", "1"],
        &["history", "team/web"],
        &["get", "web/content", "-o", "json"],
        &["get", "web/history/1", "-o", "json"],
        &["api", "GET", &raw],
        &["set", "web/rollback", "1"],
        &["delete", "team/../web"],
        &["set", "/web", "1"],
    ] {
        let failed = shell.run(&[command, &["--server", &proxy]].concat());
        assert_eq!(failed.out, "", "{command:?}");
        let message = failed.fails(1);
        for part in [proxy.as_str(), "a proxy (nginx/", "decodes the %2F", "proxy_pass"] {
            assert!(message.contains(part), "{command:?}: {message}");
        }
    }
    assert_eq!(shell.run(&["get", "web", "--server", &proxy]).ok(), "\"web\"");
    // Without a proxy, a path without a route is just that.
    assert!(shell.run(&["api", "GET", "no%2Fwhere"]).fails(3).contains("/openapi.yaml"));
    assert!(shell.run(&["api", "GET", &format!("{raw}x/nowhere")]).fails(3).contains("/openapi.yaml"));
}

#[tokio::test]
async fn the_body_limit_of_a_proxy_is_named() {
    let node = cluster().await.url(0);
    let shell = Shell::new().await;
    let Some(nginx) = Nginx::with_location(&format!("proxy_pass {node};")).await else { return };
    write_large_folder(&shell);
    for command in [&["plan", "-f", "f"][..], &["apply", "-f", "f", "--yes"]] {
        let message = shell.run(&[command, &["--server", &nginx.url()]].concat()).fails(2);
        for part in ["413", "a proxy (nginx/", "too large", "client_max_body_size"] {
            assert!(message.contains(part) && !message.contains('<'), "{command:?}: {message}");
        }
    }
}

#[test]
fn the_response_of_a_proxy_becomes_a_cause_and_a_hint() {
    let shell = Shell::empty().with("GUARDIAN_PROJECT", "p").with("GUARDIAN_TOKEN", "gdn_key_none");
    let check = |head: &str, command: &[&str], status: i32, parts: &[&str]| {
        let url =
            canned(&format!("{head}\r\nServer: gate/1\r\nContent-Type: text/html; charset=utf-8"), PAGE);
        // A read is retried until the timeout, which must leave time for one response on a busy machine.
        let timeout = if status == 7 { "5" } else { "30" };
        let failed = shell.run(&[command, &["--server", &url, "--timeout", timeout]].concat());
        assert_eq!(failed.out, "", "{head}");
        let message = failed.fails(status);
        assert!(!message.contains('<') && !message.contains("secret"), "{head}: {message}");
        for part in parts.iter().chain(&["(gate/1)"]) {
            assert!(message.contains(part), "{head}: {part}: {message}");
        }
    };
    let read = &["get", "team/web"][..];
    let change = &["cluster", "snapshot"][..];
    for command in [read, change, &["api", "GET", "projects"], &["export"]] {
        check("200 OK", command, 1, &["login page", "\"Corporate portal\"", "without its own sign-in"]);
    }
    check(
        "302 Found\r\nLocation: https://sso.test/login?secret",
        read,
        1,
        &["https://sso.test/login, which may be"],
    );
    check("302 Found\r\nLocation: /oauth2/start", change, 1, &["/oauth2/start", "without its own sign-in"]);
    check(
        "308 Moved\r\nLocation: https://new.test/api/v1/cluster/snapshot",
        change,
        1,
        &["use https://new.test instead"],
    );
    check("403 Forbidden", read, 6, &["blocks the request"]);
    check("404 Not Found", read, 1, &["refuses the %2F"]);
    check("502 Bad Gateway", read, 7, &["cannot reach a node", "check that the nodes run"]);
    check("504 Gateway Time-out", read, 7, &["stopped waiting", "proxy_read_timeout"]);
    check("504 Gateway Time-out", change, 9, &["status 504", "stopped waiting", "check the current state"]);
}

#[tokio::test]
async fn a_program_starts_with_its_stored_values_if_the_proxy_reaches_no_node() {
    let shell = Shell::new().await;
    shell.run_line("set web 80").ok();
    let run = "--state-dir state --key web -- printenv WEB";
    assert_eq!(shell.run_line(&format!("run {run}")).ok(), "80");
    let socket = shell.path("no-node");
    let Some(nginx) = Nginx::with_location(&format!("proxy_pass http://unix:{};", socket.display())).await
    else {
        return;
    };
    let output = shell.run_line(&format!("run --server {} --timeout 120 --verbose {run}", nginx.url()));
    // The pauses between attempts are below 4 s, so waiting for the timeout would take at least 30 attempts.
    assert!((1..15).contains(&output.err.matches(" 502 ").count()), "{output:?}");
    assert_eq!(output.ok(), "80");
}
