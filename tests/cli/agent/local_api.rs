//! The local API: read operations of Guardian's API, for applications and for Guardian's own client.

use super::machine::{Machine, SOON};
use std::os::unix::fs::PermissionsExt as _;
use testkit::{free_ports, until};

#[tokio::test]
async fn applications_read_from_the_agent_as_from_a_node() {
    let port = free_ports(1)[0];
    let settings = format!("configs = [\"web*\"]\nlisten = \"127.0.0.1:{port}\"\ntoken_file = \"token\"\n");
    let mut machine = Machine::new(&settings).await;
    machine.shell.write("token", "a-secret\n");
    let chmod =
        |mode| std::fs::set_permissions(machine.shell.path("token"), std::fs::Permissions::from_mode(mode));
    chmod(0o644).expect("the mode can be changed");
    let open = machine.shell.run(&["agent", "--config", "agent.toml"]).fails(2);
    assert!(open.contains("chmod 600"), "{open}");
    chmod(0o600).expect("the mode can be changed");
    for key in ["web/a", "web/b", "web/c"] {
        machine.shell.run(&["set", key, r#"{"price": 1.10}"#]).ok();
    }
    machine.start();
    until("the agent is ready", SOON, async || (machine.get("/readyz").await?.0 == 200).then_some(())).await;
    let mode = std::fs::metadata(machine.shell.path("agent.sock")).expect("the socket").permissions().mode();
    assert_eq!(mode & 0o777, 0o660);

    // The commands work with the agent as with a node.
    let agent = format!("http://localhost:{port}");
    let project = machine.shell.variable("GUARDIAN_PROJECT").to_owned();
    let read = |arguments: &[&str]| {
        let path = machine.shell.path("token").display().to_string();
        let mut command = machine.shell.command(testkit::guardian(), arguments);
        command.env("GUARDIAN_SERVER", &agent).env("GUARDIAN_TOKEN_FILE", path);
        crate::shell::CommandOutput::new(&command.output().expect("guardian can be run"), arguments.join(" "))
    };
    assert_eq!(read(&["get", "web/a"]).ok(), r#"{"price":1.10}"#);
    assert_eq!(read(&["list", "web/", "-o", "name"]).ok(), "web/a\nweb/b\nweb/c");
    assert!(read(&["set", "web/a", "1"]).fails(1).contains("the agent only reads"));
    assert!(read(&["get", "db"]).fails(1).contains("db is not among the configs of the agent"));
    let denied = reqwest::get(format!("{agent}/status")).await.expect("an answer");
    assert_eq!(denied.status(), 401);

    let page = machine.config("?prefix=web/&page_size=2").await.expect("an answer").2;
    assert!(page.contains("\"next_page_token\":\"web/b\"") && !page.contains("web/c"), "{page}");
    assert_eq!(machine.config("?prefix=we").await.expect("an answer").0, 501);
    assert_eq!(machine.config("/web%2Fa?consistency=linearizable").await.expect("an answer").0, 503);
    assert_eq!(machine.config("/web%2Fnothing").await.expect("an answer").0, 404);

    // A long poll returns when the config changes.
    let client =
        reqwest::Client::builder().unix_socket(machine.shell.path("agent.sock")).build().expect("a client");
    let path = format!(
        "http://agent/api/v1/projects/{project}/environments/default/configs/web%2Fa/content?wait=20s"
    );
    let tag = machine.config("/web%2Fa").await.expect("an answer").1["etag"].clone();
    let wait = tokio::spawn(client.get(path).header("If-None-Match", tag).send());
    machine.shell.run(&["set", "web/a", "2"]).ok();
    let changed = wait.await.expect("no panic").expect("an answer");
    assert_eq!((changed.status().as_u16(), changed.text().await.expect("a body").as_str()), (200, "2"));
    let metrics = machine.get("/metrics").await.expect("an answer").2;
    assert!(metrics.contains("guardian_agent_environment_revision{environment=\"default\"}"), "{metrics}");
}
