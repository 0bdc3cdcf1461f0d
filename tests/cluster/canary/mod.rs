//! The canary test of secret values. The scripts in `canary/` write secrets in every way, reveal them, and use every
//! operation without `config:secret:read`. Afterwards, nothing that the cluster stored or sent may contain a secret or a
//! plain digest of one, except the responses that revealed it.

mod coverage;
mod evidence;
mod needles;
mod player;
mod receiver;
mod script;

use crate::backup::{first_backup, has_revision};
use domain::{Digest, Permission};
use evidence::{Evidence, Place};
use player::Player;
use serde_json::json;
use std::path::Path;
use std::process::Command;
use testkit::{EVENTUALLY, Options, TestCluster, guardian, until, wait_applied};

/// An ordinary value beside the secrets.
const CONTROL: &str = "an-ordinary-control-value";
/// Maximum number of leaks that a failure lists.
const SHOWN_MAX: usize = 40;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_secret_is_stored_or_sent_in_the_clear() {
    let evidence = Evidence::default();
    let receiver = receiver::listen(&evidence).await;
    let cluster = TestCluster::with(options(&receiver)).await;
    let backups = cluster.node(0).folder().with_file_name("backups");
    first_backup(&backups).await;

    let others = Permission::ALL.iter().filter(|permission| **permission != Permission::SecretRead);
    let mut player = Player::new(&cluster, &evidence);
    player.set("all_but_secret_read", json!(others.collect::<Vec<_>>()).to_string());
    player.set("holder", cluster.admin_key());
    player.set("receiver", receiver);
    player.set("control", CONTROL);
    for script in ["setup", "writes", "reviews", "reveals", "reads"] {
        player.play(script).await;
    }
    // The following scripts delete and purge.
    add_files(&cluster, &evidence);
    for script in ["changes", "project", "identity", "cluster"] {
        player.play(script).await;
    }
    match support_bundle(&cluster, player.get("outsider")) {
        Ok(bundle) => drop(evidence.add(Place::SupportBundle, "cluster bundle", bundle)),
        Err(errors) => player.faults.push(errors),
    }
    stop(&cluster, &evidence, &backups).await;
    add_files(&cluster, &evidence);

    let Player { mut needles, mut faults, used, .. } = player;
    faults.extend(coverage::unused(&used));
    let controls = controls(&cluster);
    for (_, text) in &controls {
        needles.add_control(text);
    }
    let findings = evidence.search(&needles);
    for (place, text) in controls.into_iter().filter(|control| !findings.controls.contains(control)) {
        faults.push(format!("the search does not find the control {text} in {place:?}"));
    }
    faults.extend(findings.leaks.iter().take(SHOWN_MAX).cloned());
    assert!(faults.is_empty(), "{} leaks\n{}", findings.leaks.len(), faults.join("\n"));
}

fn options(receiver: &str) -> Options {
    let settings = [
        ("backup.dir", "../backups"),
        ("backup.increment_seconds", "1"),
        ("egress.allow", "127.0.0.1"),
        ("http.public_url", "https://guardian.example.com"),
        ("identity.bcrypt_cost", "10"),
        ("identity.database", "sqlite:../identity.db"),
        ("identity.registration", "invitation"),
        ("log.filter", "debug,h2=info,openraft=info,chunked_wal=info"),
    ];
    let env = vec![
        ("OTEL_EXPORTER_OTLP_ENDPOINT", format!("http://{receiver}")),
        ("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf".to_owned()),
        ("OTEL_BSP_SCHEDULE_DELAY", "200".to_owned()),
    ];
    let settings = settings.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    Options { settings, env, ..Options::default() }
}

/// What the search must find in each place. The two digests are those of the write to the project `plain` in
/// `setup.txt`: they show that the test computes digests as the product does.
fn controls(cluster: &TestCluster) -> Vec<(Place, String)> {
    let document = json!({ "note": CONTROL }).to_string();
    let put = format!(
        r#"holder 201 PUT /api/v1/projects/plain/environments/default/configs/a?overwrite=true {{"content":{document}}}"#
    );
    let request = needles::request_digest(&script::Step::parse(&put)).to_string();
    let document = Digest::of(&[document.as_bytes()]).to_string();
    let mut controls = vec![
        (Place::Response, CONTROL),
        (Place::Response, "guardian-revision"),
        (Place::Export, CONTROL),
        (Place::DownloadedBackup, CONTROL),
        (Place::ScheduledBackup, CONTROL),
        (Place::Database, &document),
        (Place::Database, "secret.reveal"),
        (Place::Webhook, "config.put"),
        (Place::Trace, "put_config"),
        (Place::SupportBundle, "guardian_raft_term"),
    ];
    for node in 0..cluster.size() {
        controls.extend([CONTROL, &document, &request].map(|text| (Place::Files(node), text)));
        controls
            .extend([(Place::Log(node), r#""level":"DEBUG""#), (Place::Metrics(node), "guardian_raft_term")]);
    }
    controls.into_iter().map(|(place, text)| (place, text.to_owned())).collect()
}

fn support_bundle(cluster: &TestCluster, token: &str) -> Result<Vec<u8>, String> {
    let file = cluster.home().join("bundle.json");
    let mut command = Command::new(guardian());
    command.args(["cluster", "bundle", "--server", cluster.node(0).url()]).arg(&file);
    command.env_clear().env("GUARDIAN_TOKEN", token).env("HOME", cluster.home());
    let output = command.output().expect("guardian can be run");
    let errors = String::from_utf8_lossy(&output.stderr);
    let bundle = std::fs::read(file).ok().filter(|_| !errors.contains("incomplete"));
    bundle.ok_or_else(|| format!("guardian cluster bundle: {errors}"))
}

/// Waits for the backups, scrapes the metrics, and stops the nodes cleanly, so that they flush their files and traces.
async fn stop(cluster: &TestCluster, evidence: &Evidence, backups: &Path) {
    let view = wait_applied(&cluster.client(cluster.leader().await), 0).await;
    let revision = view["revision"].as_u64().expect("a revision");
    until("the backups have all changes", EVENTUALLY, async || has_revision(backups, revision).then_some(()))
        .await;
    for node in 0..cluster.size() {
        cluster.wait_applied(node, revision).await;
        evidence.add(
            Place::Metrics(node),
            "/metrics",
            cluster.client(node).get("/metrics").send().await.is(200).body,
        );
    }
    (0..cluster.size()).for_each(|node| cluster.term(node));
    for node in 0..cluster.size() {
        assert!(cluster.exited(node, EVENTUALLY).await.success());
        evidence.add(Place::Log(node), "node.log", cluster.node(node).log_text().into_bytes());
    }
}

/// Adds every file of the cluster except the logs, which [`stop`] adds.
fn add_files(cluster: &TestCluster, evidence: &Evidence) {
    let mut paths = vec![cluster.home().to_owned()];
    while let Some(path) = paths.pop() {
        if let Ok(entries) = std::fs::read_dir(&path) {
            paths.extend(entries.flatten().map(|entry| entry.path()));
            continue;
        }
        let name = path.strip_prefix(cluster.home()).expect("it is below").display().to_string();
        let place = match (0..cluster.size()).find(|node| path.starts_with(cluster.node(*node).folder())) {
            // The reserved space of a node is large and has no content.
            Some(node) if path == cluster.node(node).log() || path.ends_with("reserve") => continue,
            Some(node) => Place::Files(node),
            None if name.contains("identity.db") => Place::Database,
            None if name.contains("backups/") => Place::ScheduledBackup,
            None => Place::OtherFiles,
        };
        match std::fs::read(&path) {
            Ok(bytes) => drop(evidence.add(place, &name, bytes)),
            // A running node replaces files.
            Err(error) => assert_eq!(error.kind(), std::io::ErrorKind::NotFound, "{name}"),
        }
    }
}
