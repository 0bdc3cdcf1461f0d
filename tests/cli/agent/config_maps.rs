//! The target `[[configmap]]` while the API server fails. `scripts/kubernetes configmaps` tests all else on a real one.

use super::fleet::Operator;
use super::machine::{Machine, SOON};
use axum::extract::State;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::{IntoResponse as _, Response};
use axum::{Json, Router};
use guardian_client::CallPrecondition;
use parking_lot::{Mutex, MutexGuard};
use serde_json::{Value, json};
use std::future::pending;
use std::sync::Arc;
use testkit::until;
use tokio::net::TcpListener;

pub const TARGET: &str = "configmap/shop/web";
const DIGEST: &str = "/spec/template/metadata/annotations/web.configmap.guardian~1digest";

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Fault {
    Silent,
    Overloaded,
    /// A proxy answers with a page of its own.
    NotKubernetes,
    NoRestarts,
}

/// The objects of a small API server. A patch replaces the object.
#[derive(Debug)]
pub struct Objects {
    pub config_map: Value,
    deployment: Value,
    pub restarts: u32,
    bearer: &'static str,
    pub fault: Option<Fault>,
    pub replicas: u32,
    /// The generation at which the controller of the deployment has stopped.
    pub observed: Option<u32>,
    /// The data of the `ConfigMap` with which the pods crash.
    pub crashes_with: Value,
}

impl Objects {
    /// Does the work of the deployment's controller.
    fn roll_out(&mut self) {
        let available = if self.config_map["data"] == self.crashes_with { 0 } else { self.replicas };
        self.deployment["metadata"]["generation"] = json!(self.restarts);
        self.deployment["spec"]["replicas"] = json!(self.replicas);
        self.deployment["status"] = json!({
            "observedGeneration": self.observed.unwrap_or(self.restarts),
            "replicas": self.replicas,
            "updatedReplicas": self.replicas,
            "availableReplicas": available,
        });
    }

    /// The agent asks for pods only while some are not available.
    fn crashed_pods(&self) -> Value {
        let annotations = &self.deployment["spec"]["template"]["metadata"]["annotations"];
        let container = json!({"restartCount": 3, "state": {"terminated": {"exitCode": 1}}});
        let pod = json!({
            "metadata": {"name": "web-1", "annotations": annotations},
            "status": {"containerStatuses": [container]},
        });
        json!({"metadata": {"resourceVersion": "1"}, "items": [pod]})
    }
}

#[derive(Clone, Debug)]
pub struct ApiServer(Arc<Mutex<Objects>>);

impl ApiServer {
    /// A server, and a machine whose agent writes the config `web/a` to it and to a file.
    pub async fn start(fault: Fault, timeout_ms: u64) -> (Self, Machine) {
        let deployment = json!({"metadata": {"resourceVersion": "1"}});
        let objects = Objects {
            config_map: Value::Null,
            deployment,
            restarts: 0,
            bearer: "Bearer first",
            fault: Some(fault),
            replicas: 1,
            observed: None,
            crashes_with: json!({}),
        };
        let server = Self(Arc::new(Mutex::new(objects)));
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address");
        let router = Router::new().fallback(answer).with_state(server.clone());
        tokio::spawn(async move { axum::serve(listener, router).await });
        let machine = Machine::new(&format!(
            "[kubernetes]\nserver = 'http://{address}'\ntoken_file = 'bearer'\ntimeout_ms = {timeout_ms}\n\
             poll_ms = 100\n\
             [[configmap]]\nname = 'web'\nnamespace = 'shop'\nprefix = 'web/'\nrestart = ['deployment/web']\n\
             [[file]]\nkey = 'web/a'\npath = 'a.json'\n"
        ))
        .await;
        machine.shell.write("bearer", "first\n");
        machine.shell.run(&["set", "web/a", "1"]).ok();
        (server, machine)
    }

    pub fn objects(&self) -> MutexGuard<'_, Objects> {
        self.0.lock()
    }

    pub async fn has(&self, text: &str) {
        let has = async || (self.objects().config_map["data"] == json!({"a.json": text})).then_some(());
        until("the ConfigMap is current", SOON, has).await;
    }
}

async fn answer(
    State(server): State<ApiServer>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: String,
) -> Response {
    let refusal =
        |status: StatusCode, message: &str| (status, Json(json!({"message": message}))).into_response();
    if uri.path() == "/api/v1/namespaces/shop/pods" {
        return Json(server.objects().crashed_pods()).into_response();
    }
    let is_deployment = uri.path() == "/apis/apps/v1/namespaces/shop/deployments/web";
    assert!(is_deployment || uri.path() == "/api/v1/namespaces/shop/configmaps/web", "{uri}");
    let fault = server.objects().fault;
    match fault {
        Some(Fault::Silent) => return pending().await,
        Some(Fault::Overloaded) => return refusal(StatusCode::TOO_MANY_REQUESTS, "try\nlater"),
        Some(Fault::NotKubernetes) => return "<html>".into_response(),
        Some(Fault::NoRestarts) if is_deployment => return refusal(StatusCode::FORBIDDEN, "no right"),
        Some(Fault::NoRestarts) | None => {}
    }
    let mut objects = server.objects();
    if headers["authorization"] != objects.bearer {
        return refusal(StatusCode::UNAUTHORIZED, "expired");
    }
    objects.restarts += u32::from(is_deployment && method == Method::PATCH);
    objects.roll_out();
    let object = if is_deployment { &mut objects.deployment } else { &mut objects.config_map };
    if method == Method::PATCH {
        *object = serde_json::from_str(&body).expect("JSON");
        object["metadata"]["resourceVersion"] = json!("1");
    }
    if object.is_null() {
        refusal(StatusCode::NOT_FOUND, "not found")
    } else {
        Json(object.clone()).into_response()
    }
}

#[tokio::test]
async fn failures_of_the_api_server_are_shown_and_retried() {
    let (server, mut machine) = ApiServer::start(Fault::Silent, 1000).await;
    machine.start();
    machine.is_in(TARGET, "rejected", "timed out").await;
    assert_eq!(machine.get("/readyz").await.expect("an answer").0, 503);
    for (fault, reason) in
        [(Fault::Overloaded, "429 Too Many Requests: try later"), (Fault::NotKubernetes, "not from")]
    {
        server.objects().fault = Some(fault);
        machine.is_in(TARGET, "rejected", reason).await;
    }
    server.objects().bearer = "Bearer second";
    server.objects().fault = None;
    machine.is_in(TARGET, "unauthorized", "401 Unauthorized: expired").await;
    machine.shell.write("bearer", "second");
    machine.is_in(TARGET, "applied", "").await;
    server.has("1\n").await;
}

#[tokio::test]
async fn an_api_server_that_never_answers_delays_no_file() {
    let (_server, mut machine) = ApiServer::start(Fault::Silent, 3_600_000).await;
    machine.start();
    machine.has("a.json", "1\n").await;
    machine.shell.run(&["set", "web/a", "2"]).ok();
    machine.has("a.json", "2\n").await;
}

#[tokio::test]
async fn a_restart_survives_a_kill_and_an_empty_prefix_leaves_the_content() {
    let (server, mut machine) = ApiServer::start(Fault::NoRestarts, 60_000).await;
    machine.start();
    machine.is_in(TARGET, "reload_failed", "deployment/web cannot be restarted").await;
    server.has("1\n").await;
    for _ in 0..2 {
        machine.kill();
        server.objects().fault = None;
        machine.start();
        machine.is_in(TARGET, "applied", "").await;
        let objects = server.objects();
        assert_eq!(objects.restarts, 1);
        let digest = &objects.config_map["metadata"]["annotations"]["guardian/digest"];
        assert_eq!(objects.deployment.pointer(DIGEST), Some(digest));
    }
    machine.shell.run(&["delete", "web/a"]).ok();
    machine.is_in(TARGET, "pending", "see allow_empty").await;
    server.objects().config_map = Value::Null;
    server.has("1\n").await;
    assert_eq!(server.objects().restarts, 1);
}

#[tokio::test]
async fn a_config_with_secrets_is_refused() {
    for has_file in [true, false] {
        let (server, mut machine) = ApiServer::start(Fault::Silent, 600_000).await;
        server.objects().fault = None;
        if !has_file {
            // Such an agent needs no right to read secrets.
            machine.shell.write("reader.key", machine.shell.run_line("api-key create reader -o raw").ok());
            let settings = machine.text("agent.toml").replace("admin.key", "reader.key");
            machine.shell.write("agent.toml", settings.split_once("[[file]]").expect("a file").0);
        }
        machine.start();
        server.has("1\n").await;
        let environment = Operator::of(&machine.shell).await.environment;
        environment.put("web/a", &2, CallPrecondition::Any).secret("").await.expect("a change");
        machine.is_in(TARGET, "rejected", "sealed_config").await;
        assert_eq!(server.objects().config_map["data"], json!({"a.json": "1\n"}));
        let (status, ..) = machine.config("/web%2Fa/content").await.expect("an answer");
        assert_eq!(status, if has_file { 200 } else { 501 });
    }
}
