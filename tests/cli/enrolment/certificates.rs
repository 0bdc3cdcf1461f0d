//! TLS: the certificate authority that a join token pins, and client certificates as `curl` uses them.

use crate::shell::{CommandOutput, Shell};
use serde_json::Value;
use testkit::{EVENTUALLY, Node, NodeConfig, free_ports, guardian, until};

fn output(shell: &Shell, line: &str) -> CommandOutput {
    let output = shell.command("bash".as_ref(), &["-c", line]).output().expect("bash can be run");
    CommandOutput::new(&output, line.to_owned())
}

/// A node from `guardian init --tls` that issues certificates, and the shell of its administrator in the project `demo`.
async fn start() -> (Shell, Node) {
    let admin = Shell::empty();
    let ports = free_ports(2);
    let http = format!("127.0.0.1:{}", ports[0]);
    let peer = format!("127.0.0.1:{}", ports[1]);
    let url = format!("https://{http}");
    let made = admin.run_line(&format!("init --out c --member n1={peer}={url} --tls")).ok();
    admin.write("admin.key", made.lines().last().expect("the key"));
    let settings =
        [("http.listen", http), ("peer.listen", peer), ("http.tls.instance_certificates", "true".to_owned())];
    let node = Node::new(NodeConfig {
        name: "n1".to_owned(),
        url: url.clone(),
        program: guardian().to_owned(),
        folder: admin.path("c/n1"),
        data_dir: None,
        settings: settings.map(|(name, value)| (name.to_owned(), value)).to_vec(),
        prefix: Vec::new(),
    });
    node.spawn().expect("the node starts");
    let files = "--api-key-file admin.key --ca-file c/ca/http-ca.pem";
    admin.run_line(&format!("context set own --server {url} --project demo {files}")).ok();
    let admin = admin.with("GUARDIAN_CONTEXT", "own");
    until("the node is ready", EVENTUALLY, async || {
        (admin.run_line("project list").status == 0).then_some(())
    })
    .await;
    admin.run_line("project create demo").ok();
    (admin, node)
}

#[tokio::test]
async fn a_host_needs_only_the_token_and_curl_reads_with_its_certificate() {
    let (admin, node) = start().await;
    let url = node.url();
    admin.run_line("set web 1").ok();
    // `api` prints the token as the node has made it, and `join-token` pins what the command itself trusts.
    admin.write("token.json", r#"{"name": "hosts", "networks": ["127.0.0.1"]}"#);
    let created = admin.run_line("api POST projects/demo/join-tokens -f token.json").ok();
    let token =
        serde_json::from_str::<Value>(&created).expect("JSON")["token"].as_str().expect("text").to_owned();
    let (secret, pin) = token.split_once('.').expect("a pin");
    assert!(admin.run_line("join-token create hosts -o raw").ok().ends_with(&format!(".{pin}")));

    let host = Shell::empty().with("GUARDIAN_SERVER", url).with("GUARDIAN_PROJECT", "demo");
    let join = "enrolment join web-1 --token-file join.token --folder own";
    let stranger = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).expect("a certificate");
    let other = guardian_client::JoinToken::parse(secret).expect("a token").pinning(&stranger.cert.pem());
    host.write("join.token", other.into_secret().expose());
    assert!(host.run_line(join).fails(1).contains("certificate"));
    host.write("join.token", &token);
    host.run_line(join).ok();

    let host = host.with("GUARDIAN_ENROLMENT", "own");
    assert_eq!(host.run_line("get web").ok(), "1");
    host.write("client.pem", host.run_line("enrolment certificate").ok());
    output(&host, "openssl x509 -in client.pem -noout -checkend 82800").ok();
    output(&host, "openssl x509 -in client.pem -noout -checkend 86500").fails(1);
    let ca = admin.path("c/ca/http-ca.pem");
    let curl = format!(
        "curl -sS --noproxy '*' --max-time 20 --cacert {} --cert client.pem --key own/key.pem \
         {url}/api/v1/projects/demo/environments/default/configs/web",
        ca.display()
    );
    let read = || serde_json::from_str::<Value>(&output(&host, &curl).ok()).expect("JSON");
    assert_eq!(read()["content"], 1);
    assert!(output(&host, &format!("{curl} --interface 127.0.0.2")).ok().contains("network_not_allowed"));
    admin.run_line("enrolment deregister web-1").ok();
    assert_eq!(read()["code"], "unauthenticated");
}
