//! CPU time, memory, open files and disk writes of processes, from `/proc`.

use std::fs;

use anyhow::{Context, Result};

/// `USER_HZ`: the kernel reports process times to user space in hundredths of a second on every common
/// architecture.
const TICKS_PER_SECOND: f64 = 100.0;

/// User and system seconds that all of `pids` have used so far.
pub fn total_seconds(pids: &[u32]) -> Result<f64> {
    pids.iter().map(|pid| seconds(&pid.to_string())).sum()
}

/// Bytes that all of `pids` have written to disk so far.
pub fn written_bytes(pids: &[u32]) -> Result<u64> {
    let written = |pid: &u32| {
        let path = format!("/proc/{pid}/io");
        let io = fs::read_to_string(&path).with_context(|| path.clone())?;
        parse_written(&io).with_context(|| format!("{path}: {io}"))
    };
    pids.iter().map(written).sum()
}

/// The resident memory of all of `pids`, in KB.
pub fn resident_kb(pids: &[u32]) -> Result<u64> {
    let resident = |pid: &u32| {
        let status = fs::read_to_string(format!("/proc/{pid}/status"))?;
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).context("no VmRSS")?;
        Ok(line.trim().trim_end_matches(" kB").parse::<u64>()?)
    };
    pids.iter().map(resident).sum()
}

/// The open files and connections of all of `pids`.
pub fn descriptors(pids: &[u32]) -> Result<usize> {
    pids.iter().map(|pid| Ok(fs::read_dir(format!("/proc/{pid}/fd"))?.count())).sum()
}

/// The line `write_bytes` (`proc_pid_io(5)`).
fn parse_written(io: &str) -> Option<u64> {
    io.lines().find_map(|line| line.strip_prefix("write_bytes: "))?.parse().ok()
}

/// User and system seconds that all processes of the machine have used so far, without interrupts.
pub fn machine_seconds() -> Result<f64> {
    let stat = fs::read_to_string("/proc/stat").context("/proc/stat")?;
    parse_machine(&stat).context("/proc/stat has no cpu line")
}

fn seconds(process: &str) -> Result<f64> {
    let path = format!("/proc/{process}/stat");
    let stat = fs::read_to_string(&path).with_context(|| path.clone())?;
    parse(&stat).with_context(|| format!("{path}: {stat}"))
}

/// The user and system time in seconds, from fields 14 and 15 (`proc_pid_stat(5)`). The command's name may contain
/// spaces and parentheses, so splitting starts after the last `)`.
fn parse(stat: &str) -> Option<f64> {
    let (_, rest) = stat.rsplit_once(')')?;
    let mut fields = rest.split_ascii_whitespace().skip(11);
    let user: f64 = fields.next()?.parse().ok()?;
    let system: f64 = fields.next()?.parse().ok()?;
    Some((user + system) / TICKS_PER_SECOND)
}

/// The first three numbers of the line `cpu`: user, nice, system (`proc_stat(5)`).
fn parse_machine(stat: &str) -> Option<f64> {
    let fields = stat.lines().next()?.strip_prefix("cpu ")?.split_ascii_whitespace();
    let ticks = fields.take(3).map(|field| field.parse::<f64>().ok()).sum::<Option<f64>>()?;
    Some(ticks / TICKS_PER_SECOND)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_may_contain_spaces_and_parentheses() {
        let stat = "7 (a ) b) S 1 7 7 0 -1 4194560 1 2 3 4 150 50 0 0 20 0 1 0";
        assert_eq!(parse(stat), Some(2.0));
    }

    #[test]
    fn cancelled_writes_are_another_line() {
        let io = "wchar: 1\nread_bytes: 2\nwrite_bytes: 4096\ncancelled_write_bytes: 5\n";
        assert_eq!(parse_written(io), Some(4096));
    }

    #[test]
    fn idle_time_and_interrupts_are_excluded() {
        assert_eq!(parse_machine("cpu  100 20 30 9999 5 6 7 0 0 0\ncpu0 1 1 1"), Some(1.5));
    }
}
