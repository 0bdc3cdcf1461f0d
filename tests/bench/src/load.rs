//! The closed loop: each client sends its next request after the previous response. Only operations that end
//! within the measured window count.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context, Result};
use hdrhistogram::Histogram;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use crate::cluster::{Client, Operation};
use crate::cpu;
use crate::stopwatch::CpuStopwatch;

/// Maximum latency of the histogram, in microseconds. A client that waits longer counts as stuck.
const LONGEST_US: u64 = 60_000_000;

/// Numbers the clients, so that all documents of a run differ. Guardian does not commit a write that changes nothing.
static NEXT_CLIENT: AtomicU64 = AtomicU64::new(1);

/// The results of one client, or of all clients together, in the measured window.
#[derive(Debug, Clone)]
pub struct Outcome {
    pub latency_us: Histogram<u64>,
    pub errors: u64,
    pub first_error: Option<String>,
    /// Length of the window.
    pub seconds: f64,
    /// CPU seconds that the load generator used in the window.
    pub client_cpu_seconds: f64,
    /// CPU seconds that the measured system's nodes used in the window.
    pub server_cpu_seconds: f64,
    /// CPU seconds that all other processes used in the window.
    pub other_cpu_seconds: f64,
    /// The number of operations, including those outside the window.
    pub operations: u64,
    /// The resources that the measured system's nodes used for all operations, including the background work that
    /// follows.
    pub in_all: Usage,
}

/// CPU time and disk writes of the nodes together.
#[derive(Debug, Clone, Copy, Default)]
pub struct Usage {
    pub cpu_seconds: f64,
    pub written_bytes: u64,
}

impl Usage {
    fn so_far(pids: &[u32]) -> Result<Self> {
        Ok(Self { cpu_seconds: cpu::total_seconds(pids)?, written_bytes: cpu::written_bytes(pids)? })
    }

    fn since(self, before: Self) -> Self {
        Self {
            cpu_seconds: self.cpu_seconds - before.cpu_seconds,
            written_bytes: self.written_bytes.saturating_sub(before.written_bytes),
        }
    }
}

impl Outcome {
    pub fn new() -> Result<Self> {
        Ok(Self {
            latency_us: Histogram::new_with_bounds(1, LONGEST_US, 3)?,
            errors: 0,
            first_error: None,
            seconds: 0.0,
            client_cpu_seconds: 0.0,
            server_cpu_seconds: 0.0,
            other_cpu_seconds: 0.0,
            operations: 0,
            in_all: Usage::default(),
        })
    }

    /// Adds the results of another client or another round.
    pub fn add(&mut self, other: Self) -> Result<()> {
        self.latency_us.add(&other.latency_us)?;
        self.errors += other.errors;
        self.first_error = self.first_error.take().or(other.first_error);
        self.seconds += other.seconds;
        self.client_cpu_seconds += other.client_cpu_seconds;
        self.server_cpu_seconds += other.server_cpu_seconds;
        self.other_cpu_seconds += other.other_cpu_seconds;
        self.operations += other.operations;
        self.in_all.cpu_seconds += other.in_all.cpu_seconds;
        self.in_all.written_bytes += other.in_all.written_bytes;
        Ok(())
    }
}

/// The warm-up, the measured window, the time for background work afterwards, and the number of keys.
#[derive(Debug, Clone, Copy)]
pub struct Window {
    pub warm_up: Duration,
    pub measured: Duration,
    pub settling: Duration,
    pub keys: usize,
}

/// Runs `operation` on all `clients` concurrently for the window; `pids` are the processes of the servers.
pub async fn measure<C: Client>(
    clients: Vec<C>,
    operation: Operation,
    window: Window,
    pids: &[u32],
) -> Result<Outcome> {
    let at_first = Usage::so_far(pids)?;
    let from = Instant::now() + window.warm_up;
    let until = from + window.measured;
    let mut tasks = JoinSet::new();
    for (number, client) in clients.into_iter().enumerate() {
        tasks.spawn(drive(client, number, operation, window.keys, (from, until)));
    }

    sleep_until(from).await;
    let client = CpuStopwatch::start(&[std::process::id()])?;
    let before = CpuReading::so_far(pids)?;
    sleep_until(until).await;
    let after = CpuReading::so_far(pids)?;
    let client_seconds = client.seconds()?;

    let mut total = Outcome::new()?;
    let give_up = until + Duration::from_micros(LONGEST_US);
    while let Some(outcome) = timeout_at(give_up, tasks.join_next()).await.context("a client is stuck")? {
        total.add(outcome??)?;
    }
    sleep(window.settling).await;
    total.in_all = Usage::so_far(pids)?.since(at_first);
    // The counters may cover slightly more than the window, so scale them to its length.
    let scale = window.measured.as_secs_f64() / (after.at - before.at).as_secs_f64();
    total.seconds = window.measured.as_secs_f64();
    total.client_cpu_seconds = client_seconds * scale;
    total.server_cpu_seconds = (after.servers - before.servers) * scale;
    let all = (after.machine - before.machine) * scale;
    total.other_cpu_seconds = (all - total.client_cpu_seconds - total.server_cpu_seconds).max(0.0);
    Ok(total)
}

/// CPU seconds used so far.
struct CpuReading {
    at: Instant,
    servers: f64,
    machine: f64,
}

impl CpuReading {
    fn so_far(pids: &[u32]) -> Result<Self> {
        Ok(Self { at: Instant::now(), servers: cpu::total_seconds(pids)?, machine: cpu::machine_seconds()? })
    }
}

/// The loop of one client. Ends at the first error, because a run with errors fails.
async fn drive<C: Client>(
    mut client: C,
    number: usize,
    operation: Operation,
    keys: usize,
    (from, until): (Instant, Instant),
) -> Result<Outcome> {
    let mut outcome = Outcome::new()?;
    let mut random = seed(number);
    let mut sequence = NEXT_CLIENT.fetch_add(1, Ordering::Relaxed) << 32;
    let mut started = Instant::now();
    while started < until {
        random = next(random);
        let key = usize::try_from(random >> 16)? % keys;
        sequence += 1;
        let answer = client.call(operation, key, sequence).await;
        let ended = Instant::now();
        if let Err(error) = answer {
            outcome.errors += 1;
            outcome.first_error = Some(format!("{operation:?} of key {key}: {error:#}"));
            break;
        }
        outcome.operations += 1;
        if ended >= from && ended < until {
            outcome.latency_us.saturating_record(u64::try_from((ended - started).as_micros())?);
        }
        started = ended;
    }
    Ok(outcome)
}

/// Creates every key; `clients` share the work.
pub async fn create_keys<C: Client>(clients: Vec<C>, keys: usize) -> Result<()> {
    let step = clients.len();
    let mut tasks = JoinSet::new();
    for (first, mut client) in clients.into_iter().enumerate() {
        tasks.spawn(async move {
            for key in (first..keys).step_by(step) {
                client.call(Operation::Create, key, 0).await.with_context(|| format!("create key {key}"))?;
            }
            anyhow::Ok(())
        });
    }
    while let Some(done) = tasks.join_next().await {
        done??;
    }
    Ok(())
}

/// A random seed for each client, not zero; the same in every run and for all systems.
pub fn seed(client: usize) -> u64 {
    next((client as u64 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15))
}

/// Marsaglia's xorshift64, which takes a few cycles per key.
pub fn next(mut state: u64) -> u64 {
    state ^= state << 13;
    state ^= state >> 7;
    state ^ (state << 17)
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Sleeper {
        calls_left: u32,
    }

    impl Client for Sleeper {
        async fn call(&mut self, _: Operation, _: usize, _: u64) -> Result<()> {
            tokio::time::sleep(Duration::from_millis(5)).await;
            self.calls_left = self.calls_left.checked_sub(1).context("out of calls")?;
            Ok(())
        }
    }

    const WINDOW: Window = Window {
        warm_up: Duration::from_millis(50),
        measured: Duration::from_millis(200),
        settling: Duration::ZERO,
        keys: 10,
    };

    #[tokio::test(start_paused = true)]
    async fn only_the_window_counts() -> Result<()> {
        let clients = vec![Sleeper { calls_left: 1000 }, Sleeper { calls_left: 1000 }];
        let outcome = measure(clients, Operation::Write, WINDOW, &[]).await?;
        assert_eq!(outcome.errors, 0);
        assert!((78..=82).contains(&outcome.latency_us.len()), "{}", outcome.latency_us.len());
        assert!(outcome.latency_us.min() >= 5_000);
        assert!(outcome.operations >= outcome.latency_us.len(), "warm-up operations count too");
        Ok(())
    }

    #[tokio::test(start_paused = true)]
    async fn errors_are_counted_and_the_first_is_reported() -> Result<()> {
        let outcome = measure(vec![Sleeper { calls_left: 1 }], Operation::StaleRead, WINDOW, &[]).await?;
        assert_eq!(outcome.errors, 1);
        assert!(outcome.first_error.is_some_and(|error| error.contains("out of calls")));
        Ok(())
    }
}
