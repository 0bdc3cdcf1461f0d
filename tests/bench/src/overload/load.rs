//! The requests of one tenant. In an open loop they are due at fixed times, whether or not earlier ones are answered.

use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use guardian_api::{CreatedApiKeyBody, Document, NewApiKeyBody, NewProject, NewSchema};
use hdrhistogram::Histogram;
use http::header::{AUTHORIZATION, CONTENT_TYPE, HOST, IF_MATCH, RETRY_AFTER};
use http::{Method, Request, StatusCode};
use http_body_util::{BodyExt as _, Full};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper_util::rt::TokioIo;
use serde_json::{json, to_string};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::cluster::{Cluster as _, dial};
use crate::guardian::{Guardian, text};

/// Number of configs of a tenant.
const CONFIGS: usize = 100;
/// A costly document is an array of `COSTLY_ELEMENTS` elements, each checked against `COSTLY_RULES` schema rules.
/// Validating such a document takes tens of milliseconds.
const COSTLY_ELEMENTS: usize = 1000;
const COSTLY_RULES: usize = 1000;
/// Maximum latency of the histogram, in microseconds.
const LONGEST_US: u64 = 60_000_000;
/// A request is skipped if its connection is still busy this long after the request was due.
const LATE_MAX: Duration = Duration::from_secs(1);
/// Time limit of a request. The nodes should answer before it expires.
const ANSWER_WITHIN: Duration = Duration::from_secs(30);
/// Pause before a lost connection is opened again.
const RECONNECT_PAUSE: Duration = Duration::from_millis(100);

/// Makes all documents differ. Guardian does not commit a write that changes nothing.
static NEXT_VALUE: AtomicU64 = AtomicU64::new(0);

/// A project with an API key of its own.
#[derive(Debug, Clone)]
pub struct Tenant {
    configs: String,
    authorization: String,
    /// The text of a document's array elements after the first one. Empty unless writes are costly.
    padding: String,
}

impl Tenant {
    pub fn is_costly(&self) -> bool {
        !self.padding.is_empty()
    }

    /// Creates the project, its API key and its configs. `is_costly`: whether the schema check of a write is slow.
    pub async fn create(guardian: &Guardian, name: &str, is_costly: bool) -> Result<Self> {
        let mut admin = guardian.connect(0).await?;
        let headers = admin.headers.body.clone();
        let mut post = async |path: String, body: String| {
            let (status, answer) =
                admin.send(Method::POST, path.parse()?, headers.clone(), body.into()).await?;
            ensure!(status == StatusCode::CREATED, "POST {path}: {status} {}", text(&answer));
            anyhow::Ok(answer)
        };
        let project = NewProject { name: name.to_owned(), display_name: None };
        post("/api/v1/projects".to_owned(), to_string(&project)?).await?;
        let (rules, elements) = if is_costly { (COSTLY_RULES, COSTLY_ELEMENTS) } else { (1, 0) };
        let schema = json!({ "items": { "allOf": vec![json!({ "minimum": 0 }); rules] } });
        let schema =
            NewSchema { name: "s".to_owned(), schema: Document::new(schema.to_string())?, mode: None };
        post(format!("/api/v1/projects/{name}/schemas"), to_string(&schema)?).await?;
        let permissions = ["project:environment:read", "config:document:read", "config:document:write"];
        let key = NewApiKeyBody {
            name: "bench".to_owned(),
            permissions: permissions.map(str::to_owned).into(),
            environments: None,
            key_prefixes: None,
            expires_at: None,
        };
        let key = post(format!("/api/v1/projects/{name}/api-keys"), to_string(&key)?).await?;
        let created: CreatedApiKeyBody = serde_json::from_slice(&key)?;
        let key = created.key.expose();
        let configs = format!("/api/v1/projects/{name}/environments/default/configs");
        for config in 0..CONFIGS {
            let create = admin.headers.create.clone();
            let path = format!("{configs}/c{config}").parse()?;
            let (status, answer) = admin
                .send(Method::PUT, path, create, r#"{"content":[],"schema":{"name":"s"}}"#.into())
                .await?;
            ensure!(status == StatusCode::CREATED, "create a config: {status} {}", text(&answer));
        }
        Ok(Self { configs, authorization: format!("Bearer {key}"), padding: ",1".repeat(elements) })
    }
}

/// Converts to `f64`, saturating at `u32::MAX`.
pub fn float(number: u64) -> f64 {
    f64::from(u32::try_from(number).unwrap_or(u32::MAX))
}

/// How the requests are sent.
#[derive(Debug, Clone, Copy)]
pub struct Pace {
    /// Number of connections, over all nodes.
    pub connections: usize,
    /// Requests per second; `None` for a closed loop.
    pub rate: Option<f64>,
    /// How many times a refused request is retried, immediately and regardless of `Retry-After`.
    pub retries: u32,
    /// Duration of the load before the measurement.
    pub warm_up: Duration,
    /// The measured time.
    pub measured: Duration,
}

/// The results within the measured time.
#[derive(Debug)]
pub struct Sample {
    /// Requests that were sent, without retries.
    pub offered: u64,
    /// Requests that succeeded.
    pub good: u64,
    /// The writes among them.
    pub written: u64,
    /// Refusals with 503 or 429, including those of repeated requests.
    pub refused: u64,
    /// Refusals without `Retry-After`.
    pub unannounced: u64,
    /// The number of all other failures. `failure` describes the first one.
    pub failed: u64,
    pub failure: Option<String>,
    /// Time from when a request was due until it succeeded.
    pub latency_us: Histogram<u64>,
}

impl Sample {
    pub fn new() -> Result<Self> {
        let latency_us = Histogram::new_with_bounds(1, LONGEST_US, 3)?;
        Ok(Self {
            offered: 0,
            good: 0,
            written: 0,
            refused: 0,
            unannounced: 0,
            failed: 0,
            failure: None,
            latency_us,
        })
    }

    /// Adds the results of another measurement of the same load.
    pub fn add(&mut self, other: Self) -> Result<()> {
        self.offered += other.offered;
        self.good += other.good;
        self.written += other.written;
        self.refused += other.refused;
        self.unannounced += other.unannounced;
        self.failed += other.failed;
        self.failure = self.failure.take().or(other.failure);
        Ok(self.latency_us.add(other.latency_us)?)
    }

    /// Adds the response to a request that was due at this time.
    fn note(&mut self, answer: &Result<Answer>, due: Instant) {
        match answer {
            Ok(Answer::Good { is_write }) => {
                self.good += 1;
                self.written += u64::from(*is_write);
                let latency_us = u64::try_from(due.elapsed().as_micros()).unwrap_or(LONGEST_US);
                self.latency_us.saturating_record(latency_us.max(1));
            }
            Ok(Answer::Refused { announced }) => {
                self.refused += 1;
                self.unannounced += u64::from(!announced);
            }
            Err(error) => {
                self.failed += 1;
                self.failure.get_or_insert_with(|| format!("{error:#}"));
            }
        }
    }
}

/// Sends the requests of a tenant: writes and linearizable reads, alternately.
pub async fn send(guardian: &Guardian, tenant: &Tenant, pace: Pace) -> Result<Sample> {
    send_to(nodes(guardian)?, tenant.clone(), pace).await
}

/// As [`send`], but on a separate thread. Otherwise the latencies would include the time that this process spends on
/// another tenant's requests.
pub async fn send_apart(guardian: &Guardian, tenant: &Tenant, pace: Pace) -> Result<Sample> {
    let sending = send_to(nodes(guardian)?, tenant.clone(), pace);
    let thread =
        move || tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(sending);
    tokio::task::spawn_blocking(thread).await?
}

fn nodes(guardian: &Guardian) -> Result<Vec<String>> {
    (0..guardian.nodes()).map(|node| Ok(guardian.authority(node)?.to_owned())).collect()
}

async fn send_to(nodes: Vec<String>, tenant: Tenant, pace: Pace) -> Result<Sample> {
    let from = Instant::now() + pace.warm_up;
    let connections = float(pace.connections as u64);
    let plan = Plan {
        interval: pace.rate.map_or(Duration::ZERO, |rate| Duration::from_secs_f64(connections / rate)),
        retries: pace.retries,
        from,
        until: from + pace.measured,
    };
    let sample = Arc::new(Mutex::new(Sample::new()?));
    let mut workers = JoinSet::new();
    for number in 0..pace.connections {
        let node = nodes[number % nodes.len()].clone();
        let client = TenantClient { node, tenant: tenant.clone(), sender: None };
        // The connections start at staggered times, so that the requests are due at equal intervals.
        let turn = plan.interval.mul_f64(float(number as u64) / connections);
        workers.spawn(work(client, number as u64, turn, plan, sample.clone()));
    }
    while let Some(ended) = workers.join_next().await {
        ended?;
    }
    let sample = Arc::into_inner(sample).context("a worker still runs")?;
    Ok(sample.into_inner())
}

/// When a connection sends its requests, and which of them are measured.
#[derive(Debug, Clone, Copy)]
struct Plan {
    /// Time between two requests; zero for a closed loop.
    interval: Duration,
    retries: u32,
    from: Instant,
    until: Instant,
}

async fn work(
    mut client: TenantClient,
    mut number: u64,
    turn: Duration,
    plan: Plan,
    sample: Arc<Mutex<Sample>>,
) {
    let mut due = Instant::now() + turn;
    while due < plan.until {
        sleep_until(due).await;
        number += 1;
        if (plan.from..plan.until).contains(&Instant::now()) {
            sample.lock().offered += 1;
        }
        for _ in 0..=plan.retries {
            let answer = client.call(number).await;
            if (plan.from..plan.until).contains(&Instant::now()) {
                sample.lock().note(&answer, due);
            }
            match answer {
                Ok(Answer::Good { .. }) => break,
                Ok(Answer::Refused { .. }) => {}
                Err(_) => {
                    sleep(RECONNECT_PAUSE).await;
                    break;
                }
            }
        }
        let now = Instant::now();
        due = if plan.interval.is_zero() { now } else { due + plan.interval };
        if due + LATE_MAX < now {
            due = now;
        }
    }
}

/// The response to a request.
enum Answer {
    Good {
        is_write: bool,
    },
    /// 503 or 429; `announced` if it has `Retry-After`.
    Refused {
        announced: bool,
    },
}

/// A connection of a tenant to one node.
struct TenantClient {
    node: String,
    tenant: Tenant,
    sender: Option<SendRequest<Full<Bytes>>>,
}

impl TenantClient {
    /// Writes or reads a config. After an error, the next call opens a new connection.
    async fn call(&mut self, number: u64) -> Result<Answer> {
        let mut sender = match self.sender.take() {
            Some(sender) if !sender.is_closed() => sender,
            _ => {
                let (sender, connection) = handshake(TokioIo::new(dial(&self.node).await?)).await?;
                tokio::spawn(connection);
                sender
            }
        };
        let answered = timeout(ANSWER_WITHIN, self.exchange(&mut sender, number));
        let answer = answered.await.context("no response in time")??;
        self.sender = Some(sender);
        Ok(answer)
    }

    async fn exchange(&self, sender: &mut SendRequest<Full<Bytes>>, number: u64) -> Result<Answer> {
        let uri = format!("{}/c{}", self.tenant.configs, number / 2 % CONFIGS as u64);
        let request = Request::builder().uri(uri).header(HOST, &self.node);
        let request = request.header(AUTHORIZATION, &self.tenant.authorization);
        let is_write = number.is_multiple_of(2);
        let request = if is_write {
            let write =
                request.method(Method::PUT).header(IF_MATCH, "*").header(CONTENT_TYPE, "application/json");
            write.body(Full::from(format!(
                "{{\"content\":[{}{}]}}",
                NEXT_VALUE.fetch_add(1, Ordering::Relaxed),
                self.tenant.padding
            )))?
        } else {
            request.body(Full::default())?
        };
        sender.ready().await?;
        let (head, body) = sender.send_request(request).await?.into_parts();
        let body = body.collect().await?.to_bytes();
        match head.status {
            StatusCode::OK => Ok(Answer::Good { is_write }),
            StatusCode::SERVICE_UNAVAILABLE | StatusCode::TOO_MANY_REQUESTS => {
                Ok(Answer::Refused { announced: head.headers.contains_key(RETRY_AFTER) })
            }
            other => anyhow::bail!("{other} {}", text(&body)),
        }
    }
}
