//! The dashboard shows data: a real Prometheus scrapes the nodes, and each query of the dashboard has a result.

use crate::fixture::{cluster, project};
use serde_json::{Value, json};
use std::fs;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use testkit::{free_ports, skip_without, within, workspace};

const DASHBOARD: &str = "deploy/grafana/guardian.json";
/// Longer than the startup time of Prometheus plus the range of the queries.
const SHOWN_WITHIN: Duration = Duration::from_mins(1);

/// A running Prometheus.
struct Prometheus(Child);

impl Drop for Prometheus {
    fn drop(&mut self) {
        // The process may have exited.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The queries of all panels and of the runbooks, with Grafana's variables filled in to select all nodes.
fn queries() -> Vec<String> {
    let text = fs::read_to_string(workspace().join(DASHBOARD)).expect("the dashboard exists");
    let dashboard: Value = serde_json::from_str(&text).expect("JSON");
    let panels = dashboard["panels"].as_array().expect("panels").iter();
    let targets = panels.flat_map(|panel| panel["targets"].as_array().into_iter().flatten());
    let queries = targets.map(|target| target["expr"].as_str().expect("a query"));
    let filled = |query: &str| {
        query.replace("$job", "guardian").replace("$instance", ".*").replace("$__rate_interval", "10s")
    };
    let runbooks = fs::read_to_string(workspace().join("docs/alerts.md")).expect("the page exists");
    let code = runbooks.split('`').skip(1).step_by(2);
    queries.chain(code.filter(|code| code.contains("guardian_") && code.contains(' '))).map(filled).collect()
}

async fn has_data(client: &reqwest::Client, url: &str, query: &str) -> bool {
    let asked = client.get(format!("{url}/api/v1/query")).query(&[("query", query)]).send().await;
    // The request fails while Prometheus is still starting.
    let Ok(answer) = asked else { return false };
    let Ok(answer) = answer.json::<Value>().await else { return false };
    answer["data"]["result"].as_array().is_some_and(|rows| !rows.is_empty())
}

#[tokio::test]
async fn every_query_of_the_dashboard_has_a_result() {
    let folder = tempfile::tempdir().expect("a folder");
    let address = format!("127.0.0.1:{}", free_ports(1)[0]);
    let nodes = cluster().await.clients();
    let targets: Vec<&str> = nodes.iter().map(|node| node.url().trim_start_matches("http://")).collect();
    // JSON is valid YAML.
    let settings = json!({
        "global": { "scrape_interval": "1s" },
        "scrape_configs": [{ "job_name": "guardian", "static_configs": [{ "targets": targets }] }],
    });
    let file = folder.path().join("prometheus.yml");
    fs::write(&file, settings.to_string()).expect("written");
    let started = Command::new("prometheus")
        .arg(format!("--config.file={}", file.display()))
        .arg(format!("--storage.tsdb.path={}", folder.path().join("data").display()))
        .arg(format!("--web.listen-address={address}"))
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn();
    let Ok(child) = started else {
        skip_without("the queries of the dashboard", "prometheus");
        return;
    };
    let _prometheus = Prometheus(child);
    let project = project().await;
    let client = reqwest::Client::new();
    let url = format!("http://{address}");
    let queries = queries();
    let mut empty = String::new();
    assert!(queries.len() > 40, "{} queries", queries.len());
    let shown = within(SHOWN_WITHIN, async || {
        // Make a read that is refused, so that the dashboard has data for reads and refusals.
        project.client.get(&project.config("none")).send().await.is(404);
        for query in &queries {
            if !has_data(&client, &url, query).await {
                empty.clone_from(query);
                return None;
            }
        }
        Some(())
    });
    assert!(shown.await.is_some(), "no data: {empty}");
}
