//! Measures small amounts of CPU time, for which the 10 ms steps of `/proc/PID/stat` are too coarse.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

use crate::cpu;

/// The largest error of a difference of `/proc/PID/stat`: one step each of user and system time.
const COARSE_ERROR: Duration = Duration::from_millis(20);

/// The CPU time of some processes since its start.
pub struct CpuStopwatch {
    pids: Vec<u32>,
    started: Instant,
    threads: BTreeMap<PathBuf, Duration>,
    coarse_seconds: f64,
}

impl CpuStopwatch {
    pub fn start(pids: &[u32]) -> Result<Self> {
        let threads = thread_times(pids)?;
        let coarse_seconds = cpu::total_seconds(pids)?;
        Ok(Self { pids: pids.to_vec(), started: Instant::now(), threads, coarse_seconds })
    }

    /// Exact unless a thread has ended, whose time only the coarse counters keep. They then bound the error.
    pub fn seconds(&self) -> Result<f64> {
        let mut exact = Duration::ZERO;
        for (thread, time) in thread_times(&self.pids)? {
            exact += time.saturating_sub(self.threads.get(&thread).copied().unwrap_or_default());
        }
        let error = COARSE_ERROR * u32::try_from(self.pids.len())?;
        let at_least = cpu::total_seconds(&self.pids)? - self.coarse_seconds - error.as_secs_f64();
        Ok(exact.as_secs_f64().max(at_least))
    }

    /// In percent of one core.
    pub fn percent(&self) -> Result<f64> {
        Ok(100.0 * self.seconds()? / self.started.elapsed().as_secs_f64())
    }
}

/// The first field of each thread's `schedstat`: its nanoseconds on a CPU.
fn thread_times(pids: &[u32]) -> Result<BTreeMap<PathBuf, Duration>> {
    let mut times = BTreeMap::new();
    for pid in pids {
        for thread in fs::read_dir(format!("/proc/{pid}/task")).with_context(|| format!("process {pid}"))? {
            let path = thread?.path().join("schedstat");
            // The thread may have ended since it was listed.
            if let Ok(text) = fs::read_to_string(&path) {
                times.insert(path, Duration::from_nanos(text.split(' ').next().unwrap_or_default().parse()?));
            }
        }
    }
    ensure!(times.len() >= pids.len(), "this kernel has no /proc/PID/schedstat");
    Ok(times)
}
