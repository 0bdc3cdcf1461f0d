//! The standard `process_*` metrics of Prometheus. The portable form lacks `process_threads`.

use crate::ps;
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike as _;
use parking_lot::Mutex;
use prometheus::core::{Collector, Desc};
use prometheus::proto::MetricFamily;
use prometheus::{IntCounter, IntGauge};
use rustix::process::{Resource, getrlimit};
use std::fs;
use std::sync::OnceLock;
use std::time::SystemTime;

/// The collector of the metrics of this process.
pub fn process_collector() -> prometheus::Result<Box<dyn Collector>> {
    #[cfg(target_os = "linux")]
    if crate::uses_linux() {
        return Ok(Box::new(prometheus::process_collector::ProcessCollector::for_self()));
    }
    Ok(Box::new(PortableCollector::new()?))
}

struct PortableCollector {
    cpu_seconds: IntCounter,
    open_files: IntGauge,
    open_files_max: IntGauge,
    virtual_bytes: IntGauge,
    resident_bytes: IntGauge,
    start_time: IntGauge,
    /// Held during an update, so that two scrapes do not both add the same CPU time.
    updating: Mutex<()>,
}

impl PortableCollector {
    fn new() -> prometheus::Result<Self> {
        let gauge = IntGauge::new;
        Ok(Self {
            cpu_seconds: IntCounter::new(
                "process_cpu_seconds_total",
                "Total user and system CPU time spent in seconds.",
            )?,
            open_files: gauge("process_open_fds", "Number of open file descriptors.")?,
            open_files_max: gauge("process_max_fds", "Maximum number of open file descriptors.")?,
            virtual_bytes: gauge("process_virtual_memory_bytes", "Virtual memory size in bytes.")?,
            resident_bytes: gauge("process_resident_memory_bytes", "Resident memory size in bytes.")?,
            start_time: gauge(
                "process_start_time_seconds",
                "Start time of the process since unix epoch in seconds.",
            )?,
            updating: Mutex::new(()),
        })
    }

    fn metrics(&self) -> [&dyn Collector; 6] {
        [
            &self.cpu_seconds,
            &self.open_files,
            &self.open_files_max,
            &self.virtual_bytes,
            &self.resident_bytes,
            &self.start_time,
        ]
    }

    /// A value that cannot be read stays as it was.
    fn update(&self) {
        let _updating = self.updating.lock();

        if let Ok(usage) = getrusage(UsageWho::RUSAGE_SELF) {
            let seconds = (usage.user_time() + usage.system_time()).num_seconds().unsigned_abs();
            self.cpu_seconds.inc_by(seconds.saturating_sub(self.cpu_seconds.get()));
        }

        if let Ok(files) = fs::read_dir("/dev/fd") {
            self.open_files.set(i64::try_from(files.count()).unwrap_or(i64::MAX));
        }
        let limit = getrlimit(Resource::Nofile).current;
        self.open_files_max.set(limit.and_then(|files| i64::try_from(files).ok()).unwrap_or(i64::MAX));

        if let Some(own) = OwnProcess::read() {
            self.virtual_bytes.set(own.virtual_kib.saturating_mul(1024));
            self.resident_bytes.set(own.resident_kib.saturating_mul(1024));
            self.start_time.set(start_time(own.age_seconds));
        }
    }
}

impl Collector for PortableCollector {
    fn desc(&self) -> Vec<&Desc> {
        self.metrics().into_iter().flat_map(Collector::desc).collect()
    }

    fn collect(&self) -> Vec<MetricFamily> {
        self.update();
        self.metrics().into_iter().flat_map(Collector::collect).collect()
    }
}

/// What `ps` knows of this process.
struct OwnProcess {
    virtual_kib: i64,
    resident_kib: i64,
    age_seconds: i64,
}

impl OwnProcess {
    fn read() -> Option<Self> {
        let output = ps::run(&["-p", &std::process::id().to_string()], &["vsz", "rss", "etime"])?;
        let mut fields = output.text.split_whitespace();
        Some(Self {
            virtual_kib: fields.next()?.parse().ok()?,
            resident_kib: fields.next()?.parse().ok()?,
            age_seconds: parse_age(fields.next()?)?,
        })
    }
}

/// The seconds in `[[days-]hours:]minutes:seconds`.
fn parse_age(text: &str) -> Option<i64> {
    let parts = text.rsplit([':', '-']).zip([1, 60, 60 * 60, 24 * 60 * 60]);
    parts.map(|(part, seconds)| part.parse::<i64>().ok()?.checked_mul(seconds)).sum()
}

/// The start in seconds since 1970. It is computed once, because a value that moves by a second looks like a restart.
#[expect(clippy::disallowed_methods, reason = "the metric is a time of the system's clock")]
fn start_time(age_seconds: i64) -> i64 {
    static START: OnceLock<i64> = OnceLock::new();
    *START.get_or_init(|| {
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        now.as_secs().cast_signed() - age_seconds
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ages_are_parsed() {
        assert_eq!(parse_age("00:07"), Some(7));
        assert_eq!(parse_age("01:02:03"), Some(3723));
        assert_eq!(parse_age("2-00:00:01"), Some(172_801));
        assert_eq!(parse_age("-"), None);
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn the_portable_metrics_agree_with_those_of_linux() {
        let linux = prometheus::process_collector::ProcessCollector::for_self().collect();
        let portable = PortableCollector::new().expect("valid metrics").collect();
        assert_eq!(portable.len() + 1, linux.len());

        for family in &portable {
            let name = family.name();
            let other = linux.iter().find(|other| other.name() == name).expect(name);
            assert_eq!(family.help(), other.help());
            assert_eq!(family.get_field_type(), other.get_field_type());

            let value = family.get_metric()[0].get_gauge().get_value();
            let expected = other.get_metric()[0].get_gauge().get_value();
            match name {
                "process_cpu_seconds_total" => {}
                "process_max_fds" => assert!((value - expected).abs() < 1.0, "{value}, {expected}"),
                "process_start_time_seconds" => {
                    assert!((value - expected).abs() < 60.0, "{value}, {expected}");
                }
                // Other tests open files and start threads meanwhile. A wrong unit is a factor of 1024.
                _ => assert!((0.01..100.0).contains(&(value / expected)), "{name}: {value}, {expected}"),
            }
        }
    }
}
