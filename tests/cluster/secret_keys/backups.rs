//! Backups with secret values: with their root key, without it, and after its loss.

use super::*;

/// A cluster with the file `b.backup`. Its secret satisfies a schema that the ciphertext would break, and is inherited.
async fn backed_up() -> (TestCluster, Project) {
    let cluster = one_node().await;
    let project = Project::create(cluster.client(0)).await;
    let above = json!({ "name": "above", "base": "default" });
    project.client.post(&project.path("/environments")).json(&above).send().await.is(201);
    project.create_schema("db", &json!({ "properties": { "pin": { "type": "integer" } } })).await;
    project.create_bound("db", "db", &json!({})).await;
    project.create_bound("plain", "db", &json!({ "pin": 1 })).await;
    seal(&project, "db", 7).await.is(200);
    run(&cluster, "cluster backup --to b.backup").expect("a backup");
    (cluster, project)
}

/// A new cluster from `b.backup`.
async fn restored(old: &TestCluster, arguments: &[&str], settings: Vec<(String, String)>) -> TestCluster {
    let mut restore = vec![format!("--from={}", old.home().join("b.backup").display())];
    restore.extend(arguments.iter().map(ToString::to_string));
    restore.extend(settings.iter().map(|(key, value)| format!("--set={key}={value}")));
    TestCluster::with(Options { nodes: 1, restore, settings, ..Options::default() }).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_names_its_key_and_needs_it_after_a_rotation() {
    let (old, project) = backed_up().await;
    let listed = run(&old, "root-key list cluster/n1/secrets").expect("a key");
    let name = listed.split(' ').next().expect("a name");
    let verified = run(&old, "backup verify b.backup").expect("valid");
    says(&verified, &format!("need the root key {name} (projects: {})", project.name));
    says(&verified, "stay sealed: 2");
    let verified = run(&old, "backup verify b.backup --root-keys cluster/n1/secrets").expect("valid");
    assert!(!verified.contains("warning"), "{verified}");
    says(&verified, "are the right ones");
    for (folder, fault) in [("nowhere", "does not exist"), ("b.backup", "is not a folder")] {
        says(
            &run(&old, &format!("backup verify b.backup --root-keys {folder}")).expect_err("no keys"),
            fault,
        );
    }

    let init = |out: &str| {
        let member = "--member a=127.0.0.1:9080=http://127.0.0.1:8080";
        run(&old, &format!("init --out {out} {member} --secrets cluster/n1/secrets")).expect("files");
    };
    init("before");
    add_key(&old, &[0], 2);
    run(&old, "cluster secret-key rotate").expect("rotated");
    remove_key(&old, 0, 1);
    init("after");
    for command in ["backup verify", "restore --from", "restore --delete-invalid --from"] {
        let failed = run(&old, &format!("{command} b.backup --config after/a/guardian.toml"));
        says(&failed.expect_err("no key"), &format!("the root key {name} is missing"));
    }
    let keys = old.home().join("before/a/secrets").display().to_string();
    let new = restored(&old, &["--delete-invalid"], vec![("secrets.key_dir".to_owned(), keys)]).await;
    has_pin(&new, &project, "db", 7).await;

    remove_key(&old, 0, 2);
    init("keyless");
    says(&run(&old, "root-key list keyless/a/secrets").expect("init adds a key"), "secrets/root-");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_the_loss_of_the_key_everything_else_is_restored_and_secrets_are_set_again() {
    let (old, project) = backed_up().await;
    let sealed = project.read("db").await["content"].clone();
    let new = restored(&old, &["--without-root-key", "--delete-invalid"], Vec::new()).await;
    let project = project.through(new.client(0));
    assert_eq!(project.read("db").await["content"], sealed);
    has_pin(&new, &project, "plain", 1).await;
    reveal(&project, "db").await.refused(503, "secret_key_unavailable");
    seal(&project, "db", 8).await.refused(503, "secret_key_unavailable");
    says(&run(&new, "cluster secret-key rotate").expect_err("a lost seed"), &project.name);

    let discard = format!("cluster secret-key discard {}", project.name);
    says(&run(&new, &discard).expect_err("no confirmation"), "--yes");
    run(&new, &format!("{discard} --yes")).expect("discarded");
    says(&run(&new, &format!("{discard} --yes")).expect_err("the new seed"), "is not lost");
    reveal(&project, "db").await.refused(409, "secret_lost");
    run(&new, "cluster backup --to b.backup").expect("a backup");
    says(
        &run(&new, "backup verify b.backup --root-keys cluster/n1/secrets").expect("valid"),
        "stay sealed: 2",
    );

    seal(&project, "db", 8).await.is(200);
    restart(&new).await;
    has_pin(&new, &project, "db", 8).await;
    states(&new, &["ready"]).await;
}
