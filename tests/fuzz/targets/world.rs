//! The real router, use cases and schema engine on the in-memory state of a single node. Checks the rules that
//! hold for every request.

use crate::ports::ReplaceablePorts;
use adapter_http::{
    EdgeRules, FinishedRequest, HttpObserver, HttpPorts, Probes, Readiness, Traffic, WatchRules, router,
};
use adapter_schema::JsonSchemaEngine;
use application::testing::{PlainPasses, SeededIds, TestApplication, application_with};
use application::{Application, OptionalPorts};
use axum::Router;
use axum::body::Body;
use domain::{Row, State};
use http::{HeaderName, HeaderValue, Method, Uri};
use http_body_util::BodyExt as _;
use parking_lot::Mutex;
use serde_json::Value;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, LazyLock};
use std::time::Duration;
use testkit::{Answer, api_spec};
use tokio::runtime::Runtime;
use tower::ServiceExt as _;

/// The existing project.
pub const PROJECT: &str = "/api/v1/projects/demo";
pub const CONFIGS: &str = "/api/v1/projects/demo/environments/default/configs";

/// The stable codes with their statuses, as guardian-api declares them.
static CODES: LazyLock<BTreeSet<(u16, String)>> = LazyLock::new(|| {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../crates/api/tests/codes.txt");
    let text = std::fs::read_to_string(path).expect("the list of codes");
    let pair = |line: &str| {
        let (status, rest) = line.split_once(' ')?;
        Some((status.parse().ok()?, rest.split(' ').next()?.to_owned()))
    };
    text.lines().filter_map(pair).collect()
});

static OPERATIONS: LazyLock<BTreeSet<(String, String)>> = LazyLock::new(|| api_spec().operations());

/// A request as bytes.
#[derive(Clone, Debug, Default)]
pub struct Request {
    pub method: String,
    pub target: String,
    pub headers: Vec<(String, Vec<u8>)>,
    pub body: Vec<u8>,
}

/// Reports the node as healthy, and records the route of the last request.
#[derive(Default)]
struct LastRoute(Mutex<String>);

impl Probes for LastRoute {
    fn live(&self) -> Result<(), String> {
        Ok(())
    }

    fn ready(&self, _: Traffic) -> Readiness {
        Readiness { ready: true, checks: vec![("leader", true, "a leader is known".to_owned())] }
    }

    fn started(&self) -> bool {
        true
    }
}

impl HttpObserver for LastRoute {
    fn started(&self) {}

    fn finished(&self, request: &FinishedRequest<'_>) {
        request.route.clone_into(&mut self.0.lock());
    }
}

/// A single-node server with its runtime.
pub struct World {
    runtime: Runtime,
    router: Router,
    swap: Arc<ReplaceablePorts>,
    test: RefCell<TestApplication>,
    seen: Arc<LastRoute>,
}

impl World {
    /// A new server; see [`Self::renew`].
    pub fn new() -> Self {
        let test = application_with(Arc::new(JsonSchemaEngine::new()));
        let swap = ReplaceablePorts::new(test.ports.clone());
        let endpoints = Arc::new(application::testing::FakeEndpoints::default());
        let optional = OptionalPorts {
            webhooks: Some(endpoints.ports()),
            enrolment: Some(PlainPasses::ports()),
            ..OptionalPorts::default()
        };
        let application = Application::new(&swap.ports(), optional);
        let seen = Arc::new(LastRoute::default());
        let ports = HttpPorts {
            probes: seen.clone(),
            observer: seen.clone(),
            metrics: Arc::new(|_| "up 1\n".to_owned()),
            ids: Arc::new(SeededIds::new(9)),
            request_timeout: Duration::from_secs(30),
            watch: WatchRules::default(),
            edge: EdgeRules::default(),
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().expect("a runtime");
        let world =
            Self { runtime, router: router(application, ports), swap, test: RefCell::new(test), seen };
        world.renew();
        world
    }

    /// Resets the state to a project, a schema and two configs, one of which is bound to the schema and was changed
    /// once.
    pub fn renew(&self) {
        let test = application_with(Arc::new(JsonSchemaEngine::new()));
        self.swap.replace(test.ports.clone());
        self.test.replace(test);
        let schema = r#"{"name":"limits","schema":{"type":"object","properties":{"n":{"type":"integer"}}}}"#;
        let bound = r#"{"content":{"n":1},"schema":{"name":"limits"}}"#;
        for (method, target, header, body) in [
            ("POST", "/api/v1/projects".to_owned(), ("accept", "*/*"), r#"{"name":"demo"}"#),
            ("POST", format!("{PROJECT}/schemas"), ("accept", "*/*"), schema),
            ("PUT", format!("{CONFIGS}/a"), ("if-none-match", "*"), bound),
            ("PUT", format!("{CONFIGS}/a"), ("if-match", "\"1\""), r#"{"content":{"n":2}}"#),
            ("PUT", format!("{CONFIGS}/b"), ("if-none-match", "*"), r#"{"content":[1,2]}"#),
        ] {
            let answer =
                self.as_admin(method, &target, &[header], body.as_bytes()).expect("a well-formed request");
            assert!(answer.status < 300, "{method} {target}: {answer:?}");
        }
    }

    /// The secret of the platform key.
    pub fn secret(&self) -> String {
        self.test.borrow().admin_secret.clone()
    }

    /// Sends a request with the administrator's key, and a media type if there is a body.
    pub fn as_admin(
        &self,
        method: &str,
        target: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Option<Answer> {
        let secret = self.secret();
        let mut all = vec![("x-api-key", secret.as_str())];
        if !body.is_empty() {
            all.push(("content-type", "application/json"));
        }
        all.extend_from_slice(headers);
        let headers = all.into_iter().map(|(name, value)| (name.to_owned(), value.as_bytes().to_vec()));
        self.send(&Request {
            method: method.to_owned(),
            target: target.to_owned(),
            headers: headers.collect(),
            body: body.to_vec(),
        })
    }

    /// Sends a request and checks the response; `None` if hyper would refuse the request.
    pub fn send(&self, request: &Request) -> Option<Answer> {
        let mut sent = http::Request::new(Body::from(request.body.clone()));
        *sent.method_mut() = Method::from_bytes(request.method.as_bytes()).ok()?;
        let target: Uri = request.target.parse().ok()?;
        // Skips a target that does not begin with a slash. Such a target is meant for a proxy, not for a
        // server.
        *sent.uri_mut() = target.path().starts_with('/').then_some(target)?;
        for (name, value) in &request.headers {
            let name = HeaderName::from_bytes(name.as_bytes()).ok()?;
            sent.headers_mut().append(name, HeaderValue::from_bytes(value).ok()?);
        }
        let safe = sent.method().is_safe();
        let before = self.test.borrow().node.state();
        let answer = self.runtime.block_on(async {
            let response = self.router.clone().oneshot(sent).await.expect("the router never fails");
            let (parts, mut body) = response.into_parts();
            let kind = parts.headers.get(http::header::CONTENT_TYPE);
            let body = if kind.is_some_and(|kind| kind.as_bytes().starts_with(b"text/event-stream")) {
                // A watch never ends, so read only its first frame. A resumed watch may send none, hence the timeout.
                let first = tokio::time::timeout(Duration::from_millis(1), body.frame()).await;
                let frame = first.ok().flatten().map(|frame| frame.expect("bodies are in memory"));
                frame.and_then(|frame| frame.into_data().ok()).unwrap_or_default().to_vec()
            } else {
                body.collect().await.expect("bodies are in memory").to_bytes().to_vec()
            };
            let request = format!("{} {}", request.method, request.target);
            Answer { request, status: parts.status.as_u16(), headers: parts.headers, body }
        });
        let route = self.seen.0.lock().clone();
        judge(&request.method, &route, &answer);
        let after = self.test.borrow().node.state();
        // Activating the active version succeeds without a change.
        let active = route == "/api/v1/cluster/activation" && after.revision() == before.revision();
        // Reports and goodbyes are not replicated, and an identical contract is not written again.
        let is_unwritten = route.ends_with("/instances/{instance}")
            || (route.ends_with("{consumer}")
                && request.method == "PUT"
                && after.revision() == before.revision());
        unchanged_when_refused(&answer, safe || active || is_unwritten, &before, &after);
        Some(answer)
    }
}

/// Checks the rules for every response.
fn judge(method: &str, route: &str, answer: &Answer) {
    let shown =
        || format!("{} -> {} {}", answer.request, answer.status, String::from_utf8_lossy(&answer.body));
    assert!(answer.headers.contains_key("x-request-id"), "{}: no request id", shown());
    assert_ne!(answer.status, 500, "{}: a panic or an unexpected error", shown());
    // A response to HEAD has no body.
    if answer.status >= 400 && method != "HEAD" {
        let problem: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        let code = problem["code"].as_str().unwrap_or_default();
        assert_eq!(answer.header("content-type"), Some("application/problem+json"), "{}", shown());
        assert!(CODES.contains(&(answer.status, code.to_owned())), "{}: the code is not stable", shown());
        assert_eq!(problem["instance"].as_str(), answer.header("x-request-id"), "{}", shown());
        // The leader and the disk are always available. A 5xx status is allowed only for a future revision, and for
        // features that this server lacks: users, the log filter and diagnostics.
        let log = ["/api/v1/cluster/log-filter", "/api/v1/cluster/diagnostics"];
        let is_log = log.contains(&route) && code == "unavailable";
        let beyond = is_log || ["behind", "identity_unavailable"].contains(&code);
        assert!(answer.status < 500 || beyond, "{}", shown());
    }
    if OPERATIONS.contains(&(method.to_owned(), route.to_owned())) {
        let judged = api_spec().judge(method, route, answer);
        assert_eq!(judged, Ok(()), "{} differs from openapi.yaml", shown());
    } else {
        assert!(answer.status >= 400 || matches!(method, "GET" | "HEAD"), "{}: not documented", shown());
    }
}

fn unchanged_when_refused(answer: &Answer, safe: bool, before: &State, after: &State) {
    let rows = |state: &State| state.rows().collect::<Vec<Row>>();
    // 202: the node started a task on its local data, which does not change the replicated state.
    if safe || answer.status >= 300 || answer.status == 202 {
        assert_eq!(after.revision(), before.revision(), "{}: {}", answer.request, answer.status);
        assert!(rows(after) == rows(before), "{}: {} changed the state", answer.request, answer.status);
    } else {
        assert_eq!(after.revision(), before.revision().next(), "{}: {}", answer.request, answer.status);
    }
}
