//! When an instance reports. A small server records the reports; `tests/cli` has instances of real nodes.

use axum::Router;
use axum::http::{Method, StatusCode, Uri};
use guardian_client::{Client, InstanceOptions, InstanceReporter, InstanceStatus, Selection};
use serde_json::{Value, json};
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::time::{advance, pause, resume, timeout};

/// The requests as `METHOD REVISION`, or the notices.
type RecordedLines = watch::Sender<Vec<String>>;

/// A reporter whose server refuses the revisions below 3. Also returns the requests and the notices.
async fn reporter() -> (InstanceReporter, RecordedLines, RecordedLines) {
    let requests = RecordedLines::default();
    let notices = RecordedLines::default();
    let received = requests.clone();
    let collected = notices.clone();
    let answer = async move |method: Method, body: String| {
        let revision = serde_json::from_str::<Value>(&body).unwrap_or_default()["applied_revision"].clone();
        received.send_modify(|lines| lines.push(format!("{method} {revision}")));
        if revision.as_u64().is_none_or(|revision| revision >= 3) {
            return (StatusCode::NO_CONTENT, String::new());
        }
        let problem = json!({"type": "t", "title": "t", "status": 403, "detail": "d", "instance": "i", "code": "forbidden"});
        (StatusCode::FORBIDDEN, problem.to_string())
    };
    let options = InstanceOptions::new("web-1")
        .on_notice(move |text| collected.send_modify(|lines| lines.push(text.to_owned())));
    (reporter_at(Router::new().fallback(answer), &options).await, requests, notices)
}

async fn reporter_at(server: Router, options: &InstanceOptions) -> InstanceReporter {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    tokio::spawn(axum::serve(listener, server).into_future());
    let environment = Client::builder().endpoints([url]).build().expect("a client").environment("p", "e");
    InstanceReporter::start(options, &Selection::all(), move || environment.clone()).expect("a valid id")
}

async fn has(lines: &RecordedLines, count: usize) -> Vec<String> {
    let mut lines = lines.subscribe();
    let found = timeout(Duration::from_secs(10), lines.wait_for(|lines| lines.len() >= count)).await;
    found.expect("in time").expect("a sender").clone()
}

fn at(revision: u64) -> InstanceStatus {
    InstanceStatus { revision, ..InstanceStatus::default() }
}

#[tokio::test]
async fn a_report_is_repeated_within_15_seconds_and_the_last_one_precedes_the_goodbye() {
    let (reporter, requests, _) = reporter().await;
    reporter.report(at(3));
    has(&requests, 1).await;
    reporter.flush().await;
    reporter.advance(4);
    reporter.report(at(4));
    pause();
    advance(Duration::from_millis(15_001)).await;
    resume();
    assert_eq!(has(&requests, 2).await, ["PUT 3", "PUT 4"]);
    reporter.report(at(5));
    reporter.goodbye().await;
    assert_eq!(has(&requests, 4).await, ["PUT 3", "PUT 4", "PUT 5", "DELETE null"]);
}

#[tokio::test]
async fn a_refusal_is_mentioned_once() {
    let (reporter, requests, notices) = reporter().await;
    for (count, revision) in (1..).zip(1..=3) {
        reporter.report(at(revision));
        has(&requests, count).await;
    }
    let instance = "the instance web-1 of the environment e";
    let refusal = format!("{instance} cannot report, but goes on reading: d");
    assert_eq!(has(&notices, 2).await, [refusal, format!("{instance} reports again")]);
}

#[tokio::test]
async fn the_first_report_is_complete_and_the_goodbye_names_its_process() {
    let requests = RecordedLines::default();
    let received = requests.clone();
    let answer = async move |uri: Uri, body: String| {
        let body = serde_json::from_str::<Value>(&body).unwrap_or_default();
        let line = format!("{} {}", body["pending"], body["measures"].is_object());
        received.send_modify(|lines| lines.push(uri.query().map_or(line, |query| query[..7].to_owned())));
        StatusCode::NO_CONTENT
    };
    let reporter = reporter_at(Router::new().fallback(answer), &InstanceOptions::new("web-1")).await;
    reporter.condition(|condition| condition.take(&[7].into()));
    reporter.report(at(1));
    has(&requests, 1).await;
    reporter.goodbye().await;
    assert_eq!(has(&requests, 2).await, ["[7] true", "boot_id"]);
}
