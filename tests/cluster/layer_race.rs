//! Concurrent imports and changes to layers, bases and the schema through all nodes: no effective document may break
//! the schema, and every read must return the document made from the layers of its revision.
//!
//! `GUARDIAN_LAYER_SEED` repeats the requests of a run.

use proof::{CallError, Caller, LayerClient, LayerResults, Request, Response, Step};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::json;
use testkit::{EVENTUALLY, Options, TestClient, TestCluster, print};
use tokio::task::JoinSet;

/// Number of clients. `OPERATIONS` is the number of operations per client.
const CLIENTS: u64 = 6;
const OPERATIONS: usize = 120;

/// A client of one node. It checks every response against `openapi.yaml`.
#[derive(Clone, Debug)]
struct CheckedNode(TestClient);

impl Caller for CheckedNode {
    fn name(&self) -> &str {
        self.0.url()
    }

    async fn call(&self, request: Request) -> Result<Response, CallError> {
        let method = request.method.parse().expect("a method");
        let mut call = self.0.call(method, &request.path);
        for (name, value) in &request.headers {
            call = call.header(name, value);
        }
        if let Some(body) = &request.body {
            call = call.json(body);
        }
        let answer = call.try_send().await.map_err(|lost| CallError::Unknown(lost.message))?;
        assert!(answer.status < 500, "{}: {}", answer.request, answer.text());

        let headers = answer.headers.iter().map(|(name, value)| {
            (name.as_str().to_owned(), String::from_utf8_lossy(value.as_bytes()).into_owned())
        });
        let body = serde_json::from_slice(&answer.body).unwrap_or_default();
        Ok(Response { status: answer.status, headers: headers.collect(), body })
    }
}

/// Imports layers of two environments that inherit their binding. Whether the imported layers are valid depends on the
/// other layers, the bases and the schema. Returns the number of accepted imports.
async fn import_layers(nodes: &[CheckedNode], mut random: StdRng) -> usize {
    let path = proof::layer_scene().path("/import");
    let mut accepted = 0;
    for (serial, node) in nodes.iter().cycle().take(OPERATIONS).enumerate() {
        let key = if random.random_bool(0.5) { "k0" } else { "k1" };
        let [first, second] = ["staging", "moving"].map(|environment| {
            let mut content = json!({ "imported": serial });
            for (member, probability) in [("on", 0.5), ("extra", 0.1)] {
                if random.random_bool(probability) {
                    content[member] = serial.into();
                }
            }
            json!({"config": {
                "environment": environment, "key": key, "mode": "merge", "inherit_schema": true, "content": content,
            }})
        });
        let header = json!({"export": {"format": 1, "project": "layers"}});
        let file = format!("{header}\n{first}\n{second}\n");
        let answer = node.0.post(&path).text("application/x-ndjson", file).send().await;
        assert!(answer.status < 500, "{}", answer.text());
        accepted += usize::from(answer.status == 200);
    }
    accepted
}

fn seed() -> u64 {
    let set = std::env::var("GUARDIAN_LAYER_SEED");
    set.map_or(1, |text| text.parse().expect("GUARDIAN_LAYER_SEED is a number"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_layers_leave_no_invalid_document() {
    // A write is checked again whenever another one overtakes it, which can take long on a busy machine.
    let cluster = TestCluster::with(Options::default().patient()).await;
    let seed = seed();
    print(format_args!("layer race: GUARDIAN_LAYER_SEED={seed}"));
    let nodes: Vec<CheckedNode> =
        cluster.clients().into_iter().map(|client| CheckedNode(client.timeout(EVENTUALLY))).collect();
    proof::prepare_layers(&nodes[0]).await.expect("the tree is created");
    let mut clients = JoinSet::new();
    for number in 0..CLIENTS {
        let random = StdRng::seed_from_u64(seed * CLIENTS + number);
        let mut client = LayerClient::new(number, nodes.clone(), random);
        clients.spawn(async move {
            for _ in 0..OPERATIONS {
                assert_eq!(client.step().await, Step::Served);
            }
            client.finish()
        });
    }
    let imports = import_layers(&nodes, StdRng::seed_from_u64(!seed)).await;
    print(format_args!("layer race: {imports} of {OPERATIONS} imports were accepted"));
    assert!(imports > 0, "no import was accepted");
    let mut reads = Vec::new();
    let mut moved = Vec::new();
    let mut faults = Vec::new();
    for LayerResults { reads: more, bases, faults: odd } in clients.join_all().await {
        reads.extend(more);
        moved.extend(bases);
        faults.extend(odd);
    }
    assert!(faults.is_empty(), "{faults:#?}");
    assert!(!reads.is_empty() && !moved.is_empty(), "{} reads, {} moves", reads.len(), moved.len());
    let mut history = proof::layer_history(&nodes[0], u64::MAX).await.expect("the layers are readable");
    history.acknowledge(moved);
    let found = proof::check_layers(&history, &reads);
    assert!(found.is_empty(), "seed {seed}: {found:#?}");
}
