//! A write or a read must not allocate much more than it does today. If a bound fails, `scripts/bench writes` has the
//! counts of a cluster, and `heaptrack` finds who allocates.
#![cfg(target_os = "linux")]

use serde_json::{Value, json};
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixStream};
use std::path::Path;
use testkit::{Call, DevCluster, Project, TestClient};

const REQUESTS: u64 = 60;

/// The allocations and the allocated bytes of the node so far.
fn counts(node: &DevCluster) -> [u64; 2] {
    let name = format!("counting-guardian-{}", node.record()["nodes"][0]["pid"]);
    let address = SocketAddr::from_abstract_name(name).expect("a short name");
    let text = std::io::read_to_string(UnixStream::connect_addr(&address).expect("the node counts"));
    let numbers: Vec<u64> =
        text.expect("an answer").split(' ').map(|number| number.parse().expect("a number")).collect();
    numbers.try_into().expect("two numbers")
}

/// The counts of the cheapest of many requests. No background job has run during that one, however slow the machine is.
async fn cheapest(node: &DevCluster, request: impl Fn(u64) -> Call) -> [u64; 2] {
    let mut lowest = [u64::MAX; 2];
    for sequence in 1..=REQUESTS {
        let before = counts(node);
        request(sequence).send().await.is(200);
        let after = counts(node);
        lowest = [0, 1].map(|kind| lowest[kind].min(after[kind] - before[kind]));
    }
    lowest
}

fn document(sequence: u64) -> Value {
    let limit = |route| json!({"route": route, "burst": 200, "enabled": true});
    json!({"sequence": sequence, "limits": [limit("/orders"), limit("/carts"), limit("/users"), limit("/items")]})
}

#[tokio::test]
async fn writes_and_reads_stay_within_their_allocations() {
    let node = DevCluster::of_program(Path::new(env!("CARGO_BIN_EXE_counting-guardian")), 1, &[]).await;
    let project = Project::create(TestClient::new(node.url(0), Some(node.api_key()))).await;
    let schema = json!({"required": ["sequence"], "properties": {"limits": {"items": {"type": "object"}}}});
    project.create_schema("limits", &schema).await;
    project.create_bound("plain", "limits", &document(0)).await;
    for environment in [json!({"name": "below"}), json!({"name": "above", "base": "below"})] {
        project.client.post(&project.path("/environments")).json(&environment).send().await.is(201);
    }
    let bound = json!({"content": document(0), "schema": {"name": "limits"}});
    project
        .client
        .put(&project.path("/environments/below/configs/a"))
        .if_absent()
        .json(&bound)
        .send()
        .await
        .is(201);

    let client = project.key_with(&["config:document:read", "config:document:write"]).await.client;
    let write = |sequence| {
        client.put(&project.config("plain")).if_any().json(&json!({"content": document(sequence)}))
    };
    let keyed = |sequence: u64| write(sequence).header("Idempotency-Key", &sequence.to_string());
    let overriding = |sequence| {
        let body = json!({"content": {"sequence": sequence}, "mode": "merge"});
        client.put(&project.path("/environments/above/configs/a")).if_any().json(&body)
    };
    let read = |_| client.get(&(project.config("plain") + "/content?consistency=stale"));

    let measured = [
        ("a plain write", cheapest(&node, write).await, [228, 80_000]),
        ("a write with an Idempotency-Key", cheapest(&node, keyed).await, [244, 86_000]),
        ("a write above a base", cheapest(&node, overriding).await, [315, 118_000]),
        ("a stale read", cheapest(&node, read).await, [66, 22_000]),
    ];
    // A tenth more is allowed. Much less means that the figure here is outdated, or that nothing is counted.
    let is_near = |count: u64, today: u64| (today * 3 / 4..=today * 11 / 10).contains(&count);
    let are_near = measured
        .iter()
        .all(|(_, counts, today)| is_near(counts[0], today[0]) && is_near(counts[1], today[1]));
    assert!(are_near, "allocations and bytes, as measured and as expected: {measured:?}");
}
