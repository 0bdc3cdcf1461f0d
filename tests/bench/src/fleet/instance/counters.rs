//! The measures and signals of a healthy web application with steady traffic.

use std::time::Duration;

const REQUEST_EVERY_MS: u128 = 50;
const CPU_PERCENT: u128 = 5;
/// The shares of the requests in the first buckets of the durations.
const BUCKET_PERCENTS: [u128; 6] = [40, 30, 15, 8, 5, 2];
const BUCKETS: usize = 30;

/// The members `signals` and `measures` of a report, as JSON.
pub fn members(uptime: Duration) -> String {
    let uptime_ms = uptime.as_millis();
    let cpu_ms = uptime_ms * CPU_PERCENT / 100;
    let counts = BUCKET_PERCENTS.map(|percent| uptime_ms / REQUEST_EVERY_MS * percent / 100);
    let finished: u128 = counts.iter().sum();
    let started = finished + 1;
    let open_ms = uptime_ms % REQUEST_EVERY_MS;
    let durations = counts.map(|count| count.to_string()).join(",") + &",0".repeat(BUCKETS - counts.len());
    format!(
        "\"signals\":{{\"http\":{{\"total\":{finished},\"bad\":0}}}},\
         \"measures\":{{\"uptime_ms\":{uptime_ms},\"cpu_ms\":{cpu_ms},\"work\":{{\"started\":{started},\
         \"finished\":{finished},\"failed\":0,\"client_errors\":0,\"throttled\":0,\"oldest_open_ms\":{open_ms},\
         \"durations\":[{durations}]}}}}"
    )
}
