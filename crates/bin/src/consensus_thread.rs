//! The thread of Raft: heartbeats, replication and the applier never wait in one queue with clients (ADR 0040).

use adapter_raft::{NodeConfig, RaftNode};
use anyhow::Context as _;
use std::sync::Arc;
use tokio::runtime::{Builder, Handle};

/// As large as the stack of the main thread.
const STACK_BYTES: usize = 8 * 1024 * 1024;

/// Starts a node on a new thread, which runs until the process ends. The caller's runtime serves the clients.
pub(crate) async fn start_node(config: NodeConfig) -> anyhow::Result<Arc<RaftNode>> {
    let runtime = Builder::new_current_thread().enable_all().build().context("cannot start a runtime")?;
    let starting = runtime.spawn(RaftNode::start_apart(config, Handle::current()));
    std::thread::Builder::new()
        .name("consensus".to_owned())
        .stack_size(STACK_BYTES)
        .spawn(move || runtime.block_on(std::future::pending::<()>()))
        .context("cannot start a thread")?;
    Ok(starting.await??)
}
