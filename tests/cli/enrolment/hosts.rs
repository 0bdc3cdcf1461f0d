//! Agents and commands on hosts that enrol with a join token.

use super::{Site, agent};
use crate::shell::Shell;
use crate::supervision::supervisor::wrote;
use serde_json::{Value, json};
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use testkit::{EVENTUALLY, until};

const JOINING: &str =
    "[enrolment]\njoin_token_file = 'join.token'\n[instance]\nid = 'web-1'\nlabels = { zone = 'claimed' }";
const JOIN: &str = "enrolment join web-1 --token-file join.token --folder own";

/// Gives a host a new join token.
fn invite(site: &Site, host: &Shell, options: &str) -> String {
    let token = site.admin().run_line(format!("join-token create hosts -o raw {options}").trim()).ok();
    host.write("join.token", format!("{token}\n"));
    token
}

async fn reporter(site: &Site) -> Value {
    let first = async || site.list("/environments/default/instances").await.pop();
    until("the agent reports", EVENTUALLY, first).await
}

#[tokio::test]
async fn an_agent_enrols_once_and_is_shut_out_by_its_deregistration() {
    let site = Site::start(1, None).await;
    let host = site.host();
    let token = invite(&site, &host, "--label zone=a --uses 2");
    let running = agent(&host, JOINING);
    wrote(&host, "web.json", "1").await;
    let instance = reporter(&site).await;
    assert_eq!(
        (&instance["enrolled"], &instance["labels"]),
        (&json!(true), &json!({"zone": "a"})),
        "{instance}"
    );
    let key = fs::metadata(host.path("agent.state/enrolment/key.pem")).expect("the key");
    assert_eq!(key.permissions().mode() & 0o777, 0o600);

    drop(running);
    fs::remove_file(host.path("join.token")).expect("it exists");
    site.project.write("web", &json!(2)).await;
    let _running = agent(&host, JOINING);
    wrote(&host, "web.json", "2").await;

    // The token has a use left, and must not undo the deregistration.
    host.write("join.token", token);
    site.admin().run_line("enrolment deregister web-1").ok();
    site.project.write("web", &json!(3)).await;
    wrote(&host, "err", "deregistered").await;
    assert_eq!(fs::read_to_string(host.path("web.json")).expect("the file stays"), "2\n");
    assert_eq!(site.list("/enrolled-instances").await, Vec::<Value>::new());

    invite(&site, &host, "");
    wrote(&host, "web.json", "3").await;
}

#[tokio::test]
async fn a_reused_token_is_refused_and_raises_one_alert() {
    let site = Site::start(1, None).await;
    let first = site.host();
    let second = site.host();
    second.write("join.token", invite(&site, &first, "--only-env default"));
    first.run_line(JOIN).ok();
    // As after a lost response.
    fs::remove_file(first.path("own/enrolment.json")).expect("it exists");
    assert!(first.run_line(JOIN).ok().starts_with("Enrolled web-1"));
    assert_eq!(site.list("/alerts").await, Vec::<Value>::new());

    for _ in 0..2 {
        assert!(second.run_line(JOIN).fails(4).contains("join token is spent"));
    }
    let alerts = site.list("/alerts").await;
    let [alert] = &alerts[..] else { panic!("{alerts:?}") };
    assert_eq!((&alert["kind"], &alert["count"]), (&json!("join_token_reused"), &json!(1)), "{alert}");

    let first = first.with("GUARDIAN_ENROLMENT", "own");
    assert_eq!(first.run_line("get web").ok(), "1");
    assert!(first.run_line("set web 2").fails(6).contains("config:document:write"));
    invite(&site, &second, "");
    assert!(second.run_line(JOIN).fails(4).contains("already enrolled"));
    let ids = site.admin().run_line("join-token list -o name").ok();
    for id in ids.lines() {
        site.admin().run(&["join-token", "delete", id]).ok();
    }
    let refused = second.run_line(JOIN).fails(6);
    assert!(refused.contains("join-token create") && !refused.contains("guardian login"), "{refused}");
}

#[tokio::test]
async fn an_enrolled_host_gets_tokens_from_any_node_without_a_quorum() {
    let site = Site::start(3, None).await;
    let host = site.host();
    invite(&site, &host, "");
    host.run_line(JOIN).ok();
    let token = host.run_line("enrolment token --folder own").ok();
    let read = |token: &str, query: &str| {
        site.cluster.client(2).with_key(token).get(&(site.project.config("web") + query))
    };
    read(&token, "").send().await.is(200);
    site.cluster.kill(0);
    site.cluster.kill(1);
    let token =
        host.run_line(&format!("enrolment token --folder own --server {}", site.cluster.node(2).url())).ok();
    read(&token, "?consistency=stale").send().await.is(200);
}

#[test]
fn mistakes_on_a_host_are_named_before_any_request() {
    let host = Shell::empty().with("GUARDIAN_SERVER", "http://127.0.0.1:1").with("GUARDIAN_PROJECT", "shop");
    assert!(host.run_line(JOIN).fails(6).contains("join.token cannot be used"));
    for (text, reason) in
        [("\n", "it is empty"), ("gdn_sk_1", "begins with gdn_jt_"), ("gdn_jt_1.MIIB", "cut off")]
    {
        host.write("join.token", text);
        assert!(host.run_line(JOIN).fails(6).contains(reason), "{text}");
    }
    assert!(host.run_line("enrolment token --folder own").fails(6).contains("has no enrolment"));
    host.write("agent.toml", "[enrolment]\ntrust_rule = 'pods'");
    assert!(host.run_line("agent --config agent.toml").fails(2).contains("trust_rule and token_file"));
    assert!(
        host.with("GUARDIAN_TRUST_RULE", "deploy")
            .run_line("get web")
            .fails(2)
            .contains("GUARDIAN_OIDC_TOKEN")
    );
}
