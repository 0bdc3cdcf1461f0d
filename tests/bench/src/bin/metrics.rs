//! The CPU time for recording the metrics of one write: the request metrics, and the log entry metrics on three
//! members.

#![expect(clippy::print_stdout, reason = "a command-line report")]

use adapter_telemetry::Metrics;
use anyhow::Result;
use std::time::Instant;

const WRITES: u32 = 1_000_000;
const MEMBERS: usize = 3;
const ROUTE: &str = "/api/v1/projects/{project}/environments/{environment}/configs/{key}";

fn main() -> Result<()> {
    let metrics = Metrics::new("", "")?;
    let began = Instant::now();
    (0..WRITES).for_each(|_| record(&metrics));
    let nanoseconds = began.elapsed().as_secs_f64() * 1e9 / f64::from(WRITES);
    println!("{nanoseconds:.0} ns per write");
    Ok(())
}

fn record(metrics: &Metrics) {
    metrics.http_started();
    for _ in 0..MEMBERS {
        metrics.log_append(600);
        metrics.log_flush(1, 600, 0.001);
        metrics.apply(0.0001, 1);
    }
    metrics.proposed(0.002);
    metrics.http_finished("PUT", ROUTE, 200, 0.002);
    metrics.config_operation("put", "ok");
}
