//! One simulated process of the demo, made with the Rust client. It takes configs, counts made-up requests, and is
//! replaced from time to time.

use guardian_client::{EnvironmentClient, InstanceClient, InstanceOptions, InstanceSignals, Selection};
use http::{Request, Response, StatusCode};
use serde_json::Value;
use std::future::ready;
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;
use tower::{Layer as _, Service as _, service_fn};

pub(super) const KEY: &str = "checkout.service";
/// The fastest card check. A shorter `timeout_ms` is rejected, although the schema allows 50.
pub(super) const CARD_CHECK_MS_MIN: u64 = 200;
/// The slowest card check. A shorter `timeout_ms` is accepted, and makes requests fail.
const CARD_CHECK_MS_MAX: u64 = 1000;
/// The requests that fail with any config, per 1,000.
const USUAL_FAILURES: u64 = 5;
const BATCH_REQUESTS: u64 = 25;
const BATCH_INTERVAL: Duration = Duration::from_millis(500);
const USUAL_DURATION: Duration = Duration::from_millis(80);
/// How long a checkout takes with the `log_level` `debug`. It stays below the threshold of the signal `http_slow`.
const DEBUG_DURATION: Duration = Duration::from_millis(600);
/// How long a process runs before it is replaced.
pub(super) const LIFETIME: Duration = Duration::from_mins(18);

/// A service that reads [`KEY`].
#[derive(Clone, Copy, Debug)]
pub(super) struct DemoService {
    pub(super) name: &'static str,
    pub(super) instances: u32,
    /// Whether a short timeout and debug logs harm it.
    pub(super) checks_cards: bool,
}

/// A running instance of a service.
pub(super) struct DemoProcess {
    service: DemoService,
    number: u32,
    environment: EnvironmentClient,
    instance: InstanceClient,
    requests: u64,
    /// The requests that fail with the present config, per 1,000.
    failures: u64,
    /// How long a request takes with the present config.
    duration: Duration,
}

impl DemoProcess {
    pub(super) async fn start(
        environment: EnvironmentClient,
        service: DemoService,
        number: u32,
    ) -> anyhow::Result<Self> {
        let options = InstanceOptions::new(format!("{}-{number:02}", service.name))
            .service(service.name)
            .label("zone", ["c", "a", "b"][number as usize % 3])
            // A killed node would fill the terminal with equal notices.
            .on_notice(|_| {});
        let instance = environment.instance(options, Selection::all().prefix("checkout.")).await?;
        let requests = u64::from(number) * BATCH_REQUESTS;
        Ok(Self {
            service,
            number,
            environment,
            instance,
            requests,
            failures: USUAL_FAILURES,
            duration: USUAL_DURATION,
        })
    }

    /// Runs this process for the `rest` of its life, and then its successors under new names, until `stop`.
    pub(super) async fn run(mut self, mut rest: Duration, stop: CancellationToken) {
        while stop.run_until_cancelled(timeout(rest, self.serve())).await.is_some() {
            let start =
                Self::start(self.environment.clone(), self.service, self.number + self.service.instances);
            // Without a cluster, the old process stays.
            if let Some(Ok(successor)) = stop.run_until_cancelled(Box::pin(start)).await {
                std::mem::replace(&mut self, successor).instance.goodbye().await;
            }
            rest = LIFETIME;
        }
        self.instance.goodbye().await;
    }

    async fn serve(&mut self) {
        loop {
            let signals = self.instance.signals();
            let snapshot = tokio::select! {
                snapshot = self.instance.next() => snapshot,
                never = count_requests(signals, &mut self.requests, self.failures, self.duration) => never,
            };
            let document = snapshot.get::<Value>(KEY).ok().flatten().unwrap_or_default();
            let timeout_ms = document["timeout_ms"]
                .as_u64()
                .filter(|_| self.service.checks_cards)
                .unwrap_or(CARD_CHECK_MS_MAX);
            if timeout_ms < CARD_CHECK_MS_MIN {
                snapshot.reject(format!(
                    "timeout_ms is {timeout_ms}, but a card check takes {CARD_CHECK_MS_MIN} ms"
                ));
            } else {
                self.failures = USUAL_FAILURES + CARD_CHECK_MS_MAX.saturating_sub(timeout_ms) / 3;
                let is_slow = self.service.checks_cards && document["log_level"] == "debug";
                self.duration = if is_slow { DEBUG_DURATION } else { USUAL_DURATION };
                snapshot.accept();
            }
        }
    }
}

async fn count_requests(
    signals: InstanceSignals,
    requests: &mut u64,
    failures: u64,
    duration: Duration,
) -> ! {
    let mut server = signals.layer().layer(service_fn(|_: Request<()>| {
        *requests += 1;
        // The prime spreads the failures over each 1,000 requests.
        let status =
            if *requests * 601 % 1000 < failures { StatusCode::GATEWAY_TIMEOUT } else { StatusCode::OK };
        ready(Response::builder().status(status).body(()))
    }));

    loop {
        // A request is open until its response is awaited, so one timer serves the whole batch.
        let open: Vec<_> = (0..BATCH_REQUESTS).map(|_| server.call(Request::new(()))).collect();
        sleep(duration).await;
        for response in open {
            drop(response.await);
        }
        sleep(BATCH_INTERVAL.saturating_sub(duration)).await;
    }
}
