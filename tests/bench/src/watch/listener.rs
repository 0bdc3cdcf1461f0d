//! A worker that holds watchers.
//!
//! It reads a [`Plan`] as one line of JSON. Once all watches are open, and again once all have a change, it prints one
//! line: a JSON array with each watcher's [`now_us`]. It ends when its input does.

use std::net::SocketAddr;
use std::ops::Range;
use std::sync::Arc;

use anyhow::{Context, Result, bail, ensure};
use serde::{Deserialize, Serialize};
use tokio::sync::{Semaphore, mpsc, oneshot};

use super::etcd::{EtcdWatch, KeyRange};
use super::guardian::GuardianWatch;
use super::value::{KEY, number};
use crate::cluster::dial_as;
use crate::wire::GrpcConnection;
use crate::worker::now_us;

/// Number of watches that are opened concurrently.
const OPENING: usize = 64;

#[derive(Serialize, Deserialize)]
pub struct Plan {
    /// The watchers go round-robin over these nodes.
    pub addresses: Vec<SocketAddr>,
    pub protocol: Protocol,
    /// The numbers of this process's watchers.
    pub watchers: Range<usize>,
}

#[derive(Clone, Serialize, Deserialize)]
pub enum Protocol {
    Etcd,
    /// The watchers of each node take the requests in turn.
    Guardian {
        requests: Vec<String>,
    },
}

enum Watch {
    Etcd(EtcdWatch),
    Guardian(GuardianWatch),
}

pub async fn listen() -> Result<()> {
    let plan: Plan = serde_json::from_str(&std::io::stdin().lines().next().context("no plan")??)?;
    let (end, ended) = oneshot::channel();
    // With tokio's own stdin, the process could not exit during a read.
    std::thread::spawn(move || end.send(std::io::stdin().lines().count()));
    tokio::select! {
        result = print_arrivals(plan) => result,
        _ = ended => Ok(()),
    }
}

async fn print_arrivals(plan: Plan) -> Result<()> {
    let count = plan.watchers.len();
    let (sender, mut arrivals) = mpsc::channel(count);
    let opening = Arc::new(Semaphore::new(OPENING));
    let plan = Arc::new(plan);
    for watcher in plan.watchers.clone() {
        let plan = Arc::clone(&plan);
        let sender = sender.clone();
        let opening = Arc::clone(&opening);
        tokio::spawn(async move {
            if let Err(error) = follow(watcher, &plan, &opening, &sender).await {
                let _ = sender.send(Err(error.context(format!("watcher {watcher}")))).await;
            }
        });
    }
    loop {
        let mut times = Vec::with_capacity(count);
        while times.len() < count {
            times.push(arrivals.recv().await.context("no watcher is left")??);
        }
        println!("{}", serde_json::to_string(&times)?);
    }
}

/// Opens a watch, and receives every change once, in order.
async fn follow(
    watcher: usize,
    plan: &Plan,
    opening: &Semaphore,
    arrivals: &mpsc::Sender<Result<u64>>,
) -> Result<()> {
    let permit = opening.acquire().await?;
    let mut watch = open(watcher, plan).await?;
    drop(permit);
    let mut expected = 0;
    while arrivals.send(now_us()).await.is_ok() {
        expected += 1;
        let number = match &mut watch {
            Watch::Etcd(watch) => match &watch.next().await?[..] {
                [change] => number(&change.value)?,
                changes => bail!("{} events for one change", changes.len()),
            },
            Watch::Guardian(watch) => watch.next().await?,
        };
        ensure!(number == expected, "change {number} arrived instead of {expected}");
    }
    Ok(())
}

async fn open(watcher: usize, plan: &Plan) -> Result<Watch> {
    let stream = dial_as(watcher, plan.addresses[watcher % plan.addresses.len()]).await?;
    Ok(match &plan.protocol {
        Protocol::Etcd => {
            let keys = KeyRange { key: KEY.into(), ..KeyRange::default() };
            Watch::Etcd(EtcdWatch::open(GrpcConnection::new(stream)?, keys).await?)
        }
        Protocol::Guardian { requests } => {
            let request = &requests[watcher / plan.addresses.len() % requests.len()];
            Watch::Guardian(GuardianWatch::open(stream, request).await?)
        }
    })
}
