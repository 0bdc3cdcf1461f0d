//! The composition root: straight-line code that builds one node from its settings. The only module that
//! knows every concrete type.

use crate::cli::COMMIT;
use crate::consensus_thread::start_node;
use crate::http_rules::{connection_rules, edge_rules};
use crate::http_server::tls_source;
use crate::identity::IdentityRuntime;
use adapter_egress::GuardedEgress;
use adapter_http::server::{self, AccessLog, HttpServer};
use adapter_http::{HttpPorts, NodeLog, WatchRules};
use adapter_raft::log_store::OnFatal;
use adapter_raft::space::SpaceLimits;
use adapter_raft::{ElectionTimeout, NodeConfig, RaftNode};
use adapter_schema::JsonSchemaEngine;
use adapter_security::{ApiKeyMint, NodeKeyring};
use adapter_system::{JobRunner, RandomIds, SystemClock};
use adapter_telemetry::{Metrics, OtlpExporter};
use anyhow::Context as _;
use application::backups::ScheduledBackups;
use application::fleet::Fleet;
use application::jobs::Job;
use application::key_rotation::{KeyRotationPorts, KeyRotations};
use application::ports::{KeyReport, RootKeys as _};
use application::{Application, Env, Housekeeping, OptionalPorts, Ports, WebhookPorts};
use guardian_monitoring::metrics_export::export_job;
use guardian_monitoring::metrics_page::{MetricSources, MetricsPage};
use guardian_monitoring::observers::{HttpMetrics, ProcessLog, RaftMetrics, count_attempt};
use guardian_monitoring::probes::NodeProbes;
use guardian_settings::forwarded_for::ForwardedForWarning;
use guardian_settings::{NodeKeyInventory, RootKeySettings, ServerSettings, Settings, admin_key};
use limiter::LimiterList;
use std::io::{IsTerminal as _, stderr};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// A running node.
#[derive(Debug)]
pub struct RunningServer {
    node: Arc<RaftNode>,
    http: HttpServer,
    /// The server that redirects to `http`.
    redirects: Option<HttpServer>,
    /// The task that reloads the certificate for clients.
    certificates: Option<JoinHandle<()>>,
    /// The task that reloads the certificate for peers.
    peer_certificates: JoinHandle<()>,
    jobs: JobRunner,
    identity: Option<Arc<IdentityRuntime>>,
    /// How long a stopping node continues to serve.
    lame_duck: Duration,
    drain: Duration,
    /// Set to true to end every watch.
    stopping: watch::Sender<bool>,
}

/// Builds and starts a node. `on_fatal` is called on a fatal error.
pub async fn start(settings: ServerSettings, on_fatal: OnFatal) -> anyhow::Result<RunningServer> {
    log_warnings(&settings);
    let enrolment = crate::enrolment::ports(&settings)?;
    let inventory = Arc::new(NodeKeyInventory::new(&settings));
    let checks = settings.metric_source();
    let origin = settings.link_origin();
    let values = settings.values;
    let exporter = OtlpExporter::from_environment(&values.node.name);
    let unbound = || format!("{} (http.listen) cannot be bound", values.http.listen);
    let socket = server::bind(values.http.listen).with_context(unbound)?;
    let metrics = Arc::new(Metrics::new(env!("CARGO_PKG_VERSION"), COMMIT.unwrap_or_default())?);
    let data_dir = settings.data_dir.clone();
    let node = start_node(NodeConfig {
        cluster_id: settings.cluster_id,
        node_id: settings.node_id,
        data_dir: settings.data_dir,
        peer_listen: values.peer.listen,
        peer_tls: settings.peer_tls.clone(),
        members: settings.members,
        named_members: settings.named_members,
        join: settings.join,
        admin_key: admin_key(settings.admin_key_hash)?,
        election_timeout: ElectionTimeout::from_millis(values.raft.election_timeout_ms),
        snapshot_every_entries: values.raft.snapshot_every_entries,
        snapshot_every_bytes: values.raft.snapshot_every_bytes,
        large_bytes_per_second: values.limits.large_bytes_per_second(),
        cache_bytes: usize::try_from(values.storage.cache_bytes).unwrap_or(usize::MAX),
        space: SpaceLimits { free_bytes_min: values.storage.free_bytes_min },
        clock: Arc::new(SystemClock),
        observer: Arc::new(RaftMetrics(metrics.clone())),
        on_fatal,
    })
    .await
    .context("cannot start the node")?;
    node.refuse_outdated_members().await?;
    let schemas = JsonSchemaEngine::default();
    let ports = ports(&node, &schemas);
    let identity = match settings.identity {
        Some(identity) => Some(Arc::new(IdentityRuntime::open(identity, &ports, metrics.clone()).await?)),
        None => None,
    };
    let keyring = keyring(&settings.root_keys, &node);
    let webhooks = webhook_ports(identity.as_deref(), &values, origin, metrics.clone());
    let optional = OptionalPorts {
        identity: identity.as_ref().map(|identity| identity.services.clone()),
        keyring: Some(keyring.clone()),
        root_keys: Some(keyring),
        keys: Some(KeyRotationPorts {
            inventory,
            users: identity.as_ref().map(|identity| identity.key_ports()),
            issues_certificates: values.http.tls.instance_certificates,
        }),
        metrics: Some(checks),
        webhooks: Some(webhooks.clone()),
        enrolment,
    };
    let app = Application::new(&ports, optional);
    node.exchange_fleet(app.exchange.clone());
    let backups = settings
        .backups
        .map(|schedule| ScheduledBackups::new(schedule, node.clone(), node.clone(), node.clone()));
    let mut jobs = jobs(&node, &app, &values);
    jobs.extend(backups.iter().flat_map(ScheduledBackups::jobs));
    jobs.extend(identity.as_ref().map(|identity| identity.job(data_dir.clone())));
    if let Some((identity, endpoint)) = identity.as_ref().zip(settings.security_webhook) {
        jobs.push(identity.security_job(endpoint, webhooks, node.clone()));
    }
    let limiters = LimiterList::default();
    node.list_limiters(&limiters);
    let stopping = watch::Sender::new(false);
    let forwarded = ForwardedForWarning::new(&data_dir, values.http.trusted_proxies);
    let peer_certificates = tokio::spawn(settings.peer_files.follow(settings.peer_tls, metrics.clone()));
    let tls = settings.client_tls;
    let page = MetricsPage::new(MetricSources {
        metrics: metrics.clone(),
        node: node.clone(),
        schemas,
        configs: app.configs.clone(),
        fleet: Fleet::clone(&app.fleet),
        secrets: app.secrets.clone(),
        identity: identity.clone().map(|identity| identity as _),
        tls: tls.clone(),
        backups,
        limiters: limiters.clone(),
        data_dir,
    });
    let page = Arc::new(page);
    jobs.extend(exporter.map(|exporter| export_job(page.clone(), exporter)));
    let jobs = JobRunner::start(jobs, node.jobs(), &(node.clone() as _), &ports.env.clock);
    node.jobs().wake(KeyReport::JOB);
    node.jobs().wake(KeyRotations::REPORT_JOB);
    let reachable = identity.as_ref().map(|identity| identity.reachable());
    let ports = HttpPorts {
        probes: Arc::new(NodeProbes { node: node.clone(), identity: reachable }),
        observer: Arc::new(HttpMetrics { metrics, forwarded }),
        metrics: Arc::new(move |format| page.render(format)),
        ids: Arc::new(RandomIds),
        request_timeout: Duration::from_millis(values.http.request_timeout_ms),
        watch: watch_rules(&values, &stopping),
        edge: edge_rules(&values, NodeLog(Some(Arc::new(ProcessLog))), limiters),
    };
    let log = AccessLog::new(values.log.access_every, values.node.name.clone());
    let router = adapter_http::router(app, ports);
    // The client port still refuses connections while the node catches up, so clients use another node instead of
    // waiting.
    node.catch_up().await;
    let listener = socket.listen(server::BACKLOG).with_context(unbound)?;
    let http =
        HttpServer::start(listener, router, tls.clone().map(tls_source), connection_rules(&values), log)?;
    let port = http.addr().port();
    let redirects = settings.redirect_listen.map(|from| redirects(&values, from, port)).transpose()?;
    let certificates = tls.map(|tls| tokio::spawn(tls.follow_files()));
    let own = &values.node.name;
    let peers = values.peer.listen;
    tracing::info!(node = own, node_id = settings.node_id, http = %http.addr(), %peers, "node started");
    Ok(RunningServer {
        node,
        http,
        redirects,
        certificates,
        peer_certificates,
        jobs,
        identity,
        lame_duck: lame_duck(values.shutdown.lame_duck_ms),
        drain: Duration::from_millis(values.shutdown.drain_ms),
        stopping,
    })
}

fn ports(node: &Arc<RaftNode>, schemas: &JsonSchemaEngine) -> Ports {
    Ports {
        consensus: node.clone(),
        state: node.clone(),
        schemas: Arc::new(schemas.clone()),
        keys: Arc::new(ApiKeyMint),
        cluster: node.clone(),
        membership: node.clone(),
        backups: node.clone(),
        env: Env { clock: Arc::new(SystemClock), ids: Arc::new(RandomIds) },
    }
}

/// `origin` is the start of links to the console.
fn webhook_ports(
    identity: Option<&IdentityRuntime>,
    values: &Settings,
    origin: String,
    metrics: Arc<Metrics>,
) -> WebhookPorts {
    WebhookPorts {
        egress: Arc::new(GuardedEgress::new(values.egress.allowed())),
        attempts: identity.map(IdentityRuntime::webhook_attempts),
        origin,
        observe: Arc::new(move |attempt| count_attempt(&metrics, attempt)),
    }
}

fn keyring(settings: &RootKeySettings, node: &Arc<RaftNode>) -> Arc<NodeKeyring> {
    let keyring = Arc::new(NodeKeyring::new(settings.sources(), Some(node.clone())));
    if let Some(current) = keyring.names().current {
        tracing::info!(current, "root key for secrets configured");
    } else {
        tracing::info!(folder = %settings.folder.display(), "no root key: secret values cannot be used");
    }
    keyring
}

fn watch_rules(values: &Settings, stopping: &watch::Sender<bool>) -> WatchRules {
    WatchRules {
        watchers_max: values.http.watchers_max,
        heartbeat: Duration::from_millis(values.http.watch_heartbeat_ms),
        stopping: stopping.subscribe(),
    }
}

fn log_warnings(settings: &ServerSettings) {
    for warning in settings.warnings() {
        tracing::warn!(setting = warning.key, "{}", warning.message);
    }
}

/// The background jobs that the settings turn on, except those of backups and of the identity services.
fn jobs(node: &Arc<RaftNode>, app: &Application, values: &Settings) -> Vec<Box<dyn Job>> {
    let mut jobs = app.housekeeping.jobs(Housekeeping::INTERVAL);
    jobs.extend(app.jobs());
    jobs.extend(app.webhooks.as_ref().map(|webhooks| webhooks.job(node.clone())));
    jobs.extend(app.webhooks.as_ref().map(application::Webhooks::sealing_job));
    jobs.extend(app.secret_keys.job());
    jobs.extend(app.key_rotations.jobs());
    jobs.extend(values.upgrade.soak().map(|soak| app.cluster.activation_job(soak)));
    let minutes = values.cluster.auto_replace_after_minutes;
    jobs.extend((minutes > 0).then(|| node.replacement_job(Duration::from_mins(minutes))));
    jobs
}

impl RunningServer {
    /// The bound address for clients, with the actual port if the settings have port 0.
    pub(crate) fn http_addr(&self) -> SocketAddr {
        self.http.addr()
    }

    /// The Raft node, for tests.
    pub fn node(&self) -> &Arc<RaftNode> {
        &self.node
    }

    /// Stops cleanly, in this order: fails the readiness probe, waits for load balancers to notice, transfers
    /// leadership, ends watches, finishes requests, and writes the state to disk.
    pub async fn stop(self) -> anyhow::Result<()> {
        self.node.leave();
        tokio::time::sleep(self.lame_duck).await;
        drop(self.jobs);
        if let Some(certificates) = &self.certificates {
            certificates.abort();
        }
        self.peer_certificates.abort();
        self.node.hand_over().await;
        self.stopping.send_replace(true);
        if let Some(redirects) = self.redirects {
            redirects.stop(Duration::ZERO).await;
        }
        self.http.stop(self.drain).await;
        if let Some(identity) = &self.identity {
            identity.close().await;
        }
        self.node.shutdown().await.context("cannot write the last checkpoint")
    }
}

/// How long a stopping node continues to serve; zero on a terminal, where no load balancer is expected.
fn lame_duck(ms: u64) -> Duration {
    if stderr().is_terminal() { Duration::ZERO } else { Duration::from_millis(ms) }
}

/// Starts the server that redirects browsers to the port with TLS.
fn redirects(values: &Settings, address: SocketAddr, port: u16) -> anyhow::Result<HttpServer> {
    let listener = server::listen(address)
        .with_context(|| format!("{address} (http.redirect_listen) cannot be bound"))?;
    let log = AccessLog::new(values.log.access_every, values.node.name.clone());
    Ok(HttpServer::start(listener, server::redirects(port), None, connection_rules(values), log)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use adapter_raft::store::backup::BackupReader;
    use adapter_raft::type_config::PeerInfo;
    use guardian_admin::backup::cluster_exists;
    use guardian_admin::cluster_files::{self, ClusterPlan, MemberPlan, SETTINGS_FILE};
    use guardian_settings::{IdentitySection, load_with};
    use std::collections::BTreeMap;
    use std::path::PathBuf;
    use tokio::net::TcpListener;

    #[tokio::test]
    async fn one_node_starts_becomes_ready_backs_up_and_stops() {
        let dir = tempfile::tempdir().expect("a folder");
        let free = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let peer = free.local_addr().expect("an address");
        drop(free);
        let member = MemberPlan {
            name: "a".to_owned(),
            peer_addr: peer.to_string(),
            api_url: "http://127.0.0.1:8080".to_owned(),
            http_listen: SocketAddr::from(([127, 0, 0, 1], 0)),
            peer_listen: peer,
        };
        let cluster_id = cluster_files::random_cluster_id("test").expect("an id");
        let plan = ClusterPlan {
            cluster_id,
            members: vec![member],
            log_format: "text",
            identity: IdentitySection::default(),
            shares_machine: false,
        };
        let files = dir.path().join("c");
        cluster_files::create(&files, &plan).expect("files");
        let overrides = [("backup.dir", "backups"), ("shutdown.lame_duck_ms", "0")]
            .map(|(key, value)| (key.to_owned(), value.to_owned()));
        let settings = load_with(&files.join("a").join(SETTINGS_FILE), Some(BTreeMap::new()), &overrides);
        let settings = settings.expect("settings");
        let peer_tls = settings.peer_tls.clone();
        let own = settings.members[0].clone();
        let server = Box::pin(start(settings, Arc::new(|error| panic!("{error}")))).await.expect("a server");
        let url = format!("http://{}/readyz", server.http_addr());
        let ready = async {
            while !reqwest::get(&url).await.is_ok_and(|answer| answer.status().is_success()) {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(20), ready).await.expect("ready in time");
        let own = [PeerInfo { name: own.name, peer_addr: own.peer_addr, api_url: own.api_url }];
        let ask = move || {
            let runtime = tokio::runtime::Runtime::new().expect("a runtime");
            runtime.block_on(async {
                tokio::time::timeout(Duration::from_secs(20), cluster_exists(peer_tls, &own)).await
            })
        };
        // This blocks the only thread for clients. Other members must get a response all the same.
        let asked = std::thread::spawn(ask).join().expect("no panic");
        assert!(asked.expect("a response in time"), "the running cluster must prevent a restore");
        let is_backup = |path: &PathBuf| path.extension().is_some_and(|ending| ending == "backup");
        let written = async {
            loop {
                let entries = std::fs::read_dir(files.join("a/backups")).into_iter().flatten().flatten();
                if let Some(path) = entries.map(|entry| entry.path()).find(is_backup) {
                    return path;
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        let backup = tokio::time::timeout(Duration::from_secs(20), written).await.expect("a backup in time");
        BackupReader::open(&backup).expect("a backup").finish().expect("a sound backup");
        server.stop().await.expect("a clean stop");
        assert!(reqwest::get(&url).await.is_err(), "the port is closed");
    }
}
