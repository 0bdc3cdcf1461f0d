//! The commands against a node with TLS: a private certificate authority, a client certificate in place of an API key,
//! and a renewed certificate.

use crate::shell::{CommandOutput, Shell};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use std::path::Path;
use std::time::Duration;
use testkit::{
    ClusterFiles, DevCluster, MemberAddress, Node, NodeConfig, RunFolder, free_ports, guardian, until,
};

/// Maximum time until the node is ready, or until it uses a new certificate.
const DEADLINE: Duration = Duration::from_mins(1);

struct Authority(CertifiedIssuer<'static, KeyPair>);

impl Authority {
    fn new() -> Self {
        let mut params = CertificateParams::new(Vec::new()).expect("no names");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().expect("a key");
        Self(CertifiedIssuer::self_signed(params, key).expect("a certificate"))
    }

    /// Writes a certificate for this name and its key, both in PEM.
    fn issue(&self, name: &str, certificate_file: &Path, key_file: &Path) {
        let key = KeyPair::generate().expect("a key");
        let params = CertificateParams::new([name.to_owned()]).expect("a name");
        let certificate = params.signed_by(&key, &self.0).expect("a certificate").pem();
        // One file may contain both the certificate and its key.
        std::fs::write(key_file, key.serialize_pem()).expect("written");
        let both =
            if key_file == certificate_file { certificate + &key.serialize_pem() } else { certificate };
        std::fs::write(certificate_file, both).expect("written");
    }
}

#[tokio::test]
async fn a_development_cluster_can_have_tls() {
    let cluster = DevCluster::with(1, &["--tls"]).await;
    assert!(cluster.url(0).starts_with("https://"), "{}", cluster.url(0));
    let shell = Shell::of(&cluster);
    shell.run(&["set", "web", "1"]).ok();
    assert_eq!(shell.run(&["get", "web"]).ok(), "1");
}

#[tokio::test]
async fn commands_use_tls_and_a_client_certificate() {
    let folder = RunFolder::new();
    let file = |name: &str| folder.path().join(name);
    let text = |name: &str| file(name).display().to_string();
    let first = Authority::new();
    let second = Authority::new();
    let clients = Authority::new();
    first.issue("localhost", &file("tls.crt"), &file("tls.key"));
    clients.issue("checkout", &file("client.pem"), &file("client.pem"));
    for (name, authority) in [("first.crt", &first), ("second.crt", &second), ("clients.crt", &clients)] {
        std::fs::write(file(name), authority.0.pem()).expect("written");
    }

    let ports = free_ports(3);
    let url = format!("https://localhost:{}", ports[0]);
    let address =
        MemberAddress { name: "n1".to_owned(), peer: format!("127.0.0.1:{}", ports[1]), url: url.clone() };
    let files = ClusterFiles { program: guardian(), home: &file("cluster"), http_listen: None };
    let key = files.init(&[address]).expect("guardian init");
    std::fs::write(file("admin.key"), &key).expect("written");
    let settings = [
        ("http.listen", format!("127.0.0.1:{}", ports[0])),
        ("http.redirect_listen", format!("127.0.0.1:{}", ports[2])),
        ("http.tls.cert_file", text("tls.crt")),
        ("http.tls.key_file", text("tls.key")),
        ("http.tls.client_ca_file", text("clients.crt")),
        ("peer.listen", format!("127.0.0.1:{}", ports[1])),
    ];
    let server = Node::new(NodeConfig {
        name: "n1".to_owned(),
        url: url.clone(),
        program: guardian().to_owned(),
        folder: file("cluster").join("n1"),
        data_dir: None,
        settings: settings.map(|(name, value)| (name.to_owned(), value)).to_vec(),
        prefix: Vec::new(),
    });
    server.spawn().expect("the node starts");

    let shell = Shell::empty();
    let context = |name: &str, options: &[&str]| {
        shell.run(&[&["context", "set", name, "--server", &url, "--project", "demo"], options].concat()).ok();
    };
    context("untrusted", &["--api-key-file", &text("admin.key")]);
    context("first", &["--api-key-file", &text("admin.key"), "--ca-file", &text("first.crt")]);
    context("second", &["--api-key-file", &text("admin.key"), "--ca-file", &text("second.crt")]);
    let certificate = ["--ca-file", &text("second.crt"), "--client-certificate-file", &text("client.pem")];
    context("certificate", &certificate);

    until("the node is ready", DEADLINE, async || {
        (shell.run(&["project", "list", "--context", "first"]).status == 0).then_some(())
    })
    .await;
    let refused = shell.run(&["project", "list", "--context", "untrusted"]).fails(1);
    assert!(refused.contains("--ca-file"), "{refused}");
    check_ca_variable(&shell, &text("first.crt"), &text("admin.key"));
    shell.run(&["project", "create", "demo", "--context", "first"]).ok();
    shell.run(&["set", "checkout.limits", r#"{"max_items":10}"#, "--context", "first"]).ok();
    let browser =
        reqwest::Client::builder().redirect(reqwest::redirect::Policy::none()).build().expect("a client");
    let page =
        browser.get(format!("http://localhost:{}/docs?a=b", ports[2])).send().await.expect("a response");
    assert_eq!(page.status(), 308);
    assert_eq!(page.headers()["location"], format!("{url}/docs?a=b"));

    // The files are replaced while the node runs.
    second.issue("localhost", &file("tls.crt"), &file("tls.key"));
    until("the new certificate is used", DEADLINE, async || {
        (shell.run(&["project", "list", "--context", "second"]).status == 0).then_some(())
    })
    .await;
    shell.run(&["project", "list", "--context", "first"]).fails(1);

    // A client certificate that is not mapped to an API key counts as anonymous.
    shell.run(&["get", "checkout.limits", "--context", "certificate"]).fails(6);
    let made = ["api-key", "create", "checkout", "--permission", "config:document:read"];
    let id = shell.run(&[&made[..], &["-o", "name", "--context", "second"]].concat()).ok();
    server.kill().expect("it runs");
    // A setting with a list value can only be set in the settings file.
    let settings = file("cluster").join("n1/guardian.toml");
    let lines = std::fs::read_to_string(&settings).expect("readable");
    let changed = lines.replace("client_keys = []", &format!("client_keys = [\"checkout=demo/{id}\"]"));
    std::fs::write(&settings, changed).expect("written");
    server.spawn().expect("the node starts");
    until("the certificate replaces the API key", DEADLINE, async || {
        let read = shell.run(&["get", "checkout.limits", "--context", "certificate"]);
        (read.status == 0).then_some(()).inspect(|()| assert!(read.out.contains("10"), "{}", read.out))
    })
    .await;
    shell.run(&["set", "checkout.limits", "{}", "--context", "certificate"]).fails(6);
    server.kill().expect("it runs");
}

/// `GUARDIAN_CA_FILE` replaces the authority of the context, which is the wrong one here.
fn check_ca_variable(shell: &Shell, authority: &str, other_file: &str) {
    let list = |path: &str| {
        let mut command = shell.command(testkit::guardian(), &["project", "list", "--context", "second"]);
        let output = command.env("GUARDIAN_CA_FILE", path).output().expect("guardian can be run");
        CommandOutput::new(&output, format!("guardian project list with {path}"))
    };
    list(authority).ok();
    for path in ["missing.crt", other_file] {
        let error = list(path).fails(2);
        assert!(error.contains(&format!("{path} of GUARDIAN_CA_FILE")), "{error}");
    }
}
