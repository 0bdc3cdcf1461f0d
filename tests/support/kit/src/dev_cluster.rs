//! A cluster that `guardian dev` runs, as on the machine of a developer.

use crate::ports::free_dev_port;
use crate::{RunFolder, guardian, leaks, spawner, wait};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// Maximum number of attempts. An attempt fails when a program outside the suite takes one of its ports.
const ATTEMPTS_MAX: usize = 6;
/// Number of nodes. Their API ports are consecutive; the peer port of a node is its API port plus 1000.
const NODES: usize = 3;

/// A running `guardian dev`. It ends with the test program.
#[derive(Debug)]
pub struct DevCluster {
    folder: RunFolder,
    record: Value,
    process: Child,
}

impl DevCluster {
    /// Maximum time until the cluster is ready, on a busy machine.
    pub const READY_WITHIN: Duration = Duration::from_mins(3);

    /// Starts three nodes and waits until they are ready.
    pub async fn start() -> Self {
        Self::with(NODES, &[]).await
    }

    /// Starts one node and waits until it is ready.
    pub async fn single() -> Self {
        Self::with(1, &[]).await
    }

    /// Starts this number of nodes with further options of `guardian dev`, and waits until they are ready.
    pub async fn with(nodes: usize, options: &[&str]) -> Self {
        Self::of_program(guardian(), nodes, options).await
    }

    /// As [`Self::with`], with another program than the one under test.
    pub async fn of_program(program: &Path, nodes: usize, options: &[&str]) -> Self {
        for _ in 0..ATTEMPTS_MAX {
            let folder = RunFolder::new();
            let port = free_dev_port(nodes);
            let mut child = start(program, &folder.path().join("dev"), port, nodes, options);
            let record = folder.path().join("dev/dev.json");
            let ready = wait::until("guardian dev is ready", Self::READY_WITHIN, async || {
                if let Ok(text) = fs::read_to_string(&record) {
                    return Some(serde_json::from_str::<Value>(&text).ok());
                }
                child.try_wait().expect("the status of the process is readable").map(|_| None)
            });
            if let Some(record) = ready.await {
                leaks::secrets_below(folder.path());
                return Self { folder, record, process: child };
            }
            let log = fs::read_to_string(folder.path().join("dev.log")).unwrap_or_default();
            assert!(log.contains("in use"), "guardian dev has ended: {log}");
        }
        panic!("no free ports in {ATTEMPTS_MAX} attempts");
    }

    /// Stops the cluster with SIGTERM, and waits until `guardian dev` has exited. The data folder stays.
    pub async fn stop(&mut self) {
        kill_process(Pid::from_child(&self.process), Signal::TERM).expect("guardian dev can be signalled");
        let exited = async || self.process.try_wait().expect("the status of the process is readable");
        let status = wait::until("guardian dev exits", Self::READY_WITHIN, exited).await;
        assert!(status.success(), "guardian dev: {status}");
    }

    /// The data folder.
    pub fn dir(&self) -> PathBuf {
        self.folder.path().join("dev")
    }

    /// The content of `dev.json`.
    pub fn record(&self) -> &Value {
        &self.record
    }

    /// The URL of a node, from 0.
    pub fn url(&self, at: usize) -> &str {
        self.record["nodes"][at]["url"].as_str().expect("a node has a URL")
    }

    pub fn api_key(&self) -> &str {
        self.record["api_key"].as_str().expect("there is a key")
    }

    /// The password of the administrator `admin@localhost`.
    pub fn password(&self) -> &str {
        self.record["admin"]["password"].as_str().expect("there is an administrator")
    }
}

fn start(program: &Path, dir: &Path, port: u16, nodes: usize, options: &[&str]) -> Child {
    let log = File::create(dir.with_extension("log")).expect("the folder is writable");
    let mut command = Command::new(program);
    command.arg("dev").arg("--data-dir").arg(dir).args(["--nodes", &nodes.to_string()]).args(options);
    command.args(["--port", &port.to_string(), "--die-with-parent", &std::process::id().to_string()]);
    command.stdin(Stdio::null()).stdout(log.try_clone().expect("a second handle")).stderr(log);
    spawner::spawn(command).expect("guardian can be started")
}
