//! Tests with a server that stores Secrets as Kubernetes does.

use super::*;
use adapter_pki::certificate::is_trusted;
use axum::extract::{Path as Name, State};
use axum::http::StatusCode;
use axum::routing::{get, post};
use axum::{Json, Router};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::net::TcpListener;

/// The time of the first run.
const START: Timestamp = Timestamp(1_800_000_000_000);

type Secrets = Arc<Mutex<BTreeMap<String, Value>>>;
type Reply = Result<Json<Value>, StatusCode>;

async fn create(State(all): State<Secrets>, Json(body): Json<Value>) -> Reply {
    let name = body["metadata"]["name"].as_str().expect("a name").to_owned();
    let mut all = all.lock();
    if all.contains_key(&name) {
        return Err(StatusCode::CONFLICT);
    }
    let secret = json!({ "type": body["type"], "metadata": { "resourceVersion": "1" }, "data": {} });
    let secret = with_entries(secret, &body);
    all.insert(name, secret.clone());
    Ok(Json(secret))
}

async fn read(State(all): State<Secrets>, Name(name): Name<String>) -> Reply {
    all.lock().get(&name).cloned().map(Json).ok_or(StatusCode::NOT_FOUND)
}

async fn change(State(all): State<Secrets>, Name(name): Name<String>, Json(body): Json<Value>) -> Reply {
    let mut all = all.lock();
    let secret = all.get_mut(&name).ok_or(StatusCode::NOT_FOUND)?;
    let version = secret["metadata"]["resourceVersion"].as_str().expect("a version").to_owned();
    if body["metadata"]["resourceVersion"] != version.as_str() {
        return Err(StatusCode::CONFLICT);
    }
    let next = version.parse::<u64>().expect("a number") + 1;
    *secret = with_entries(secret.take(), &body);
    secret["metadata"]["resourceVersion"] = json!(next.to_string());
    Ok(Json(secret.clone()))
}

/// Kubernetes stores `stringData` in `data`, in base64.
fn with_entries(mut secret: Value, body: &Value) -> Value {
    for (key, text) in body["stringData"].as_object().expect("entries") {
        secret["data"][key] = json!(STANDARD.encode(text.as_str().expect("a text")));
    }
    secret
}

struct Namespace {
    all: Secrets,
    api: SecretsApi,
    with_root_key: bool,
}

impl Namespace {
    async fn new() -> Self {
        let all = Secrets::default();
        let router = Router::new().route("/", post(create)).route("/{name}", get(read).patch(change));
        let router = Router::new()
            .nest("/api/v1/namespaces/test/secrets", router)
            .route("/api/v1/namespaces/test/pods/{name}", get(read))
            .with_state(all.clone());
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        tokio::spawn(async move { axum::serve(listener, router).await });
        let http = reqwest::Client::builder().no_proxy().build().expect("a client");
        let account = ServiceAccount::new(http, url, "test".to_owned(), "token".to_owned());
        Self { all, api: SecretsApi(account), with_root_key: true }
    }

    /// The Secrets after this number of days.
    fn on(&self, day: i64) -> ClusterSecrets<'_> {
        ClusterSecrets {
            api: &self.api,
            name: "g",
            cluster_id: ClusterId::parse("test").expect("an id"),
            now: Timestamp(START.0 + day * DAY_MS),
        }
    }

    /// Runs the command after this number of days. Returns all Secrets.
    async fn run(&self, day: i64) -> BTreeMap<String, Value> {
        let secrets = self.on(day);
        secrets.create_missing(self.with_root_key).await.expect("secrets");
        secrets.renew_certificates().await.expect("certificates");
        self.all.lock().clone()
    }

    /// The certificates in an entry.
    async fn chain(&self, secret: &str, entry: &str) -> Vec<CertificateDer<'static>> {
        let secret = self.api.get(secret).await.expect("a response").expect("the Secret exists");
        chain(secret.text(entry).expect("an entry")).expect("certificates")
    }
}

#[tokio::test]
async fn missing_secrets_are_created_and_existing_ones_are_kept() {
    let namespace = Namespace::new().await;
    let first = namespace.run(0).await;
    assert_eq!(first.keys().collect::<Vec<_>>(), ["g-admin", "g-ca", "g-peer-tls", "g-secrets"]);
    assert_eq!(namespace.run(1).await, first);
    let key = namespace.api.get("g-admin").await.expect("a response").expect("the Secret exists");
    let digest = ApiKeyMint.digest(key.text("api-key").expect("a key")).expect("an API key").to_string();
    let secrets = namespace.api.get("g-secrets").await.expect("a response").expect("the Secret exists");
    assert_eq!(secrets.text("admin-key-sha256").expect("a digest"), digest);
    // The operator may store the administrator key elsewhere and delete the Secret.
    namespace.all.lock().remove("g-admin");
    assert_eq!(namespace.run(2).await.len(), 3);
}

#[tokio::test]
async fn an_upgrade_adds_a_root_key_only_on_request_and_only_if_there_is_none() {
    let entries = async |namespace: &Namespace| namespace.run(0).await["g-secrets"]["data"].clone();
    assert!(entries(&Namespace::new().await).await["root-1.key"].is_string(), "a new cluster");
    let mut namespace = Namespace { with_root_key: false, ..Namespace::new().await };
    let before = entries(&namespace).await;
    assert_eq!(entries(&namespace).await, before);
    namespace.with_root_key = true;
    let mut after = entries(&namespace).await;
    let all = after.as_object_mut().expect("entries");
    let name = all.keys().find(|name| name.starts_with("root-")).expect("a root key").clone();
    assert_ne!(name, "root-1.key", "a lost key may have had this name");
    let key = all.remove(&name).expect("a root key");
    assert_eq!(after, before);
    after["root-2.key"] = key;
    namespace.all.lock().get_mut("g-secrets").expect("the Secret")["data"] = after.clone();
    assert_eq!(entries(&namespace).await, after, "after a rotation");
}

#[tokio::test]
async fn certificates_and_their_authority_are_renewed_before_they_expire() {
    let namespace = Namespace::new().await;
    namespace.run(0).await;
    let first = namespace.chain("g-peer-tls", "ca.crt").await;
    let mut most = 0;
    for day in (0..3280).step_by(90).chain(3280..3300) {
        namespace.run(day).await;
        let trusted = namespace.chain("g-peer-tls", "ca.crt").await;
        let own = namespace.chain("g-peer-tls", "tls.crt").await;
        assert!(is_trusted(&own, &trusted, Timestamp(START.0 + day * DAY_MS)), "on day {day}");
        most = most.max(trusted.len());
    }
    let last = namespace.chain("g-peer-tls", "ca.crt").await;
    assert!(last != first && last.len() == 1, "the first authority was replaced");
    assert_eq!(most, 2, "both were trusted for a while");
}

#[tokio::test]
async fn the_certificate_for_clients_follows_its_names_and_keeps_its_authority() {
    let namespace = Namespace::new().await;
    let names = ["g.test.svc", "*.g-peers.test.svc", "127.0.0.1"].map(str::to_owned);
    let served = async |day: i64, names: &[String]| {
        namespace.on(day).renew_https(names).await.expect("a certificate");
        namespace.chain("g-http-tls", "tls.crt").await
    };
    let first = served(0, &names[..2]).await;
    let trusted = namespace.chain("g-http-tls", "ca.crt").await;
    assert_eq!(served(1, &names[..2]).await, first);
    assert_eq!(certificate::hosts(&served(2, &names).await).expect("names"), names);
    assert!(is_trusted(&served(500, &names).await, &trusted, Timestamp(START.0 + 1000 * DAY_MS)));

    namespace.all.lock().remove("g-http-ca");
    namespace.on(501).renew_https(&names).await.expect_err("a new authority would lock all clients out");
}

#[tokio::test]
async fn a_cluster_without_tls_gets_no_certificate_unasked() {
    let namespace = Namespace::new().await;
    namespace.on(0).refuse_new_scheme().await.expect("there is no pod yet");
    for (scheme, is_refused) in [("HTTPS", false), ("HTTP", true)] {
        let container = json!({ "name": "guardian", "readinessProbe": { "httpGet": { "scheme": scheme } } });
        namespace.all.lock().insert("g-0".to_owned(), json!({ "spec": { "containers": [container] } }));
        assert_eq!(namespace.on(0).refuse_new_scheme().await.is_err(), is_refused, "{scheme}");
    }
}

#[tokio::test]
async fn the_authority_is_replaced_on_request_even_without_its_key() {
    let losses: [fn(&mut BTreeMap<String, Value>); 3] = [
        |_| {},
        |all| all.get_mut("g-ca").expect("the Secret")["data"]["ca.key"] = json!(""),
        |all| drop(all.remove("g-ca")),
    ];
    for lose in losses {
        let namespace = Namespace::new().await;
        namespace.run(0).await;
        let former = namespace.chain("g-peer-tls", "tls.crt").await;
        lose(&mut namespace.all.lock());

        let cluster_id = ClusterId::parse("test").expect("an id");
        let secrets = ClusterSecrets { api: &namespace.api, name: "g", cluster_id, now: START };
        for step in [RotationStep::NewAuthority, RotationStep::NewCertificates, RotationStep::DropFormer] {
            let trusted_before = namespace.chain("g-peer-tls", "ca.crt").await;
            assert_eq!(secrets.rotate().await.expect("a step"), step);
            // The daily run does not take the next step too early.
            namespace.run(0).await;

            let trusted = namespace.chain("g-peer-tls", "ca.crt").await;
            let own = namespace.chain("g-peer-tls", "tls.crt").await;
            assert!(
                is_trusted(&own, &trusted, START) && is_trusted(&own, &trusted_before, START),
                "{step:?}"
            );
            assert_eq!(is_trusted(&former, &trusted, START), step != RotationStep::DropFormer);
        }
    }
}
