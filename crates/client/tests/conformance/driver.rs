//! The driver of the conformance suite. `sdks/conformance/README.md` describes its commands.

mod flags;

use axum::Router;
use axum::body::Body;
use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse as _, Response};
use flags::{DrivenProvider, FlagQuestion, answer_directly};
use futures_util::{StreamExt as _, stream};
use guardian_client::api::Document;
use guardian_client::{FakeGuardian, FlagContext, Guardian, GuardianBuilder, LiveConfig};
use parking_lot::{Condvar, Mutex, MutexGuard};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::{self, Write as _};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::{Notify, OnceCell, oneshot};

type DriverResult<T> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

#[derive(Default, Deserialize)]
#[serde(default)]
struct DriverCommand {
    id: Value,
    op: String,
    client: Value,
    servers: Vec<String>,
    project: Option<String>,
    environment: Option<String>,
    token: Option<String>,
    service: Option<String>,
    labels: BTreeMap<String, String>,
    consumers: Vec<String>,
    keys: Vec<String>,
    prefixes: Vec<String>,
    timeout_ms: Option<u64>,
    cache_dir: Option<String>,
    cache_secrets: bool,
    ca_file: Option<String>,
    health: bool,
    documents: BTreeMap<String, Document>,
    key: String,
    document: Option<Document>,
    default: Option<Limits>,
    error: Option<String>,
    reason: String,
    name: String,
    ok: bool,
    count: u64,
    outcome: String,
    slow_after_ms: Option<u64>,
    message: String,
    evaluations: Vec<FlagQuestion>,
}

#[derive(Deserialize)]
struct Limits {
    max: i64,
    note: Option<String>,
}

impl Limits {
    fn check(&self) -> Result<(), &'static str> {
        if self.max < 0 { Err("max must not be negative") } else { Ok(()) }
    }

    fn note(&self) -> &str {
        self.note.as_deref().unwrap_or_default()
    }

    fn to_json(&self) -> Value {
        json!({"max": self.max.to_string(), "note": self.note()})
    }
}

#[derive(Default)]
struct DrivenClient {
    state: Mutex<DrivenState>,
    released: Condvar,
    work_released: Arc<Notify>,
    provider: OnceCell<DrivenProvider>,
}

#[derive(Default)]
struct DrivenState {
    guardian: Option<Guardian>,
    fake: Option<FakeGuardian>,
    bindings: BTreeMap<String, LiveConfig<Limits>>,
    calls: Vec<Value>,
    releases: u64,
    health_error: Option<String>,
}

impl DrivenClient {
    async fn run(self: Arc<Self>, command: DriverCommand) -> DriverResult<Value> {
        let key = command.key.clone();
        let guardian = self.state().guardian.clone().ok_or("the client is not open");
        match command.op.as_str() {
            "open" => self.state().guardian = Some(self.clone().builder(command).open().await?),
            "fake" => {
                let fake = FakeGuardian::new(command.documents)?;
                self.state().guardian = Some(fake.guardian());
                self.state().fake = Some(fake);
            }
            "set" => {
                let fake = self.state().fake.clone().ok_or("the client is no fake")?;
                fake.set(&key, command.document).await?;
            }
            "bind" => {
                let config = match command.default {
                    Some(default) => guardian?.bind_checked_or(&key, Limits::check, default).await?,
                    None => guardian?.bind_checked(&key, Limits::check).await?,
                };
                self.state().bindings.insert(key.clone(), config.clone());
                config.on_change(move |limits| self.changed(&key, limits));
            }
            "get" => return Ok(self.state().bindings.get(&key).ok_or("not bound")?.get().to_json()),
            "snapshot" => {
                let (state, snapshot) = (self.state(), guardian?.snapshot());
                let values = state
                    .bindings
                    .iter()
                    .map(|(key, config)| (key, snapshot.get(config).map(Limits::to_json)));
                return Ok(json!({"revision": snapshot.revision(), "values": values.collect::<Value>()}));
            }
            "calls" => return Ok(self.state().calls.clone().into()),
            "release" => {
                self.state().releases += 1;
                self.released.notify_all();
                self.work_released.notify_waiters();
            }
            "health" => self.state().health_error = command.error,
            "reject" => guardian?.reject(command.reason),
            "observe" => {
                let guardian = guardian?;
                (0..command.count).for_each(|_| guardian.observe(&command.name, command.ok));
            }
            "job" => {
                let guardian = guardian?;
                for _ in 0..command.count {
                    self.job(guardian.clone(), command.name.clone(), &command.outcome).await?;
                }
            }
            "serve" => return Ok(self.serve(&guardian?, command.slow_after_ms).await?.into()),
            "at_start" => {
                let limits = match command.default {
                    Some(default) => guardian?.at_start_checked_or(&key, Limits::check, default).await?,
                    None => guardian?.at_start_checked(&key, Limits::check).await?,
                };
                return Ok(limits.to_json());
            }
            "source" => return Ok(json!(guardian?.status().source)),
            "status" => {
                let status = guardian?.status();
                return Ok(
                    json!({"connection_error": status.connection_error, "cache_error": status.cache_error}),
                );
            }
            "flags" => return Ok(self.provider(guardian?).await.answer(command.evaluations).await),
            "direct_flags" => return Ok(answer_directly(&guardian?.flags(), command.evaluations)),
            "flags_status" => return Ok(self.provider(guardian?).await.status().into()),
            "close" => guardian?.close().await,
            other => return Err(format!("the Rust client has no {other}").into()),
        }
        Ok(Value::Null)
    }

    async fn provider(&self, guardian: Guardian) -> &DrivenProvider {
        self.provider.get_or_init(|| DrivenProvider::register(guardian)).await
    }

    async fn job(&self, guardian: Guardian, name: String, outcome: &str) -> DriverResult<()> {
        if outcome != "hang" {
            let result = if outcome == "ok" { Ok(()) } else { Err("the job has failed") };
            assert_eq!(timed(&guardian, &name, async { result }).await, result);
            return Ok(());
        }

        let released = self.work_released.clone().notified_owned();
        let (sender, begun) = oneshot::channel();
        let job = async {
            let result = sender.send(());
            released.await;
            result
        };
        tokio::spawn(async move { timed(&guardian, &name, job).await });
        Ok(begun.await?)
    }

    async fn serve(self: Arc<Self>, guardian: &Guardian, slow_after_ms: Option<u64>) -> DriverResult<u16> {
        let mut layer = guardian.layer();
        if let Some(slow_after_ms) = slow_after_ms {
            layer = layer.slow_after(Duration::from_millis(slow_after_ms));
        }
        let app = Router::new().fallback(move |uri| self.respond(uri)).layer(layer);

        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let port = listener.local_addr()?.port();
        tokio::spawn(axum::serve(listener, app).into_future());
        Ok(port)
    }

    async fn respond(self: Arc<Self>, uri: Uri) -> Response {
        match uri.path() {
            "/throw" => panic!("thrown"),
            "/cut" => {
                let parts = stream::iter([Ok("x"), Err("thrown")]).then(|part| async move {
                    // The server flushes while the body waits.
                    tokio::task::yield_now().await;
                    part
                });
                Body::from_stream(parts).into_response()
            }
            "/hang" => {
                self.work_released.notified().await;
                StatusCode::OK.into_response()
            }
            path if path.starts_with("/flag/") => {
                let guardian = self.state().guardian.clone().expect("only an open client serves");
                let user = uri.query().unwrap_or_default().trim_start_matches("user=");
                let key = &path["/flag/".len()..];
                let is_on = match user.strip_suffix("&direct=1") {
                    Some(user) => guardian.flags().is_on(key, &FlagContext::new(user)),
                    None => self.provider(guardian).await.is_on(key, user).await,
                };
                if is_on { StatusCode::INTERNAL_SERVER_ERROR } else { StatusCode::OK }.into_response()
            }
            path => {
                path.trim_start_matches("/status/").parse().unwrap_or(StatusCode::NOT_FOUND).into_response()
            }
        }
    }

    fn builder(self: Arc<Self>, command: DriverCommand) -> GuardianBuilder {
        let mut builder = Guardian::builder().servers(command.servers).cache_secrets(command.cache_secrets);
        builder = command.project.into_iter().fold(builder, GuardianBuilder::project);
        builder = command.environment.into_iter().fold(builder, GuardianBuilder::environment);
        builder = command.token.into_iter().fold(builder, GuardianBuilder::token);
        builder = command.service.into_iter().fold(builder, GuardianBuilder::service);
        builder =
            command.labels.into_iter().fold(builder, |builder, (name, value)| builder.label(name, value));
        builder = command.consumers.into_iter().fold(builder, GuardianBuilder::consumer);
        builder = command.keys.into_iter().fold(builder, GuardianBuilder::key);
        builder = command.prefixes.into_iter().fold(builder, GuardianBuilder::prefix);
        builder = command.cache_dir.into_iter().fold(builder, GuardianBuilder::cache_dir);
        builder = command.ca_file.into_iter().fold(builder, GuardianBuilder::ca_file);
        if let Some(timeout_ms) = command.timeout_ms {
            builder = builder.timeout(Duration::from_millis(timeout_ms));
        }
        if command.health { builder.health(move || std::future::ready(self.health())) } else { builder }
    }

    fn changed(&self, key: &str, limits: &Limits) -> Result<(), String> {
        let releases = self.state().releases;
        self.state().calls.push(json!([key, limits.max.to_string()]));
        match limits.note() {
            note if note.starts_with("refuse") => return Err(note.to_owned()),
            "throw" => panic!("thrown"),
            "hang" => self.released.wait_while(&mut self.state(), |state| state.releases == releases),
            #[expect(clippy::disallowed_methods, reason = "the case asks for a crash")]
            "crash" => std::process::exit(1),
            _ => {}
        }
        Ok(())
    }

    fn health(&self) -> Result<(), String> {
        let state = self.state();
        let is_sick = state.bindings.values().any(|config| config.get().note() == "sick");
        state.health_error.clone().or_else(|| is_sick.then(|| "sick".to_owned())).map_or(Ok(()), Err)
    }

    fn state(&self) -> MutexGuard<'_, DrivenState> {
        self.state.lock()
    }
}

async fn timed<E>(
    guardian: &Guardian,
    name: &str,
    job: impl Future<Output = Result<(), E>>,
) -> Result<(), E> {
    if name.is_empty() { guardian.job(job).await } else { guardian.named_job(name, job).await }
}

#[tokio::main]
async fn main() -> DriverResult<()> {
    let mut clients: BTreeMap<String, Arc<DrivenClient>> = BTreeMap::new();
    for line in io::stdin().lines() {
        let command: DriverCommand = serde_json::from_str(&line?)?;
        let id = command.id.clone();
        if command.op == "die" {
            writeln!(io::stdout(), "{}", json!({"id": id, "value": null}))?;
            panic!("{}", command.message);
        }
        let client = clients.entry(command.client.to_string()).or_default().clone();
        tokio::spawn(async move {
            let answer = match client.run(command).await {
                Ok(value) => json!({"id": id, "value": value}),
                Err(error) => json!({"id": id, "error": error.to_string()}),
            };
            writeln!(io::stdout(), "{answer}")
        });
    }
    Ok(())
}
