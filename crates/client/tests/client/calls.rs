//! Calls are retried only when this is safe. A small server returns the responses of a test in order and records the
//! requests. `tests/cli` makes calls to real nodes.

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::response::Response;
use guardian_client::api::Code;
use guardian_client::{
    CallPrecondition, Client, Credential, Error, Method, Selection, SessionFile, WatchUpdate,
};
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;

/// A response: status, `Retry-After`, body.
type ScriptedResponse = (u16, Option<u64>, String);

/// The remaining responses, and the received requests.
#[derive(Debug, Default)]
struct Node {
    answers: VecDeque<ScriptedResponse>,
    requests: Vec<RecordedRequest>,
    /// The cluster ids in the responses; an empty id stands for a response without one.
    clusters: VecDeque<&'static str>,
}

#[derive(Clone, Debug, Default, PartialEq)]
struct RecordedRequest {
    idempotency_key: Option<String>,
    last_event_id: Option<String>,
    request_id: Option<String>,
}

type Nodes = Arc<Mutex<Node>>;

/// The status of a response that never comes.
const SILENCE: u16 = 599;

async fn answer(State(node): State<Nodes>, request: Request) -> Response {
    let response = scripted(&node, &request);
    if response.status() == SILENCE {
        std::future::pending::<()>().await;
    }
    response
}

fn scripted(node: &Nodes, request: &Request) -> Response {
    let header =
        |name: &str| request.headers().get(name).map(|value| value.to_str().expect("text").to_owned());
    let mut node = node.lock();
    node.requests.push(RecordedRequest {
        idempotency_key: header("Idempotency-Key"),
        last_event_id: header("Last-Event-ID"),
        request_id: header("X-Request-ID"),
    });
    let (status, retry_after, body) = node.answers.pop_front().expect("no further request");
    let mut response = Response::builder().status(status);
    if let Some(seconds) = retry_after {
        response = response.header("Retry-After", seconds);
    }
    if let Some(advice) =
        ["later", "next-node", "never"].iter().find(|word| body.contains(&format!("new_{word}")))
    {
        response = response.header("Guardian-Retry", *advice);
    }
    if status == 307 {
        response = response.header("Location", &body);
    }
    if let Some(cluster) = node.clusters.pop_front() {
        response = response.header("Guardian-Cluster-Id", cluster);
    }
    response.body(Body::from(body)).expect("an answer")
}

/// A client of a node that returns these responses.
async fn client(answers: impl IntoIterator<Item = ScriptedResponse>) -> (Client, Nodes) {
    client_with(Credential::None, answers).await
}

async fn client_with(
    credential: Credential,
    answers: impl IntoIterator<Item = ScriptedResponse>,
) -> (Client, Nodes) {
    let (url, node) = serve(answers).await;
    let client = Client::builder()
        .endpoints([url])
        .credential(credential)
        .timeout(Duration::from_secs(3))
        .build()
        .expect("a client");
    (client, node)
}

/// Starts a node that returns these responses. Also returns its URL.
async fn serve(answers: impl IntoIterator<Item = ScriptedResponse>) -> (String, Nodes) {
    let node = Arc::new(Mutex::new(Node { answers: answers.into_iter().collect(), ..Node::default() }));
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    let app = Router::new().fallback(answer).with_state(node.clone());
    tokio::spawn(async move { axum::serve(listener, app).await });
    (url, node)
}

fn refusal(code: Code) -> ScriptedResponse {
    let text = code.as_str();
    let status = code.status();
    let problem = json!({ "type": format!("/problems/{text}"), "title": code.title(), "status": status,
        "detail": "because", "instance": "r", "code": text });
    (status, None, problem.to_string())
}

fn done() -> ScriptedResponse {
    (200, None, "{}".to_owned())
}

/// The operation that a test calls.
#[derive(Clone, Copy, Debug)]
enum Operation {
    Read,
    /// A change that accepts an idempotency key.
    Config,
    /// A change that does not accept an idempotency key.
    User,
}

/// Makes a call, and checks its result and the number of requests.
async fn check(
    operation: Operation,
    answers: impl IntoIterator<Item = ScriptedResponse>,
    expected: Result<(), fn(&Error) -> bool>,
    requests: usize,
) {
    let (client, node) = client(answers).await;
    let call = match operation {
        Operation::Read => client.call(Method::GET, &["projects"]),
        Operation::Config => client.call(Method::POST, &["projects"]).body(&json!({})),
        Operation::User => client.call(Method::POST, &["users"]).body(&json!({})),
    };
    match (call.json::<Value>().await, expected) {
        (Ok(_), Ok(())) => {}
        (Err(error), Err(fits)) => assert!(fits(&error), "{operation:?}: {error:?}"),
        (result, _) => panic!("{operation:?}: {result:?}"),
    }
    let seen = node.lock().requests.clone();
    assert_eq!(seen.len(), requests, "{operation:?}");
    assert!(seen.iter().all(|request| *request == seen[0]), "each attempt is the same request: {seen:?}");
    assert_eq!(seen[0].idempotency_key.is_some(), matches!(operation, Operation::Config));
}

#[tokio::test]
async fn a_request_that_changed_nothing_is_repeated() {
    for operation in [Operation::Read, Operation::Config, Operation::User] {
        check(operation, [refusal(Code::NoLeader), refusal(Code::Overloaded), done()], Ok(()), 3).await;
    }
}

#[tokio::test]
async fn a_read_moves_on_from_a_node_without_the_secret_key() {
    check(Operation::Read, [refusal(Code::SecretKeyUnavailable), done()], Ok(()), 2).await;
}

#[tokio::test]
async fn a_watch_fails_if_no_node_has_the_secret_key() {
    let (status, _, body) = refusal(Code::SecretKeyUnavailable);
    let answers = [(200, None, String::new()), refusal(Code::RevealRequired), (status, Some(60), body)];
    let (client, _) = client(answers).await;
    let mut watch = client.environment("p", "e").watch(Selection::all()).await.expect("a watch");
    let next = tokio::time::timeout(Duration::from_mins(1), futures_util::StreamExt::next(&mut watch)).await;
    let error = next.expect("it ends").expect("an item").expect_err("a refusal");
    assert_eq!(error.code(), Some(Code::SecretKeyUnavailable));
}

#[tokio::test]
async fn a_watch_moves_on_from_a_node_with_too_many_watchers() {
    let (status, _, body) = refusal(Code::QuotaExceeded);
    let of = |limit: &str| (status, None, body.replacen('{', &format!("{{\"limit\":\"{limit}\","), 1));
    check(Operation::Read, [of("watchers"), done()], Ok(()), 2).await;
    let quota: fn(&Error) -> bool = |error| error.code() == Some(Code::QuotaExceeded);
    check(Operation::Read, [of("documents")], Err(quota), 1).await;
}

#[tokio::test]
async fn a_change_with_an_unknown_outcome_is_repeated_with_its_idempotency_key() {
    check(Operation::Config, [refusal(Code::OutcomeUnknown), done()], Ok(()), 2).await;
    check(Operation::Config, [(502, None, "<h1>Bad gateway</h1>".to_owned()), done()], Ok(()), 2).await;
    let unknown: fn(&Error) -> bool = |error| matches!(error, Error::OutcomeUnknown { .. });
    check(Operation::User, [refusal(Code::OutcomeUnknown)], Err(unknown), 1).await;
    check(Operation::User, [(502, None, String::new())], Err(unknown), 1).await;
}

#[tokio::test]
async fn a_retry_that_is_turned_away_leaves_the_outcome_unknown() {
    let unknown: fn(&Error) -> bool = |error| matches!(error, Error::OutcomeUnknown { .. });
    for second in [refusal(Code::Unauthenticated), (403, None, "<h1>Forbidden</h1>".to_owned())] {
        check(Operation::Config, [(504, None, String::new()), second], Err(unknown), 2).await;
    }

    let refused: fn(&Error) -> bool = |error| error.code().is_some();
    check(Operation::Config, [(504, None, String::new()), refusal(Code::VersionConflict)], Err(refused), 2)
        .await;
    check(Operation::Config, [refusal(Code::NoLeader), refusal(Code::Unauthenticated)], Err(refused), 2)
        .await;
}

#[tokio::test]
async fn a_refused_request_is_not_repeated() {
    for code in [Code::VersionConflict, Code::ValidationFailed, Code::Forbidden, Code::DiskFull] {
        let (client, node) = client([refusal(code)]).await;
        let put = client.environment("p", "e").put("k", &1, CallPrecondition::Any).await;
        assert_eq!(put.expect_err("it is refused").code(), Some(code));
        assert_eq!(node.lock().requests.len(), 1);
    }
    check(Operation::Read, [refusal(Code::Internal)], Err(|error| error.code() == Some(Code::Internal)), 1)
        .await;
}

#[tokio::test]
async fn a_redirection_is_not_followed() {
    // Following the redirect would send the credential to another server.
    let other: fn(&Error) -> bool = |error| {
        matches!(error, Error::InvalidAnswer { status: 307, .. })
            && error.to_string().ends_with("use http://127.0.0.1:1 instead")
    };
    check(Operation::Read, [(307, None, "http://127.0.0.1:1/projects".to_owned())], Err(other), 1).await;
}

#[tokio::test]
async fn a_retry_waits_for_the_time_that_the_server_requests() {
    let (status, _, body) = refusal(Code::RateLimited);
    let began = tokio::time::Instant::now();
    check(Operation::Read, [(status, Some(1), body), done()], Ok(()), 2).await;
    assert!(began.elapsed() >= Duration::from_secs(1));
}

#[tokio::test]
async fn a_call_ends_at_its_timeout() {
    let (error, _) = timed_out(Method::GET).await;
    assert_eq!(error.code(), Some(Code::NoLeader), "the last attempt hides the refusal: {error:?}");
    let (error, requests) = timed_out(Method::POST).await;
    assert!(matches!(error, Error::OutcomeUnknown { .. }), "{error:?} after {requests} requests");
}

/// The error of a call whose first attempt is refused and whose second attempt gets no response, and the number of its
/// requests. The timeout grows until this machine gets that far.
async fn timed_out(method: Method) -> (Error, usize) {
    for ms in [300, 1200, 5000, 20_000] {
        let (client, node) = client([refusal(Code::NoLeader), (SILENCE, None, String::new())]).await;
        let call = client.call(method.clone(), &["projects"]).timeout(Duration::from_millis(ms));
        let error = call.send().await.expect_err("there is no response");
        let requests = node.lock().requests.len();
        if requests > 1 {
            return (error, requests);
        }
    }
    panic!("the call was never repeated");
}

#[tokio::test]
async fn an_urgent_change_passes_a_frozen_node_and_later_clients_avoid_it() {
    // Like a stopped process, it lets clients connect and reads nothing.
    let frozen = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    // Whichever node comes first, a refusal sends each call on to the frozen one.
    let (live, node) = serve([refusal(Code::NoLeader), done(), refusal(Code::NoLeader), done()]).await;
    let urls = [format!("http://{}", frozen.local_addr().expect("an address")), live];
    let forever = Duration::from_hours(1);
    let builder = || Client::builder().endpoints(&urls).timeout(forever).attempt_timeout(forever);
    let first = builder().urgent().build().expect("a client");
    let later = builder().failing_over_with(&first).build().expect("a client");

    for client in [first, later] {
        let change = client.call(Method::POST, &["projects"]).body(&json!({})).send();
        let answer = tokio::time::timeout(Duration::from_mins(1), change).await;
        answer.expect("it does not wait for the frozen node").expect("the change is made");
    }
    let seen = node.lock().requests.clone();
    assert!(seen[0].idempotency_key.is_some() && seen[0] == seen[1], "{seen:?}");
}

/// The text of a `put` of the config `k`.
fn put(version: u64, revision: u64) -> String {
    format!(
        "event: put\ndata: {{\"project\":\"p\",\"environment\":\"e\",\"key\":\"k\",\"version\":{version},\
         \"revision\":{revision},\"schema\":null,\"message\":\"\",\"created_at\":\"\",\
         \"updated_at\":\"\",\"updated_by\":\"\",\"content\":{version}}}\n"
    )
}

/// The text of a snapshot with the config `k`.
fn snapshot(version: u64, revision: u64) -> String {
    let put = put(version, revision);
    format!(
        "event: reset\ndata: {{\"revision\":5}}\n\n{put}\nevent: synced\ndata: {{\"revision\":5}}\nid: 5\n\n"
    )
}

/// Watches until the node refuses. Returns the events and the resume points. A `Put` is recorded as its version, and a
/// `Synced` as ten times its revision.
async fn watched(
    answers: impl IntoIterator<Item = ScriptedResponse>,
    clusters: &[&'static str],
) -> (Vec<u64>, Vec<Option<String>>) {
    let (client, node) = client(answers.into_iter().chain([refusal(Code::Unauthenticated)])).await;
    node.lock().clusters = clusters.iter().copied().collect();
    let mut watch = client.environment("p", "e").watch(Selection::all()).await.expect("a watch");
    let mut seen = Vec::new();
    let error = loop {
        match futures_util::StreamExt::next(&mut watch).await.expect("an event or an error") {
            Ok(WatchUpdate::Put(put)) => seen.push(put.meta.version),
            Ok(WatchUpdate::Synced { revision, .. }) => seen.push(revision * 10),
            Ok(WatchUpdate::Deleted(deleted)) => panic!("{deleted:?}"),
            Err(error) => break error,
        }
    };
    assert_eq!(error.code(), Some(Code::Unauthenticated));
    let requests = node.lock().requests.clone();
    (seen, requests.into_iter().map(|request| request.last_event_id).collect())
}

/// The resume points of requests; an empty text stands for none.
fn resumed(points: &[&str]) -> Vec<Option<String>> {
    points.iter().map(|point| Some((*point).to_owned()).filter(|point| !point.is_empty())).collect()
}

#[tokio::test]
async fn a_watch_resumes_after_the_last_complete_revision() {
    let first = format!("{}{}\n", snapshot(1, 4), put(2, 6));
    let second = format!("{}\n{}id: 7\n\n", put(2, 6), put(3, 7));
    let (seen, points) = watched([(200, None, first), (200, None, second)], &[]).await;
    assert_eq!(seen, [1, 50, 2, 3, 70], "the repeated event is dropped");
    assert_eq!(points, resumed(&["", "5", "7"]));
}

#[tokio::test]
async fn a_watch_restarts_when_another_cluster_responds() {
    // The other cluster has another document with the same revision.
    let answers = [snapshot(1, 4), String::new(), snapshot(9, 4)].map(|text| (200, None, text));
    let (seen, points) = watched(answers, &["old", "new", "new", "new"]).await;
    assert_eq!(seen, [1, 50, 9, 50]);
    assert_eq!(points, resumed(&["", "5", "", "5"]));
}

#[tokio::test]
async fn a_watch_restarts_when_no_node_has_its_position() {
    // `Retry-After: 60` exceeds the client's timeout of 3 s, so the client stops retrying the resume immediately.
    let (status, _, body) = refusal(Code::Behind);
    let answers = [(200, None, snapshot(1, 4)), (status, Some(60), body), (200, None, snapshot(9, 4))];
    let (seen, points) = watched(answers, &[]).await;
    assert_eq!(seen, [1, 50, 9, 50]);
    assert_eq!(points, resumed(&["", "5", "", "5"]));
}

#[tokio::test]
async fn a_watch_replaces_a_silent_connection() {
    use futures_util::{FutureExt as _, StreamExt as _, stream};
    let app = Router::new().fallback(|request: Request| {
        let is_resumed = request.headers().contains_key("last-event-id");
        let text = if is_resumed { format!("{}id: 6\n\n", put(2, 6)) } else { snapshot(1, 4) };
        let endless = stream::iter([Ok::<_, std::io::Error>(text)]).chain(stream::pending());
        std::future::ready(Body::from_stream(endless))
    });
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    tokio::spawn(async move { axum::serve(listener, app).await });
    let client = Client::builder().endpoints([url]).build().expect("a client");
    let mut watch = client.environment("p", "e").watch(Selection::all()).await.expect("a watch");
    assert!(matches!(watch.next().await, Some(Ok(WatchUpdate::Put(_)))));
    assert!(matches!(watch.next().await, Some(Ok(WatchUpdate::Synced { .. }))));
    assert!(watch.next().now_or_never().is_none(), "the silence begins");
    tokio::time::pause();
    tokio::time::advance(Duration::from_secs(76)).await;
    tokio::time::resume();
    let event = tokio::time::timeout(Duration::from_secs(10), watch.next()).await.expect("a new connection");
    assert!(matches!(&event, Some(Ok(WatchUpdate::Put(put))) if put.meta.version == 2), "{event:?}");
}

/// An error of OFREP, with the code of the native API if there is one.
fn evaluation_error(status: u16, code: Option<Code>) -> ScriptedResponse {
    let mut body = json!({ "errorCode": "GENERAL", "errorDetails": "because" });
    if let Some(code) = code {
        body["code"] = code.as_str().into();
    }
    (status, None, body.to_string())
}

#[tokio::test]
async fn an_evaluation_is_retried_and_refused_like_a_read() {
    let evaluated = r#"{"key":"a","value":1.10,"variant":"x","reason":"STATIC"}"#;
    let (client, _) = client([
        evaluation_error(503, Some(Code::NoLeader)),
        (502, None, "bad gateway".to_owned()),
        (200, None, evaluated.to_owned()),
        evaluation_error(400, Some(Code::EnvironmentNotFound)),
        evaluation_error(400, None),
    ])
    .await;
    let environment = client.environment("p", "e");
    let context = json!({});
    let value = environment.evaluate_flag("a", &context).await.expect("the third attempt succeeds").value;
    assert_eq!(value.expect("a value").as_str(), "1.10");
    for code in [Code::EnvironmentNotFound, Code::InvalidBody] {
        let error = environment.evaluate_flag("a", &context).await.expect_err("a refusal");
        assert_eq!(error.code(), Some(code));
        assert_eq!(error.problem().expect("a problem").other["errorCode"], "GENERAL");
    }
}

#[tokio::test]
async fn an_unknown_code_is_retried_as_the_server_advises() {
    let new = |code| (503, None, refusal(Code::NoLeader).2.replace("no_leader", code));
    check(Operation::User, [new("new_later"), done()], Ok(()), 2).await;
    check(Operation::Config, [new("new_next-node"), done()], Ok(()), 2).await;
    check(
        Operation::User,
        [new("new_next-node")],
        Err(|error| matches!(error, Error::OutcomeUnknown { .. })),
        1,
    )
    .await;
    check(Operation::Read, [new("new_never")], Err(|error| error.problem().is_some()), 1).await;
}

#[tokio::test]
async fn the_timeout_of_a_refresh_does_not_hide_an_earlier_refusal() {
    let folder = std::env::temp_dir().join(format!("guardian-session-{}", std::process::id()));
    std::fs::create_dir_all(&folder).expect("a folder");
    let session = SessionFile::new(folder.join("session.json"));
    let expired =
        json!({ "access_token": "a", "refresh_token": "r", "expires_at": 0, "session": "s", "email": "e" });
    session.write(&serde_json::from_value(expired).expect("tokens")).expect("written");
    let answers = [refusal(Code::IdentityUnavailable), (SILENCE, None, String::new())];
    let (client, node) = client_with(Credential::Session(session), answers).await;

    let skip_the_wait = async {
        while !node.lock().answers.is_empty() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        tokio::time::pause();
    };
    let call = client.call(Method::GET, &["projects"]).json::<Value>();
    let (result, _) = tokio::join!(call, tokio::time::timeout(Duration::from_mins(1), skip_the_wait));

    std::fs::remove_dir_all(folder).expect("removed");
    assert_eq!(result.expect_err("no token").code(), Some(Code::IdentityUnavailable));
}
