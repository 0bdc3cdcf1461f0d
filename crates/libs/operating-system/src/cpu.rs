//! The CPU time of the descendants of this process.

use crate::ps;
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike as _;
use std::collections::BTreeMap;
use std::time::Duration;

/// The user and system time of all descendants, running or reaped, without that of this process. A listing is not
/// atomic, so the sum may fall when a process ends.
///
/// The portable form misses orphans, and the reaped children of running processes. It causes a CHLD signal.
pub fn of_descendants() -> Option<Duration> {
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN).ok()?;
    let reaped = (usage.user_time() + usage.system_time()).num_microseconds().unsigned_abs();
    Some(Duration::from_micros(reaped) + of_running()?)
}

struct ProcessTime {
    id: u32,
    parent: u32,
    used: Duration,
}

fn of_running() -> Option<Duration> {
    #[cfg(target_os = "linux")]
    if crate::uses_linux() {
        let read = |folder: &std::path::Path| {
            parse_stat(&String::from_utf8_lossy(&std::fs::read(folder.join("stat")).ok()?))
        };
        let is_process =
            |entry: &std::fs::DirEntry| entry.file_name().as_encoded_bytes().iter().all(u8::is_ascii_digit);
        let folders = std::fs::read_dir("/proc").ok()?.flatten().filter(is_process);
        // `/proc` may belong to an outer PID namespace.
        let own = read("/proc/self".as_ref())?.id;
        return Some(sum_below(own, folders.filter_map(|folder| read(&folder.path()))));
    }
    let output = ps::run(&["-A"], &["pid", "ppid", "time"])?;
    Some(sum_below(std::process::id(), output.text.lines().filter_map(parse_listed)))
}

fn sum_below(root: u32, processes: impl Iterator<Item = ProcessTime>) -> Duration {
    let mut children: BTreeMap<u32, Vec<ProcessTime>> = BTreeMap::new();
    for process in processes {
        children.entry(process.parent).or_default().push(process);
    }

    let mut sum = Duration::ZERO;
    let mut parents = vec![root];
    while let Some(parent) = parents.pop() {
        for child in children.remove(&parent).unwrap_or_default() {
            sum += child.used;
            parents.push(child.id);
        }
    }
    sum
}

/// Adds the fields `utime`, `stime`, `cutime` and `cstime` of `proc_pid_stat(5)`.
#[cfg(target_os = "linux")]
fn parse_stat(text: &str) -> Option<ProcessTime> {
    use nix::unistd::{SysconfVar, sysconf};

    let id = text.split(' ').next()?.parse().ok()?;
    // The name before them may have spaces and parentheses.
    let mut fields = text.rsplit_once(") ")?.1.split(' ');
    let parent = fields.nth(1)?.parse().ok()?;
    let ticks: Option<u64> = fields.skip(9).take(4).map(|field| field.parse::<u64>().ok()).sum();
    let ticks_per_second = u32::try_from(sysconf(SysconfVar::CLK_TCK).ok()??).ok()?;
    Some(ProcessTime { id, parent, used: Duration::from_secs(ticks?).checked_div(ticks_per_second)? })
}

/// The time has the form `[[days-]hours:]minutes:seconds`, on macOS with a fraction.
fn parse_listed(line: &str) -> Option<ProcessTime> {
    let mut fields = line.split_whitespace();
    let id = fields.next()?.parse().ok()?;
    let parent = fields.next()?.parse().ok()?;
    let parts = fields.next()?.rsplit([':', '-']).zip([1.0, 60.0, 3600.0, 86_400.0]);
    let seconds: Option<f64> = parts.map(|(part, unit)| Some(part.parse::<f64>().ok()? * unit)).sum();
    Some(ProcessTime { id, parent, used: Duration::try_from_secs_f64(seconds?).ok()? })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_descendants_count() {
        let listing = ["20 1 0:09.00", "30 20 1:00.50", "31 30 1-00:00:01", "40 1 0:07.00"];
        assert_eq!(sum_below(20, listing.into_iter().filter_map(parse_listed)).as_millis(), 86_461_500);
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_process_counts_with_its_reaped_children() {
        let process =
            parse_stat("30 (a) b) S 20 30 30 0 -1 4194304 7 7 7 7 1 20 300 4000 20 0").expect("a line");
        assert_eq!([process.id, process.parent], [30, 20]);
        assert_eq!(process.used.as_millis(), 43_210);
    }
}
