//! This program as the only member of a cluster, on the files of an archive.
//!
//! The node's clock is set to just after the archive was written, so tokens, sessions and invitations never expire
//! in the repository. The archive has no private keys: certificates are new, and the secrets are derived from names.

use crate::archive::{Archive, Exchange, run};
use crate::keys::{write_private, write_secrets};
use postgres_fixture::Server;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use testkit::{Metrics, Node, NodeConfig, Signal, TestClient, free_ports, guardian, print, until};

/// The deadline of every wait.
pub const DEADLINE: Duration = Duration::from_mins(2);
/// The time between the stop of the released program and the start of this one. Longer than a step of one-time codes.
const DOWNTIME_S: i64 = 60;

#[derive(Debug)]
pub struct UpgradedNode {
    node: Node,
    /// The node's clock minus the real time, in seconds.
    clock_offset_s: i64,
    pub archive: Archive,
    pub is_restored: bool,
}

impl UpgradedNode {
    /// A node with the settings file, the data folder and the identity database in the folder `state` of the archive.
    pub fn on_data(archive: Archive, state: &str) -> Self {
        let new = Self::create(archive, "released", state);
        let folder = new.node.folder();
        fs::rename(new.archive.path("guardian.toml"), folder.join("guardian.toml")).expect("a settings file");
        fs::rename(new.archive.path(state).join("data"), new.node.data_dir()).expect("a data folder");
        new
    }

    /// A node of a new cluster with the backup of the archive, and the identity database after the clean stop.
    pub fn on_backup(archive: Archive) -> Self {
        let new = Self::before_restore(archive);
        run(new.restore_command().arg("--from").arg(new.archive.path("cluster.backup")));
        new
    }

    /// As [`Self::on_backup`], but the caller runs `guardian restore`.
    pub fn before_restore(mut archive: Archive) -> Self {
        // A restore invalidates access tokens. Sessions continue with a refresh.
        archive.manifest.credentials.access_token = None;
        let with_api_key = |exchange: &Exchange| {
            exchange.headers.get("Authorization").is_some_and(|value| value.starts_with("Bearer gdn_"))
        };
        archive.manifest.exchanges.retain(|exchange| with_api_key(exchange) && !exchange.changed_by_restore);
        let mut new = Self::create(archive, "restored", "stopped");
        new.is_restored = true;
        new
    }

    fn create(archive: Archive, cluster_id: &str, state: &str) -> Self {
        let clock_offset_s = archive.manifest.written_at + DOWNTIME_S - real_time_s();
        let ports = free_ports(2);
        let [http, peer] = [0, 1].map(|at| format!("127.0.0.1:{}", ports[at]));
        let home = archive.path("cluster");
        let url = format!("http://{http}");
        let mut init = Command::new(guardian());
        init.envs(clock(clock_offset_s)).args(["init", "--cluster-id", cluster_id, "--out"]).arg(&home);
        run(init.arg("--member").arg(format!("n1={peer}={url}")));
        let folder = home.join("n1");
        write_secrets(&folder.join("secrets"));
        write_private(&folder.join("database"), &database(&archive.path(state)));
        let own = [
            ("http.listen", http.as_str()),
            ("peer.listen", peer.as_str()),
            ("identity.database_file", "database"),
            // The URLs in the archives have another address.
            ("egress.allow", "127.0.0.1"),
            // Otherwise a busy machine leaves the names of users out of a response.
            ("http.request_timeout_ms", "120000"),
            ("shutdown.lame_duck_ms", "0"),
        ];
        let mut settings: Vec<_> = archive.manifest.settings.clone().into_iter().collect();
        settings.extend(own.map(|(key, value)| (key.to_owned(), value.to_owned())));
        if archive.manifest.format_version < 5 {
            // The responses were recorded with it, and show half of it as a quota. A backup has no settings.
            settings.push(("http.watchers_max".to_owned(), "10000".to_owned()));
        }
        let name = "n1".to_owned();
        let program = guardian().to_owned();
        let config = NodeConfig { name, url, program, folder, data_dir: None, settings, prefix: Vec::new() };
        Self { node: Node::new(config), clock_offset_s, archive, is_restored: false }
    }

    /// From its next start, the node has the identity database in this folder of the archive.
    pub fn use_database(&self, folder: &str) {
        write_private(&self.node.folder().join("database"), &database(&self.archive.path(folder)));
    }

    pub fn folder(&self) -> &Path {
        self.node.folder()
    }

    /// The program with the node's clock.
    pub fn program(&self) -> Command {
        let mut command = Command::new(guardian());
        command.envs(clock(self.clock_offset_s));
        command
    }

    /// A command of the program that takes the node's settings.
    pub fn command(&self, name: &str) -> Command {
        let mut command = self.program();
        command.arg(name).arg("--config").arg(self.node.folder().join("guardian.toml"));
        command.args(["--set", "identity.database_file=database"]);
        // The upgrade step for the settings of the first release, which listen on all addresses.
        command.args(["--set", "http.allow_plaintext=true"]);
        // It also prolongs the wait for a database connection, which a busy machine needs.
        command.args(["--set", "http.request_timeout_ms=120000"]);
        command
    }

    /// `guardian restore` with the node's settings. It cannot read the identity database of the oldest releases.
    pub fn restore_command(&self) -> Command {
        let mut command = self.command("restore");
        command.args((self.archive.manifest.format_version < 4).then_some("--skip-revocations"));
        command
    }

    /// Starts the node, and waits until it is ready and the audit has all its changes.
    pub async fn start(&self) {
        self.start_with(&[]).await;
    }

    /// As [`Self::start`], with further environment variables.
    pub async fn start_with(&self, variables: &[(&str, String)]) {
        let variables = [&clock(self.clock_offset_s), variables].concat();
        self.node.spawn_under(&[], &variables).expect("the node can be started");
        let admin = self.admin();
        until("the node is ready", DEADLINE, async || {
            assert!(self.node.is_up(), "the node exited");
            admin.get("/readyz").try_send().await.ok().filter(|answer| answer.status == 200)?;
            let metrics = Metrics::parse(admin.get("/metrics").send().await.is(200).text());
            (metrics.sum("guardian_audit_lag_revisions", &[]) < 1.0).then_some(())
        })
        .await;
    }

    pub async fn stop(&self) {
        self.node.signal(Signal::TERM).expect("the node runs");
        assert!(self.node.exited(DEADLINE).await.expect("the node exits").success());
    }

    pub fn admin(&self) -> TestClient {
        TestClient::new(self.node.url(), Some(&self.archive.manifest.admin_key)).timeout(DEADLINE)
    }

    /// The node's time, in seconds since 1970.
    pub fn time_s(&self) -> u64 {
        (real_time_s() + self.clock_offset_s).cast_unsigned()
    }
}

impl Drop for UpgradedNode {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let log = self.node.log_text();
            let problems = log.lines().filter(|line| !line.contains(r#""level":"INFO""#));
            problems.for_each(print);
        }
    }
}

fn real_time_s() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).expect("the clock is after 1970").as_secs().cast_signed()
}

/// The environment variables that move the wall clock of a process.
fn clock(offset_s: i64) -> [(&'static str, String); 3] {
    let folders = fs::read_dir("/usr/lib").expect("a folder of libraries").flatten();
    let mut libraries = folders.map(|folder| folder.path().join("faketime/libfaketimeMT.so.1"));
    let library: PathBuf = libraries
        .find(|path| path.exists())
        .expect("libfaketime is missing: `scripts/test --only-setup` installs it");
    [
        ("LD_PRELOAD", library.display().to_string()),
        ("FAKETIME", format!("{offset_s:+}")),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1".to_owned()),
    ]
}

/// The address of the identity database in this folder. A dump is loaded into a new `PostgreSQL` database.
fn database(folder: &Path) -> String {
    let dump = folder.join("identity.sql");
    if !dump.exists() {
        return format!("sqlite:{}", folder.join("identity.db").display());
    }
    let url = Server::shared().empty();
    run(Command::new("psql").args(["--no-psqlrc", "--set=ON_ERROR_STOP=1", "--file"]).arg(dump).arg(&url));
    url
}
