//! `guardian init` and `guardian add-member` with TLS, a database and backups, and the page that describes them.

use crate::documentation::run_at;
use crate::shell::Shell;
use std::fs;
use testkit::{Options, TestCluster, guardian};

const FIRST: &str = "a=127.0.0.1:9080=https://a.test:8443";
const ADD: &str = "add-member --cluster c --member b=127.0.0.1:9081=https://b.test:8443";

/// Writes a certificate for these names to `own.crt`, and its key to `own.key`.
fn own_certificate(shell: &Shell, names: &[&str]) {
    let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
    let made = rcgen::generate_simple_self_signed(names).expect("a certificate");
    shell.write("own.crt", made.cert.pem());
    shell.write("own.key", made.signing_key.serialize_pem());
}

#[test]
fn the_page_leads_from_nothing_to_a_cluster() {
    let shell = Shell::empty();
    let path = format!("{}:{}", shell.path("").display(), std::env::var("PATH").unwrap_or_default());
    std::os::unix::fs::symlink(guardian(), shell.path("guardian")).expect("a link");
    let shell = shell.with("PATH", &path).with("DATABASE_URL", &postgres_fixture::Server::shared().empty());
    // On a busy machine, the default limits let elections and database connections time out again and again.
    let shell = shell
        .with("GUARDIAN__RAFT__ELECTION_TIMEOUT_MS", "2000")
        .with("GUARDIAN__HTTP__REQUEST_TIMEOUT_MS", "120000");
    run_at("docs/production.md", "", &shell);
    assert!(shell.path("prod-2/node1/data/identity.json").exists(), "the page ends with a restore");
}

#[test]
fn an_added_member_gets_the_files_that_its_settings_name() {
    let shell = Shell::empty();
    shell.run_line(&format!("init --out c --member {FIRST}")).ok();
    own_certificate(&shell, &["a.test"]);
    for name in ["own.crt", "own.key"] {
        shell.write(&format!("c/a/https/{name}"), fs::read(shell.path(name)).expect(name));
    }
    shell.write("c/a/backup.key", shell.run_line("backup new-key").ok());
    let edit = |from: &str, to: &str| {
        let text = fs::read_to_string(shell.path("c/a/guardian.toml")).expect("the settings");
        assert!(text.contains(from), "{from} in {text}");
        shell.write("c/a/guardian.toml", text.replacen(from, to, 1));
    };
    edit("\ncert_file = \"\"", &format!("\ncert_file = \"{}\"", shell.path("c/a/https/own.crt").display()));
    edit("\nkey_file = \"\"", "\nkey_file = \"https/own.key\"");
    edit("\nkey_file = \"\"", "\nkey_file = \"backup.key\"");
    shell.run_line("check-config --config c/a/guardian.toml").ok();

    let added = shell.run_line(ADD);
    assert!(added.err.contains("not valid for b.test"), "{}", added.err);
    added.ok();
    edit("database_file = \"\"", "database_file = \"/etc/guardian-test/database.url\"");
    own_certificate(&shell, &["c.test"]);
    let added = shell.run_line(
        "add-member --cluster c --member c=127.0.0.1:9082=https://c.test --tls-cert own.crt --tls-key own.key",
    );
    assert!(
        added.err.contains("identity.database_file") && !added.err.contains("not valid"),
        "{}",
        added.err
    );
    added.ok();
    fs::remove_dir_all(shell.path("c/a")).expect("removed");
    shell.run_line("check-config --config c/b/guardian.toml").ok();
}

#[test]
fn options_that_do_not_fit_are_named() {
    let shell = Shell::empty();
    own_certificate(&shell, &["other.test"]);
    for (options, reason) in [
        ("--tls --member b=127.0.0.1:9081=http://b.test:8080", "must begin with https://"),
        ("--tls --tls-name https://lb.test", "neither a host name"),
        ("--tls-cert own.crt --tls-key own.key", "not valid for a.test"),
        ("--database-file missing", "missing cannot be read"),
        ("--backup-dir backups", "absolute path"),
    ] {
        let refused = shell.run_line(&format!("init --out c --member {FIRST} {options}")).fails(1);
        assert!(refused.contains(reason) && !shell.path("c").exists(), "{options}: {refused}");
    }
    let refused = shell.run_line(&format!("init --out c --member {FIRST} --set backup.keep=0")).fails(64);
    assert!(refused.contains("backup.keep"), "{refused}");
}

#[test]
fn plain_http_is_chosen_once_and_missing_backups_are_named() {
    let shell = Shell::empty();
    let init = "init --out c --member a=a.test:9080=http://a.test:8080";
    let refused = shell.run_line(&format!("{init} --http-listen 0.0.0.0")).fails(64);
    assert!(refused.contains("http.allow_plaintext") && !shell.path("c").exists(), "{refused}");

    let printed = shell.run_line(&format!("{init} --set http.allow_plaintext=true")).ok();
    assert!(printed.contains("schedule backups"), "{printed}");
    shell.run_line("add-member --cluster c --member b=b.test:9080=http://b.test:8080").ok();
    let settings = fs::read_to_string(shell.path("c/b/guardian.toml")).expect("the settings");
    assert!(settings.contains("listen = \"0.0.0.0:8080\""), "{settings}");
}

#[test]
fn an_https_url_without_tls_or_a_proxy_is_a_warning() {
    let shell = Shell::empty();
    let is_warned = |line: &str| shell.run_line(line).err.contains("begins with https://");
    assert!(is_warned(&format!("init --out c --member {FIRST}")));
    assert!(is_warned("check-config --config c/a/guardian.toml"));
    assert!(!is_warned(&format!("init --out d --member {FIRST} --set http.trusted_proxies=1")));
    assert!(shell.run_line("check-config --config d/a/guardian.toml").err.is_empty());
}

#[test]
fn certificates_for_clients_are_issued_and_renewed() {
    let shell = Shell::empty();
    shell.run_line(&format!("init --out c --member {FIRST} --tls --tls-name *.lb.test")).ok();
    let added = shell.run_line(ADD);
    assert_eq!(added.err, "");
    let read =
        || ["a", "b"].map(|name| fs::read(shell.path(&format!("c/{name}/tls/http-cert.pem"))).expect(name));
    let before = read();
    shell.run_line("pki renew --cluster c --member b").ok();
    let after = read();
    assert!(before[0] != before[1] && after[0] == before[0] && after[1] != before[1]);
    assert!(shell.run_line("pki list --cluster c").ok().contains("b (HTTPS)"));
    shell.run_line("check-config --config c/b/guardian.toml").ok();
}

#[test]
fn a_url_that_no_proxy_can_serve_is_a_warning() {
    for (member, warning) in [
        ("127.0.0.1:9080=https://127.0.0.1:8084", "no proxy can listen"),
        ("a.test:9080=https://a.test:8443 --set http.allow_plaintext=true", "no proxy can listen"),
        ("a.test:9080=http://a.test:8080", "no proxy can reach"),
        ("a.test:9080=http://a.test:8080 --set http.allow_plaintext=true", ""),
    ] {
        let shell = Shell::empty();
        shell.run_line(&format!("init --out c --set http.trusted_proxies=1 --member a={member}")).ok();
        let printed = shell.run_line("check-config --config c/a/guardian.toml").err;
        assert!(printed.contains(warning) && printed.is_empty() == warning.is_empty(), "{member}: {printed}");
    }
    let stored = Shell::empty().run_line("context set a --server https://a.test --ca-file ca.pem");
    assert!(stored.status == 0 && stored.err.contains("ca.pem does not exist"), "{stored:?}");
}

#[tokio::test]
async fn a_missing_database_and_a_missing_route_are_explained_at_once() {
    let cluster = TestCluster::with(Options { nodes: 1, ..Options::default() }).await;
    let shell = Shell::empty()
        .with("GUARDIAN_SERVER", cluster.node(0).url())
        .with("GUARDIAN_TOKEN", cluster.admin_key());
    for command in ["user list", "audit verify"] {
        let message = shell.run_line(&format!("{command} --verbose")).fails(7);
        assert!(message.contains("no identity database is configured"), "{message}");
        assert_eq!(message.matches("/api/v1/").count(), 1, "{message}");
    }
    assert!(shell.run_line("api GET of-a-later-release").fails(3).contains("older release"));
}

#[test]
fn the_files_for_a_cluster_behind_a_proxy_cause_no_warning() {
    let shell = Shell::empty();
    let path = format!("{}:{}", shell.path("").display(), std::env::var("PATH").unwrap_or_default());
    std::os::unix::fs::symlink(guardian(), shell.path("guardian")).expect("a link");
    let shell = shell.with("PATH", &path);
    run_at("docs/production.md#proxies", "", &shell);
    let settings = fs::read_to_string(shell.path("prod/node1/guardian.toml")).expect("the settings");
    assert!(settings.contains("listen = \"0.0.0.0:8080\""), "the example for nginx connects to this port");
}
