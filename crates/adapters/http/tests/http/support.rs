//! A server with one in-memory node, and assertions on its responses.

use crate::conformance;
use adapter_http::{
    EdgeRules, FinishedRequest, HttpObserver, HttpPorts, MetricsFormat, Probes, Readiness, Traffic,
    WatchRules, router,
};
use application::identity::{Identity, IdentityPorts, IdentityRules};
use application::ports::Clock as _;
use application::testing::identity::{TestIdentity, identity};
use application::testing::{PlainPasses, SeededIds, TestApplication, application};
use application::{Application, OptionalPorts, Ports};
use axum::Router;
use axum::body::Body;
use domain::{
    Actor, ApiKeyId, Command, Digest, KeyLabel, NewApiKey, Outcome, Permission, Proposal, Provenance,
    RequestId,
};
use http::{HeaderMap, Request, StatusCode};
use http_body_util::BodyExt;
use parking_lot::Mutex;
use serde_json::Value;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::Duration;
use tower::ServiceExt;

/// The configs of the project `demo`.
pub const CONFIGS: &str = "/api/v1/projects/demo/environments/default/configs";
/// The project `demo`, which every test server has.
pub const PROJECT: &str = "/api/v1/projects/demo";

/// An observed request: method, route, status, code.
pub type ObservedRequest = (String, String, u16, Option<&'static str>);

/// Health and metrics controlled by the test.
#[derive(Default)]
pub struct FakeMonitoring {
    pub unhealthy: AtomicBool,
    pub panics: AtomicBool,
    pub in_flight: AtomicI64,
    pub observed: Mutex<Vec<ObservedRequest>>,
    /// For each request: the limit that it reached, and whether it asked for a dry run.
    pub marks: Mutex<Vec<(String, bool)>>,
    pub watchers: AtomicI64,
    pub sent: Mutex<Vec<&'static str>>,
}

impl Probes for FakeMonitoring {
    fn live(&self) -> Result<(), String> {
        if self.unhealthy.load(Ordering::SeqCst) { Err("the disk hangs".to_owned()) } else { Ok(()) }
    }

    fn ready(&self, traffic: Traffic) -> Readiness {
        let ok = self.live().is_ok();
        let detail = if ok { "a leader is known" } else { "no leader is known" };
        let ready = ok || traffic == Traffic::StaleReads;
        Readiness { ready, checks: vec![("leader", ok, detail.to_owned())] }
    }

    fn started(&self) -> bool {
        self.live().is_ok()
    }
}

impl HttpObserver for FakeMonitoring {
    fn started(&self) {
        self.in_flight.fetch_add(1, Ordering::SeqCst);
    }

    fn finished(&self, request: &FinishedRequest<'_>) {
        assert!(request.seconds >= 0.0);
        self.in_flight.fetch_sub(1, Ordering::SeqCst);
        let observed = (request.method.to_owned(), request.route.to_owned(), request.status, request.code);
        self.observed.lock().push(observed);
        let mark = (request.limit.to_owned(), request.dry_run);
        self.marks.lock().push(mark);
    }

    fn watch_opened(&self) {
        self.watchers.fetch_add(1, Ordering::SeqCst);
    }

    fn watch_closed(&self) {
        self.watchers.fetch_sub(1, Ordering::SeqCst);
    }

    fn watch_sent(&self, event: &'static str) {
        self.sent.lock().push(event);
    }
}

/// Yields to other tasks until the condition holds.
pub async fn until(holds: impl Fn() -> bool) {
    let waiting = async {
        while !holds() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(10), waiting).await.expect("the condition holds in time");
}

/// The real router and application, with fake ports.
pub struct Server {
    pub router: Router,
    pub test: TestApplication,
    pub world: Arc<FakeMonitoring>,
    identity: Option<TestIdentity>,
    /// Disables the check of responses against the API document, which is slow.
    pub unchecked: bool,
}

/// The password of users created by [`Server::new_user`].
pub const PASSWORD: &str = "correct horse battery";

fn http_ports(
    world: &Arc<FakeMonitoring>,
    request_timeout: Duration,
    watch: WatchRules,
    edge: EdgeRules,
) -> HttpPorts {
    let panics = world.clone();
    HttpPorts {
        probes: world.clone(),
        observer: world.clone(),
        metrics: Arc::new(move |format| {
            assert!(!panics.panics.load(Ordering::SeqCst), "the test asked for it");
            let end = if format == MetricsFormat::OpenMetrics { "# EOF\n" } else { "" };
            format!("up 1\n{end}")
        }),
        ids: Arc::new(SeededIds::new(9)),
        request_timeout,
        watch,
        edge,
    }
}

/// A complete response.
#[derive(Debug)]
pub struct Answer {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

impl Answer {
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body)
            .unwrap_or_else(|error| panic!("{error}: {}", String::from_utf8_lossy(&self.body)))
    }

    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().expect("headers are ASCII"))
    }

    /// Asserts that the response is the problem `code` in the documented form.
    #[track_caller]
    pub fn is_problem(&self, status: u16, code: &str) -> Value {
        let shown = String::from_utf8_lossy(&self.body).chars().take(500).collect::<String>();
        assert_eq!(self.status.as_u16(), status, "{shown}");
        assert_eq!(self.header("content-type"), "application/problem+json", "{shown}");
        let problem = self.json();
        assert_eq!(problem["code"], code, "{shown}");
        assert_eq!(problem["status"], status, "{shown}");
        assert_eq!(problem["type"], format!("/problems/{code}"), "{shown}");
        assert_eq!(problem["instance"], self.header("x-request-id"), "{shown}");
        assert!(problem["title"].is_string() && problem["detail"].is_string(), "{shown}");
        problem
    }

    #[track_caller]
    pub fn is(self, status: u16) -> Self {
        assert_eq!(self.status.as_u16(), status, "{}", String::from_utf8_lossy(&self.body));
        self
    }
}

impl Server {
    /// A server with the project `demo`.
    pub async fn new() -> Self {
        let server = Self::on(|_| {}, Duration::from_secs(30));
        server.send("POST", "/api/v1/projects", &[], r#"{"name":"demo"}"#).await.is(201);
        server
    }

    /// A server with modified ports.
    pub fn on(change: impl FnOnce(&mut Ports), request_timeout: Duration) -> Self {
        Self::watched(change, request_timeout, WatchRules::default())
    }

    /// A server with modified ports and settings of watches.
    pub fn watched(change: impl FnOnce(&mut Ports), request_timeout: Duration, watch: WatchRules) -> Self {
        Self::ruled(change, request_timeout, watch, EdgeRules::default())
    }

    /// A server with the project `demo` and these middleware settings.
    pub async fn behind(edge: EdgeRules) -> Self {
        let server = Self::ruled(|_| {}, Duration::from_secs(30), WatchRules::default(), edge);
        server.send("POST", "/api/v1/projects", &[], r#"{"name":"demo"}"#).await.is(201);
        server
    }

    /// A server with the project `demo` and fake identity ports, so that it supports users.
    pub async fn with_users() -> Self {
        Self::with_users_by(IdentityRules::default(), EdgeRules::default()).await
    }

    /// A server with users and these settings.
    pub async fn with_users_by(rules: IdentityRules, edge: EdgeRules) -> Self {
        let mut server = Self::ruled(|_| {}, Duration::from_secs(30), WatchRules::default(), edge.clone());
        let identity = identity(&server.test, rules);
        server.test.application = server.test.with_identity(identity.services.clone());
        server.replace_edge(edge);
        server.identity = Some(identity);
        server.send("POST", "/api/v1/projects", &[], r#"{"name":"demo"}"#).await.is(201);
        server
    }

    pub fn replace_edge(&mut self, edge: EdgeRules) {
        let ports = http_ports(&self.world, Duration::from_secs(30), WatchRules::default(), edge);
        self.router = router(self.test.application.clone(), ports);
    }

    /// Replaces ports of the identity services. Requests then have the default time limit of a node.
    pub fn replace_ports(&mut self, change: impl FnOnce(&mut IdentityPorts)) {
        let mut ports = self.identity().ports.clone();
        change(&mut ports);
        let identity = Identity::new(&self.test.ports, ports, IdentityRules::default());
        self.test.application = self.test.with_identity(identity);
        let watch = WatchRules::default();
        let edge = EdgeRules::default();
        let ports = http_ports(&self.world, Duration::from_secs(10), watch, edge);
        self.router = router(self.test.application.clone(), ports);
    }

    pub fn identity(&self) -> &TestIdentity {
        self.identity.as_ref().expect("the server was made with users")
    }

    /// Creates a user with [`PASSWORD`] and a role, such as `editor` in `projects/demo`; returns the id.
    pub async fn new_user(&self, email: &str, role: Option<(&str, &str)>) -> String {
        let body = format!(r#"{{"email":"{email}","name":"A user","password":"{PASSWORD}"}}"#);
        let user = self.post("/api/v1/users", &body).await.is(201).json();
        let id = user["id"].as_str().expect("an id").to_owned();
        if let Some((role, place)) = role {
            let path = format!("/api/v1/{place}/members/{id}").replace("//", "/");
            self.send("PUT", &path, &[], &format!(r#"{{"role":"{role}"}}"#)).await.is(200);
        }
        id
    }

    /// Signs a user in; returns the body.
    pub async fn login(&self, email: &str) -> Value {
        let body = format!(r#"{{"email":"{email}","password":"{PASSWORD}"}}"#);
        let json = [("content-type", "application/json")];
        self.raw("POST", "/api/v1/auth/login", &json, Body::from(body)).await.is(200).json()
    }

    /// Creates a platform key with these permissions; returns its secret. `number` must differ for each key.
    pub fn platform_key(&self, number: usize, permissions: &[Permission]) -> String {
        // The fake generator of secrets accepts this format.
        let secret = format!("gdn_sk_test{}", 100_000 + number);
        let key = NewApiKey {
            id: ApiKeyId::parse(&format!("key-{number}")).expect("an id"),
            name: KeyLabel::parse("a test").expect("a label"),
            hash: Digest::of(&[secret.as_bytes()]),
            prefix: "gdn_sk_test".to_owned(),
            permissions: permissions.iter().copied().collect(),
            environments: None,
            key_prefixes: None,
            expires_at: None,
            networks: None,
        };
        let made = self.test.node.apply(&Proposal {
            command: Command::CreateApiKey { project: None, key },
            actor: Actor::System,
            request_id: RequestId::parse("req-key").expect("an id"),
            at: self.test.clock.now(),
            idempotency: None,
            user_rights: None,
            provenance: Provenance::default(),
        });
        assert!(matches!(made, Outcome::Accepted { .. }), "{made:?}");
        secret
    }

    /// Sends a request with an access token, as JSON if it has a body.
    pub async fn as_user(&self, signed: &Value, method: &str, path: &str, body: &str) -> Answer {
        let bearer = format!("Bearer {}", signed["access_token"].as_str().expect("a token"));
        let mut headers = vec![("authorization", bearer.as_str()), ("if-match", "*")];
        if !body.is_empty() {
            headers.push(("content-type", "application/json"));
        }
        self.raw(method, path, &headers, Body::from(body.to_owned())).await
    }

    fn ruled(
        change: impl FnOnce(&mut Ports),
        request_timeout: Duration,
        watch: WatchRules,
        edge: EdgeRules,
    ) -> Self {
        let mut test = application();
        change(&mut test.ports);
        let endpoints = Arc::new(application::testing::FakeEndpoints::default());
        test.optional = OptionalPorts {
            webhooks: Some(endpoints.ports()),
            enrolment: Some(PlainPasses::ports()),
            ..OptionalPorts::default()
        };
        test.application = Application::new(&test.ports, test.optional.clone());
        let world = Arc::new(FakeMonitoring::default());
        let ports = http_ports(&world, request_timeout, watch, edge);
        Self {
            router: router(test.application.clone(), ports),
            test,
            world,
            identity: None,
            unchecked: false,
        }
    }

    /// Sends a request as the administrator, as JSON if it has a body.
    pub async fn send(&self, method: &str, path: &str, headers: &[(&str, &str)], body: &str) -> Answer {
        let secret = self.test.admin_secret.clone();
        let mut all = vec![("x-api-key", secret.as_str())];
        if !body.is_empty() && !headers.iter().any(|(name, _)| *name == "content-type") {
            all.push(("content-type", "application/json"));
        }
        all.extend_from_slice(headers);
        self.raw(method, path, &all, Body::from(body.to_owned())).await
    }

    /// Sends a request unchanged.
    pub async fn raw(&self, method: &str, path: &str, headers: &[(&str, &str)], body: Body) -> Answer {
        let mut request = Request::builder().method(method).uri(path);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let request = request.body(body).expect("the test's request is well formed");
        let response = self.router.clone().oneshot(request).await.expect("the router never fails");
        let (parts, body) = response.into_parts();
        let body = body.collect().await.expect("bodies are in memory").to_bytes().to_vec();
        let answer = Answer { status: parts.status, headers: parts.headers, body };
        if self.unchecked {
            return answer;
        }
        let route = self.world.observed.lock().last().map(|seen| seen.1.clone());
        conformance::check(method, &route.unwrap_or_default(), &answer);
        answer
    }

    pub async fn get(&self, path: &str) -> Answer {
        self.send("GET", path, &[], "").await
    }

    pub async fn post(&self, path: &str, body: &str) -> Answer {
        self.send("POST", path, &[], body).await
    }

    /// Creates a config.
    pub async fn create(&self, key: &str, content: &str) -> Answer {
        let body = format!("{{\"content\":{content}}}");
        self.send("PUT", &format!("{CONFIGS}/{key}"), &[("if-none-match", "*")], &body).await.is(201)
    }

    /// Puts a body with a precondition header.
    pub async fn put(&self, key: &str, header: (&str, &str), body: &str) -> Answer {
        self.send("PUT", &format!("{CONFIGS}/{key}"), &[header], body).await
    }
}
