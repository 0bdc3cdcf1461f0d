//! The Rust client against a real cluster: the example of its documentation, fail-over, idempotent retries.

use crate::dev_cluster::cluster;
use crate::shell::Shell;
use guardian_client::api::ConfigBody;
use guardian_client::{CallPrecondition, Client, Error, Method, Selection};
use serde_json::{Value, json};
use testkit::free_ports;

#[path = "../../crates/client/examples/tour.rs"]
#[expect(dead_code, reason = "its main function is not used here")]
mod tour;

/// An environment of a new project. One of the endpoints is unreachable.
async fn environment() -> guardian_client::EnvironmentClient {
    let dead = format!("http://127.0.0.1:{}", free_ports(1)[0]);
    let client = Client::builder().endpoints([&dead, cluster().await.url(0)]);
    let client = client.api_key(cluster().await.api_key()).build().expect("a client");
    let shell = Shell::new().await;
    client.environment(shell.variable("GUARDIAN_PROJECT"), "default")
}

#[tokio::test]
async fn the_example_of_the_documentation_works() {
    tour::tour(cluster().await.url(0), cluster().await.api_key()).await.expect("the example");
}

#[tokio::test]
async fn the_client_switches_from_an_unreachable_node_to_the_next() {
    // Each client starts with a random node.
    for _ in 0..8 {
        let read = environment().await.get::<Value>("nothing").await;
        assert_eq!(read.expect_err("the config does not exist").problem().expect("a refusal").status, 404);
    }
}

#[tokio::test]
async fn a_repeated_change_takes_effect_once() {
    let environment = environment().await;
    let put = || {
        let call = environment.call(Method::PUT, &["configs", "web"]).precondition(CallPrecondition::Absent);
        call.idempotency_key("the-same").body(&json!({"content": 1})).json::<ConfigBody>()
    };
    assert_eq!(put().await.expect("the first").meta.version, 1);
    assert_eq!(put().await.expect("the same response").meta.version, 1);
}

#[tokio::test]
async fn a_snapshot_follows_changes_and_deletions() {
    let environment = environment().await;
    environment.put("a", &1, CallPrecondition::Absent).await.expect("a config");
    let mut snapshot = environment.snapshot(Selection::all()).await.expect("a snapshot");
    let first = snapshot.view();
    assert_eq!(first.get::<u8>("a").expect("a number"), Some(1));
    let written =
        environment.put("a", &2, CallPrecondition::Version(1)).await.expect("a change").meta.revision;
    while snapshot.view().revision() < written {
        snapshot.changed().await;
    }
    assert_eq!(snapshot.view().get::<u8>("a").expect("a number"), Some(2));
    assert_eq!(first.get::<u8>("a").expect("a number"), Some(1), "an earlier view stays unchanged");
    let error = snapshot.view().get::<String>("a").expect_err("the document is a number");
    assert!(matches!(error, Error::Document { .. }), "{error}");
}
