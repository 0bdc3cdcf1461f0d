//! What an instance of either system has, and how it retries: as `sdks/conformance/behaviour.md` says.

use std::cell::Cell;
use std::fmt;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Error, Result, ensure};
use tokio::net::TcpStream;
use tokio::time::sleep;

use super::Host;
use crate::cluster::dial_as;
use crate::fleet::configs::Delivery;
use crate::load::{next, seed};
use crate::worker::now_us;

const PAUSE_MIN: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(2);

/// A change, and when the instance first had it.
#[derive(Clone, Copy)]
pub struct Arrival {
    change: u64,
    time_us: u64,
}

impl Arrival {
    pub fn time_of(self, change: u64) -> Option<u64> {
        (self.change == change).then_some(self.time_us)
    }
}

/// A response of Guardian with a problem.
#[derive(Debug)]
pub struct Refusal {
    pub status: u16,
    pub code: String,
    /// The `Retry-After` of a refusal that asks to try the same node later.
    pub later: Option<Duration>,
}

impl fmt::Display for Refusal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", self.status, self.code)
    }
}

impl std::error::Error for Refusal {}

pub struct Member {
    pub number: usize,
    pub host: Rc<Host>,
    /// The node of the stream, and the stream's failures since its last progress.
    pub node: Cell<usize>,
    pub failures: Cell<usize>,
    pub stable: Cell<Option<Arrival>>,
    /// The last candidate, also after its end.
    pub candidate: Cell<Option<Arrival>>,
    random: Cell<u64>,
}

impl Member {
    pub fn new(number: usize, host: Rc<Host>) -> Self {
        Self {
            number,
            node: Cell::new(number % host.addresses.len()),
            host,
            failures: Cell::new(0),
            stable: Cell::new(None),
            candidate: Cell::new(None),
            random: Cell::new(seed(number)),
        }
    }

    pub async fn dial(&self, node: usize) -> Result<TcpStream> {
        dial_as(self.number, self.host.addresses[node]).await
    }

    /// Makes the failure of a check of data a failure of the benchmark, instead of one more retry.
    pub fn verify<T>(&self, checked: Result<T>) -> Result<T> {
        checked.inspect_err(|error| {
            self.host
                .fault
                .borrow_mut()
                .get_or_insert_with(|| format!("instance {}: {error:#}", self.number));
        })
    }

    /// Takes stable documents. `is_full` says that they replace all earlier ones.
    pub fn take(&self, delivery: Delivery, is_full: bool) -> Result<()> {
        ensure!(
            if is_full { delivery.is_complete() } else { self.stable.get().is_some() },
            "configs are missing"
        );
        self.failures.set(0);
        delivery.change.map_or(Ok(()), |change| advance(&self.stable, change))
    }

    pub fn take_candidate(&self, change: u64) -> Result<()> {
        advance(&self.candidate, change)
    }

    /// Counts the end of a stream, chooses the node for the next one, and pauses.
    pub async fn back_off(&self, error: Error) {
        self.host.count_failure("a stream", &error);
        if asked_pause(&error).is_none() {
            // The random orders of the SDKs: three nodes can be tried forwards or backwards.
            let nodes = self.host.addresses.len();
            let step = if (self.number / nodes).is_multiple_of(2) { 1 } else { nodes - 1 };
            self.node.set((self.node.get() + step) % nodes);
        }
        sleep(self.pause(self.failures.replace(self.failures.get() + 1), &error)).await;
    }

    /// The pause after an error that followed so many other failures.
    pub fn pause(&self, failures: usize, error: &Error) -> Duration {
        let pause = PAUSE_MAX.min(PAUSE_MIN * (1 << failures.min(10)));
        asked_pause(error).unwrap_or_default() + self.jittered(pause, 0.5)
    }

    /// Shortens a time at random, by at most this share.
    pub fn jittered(&self, time: Duration, share: f64) -> Duration {
        self.random.update(next);
        let random = u32::try_from(self.random.get() >> 32).unwrap_or_default();
        time.mul_f64(1.0 - share * f64::from(random) / f64::from(u32::MAX))
    }
}

fn asked_pause(error: &Error) -> Option<Duration> {
    error.downcast_ref::<Refusal>()?.later
}

fn advance(held: &Cell<Option<Arrival>>, change: u64) -> Result<()> {
    match held.get() {
        Some(last) if change <= last.change => {
            ensure!(change == last.change, "change {change} followed {}", last.change);
        }
        _ => held.set(Some(Arrival { change, time_us: now_us()? })),
    }
    Ok(())
}
