//! The test kit: real processes, clients that check every response against `openapi.yaml`, and waiting with
//! deadlines. It uses only the program's external interfaces: its command line, its settings and its HTTP
//! API.

mod answer;
mod binary;
mod client;
mod clock;
mod cluster;
mod components;
mod conditions;
mod dev_cluster;
mod event_stream;
mod folder;
mod init;
mod latency;
mod leader;
mod leaks;
mod metrics;
mod node;
mod openapi;
mod ports;
mod print;
mod project;
mod provider;
mod skip;
mod spawner;
mod wait;

pub use answer::Answer;
pub use binary::guardian;
pub use client::{Call, TestClient, TransportError};
pub use clock::ProcessClock;
pub use cluster::{Options, TestCluster};
pub use conditions::{EVENTUALLY, wait_applied, wait_ready};
pub use dev_cluster::DevCluster;
pub use event_stream::{EventStream, StreamEvent};
pub use folder::{RunFolder, copy_folder};
pub use init::{ClusterFiles, MemberAddress};
pub use latency::report_latency;
pub use leader::{agreed_leader, term};
pub use metrics::Metrics;
pub use node::{Node, NodeConfig};
pub use openapi::{ApiSpec, api_spec};
pub use ports::free_ports;
pub use print::print;
pub use project::{Project, fresh_name};
pub use provider::RealProvider;
pub use rustix::process::Signal;
pub use skip::{skip, skip_without, skips_fail};
pub use wait::{try_until, until, until_ok, within};

use std::path::Path;

/// The root folder of the workspace.
pub fn workspace() -> &'static Path {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    package.ancestors().nth(3).expect("the package is three folders inside the workspace")
}
