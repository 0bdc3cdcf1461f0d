//! A real Prometheus that scrapes the counters of the test's applications. It demands TLS and a password.

use super::instances::{Applications, KEY};
use axum::extract::State;
use axum::{Router, routing};
use serde_json::json;
use std::fmt::Write as _;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Child, Command, Stdio};
use tempfile::TempDir;
use testkit::{free_ports, skip_without};
use tokio::net::{TcpListener, TcpSocket};

/// The share of failed requests in the cohort.
pub const ERROR_RATE: &str = r#"sum(irate(errors_total{id=~"${instances}"}[1m]))
    / sum(irate(requests_total{id=~"${instances}"}[1m]))"#;

const PASSWORD: &str = "swordfish";
const PASSWORD_HASH: &str = "$2b$04$.gJKOpZ.h5yOCUxKlsmqoe.vuLay7bfZFMwgUiCvOGYDkeNzSL7hS";

pub struct Prometheus {
    process: Child,
    port: u16,
    /// A port that refuses connections.
    closed: TcpSocket,
    folder: TempDir,
}

impl Prometheus {
    /// Starts the server without waiting for it. `None` if it is not installed.
    pub async fn start(applications: &Applications) -> Option<Self> {
        let exporter = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let target = exporter.local_addr().expect("an address").to_string();
        let router = Router::new().route("/metrics", routing::get(scrape)).with_state(applications.clone());
        tokio::spawn(axum::serve(exporter, router).into_future());
        let closed = TcpSocket::new_v4().expect("a socket");
        closed.bind(([127, 0, 0, 1], 0).into()).expect("a free port");
        let store = format!("http://{}/read", closed.local_addr().expect("an address"));
        // JSON is valid YAML.
        let settings = json!({
            "global": { "scrape_interval": "1s" },
            // The series with this label are in a store that is away.
            "remote_read": [{ "url": store, "read_recent": true, "required_matchers": { "store": "away" } }],
            "scrape_configs": [{ "job_name": "web", "static_configs": [{ "targets": [target] }] }],
        });
        let folder = tempfile::tempdir().expect("a folder");
        let port = free_ports(1)[0];
        fs::write(folder.path().join("prometheus.yml"), settings.to_string()).expect("written");
        let tls = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).expect("a certificate");
        let web = json!({
            "tls_server_config": { "cert_file": "tls.pem", "key_file": "tls.key" },
            "basic_auth_users": { "guardian": PASSWORD_HASH },
        });
        for (name, text) in [
            ("web.yml", web.to_string()),
            ("tls.pem", tls.cert.pem()),
            ("tls.key", tls.signing_key.serialize_pem()),
            ("password", PASSWORD.to_owned()),
        ] {
            let file = folder.path().join(name);
            fs::write(&file, text).expect("written");
            fs::set_permissions(file, fs::Permissions::from_mode(0o600)).expect("the file is private");
        }
        let mut command = Command::new("prometheus");
        command.arg("--web.config.file=web.yml");
        // Distributions change the defaults of both paths.
        command.current_dir(folder.path()).args(["--config.file=prometheus.yml", "--storage.tsdb.path=data"]);
        command.arg(format!("--web.listen-address=127.0.0.1:{port}"));
        let Ok(process) = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn() else {
            skip_without("the metric checks of rollouts", "prometheus");
            return None;
        };
        Some(Self { process, port, closed, folder })
    }

    /// The settings of a node: this server is `main` for all projects, and `private` for another project. The server
    /// `away` refuses connections.
    pub fn settings(&self) -> Vec<(String, String)> {
        let away = self.closed.local_addr().expect("an address").port();
        let servers = [("main", self.port, "*"), ("private", self.port, "other"), ("away", away, "*")];
        let file = |name| self.folder.path().join(name).display().to_string();
        let entries = servers.into_iter().enumerate().flat_map(|(at, (name, port, projects))| {
            [
                ("name", name),
                ("url", &format!("https://127.0.0.1:{port}")),
                ("projects", projects),
                ("basic_user", "guardian"),
                ("basic_password_file", &file("password")),
                ("ca_file", &file("tls.pem")),
            ]
            .map(|(key, value)| (format!("egress.prometheus[{at}].{key}"), value.to_owned()))
        });
        entries.collect()
    }
}

impl Drop for Prometheus {
    fn drop(&mut self) {
        // The process may have exited.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Between two scrapes, an application with traffic serves ten requests. With the document `failing`, five fail.
async fn scrape(State(applications): State<Applications>) -> String {
    let mut page = String::new();
    for application in applications.lock().iter_mut() {
        if application.has_traffic {
            application.requests += 10;
            application.errors += if application.runs(KEY) == "failing" { 5 } else { 0 };
        }
        let _ = writeln!(page, "requests_total{{id=\"{}\"}} {}", application.id, application.requests);
        let _ = writeln!(page, "errors_total{{id=\"{}\"}} {}", application.id, application.errors);
    }
    page
}
