//! What an SDK does when its first state is late: it asks all nodes for stale configs, beside the ordinary stream.

use std::rc::Rc;
use std::time::Duration;

use anyhow::{Result, ensure};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::reports::{Reporter, exchange};
use super::state::StatePart;
use crate::wire::{BufferedStream, read_chunk};

/// The SDKs' timeout of the start.
pub const START_TIMEOUT: Duration = Duration::from_secs(5);
/// The further time for a stream that a node has accepted.
const GRACE: Duration = Duration::from_secs(2);
const STALE_TIMEOUT: Duration = Duration::from_secs(2);

/// Ends with the start of the application. An instance without configs goes on, like one that has a cache.
pub async fn run(reporter: &Rc<Reporter>, mut is_accepted: watch::Receiver<bool>) {
    let host = &reporter.member.host;
    let late = async {
        sleep(START_TIMEOUT).await;
        drop(timeout(GRACE, is_accepted.wait_for(|is_accepted| !is_accepted)).await);
        host.count("instances that asked for stale configs");
        let mut asked = JoinSet::new();
        for node in 0..host.addresses.len() {
            asked.spawn_local(ask(Rc::clone(reporter), node));
        }
        if asked.join_all().await.contains(&true) {
            host.count("instances that started on stale configs");
        } else {
            host.count("instances that needed their cache to start");
        }
    };
    tokio::select! { biased; () = reporter.has_state.notified() => {}, () = late => {} }
}

/// Returns whether the node has sent a whole state in time.
async fn ask(reporter: Rc<Reporter>, node: usize) -> bool {
    let result = timeout(STALE_TIMEOUT, read(&reporter, node)).await.map_err(Into::into).flatten();
    result.inspect_err(|error| reporter.member.host.count_failure("a stale stream", error)).is_ok()
}

async fn read(reporter: &Reporter, node: usize) -> Result<()> {
    let mut stream = BufferedStream::new(reporter.member.dial(node).await?);
    exchange(&mut stream, &reporter.stale_request(), "guardian-heartbeat-ms:").await?;
    loop {
        let mut text = Vec::new();
        while !text.ends_with(b"\n\n") {
            ensure!(read_chunk(&mut stream, &mut text).await?, "the node ended it");
        }
        let mut name = "";
        for line in std::str::from_utf8(&text)?.lines() {
            name = line.strip_prefix("event: ").unwrap_or(name);
            if let Some(data) = line.strip_prefix("data: ").filter(|_| name == "state")
                && !reporter.member.verify(StatePart::read(data.as_bytes()))?.has_more
            {
                return Ok(());
            }
        }
    }
}
