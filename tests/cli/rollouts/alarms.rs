//! A real Prometheus and a real Alertmanager, with the settings that the command line prints.

use super::running::RunningFleet;
use crate::changes::team::Background;
use crate::shell::Shell;
use axum::{Router, routing};
use serde_json::json;
use std::fs::read_to_string;
use std::process::{Child, Stdio};
use testkit::{EVENTUALLY, free_ports, skip_without, until};
use tokio::net::TcpListener;

struct MonitorProcess(Child);

impl MonitorProcess {
    /// `None` if the program is not installed.
    fn start(shell: &Shell, program: &str, arguments: &[&str]) -> Option<Self> {
        let mut command = shell.command(program.as_ref(), arguments);
        let started = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        started.map(Self).map_err(|_| skip_without("the alarms of monitors", program)).ok()
    }
}

impl Drop for MonitorProcess {
    fn drop(&mut self) {
        // The process may have exited.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The metrics of a service that Guardian does not know. Its disk is always full. Once the file `sale` exists, its prices
/// are wrong while an instance of `web` runs the value 20.
async fn other_service(shell: &Shell) -> String {
    let (value, sale) = (shell.path("now.web-default-0"), shell.path("sale"));
    let metrics = async move || {
        let is_wrong = sale.exists() && read_to_string(value).is_ok_and(|value| value == "20\n");
        format!("disk_full 1\nwrong_prices {}\n", u8::from(is_wrong))
    };
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("an address").to_string();
    tokio::spawn(axum::serve(listener, Router::new().route("/metrics", routing::get(metrics))).into_future());
    address
}

async fn connect_monitor(shell: &Shell) -> Option<[MonitorProcess; 2]> {
    let made = shell.run_line("api-key create pager --for-monitor --only-env default");
    let secret = made.out.lines().last().expect("the secret");
    let receivers = made.err.split("\n\n").find(|part| part.starts_with("receivers:")).expect("the settings");
    let route = json!({
        "receiver": format!("guardian-{}-default", shell.variable("GUARDIAN_PROJECT")),
        "group_wait": "1s", "group_interval": "1s", "repeat_interval": "1s",
    });
    shell.write("alertmanager.yml", format!("route: {route}\n{}\n", receivers.replace("SECRET", secret)));

    // JSON is valid YAML.
    let ports = free_ports(2);
    let [alertmanager, prometheus] = [0, 1].map(|at| format!("127.0.0.1:{}", ports[at]));
    let rules = [("DiskFull", "disk_full > 0"), ("WrongPrices", "wrong_prices > 0")]
        .map(|(name, query)| json!({ "alert": name, "expr": query }));
    shell.write("rules.yml", json!({ "groups": [{ "name": "shop", "rules": rules }] }).to_string());
    let settings = json!({
        "global": { "scrape_interval": "1s", "evaluation_interval": "1s" },
        "rule_files": ["rules.yml"],
        "alerting": { "alertmanagers": [{ "static_configs": [{ "targets": [alertmanager] }] }] },
        "scrape_configs": [{ "job_name": "prices", "static_configs": [{ "targets": [other_service(shell).await] }] }],
    });
    shell.write("prometheus.yml", settings.to_string());

    let listen = |address| format!("--web.listen-address={address}");
    let of_alertmanager = [
        "--config.file=alertmanager.yml",
        "--storage.path=alerts",
        "--cluster.listen-address=",
        &listen(alertmanager),
    ];
    let of_prometheus = [
        "--config.file=prometheus.yml",
        "--storage.tsdb.path=metrics",
        "--rules.alert.resend-delay=1s",
        &listen(prometheus),
    ];
    Some([
        MonitorProcess::start(shell, "prometheus-alertmanager", &of_alertmanager)?,
        MonitorProcess::start(shell, "prometheus", &of_prometheus)?,
    ])
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn an_alarm_from_another_service_undoes_a_change_and_an_older_alarm_does_not() {
    let mut fleet = RunningFleet::new(&["set db 10"]).await;
    let Some(_monitor) = connect_monitor(&fleet.shell).await else { return };
    fleet.start("web", "default/db", 2).await;
    let shell = &fleet.shell;
    until("the older alarm has arrived", EVENTUALLY, async || {
        shell.run_line("api-key list").ok().contains("monitor: last alarm").then_some(())
    })
    .await;

    // That alarm is repeated every second of the bake.
    shell.run_line("set db 15 --stages 100% --bake 5s --guard 10m").ok();
    let mut set = Background::start(shell, "set db 20 --stages 100% --bake 0 --guard 10m --wait");
    set.prints("guard: ").await;
    assert_eq!(shell.run_line("get db").ok(), "20");

    shell.write("sale", "");
    let message = set.end().await.fails(13);
    assert!(message.contains("the alarm \"WrongPrices\" of the monitor \"pager\""), "{message}");
    fleet.runs("web-default-0", 15).await;
    fleet.runs("web-default-1", 15).await;
}
