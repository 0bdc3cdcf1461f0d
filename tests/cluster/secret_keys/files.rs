//! Root keys in files: added, rotated, wrong and lost.

use super::*;
use std::cell::{Cell, RefCell};
use testkit::Metrics;

fn copy_key(cluster: &TestCluster, from: usize, to: usize, number: u32) {
    std::fs::copy(key_file(cluster, from, number), key_file(cluster, to, number)).expect("copied");
}

/// Repeats a request that an election interrupted.
async fn settled(request: impl AsyncFn() -> Answer) -> Answer {
    until("there is a leader", EVENTUALLY, async || {
        Some(request().await).filter(|answer| !answer.is_interrupted())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rotation_under_load_loses_nothing() {
    let cluster = TestCluster::start().await;
    let first = with_secret(&cluster).await;
    let old = states(&cluster, &["ready"; 3]).await["current_root_key"].clone();
    let before = first.read("db").await;
    let written = RefCell::new(Vec::new());
    let stop = Cell::new(false);
    // Writes through one node, also into new projects, and reads at once through the next.
    let load = async |at: usize| {
        let mut project = first.through(cluster.client(at));
        for pin in (1..).take_while(|_| !stop.get()) {
            if pin % 8 == 0 {
                project = Project::create(cluster.client(at)).await;
            }
            let key = format!("k{at}-{pin}");
            let reader = project.through(cluster.client((at + 1) % 3));
            assert_eq!(settled(async || seal(&project, &key, pin).await).await.code(), "");
            assert_eq!(
                settled(async || reveal(&reader, &key).await).await.is(200).json()["content"]["pin"],
                pin
            );
            written.borrow_mut().push((project.clone(), key, pin));
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        }
    };
    let more_writes = async || {
        let wanted = written.borrow().len() + 40;
        until("the writers go on", EVENTUALLY, async || (written.borrow().len() >= wanted).then_some(()))
            .await;
    };
    let rotate = async |at| settled(async || post(&cluster, at, "rotate", json!({})).await).await;
    let operator = async {
        add_key(&cluster, &[0, 1], 2);
        refused(rotate(0).await, "the same current root key");
        more_writes().await;
        copy_key(&cluster, 0, 2, 2);
        let new = new_key_everywhere(&cluster, &old).await;
        let (one, other) = tokio::join!(rotate(1), rotate(2));
        assert!([one, other].map(|done| done.is(200).json()["rewrapped"].clone()) != [0, 0]);
        more_writes().await;
        stop.set(true);
        new
    };
    let (new, ..) = tokio::join!(operator, load(0), load(1), load(2));
    says(&run(&cluster, "cluster secret-key rotate").expect("complete"), new.as_str().expect("a name"));

    (0..3).for_each(|at| remove_key(&cluster, at, 1));
    restart(&cluster).await;
    states(&cluster, &["ready"; 3]).await;
    for (project, key, pin) in written.take() {
        has_pin(&cluster, &project, &key, pin).await;
    }
    assert_eq!(first.read("db").await, before, "no document is rewritten");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_running_cluster_gets_a_key_and_a_node_with_another_makes_no_seed() {
    let cluster = TestCluster::start().await;
    (0..3).for_each(|at| remove_key(&cluster, at, 1));
    states(&cluster, &["not_configured"; 3]).await;
    let project = Project::create(cluster.client(0)).await;
    seal(&project, "db", 7).await.refused(409, "secrets_not_configured");
    post(&cluster, 0, "rotate", json!({})).await.refused(409, "secrets_not_configured");

    add_key(&cluster, &[0, 1], 1);
    add_key(&cluster, &[2], 1);
    states(&cluster, &["ready"; 3]).await;
    says(&run(&cluster, "cluster secret-key status").expect("a status"), "different current keys");
    let odd = project.through(cluster.client(2));
    seal(&odd, "db", 7).await.refused(503, "secret_key_unavailable");
    seal(&project, "db", 7).await.is(201);
    let other = Project::create(cluster.client(2)).await;

    for case in ["wrong", "damaged", "missing"] {
        cluster.kill(2);
        match case {
            "damaged" => std::fs::write(key_file(&cluster, 2, 1), "swordfish").expect("written"),
            "missing" => remove_key(&cluster, 2, 1),
            _ => {}
        }
        cluster.restart(2).await;
        settled(async || reveal(&odd, "db").await).await.refused(503, "secret_key_unavailable");
        seal(&other, "db", 7).await.refused(503, "secret_key_unavailable");
        odd.create_config(case, &json!(1)).await;
        assert_eq!(odd.read("db").await["secrets"], json!(["/pin"]));
        states(&cluster, &["ready", "ready", "unavailable"]).await;
    }
    let metrics = Metrics::parse(odd.client.get("/metrics").send().await.is(200).text());
    assert!(metrics.sum("guardian_secret_seeds", &[r#"state="unavailable""#]) >= 1.0);
    assert!(metrics.sum("guardian_secret_reveals_total", &[r#"result="failed""#]) >= 1.0);
    let log = cluster.node(2).log_text();
    assert!(log.contains("root key for secrets not usable") && !log.contains("swordfish"));
    says(
        &run(&cluster, "cluster secret-key status").expect("a status"),
        &format!("n3: project {}", project.name),
    );
    refused(post(&cluster, 2, "discard", json!({ "project": project.name })).await, "n1 may still open");

    copy_key(&cluster, 0, 2, 1);
    states(&cluster, &["ready"; 3]).await;
    has_pin(&cluster, &project, "db", 7).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_running_node_saves_the_seeds_of_a_lost_key() {
    let cluster = TestCluster::start().await;
    let project = with_secret(&cluster).await;
    let old = states(&cluster, &["ready"; 3]).await["current_root_key"].clone();
    (0..3).for_each(|at| remove_key(&cluster, at, 1));
    run(&cluster, "root-key new cluster/n1/secrets cluster/n2/secrets cluster/n3/secrets").expect("a key");
    cluster.kill(1);
    cluster.kill(2);
    cluster.restart(1).await;
    let status = states(&cluster, &["at_risk", "unavailable"]).await;
    assert_eq!(
        (&status["seeds"][0]["state"], &status["unreported"]),
        (&json!("memory_only"), &json!(["n3"]))
    );
    new_key_everywhere(&cluster, &old).await;
    let discard = json!({ "project": project.name, "skip_unreported": true });
    refused(settled(async || post(&cluster, 0, "discard", discard.clone()).await).await, "is not lost");
    says(&run(&cluster, "cluster secret-key status").expect("a status"), "Restart no node");
    refused(post(&cluster, 1, "discard", discard).await, "n1 may still open");
    refused(post(&cluster, 0, "rotate", json!({})).await, "n3 are not known");
    says(&run(&cluster, "cluster secret-key rotate --skip-unreported").expect("rotated"), "Wrapped 1 seed ");
    restart(&cluster).await;
    has_pin(&cluster, &project, "db", 7).await;
}
