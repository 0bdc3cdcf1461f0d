//! A worker that holds instances.
//!
//! It reads a [`Plan`] and then [`Order`]s, each as a line of JSON, and answers each with a line. It ends when its
//! input does, and fails as soon as an instance gets wrong data.

mod counters;
mod etcd;
mod guardian;
mod late_start;
mod member;
mod reports;
mod state;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, Error, Result, bail};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::sync::mpsc;
use tokio::task::{JoinSet, LocalSet};
use tokio::time::error::Elapsed;
use tokio::time::{Instant, sleep};

use member::{Member, Refusal};
use reports::Reporter;

/// The counts of all requests that a node has refused, and of all that their instance has given up after a timeout.
pub const REFUSALS: &str = "refusals";
pub const ABANDONED: &str = "abandoned attempts";

/// The pause between two looks at the instances. They note their own times, so no result depends on it.
const POLL: Duration = Duration::from_millis(10);
/// Time limit for all instances to get a change, or to report.
const DEADLINE: Duration = Duration::from_mins(4);

#[derive(Serialize, Deserialize)]
pub struct Plan {
    /// The instances begin round-robin at these nodes.
    pub addresses: Vec<SocketAddr>,
    pub protocol: Protocol,
    /// The numbers of this process's instances.
    pub numbers: Range<usize>,
}

#[derive(Clone, Serialize, Deserialize)]
pub enum Protocol {
    Etcd,
    Guardian(Access),
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Access {
    pub environment_path: String,
    pub api_keys: Vec<String>,
}

/// The methods of [`super::crowd::Crowd`] describe the orders and their answers.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub enum Order {
    Start,
    AwaitChange(u64),
    AwaitReports,
    ListCandidates(u64),
    TakeCounts,
}

/// What the instances of a process have in common.
struct Host {
    addresses: Vec<SocketAddr>,
    counts: RefCell<BTreeMap<String, u64>>,
    /// The first wrong data.
    fault: RefCell<Option<String>>,
}

impl Host {
    fn count(&self, name: &str) {
        *self.counts.borrow_mut().entry(name.to_owned()).or_default() += 1;
    }

    fn count_failure(&self, what: &str, error: &Error) {
        if error.is::<Elapsed>() {
            self.count(ABANDONED);
            return self.count(&format!("{what} failed: {error}"));
        }
        if error.is::<Refusal>() {
            self.count(REFUSALS);
        }
        self.count(&format!("{what} failed: {}", error.root_cause()));
    }

    fn check(&self) -> Result<()> {
        self.fault.take().map_or(Ok(()), |fault| bail!(fault))
    }

    async fn until_all<T>(&self, instances: &[T], is_done: impl Fn(&T) -> bool) -> Result<()> {
        let deadline = Instant::now() + DEADLINE;
        while !instances.iter().all(&is_done) {
            self.check()?;
            if Instant::now() > deadline {
                let left = instances.iter().filter(|instance| !is_done(instance)).count();
                bail!("{left} instances are not done after {DEADLINE:?}: {:?}", self.counts.borrow());
            }
            sleep(POLL).await;
        }
        Ok(())
    }
}

pub async fn serve() -> Result<()> {
    let (sender, lines) = mpsc::channel(1);
    // With tokio's own stdin, the process could not exit during a read.
    std::thread::spawn(move || std::io::stdin().lines().try_for_each(|line| sender.blocking_send(line)));
    LocalSet::new().run_until(obey(lines)).await
}

async fn obey(mut lines: mpsc::Receiver<std::io::Result<String>>) -> Result<()> {
    let Plan { addresses, protocol, numbers } =
        serde_json::from_str(&lines.recv().await.context("no plan")??)?;
    let host = Rc::new(Host { addresses, counts: RefCell::default(), fault: RefCell::default() });
    let members: Vec<_> = numbers.map(|number| Rc::new(Member::new(number, Rc::clone(&host)))).collect();
    let reporters = match &protocol {
        Protocol::Etcd => Vec::new(),
        Protocol::Guardian(access) => {
            members.iter().map(|member| Rc::new(Reporter::new(Rc::clone(member), access))).collect()
        }
    };
    let mut tasks = JoinSet::new();
    println!("null");
    while let Some(line) = lines.recv().await {
        let answer = match serde_json::from_str(&line?)? {
            Order::Start => {
                for (at, member) in members.iter().enumerate() {
                    if let Some(reporter) = reporters.get(at) {
                        tasks.spawn_local(guardian::follow(Rc::clone(reporter)));
                        tasks.spawn_local(Rc::clone(reporter).run());
                    } else {
                        tasks.spawn_local(etcd::follow(Rc::clone(member)));
                    }
                }
                Value::Null
            }
            Order::AwaitChange(change) => {
                let arrival = |member: &Rc<Member>| member.stable.get()?.time_of(change);
                host.until_all(&members, |member| arrival(member).is_some()).await?;
                json!(members.iter().filter_map(arrival).collect::<Vec<_>>())
            }
            Order::AwaitReports => {
                host.until_all(&reporters, |reporter| reporter.is_settled()).await?;
                Value::Null
            }
            Order::ListCandidates(change) => {
                json!(
                    members
                        .iter()
                        .filter_map(|member| member.candidate.get()?.time_of(change))
                        .collect::<Vec<_>>()
                )
            }
            Order::TakeCounts => json!(host.counts.take()),
        };
        host.check()?;
        println!("{answer}");
    }
    tasks.shutdown().await;
    reports::say_goodbye(&reporters).await?;
    host.check()
}
