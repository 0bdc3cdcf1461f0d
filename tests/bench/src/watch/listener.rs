//! A process that holds watchers. The limit of open files is per process, so one cannot fill several nodes.
//!
//! It reads a [`Plan`] as one line of JSON. Once all watches are open, and again once all have a change, it prints one
//! line: a JSON array with each watcher's [`now_us`]. It ends when its input does.

use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Range;
use std::sync::Arc;
use std::time::SystemTime;

use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};
use tokio::net::TcpSocket;
use tokio::sync::{Semaphore, mpsc, oneshot};

use super::etcd::EtcdWatch;
use super::guardian::GuardianWatch;

/// Number of watches that are opened concurrently.
const OPENING: usize = 64;
const FIRST_SOURCE: Ipv4Addr = Ipv4Addr::new(127, 1, 0, 1);
/// Below Guardian's default of `http.connections_per_address`, and far below the number of ports.
const WATCHERS_PER_SOURCE: usize = 1000;

#[derive(Serialize, Deserialize)]
pub struct Plan {
    /// The watchers go round-robin over these nodes.
    pub targets: Vec<Target>,
    /// The numbers of this process's watchers.
    pub watchers: Range<usize>,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Target {
    pub address: SocketAddr,
    pub protocol: Protocol,
}

#[derive(Clone, Serialize, Deserialize)]
pub enum Protocol {
    Etcd,
    Guardian { request: String },
}

enum Watch {
    Etcd(EtcdWatch),
    Guardian(GuardianWatch),
}

/// The wall clock, because an `Instant` cannot be passed to another process.
pub fn now_us() -> Result<u64> {
    Ok(u64::try_from(SystemTime::UNIX_EPOCH.elapsed()?.as_micros())?)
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
    for watcher in plan.watchers {
        let target = plan.targets[watcher % plan.targets.len()].clone();
        let (sender, opening) = (sender.clone(), Arc::clone(&opening));
        tokio::spawn(async move {
            if let Err(error) = follow(watcher, &target, &opening, &sender).await {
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
    target: &Target,
    opening: &Semaphore,
    arrivals: &mpsc::Sender<Result<u64>>,
) -> Result<()> {
    let permit = opening.acquire().await?;
    let mut watch = open(watcher, target).await?;
    drop(permit);
    let mut expected = 0;
    while arrivals.send(now_us()).await.is_ok() {
        expected += 1;
        let number = match &mut watch {
            Watch::Etcd(watch) => watch.next().await?,
            Watch::Guardian(watch) => watch.next().await?,
        };
        ensure!(number == expected, "change {number} arrived instead of {expected}");
    }
    Ok(())
}

async fn open(watcher: usize, target: &Target) -> Result<Watch> {
    let source = Ipv4Addr::from_bits(FIRST_SOURCE.to_bits() + u32::try_from(watcher / WATCHERS_PER_SOURCE)?);
    let socket = TcpSocket::new_v4()?;
    socket.bind((source, 0).into())?;
    let stream = socket.connect(target.address).await?;
    stream.set_nodelay(true)?;
    Ok(match &target.protocol {
        Protocol::Etcd => Watch::Etcd(EtcdWatch::open(stream).await?),
        Protocol::Guardian { request } => Watch::Guardian(GuardianWatch::open(stream, request).await?),
    })
}
