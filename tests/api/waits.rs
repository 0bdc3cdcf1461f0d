//! `?wait=`: long polls, which return when the config changes.

use crate::fixture::{everywhere, project};
use serde_json::json;
use std::time::{Duration, Instant};
use testkit::Answer;

/// Longer than the test client waits for a response, so only a change can end the wait in time.
const WAIT: &str = "60s";

#[tokio::test]
async fn a_waiting_read_on_any_node_returns_after_a_write_on_any_other() {
    let project = project().await;
    let mut version = project.create_config("a", &json!(0)).await.etag();
    for client in everywhere().await {
        for path in [project.config("a"), format!("{}/content", project.config("a"))] {
            let path = format!("{path}?wait={WAIT}");
            let known = format!("\"{version}\"");
            let waiting = client.get(&path).header("If-None-Match", &known).send();
            let change = async { project.write("a", &json!(version)).await.etag() };
            let (answer, written): (Answer, u64) = tokio::join!(waiting, change);
            assert_eq!(answer.is(200).etag(), written);
            version = written;
        }
    }
}

#[tokio::test]
async fn a_waiting_read_without_a_change_returns_304() {
    let project = project().await;
    project.create_config("a", &json!(0)).await;
    let began = Instant::now();
    let path = format!("{}?wait=1500ms", project.config("a"));
    let answer = project.client.get(&path).header("If-None-Match", "\"1\"").send().await.is(304);
    assert_eq!(answer.etag(), 1);
    assert!(began.elapsed() >= Duration::from_millis(1500));
}

#[tokio::test]
async fn a_waiting_read_returns_after_a_deletion_or_a_creation() {
    let project = project().await;
    project.create_config("a", &json!(0)).await;
    let path = format!("{}?wait={WAIT}", project.config("a"));
    let waiting = project.client.get(&path).header("If-None-Match", "\"1\"").send();
    let deleting = async { project.client.delete(&project.config("a")).if_any().send().await.is(204) };
    let (answer, _) = tokio::join!(waiting, deleting);
    answer.refused(404, "config_not_found");
    let waiting = project.client.get(&path).header("If-None-Match", "\"0\"").send();
    let creating = async { project.create_config("a", &json!(1)).await.etag() };
    let (answer, version) = tokio::join!(waiting, creating);
    assert_eq!(answer.is(200).etag(), version);
}

#[tokio::test]
async fn too_long_waits_are_refused() {
    let project = project().await;
    project.create_config("a", &json!(0)).await;
    let path = format!("{}?wait=61s", project.config("a"));
    let problem = project.client.get(&path).send().await.refused(400, "invalid_parameter");
    assert_eq!(problem["parameter"], "wait");
    assert!(problem["detail"].as_str().expect("a text").contains("at most 60s"), "{problem}");
}
