//! Users sign in, their sessions are refreshed silently, and they sign out.

use crate::dev_cluster::cluster;
use crate::shell::Shell;
use serde_json::Value;
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::process::Stdio;
use std::time::{SystemTime, UNIX_EPOCH};
use testkit::{EVENTUALLY, Options, RealProvider, TestCluster, fresh_name, guardian, until};
use totp_rs::Totp;

const SESSION: &str = "dev.session.json";

async fn signed_in() -> Shell {
    let shell = Shell::without_project().await;
    let password = format!("{}\n", cluster().await.password());
    let done = shell.run_with(&password, &["login", "--email", "admin@localhost"]).ok();
    assert_eq!(done, "Signed in as admin@localhost in the context dev.");
    shell
}

/// Changes a JSON member of the stored session.
fn store(shell: &Shell, name: &str, value: Value) {
    let path = shell.path(SESSION);
    let mut session: Value = read(shell);
    session[name] = value;
    fs::write(path, session.to_string()).expect("the session can be written");
}

fn read(shell: &Shell) -> Value {
    serde_json::from_slice(&fs::read(shell.path(SESSION)).expect("there is a session")).expect("JSON")
}

#[tokio::test]
async fn a_user_signs_in_and_out() {
    let shell = signed_in().await;
    let mode = fs::metadata(shell.path(SESSION)).expect("the file").permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
    let who = shell.run(&["whoami"]).ok();
    assert!(who.contains("admin@localhost") && who.contains("platform-admin in all projects"), "{who}");
    let refused = shell.run_line("user erase admin@localhost --yes").fails(2);
    assert!(refused.contains("error: user is your own account"), "{refused}");
    assert_eq!(shell.run(&["logout"]).ok(), "Signed out.");
    assert!(shell.run(&["whoami"]).ok().starts_with("API key"), "the context uses its API key again");
}

#[tokio::test]
async fn an_expired_token_is_refreshed_by_one_of_many_processes() {
    let shell = signed_in().await;
    let before = read(&shell)["refresh_token"].clone();
    store(&shell, "expires_at", 0.into());
    std::thread::scope(|scope| {
        let runs: Vec<_> = (0..6).map(|_| scope.spawn(|| shell.run(&["whoami", "-o", "name"]))).collect();
        for run in runs {
            assert_eq!(run.join().expect("no panic").ok(), "admin@localhost");
        }
    });
    assert_ne!(read(&shell)["refresh_token"], before);
    shell.run(&["whoami"]).ok();
}

#[tokio::test]
async fn an_ended_session_is_reported_with_the_sign_in_command() {
    let shell = signed_in().await;
    store(&shell, "expires_at", 0.into());
    store(&shell, "refresh_token", "gdn_refresh_wrong".into());
    let message = shell.run(&["whoami"]).fails(6);
    assert!(message.contains("expired or was revoked") && message.contains("guardian login"), "{message}");
}

/// A user sets up a second factor, signs in with a recovery code, and removes the factor. Returns all messages.
pub fn second_factor(shell: &Shell) -> String {
    let email = format!("{}@localhost", fresh_name("two"));
    let password = "five calm herons on the pier";
    let mut messages = String::new();
    let mut run = |input: String, arguments: &[&str]| {
        let printed = shell.run_with(&input, arguments);
        assert_eq!(printed.status, 0, "{arguments:?}: {}", printed.err);
        messages.push_str(&printed.err);
        printed.out
    };
    run(format!("{password}\n"), &["user", "create", &email, "--name", "Two", "--password"]);
    run(format!("{password}\n"), &["login", "--email", &email]);

    let arguments = ["account", "second-factor", "enable", "-o", "name"];
    let mut enable = shell.command(guardian(), &arguments);
    let mut child =
        enable.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it runs");
    let mut input = child.stdin.take().expect("a pipe");
    writeln!(input, "{password}").expect("the input is read");
    let mut lines = BufReader::new(child.stderr.take().expect("a pipe")).lines().map_while(Result::ok);
    let mut seen: Vec<String> = Vec::new();
    while !seen.last().is_some_and(|line| line.starts_with("otpauth:")) {
        seen.push(lines.next().expect("the secret is shown"));
    }
    let device = Totp::from_url(seen.last().expect("a line")).expect("a secret of a device");
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("the clock is after 1970").as_secs();
    writeln!(input, "{}", device.generate(now)).expect("the input is read");
    seen.extend(lines);
    let codes = String::from_utf8(child.wait_with_output().expect("it exits").stdout).expect("text");
    let codes: Vec<&str> = codes.lines().collect();
    assert!(codes.len() > 4, "recovery codes are shown: {seen:?}");

    run(String::new(), &["logout"]);
    run(format!("{password}\n{}\n", codes[0]), &["login", "--email", &email]);
    run(format!("{password}\n"), &["account", "second-factor", "recovery-codes"]);
    run(format!("{password}\n"), &["account", "second-factor", "disable"]);
    run(String::new(), &["session", "list"]);
    messages + &seen.join("\n")
}

#[tokio::test]
async fn a_second_factor_is_requested() {
    second_factor(&Shell::without_project().await);
}

#[tokio::test]
async fn a_wrong_password_is_refused() {
    let shell = Shell::without_project().await;
    shell.run_with("wrong\n", &["login", "--email", "nobody@localhost"]).fails(6);
    assert!(!shell.path(SESSION).exists());
}

#[tokio::test]
async fn a_user_signs_in_at_a_provider() {
    let redirect = "https://guardian.test/api/v1/auth/providers/real/callback";
    let Some(provider) = RealProvider::start(redirect) else { return };
    let shell = Shell::empty();
    let cluster = TestCluster::with(Options {
        nodes: 1,
        database: Some(format!("sqlite:{}", shell.path("identity.db").display())),
        settings: vec![("identity.registration".to_owned(), "open".to_owned())],
        ..Options::default()
    })
    .await;
    let secret = shell.write("secret", "a client secret that is not short");
    fs::set_permissions(&secret, fs::Permissions::from_mode(0o600)).expect("a file");
    let settings = cluster.node(0).folder().join("guardian.toml");
    let mut settings = fs::File::options().append(true).open(settings).expect("the settings");
    let issuer = &provider.issuer;
    let secret = secret.display();
    writeln!(
        settings,
        "[[identity.providers]]\nname = 'real'\nissuer = '{issuer}'\nclient_id = 'guardian'\n\
         client_secret_file = '{secret}'\nredirect_uri = '{redirect}'\n\
         scopes = ['email', 'profile', 'groups']\ngroups_claim = 'groups'\n\
         groups = ['CN=Developers,OU=Groups,DC=corp=developers']"
    )
    .expect("written");
    let group = "/api/v1/groups/developers";
    cluster
        .client(0)
        .put(group)
        .json(&serde_json::json!({ "display_name": "Developers" }))
        .send()
        .await
        .is(200);
    cluster.kill(0);
    cluster.restart(0).await;

    let config = shell.path("home").display().to_string();
    let shell = shell.with("XDG_CONFIG_HOME", &config);
    let mut login =
        shell.command(guardian(), &["login", "--provider", "real", "--server", cluster.node(0).url()]);
    let login = login.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut login = login.spawn().expect("guardian can be run");
    let mut messages = BufReader::new(login.stderr.take().expect("piped")).lines().map_while(Result::ok);
    let mut before = Vec::new();
    let page =
        messages.by_ref().inspect(|line| before.push(line.clone())).find(|line| line.starts_with(issuer));
    let page = page.unwrap_or_else(|| panic!("no page of the provider in {before:?}"));
    writeln!(login.stdin.take().expect("piped"), "{}", provider.browse(&page).await).expect("written");
    assert!(login.wait().expect("it exits").success(), "{:?}", messages.collect::<Vec<_>>());
    assert!(shell.run(&["whoami"]).ok().starts_with("Ann Lee (ann@example.org)"));
    let members = cluster.client(0).get(&format!("{group}/members")).send().await.is(200).json();
    assert_eq!(members["items"].as_array().map(Vec::len), Some(1), "{members}");

    // At a terminal, the pasted address may be longer than a line that the terminal can edit.
    let line = format!("{} login --provider real", guardian().display());
    let mut login = shell.command("script".as_ref(), &["-qefc", &line, "/dev/null"]);
    login.stdin(Stdio::piped()).stdout(fs::File::create(shell.path("out")).expect("a file"));
    let mut login = login.spawn().expect("script of util-linux is installed");
    let printed = || fs::read_to_string(shell.path("out")).unwrap_or_default();
    until("it asks", EVENTUALLY, async || printed().contains("Address of the last page").then_some(())).await;
    let page = printed().lines().find(|line| line.starts_with(issuer)).expect("a page").trim().to_owned();
    let padding = "x".repeat(10_000);
    let address = provider.browse(&page).await;
    writeln!(login.stdin.as_mut().expect("piped"), "{padding}{address}").expect("written");
    let status = until("it exits", EVENTUALLY, async || login.try_wait().expect("a status")).await;
    assert!(status.success(), "{}", printed());
}

#[tokio::test]
async fn credentials_stay_with_the_servers_of_their_context() {
    let shell = Shell::without_project().await;
    let refused = shell.run(&["login", "--email", "a@b", "--server", "https://prod.test"]).fails(2);
    assert!(refused.contains("https://prod.test is not a server of the context dev"), "{refused}");

    // A sign-in without a current context does not replace the context `default`.
    shell.run(&["context", "set", "default", "--server", "https://prod.test"]).ok();
    shell.run(&["context", "delete", "dev"]).ok();
    let shell = shell.with("GUARDIAN_SERVER", "https://other.test");
    shell.run(&["login", "--email", "a@b"]).fails(2);
    // A variable is not stored.
    shell.run(&["context", "set", "default", "-p", "shop"]).ok();
    let listed = shell.run(&["context", "list"]).ok();
    assert!(listed.contains("shop") && listed.contains("https://prod.test"), "{listed}");
}
