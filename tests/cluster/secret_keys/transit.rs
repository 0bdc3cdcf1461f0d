//! A root key in the transit engine of a real Vault.

use super::vault::RealVault;
use super::*;
use reqwest::Method;
use std::fs;

/// Writes a new token into the file of the nodes, and returns it. Its policy is the documented one without `left_out`.
async fn new_token(cluster: &TestCluster, vault: &RealVault, left_out: &str) -> String {
    let page = fs::read_to_string(testkit::workspace().join("docs/credentials.md")).expect("the page");
    let rules: Vec<_> =
        page.lines().filter(|line| line.starts_with("path ") && !line.contains(left_out)).collect();
    let policy = rules.join("\n").replace("transit/", "team/keys/");
    vault.write(&format!("sys/policies/acl/{left_out}"), json!({ "policy": policy })).await;
    let made = vault.write("auth/token/create", json!({ "policies": [left_out] })).await;
    let token = made["auth"]["client_token"].as_str().expect("a token").to_owned();
    fs::write(cluster.home().join("token"), format!("{token}\n")).expect("written");
    token
}

/// Restarts the nodes with the engine in their settings.
async fn configure(cluster: &TestCluster, vault: &RealVault, prefer_files: bool) {
    let section = format!(
        "[secrets]\nprefer_files = {prefer_files}\n[secrets.transit]\nurl = '{}'\nmount = 'team/keys'\n\
         token_file = '../../token'\nca_file = '../../vault.pem'\n",
        vault.url
    );
    for at in 0..cluster.size() {
        let file = cluster.node(at).folder().join("guardian.toml");
        let text = fs::read_to_string(&file).expect("settings");
        fs::write(file, format!("{}{section}", text.split("[secrets]").next().expect("a start")))
            .expect("written");
    }
    restart(cluster).await;
}

async fn engine(cluster: &TestCluster) -> Option<RealVault> {
    let vault = RealVault::start(cluster.home()).await?;
    vault.write("sys/mounts/team/keys", json!({ "type": "transit" })).await;
    vault.write("team/keys/keys/guardian", json!({})).await;
    Some(vault)
}

fn rotate(cluster: &TestCluster, to: &str) {
    says(&run(cluster, "cluster secret-key rotate").expect("rotated"), &format!("Wrapped 1 seed with {to}"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn seeds_move_to_vault_are_rotated_there_and_are_read_while_it_is_down() {
    let cluster = TestCluster::start().await;
    let Some(mut vault) = engine(&cluster).await else { return };
    let project = with_secret(&cluster).await;
    new_token(&cluster, &vault, "decrypt").await;
    configure(&cluster, &vault, false).await;
    states(&cluster, &["at_risk"; 3]).await;
    refused(post(&cluster, 0, "rotate", json!({})).await, "decrypt, status 403");
    let token = new_token(&cluster, &vault, "nothing").await;
    states(&cluster, &["ready"; 3]).await;
    rotate(&cluster, "transit:guardian@v1");
    (0..3).for_each(|at| remove_key(&cluster, at, 1));
    run(&cluster, "cluster backup --to b.backup").expect("a backup");
    let verify = || run(&cluster, "backup verify b.backup --config cluster/n1/guardian.toml");
    says(&verify().expect("valid"), "need the root key transit:guardian@v1");

    vault.write("team/keys/keys/guardian/rotate", json!({})).await;
    rotate(&cluster, "transit:guardian@v2");
    vault.write("team/keys/keys/guardian/config", json!({ "min_decryption_version": 2 })).await;
    says(&verify().expect_err("a retired version"), "no longer has this version");

    vault.write("sys/seal", json!({})).await;
    restart(&cluster).await;
    reveal(&project, "db").await.refused(503, "secret_key_unavailable");
    project.create_config("plain", &json!(1)).await;
    states(&cluster, &["unavailable"; 3]).await;
    refused(post(&cluster, 0, "discard", json!({ "project": project.name })).await, "may not be lost");
    vault.unseal().await;
    states(&cluster, &["ready"; 3]).await;

    // No node has served this secret since its start.
    vault.stop();
    has_pin(&cluster, &project, "db", 7).await;
    seal(&project, "db", 8).await.is(200);
    has_pin(&cluster, &project, "db", 8).await;
    let first_secret = seal(&Project::create(cluster.client(0)).await, "db", 7).await;
    assert!(!first_secret.refused(503, "secret_key_unavailable")["detail"].to_string().contains("127.0.0.1"));
    let bundle = run(&cluster, "cluster bundle -").expect("a bundle");
    assert!(bundle.contains("team/keys") && !bundle.contains(&token));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_first_seed_needs_a_trusted_vault_survives_a_replaced_key_and_returns_to_a_file() {
    let cluster = one_node().await;
    let Some(mut vault) = engine(&cluster).await else { return };
    new_token(&cluster, &vault, "nothing").await;
    let ca_file = cluster.home().join("vault.pem");
    let trusted = fs::read(&ca_file).expect("a certificate");
    fs::copy(cluster.node(0).folder().join("tls/ca.pem"), &ca_file).expect("another CA");
    configure(&cluster, &vault, false).await;
    says(&states(&cluster, &["at_risk"]).await.to_string(), "not from a CA that the node trusts");
    let project = Project::create(cluster.client(0)).await;
    seal(&project, "db", 7).await.refused(503, "secret_key_unavailable");
    fs::write(ca_file, trusted).expect("written");
    states(&cluster, &["ready"]).await;
    seal(&project, "db", 7).await.is(201);
    assert_eq!(states(&cluster, &["ready"]).await["seeds"][0]["root_key"], "transit:guardian@v1");

    // Vault loses the key, and gets a new one with the same name and version.
    vault.write("team/keys/keys/guardian/config", json!({ "deletion_allowed": true })).await;
    vault.call(Method::DELETE, "team/keys/keys/guardian", json!({})).await;
    vault.write("team/keys/keys/guardian", json!({})).await;
    rotate(&cluster, "transit:guardian@v1");

    configure(&cluster, &vault, true).await;
    rotate(&cluster, "file:");
    vault.stop();
    restart(&cluster).await;
    has_pin(&cluster, &project, "db", 7).await;
}
