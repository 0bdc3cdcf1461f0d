//! The processes of other programs: when they started, and what they are doing.

use crate::ps;
use rustix::process::Signal;
use std::time::{Duration, SystemTime};

/// Some file systems count in steps of two seconds, and the start of a process is known to a second.
const TIME_TOLERANCE: Duration = Duration::from_secs(3);

/// A process that has not exited.
#[derive(Clone, Debug)]
pub struct RunningProcess {
    pub id: i32,
    pub parent: i32,
    /// The name of its program, cut after 15 bytes.
    pub name: String,
    /// Its start, to a second. On Linux, this moves when the clock is set.
    pub started: SystemTime,
    /// The time from the boot to its start, which never moves; `None` if the system does not tell.
    pub started_after_boot: Option<Duration>,
    pub is_asleep: bool,
    /// A bit for each blocked signal; `None` if the system does not tell.
    pub blocked_signals: Option<u64>,
}

impl RunningProcess {
    /// `None` if the process has exited, or if the system does not show it.
    pub fn find(id: i32) -> Option<Self> {
        #[cfg(target_os = "linux")]
        if crate::uses_linux() {
            return linux::ProcessClock::read()?.process(id);
        }
        listed(&["-p", &id.to_string()])?.pop()
    }

    /// All processes that this one can see; `None` if the system shows none.
    pub fn all() -> Option<Vec<Self>> {
        #[cfg(target_os = "linux")]
        if crate::uses_linux() {
            return linux::all();
        }
        listed(&["-A"])
    }

    /// Whether it sleeps and would handle this signal at once; `None` if the system does not tell.
    pub fn waits_for(&self, signal: Signal) -> Option<bool> {
        self.blocked_signals.map(|blocked| self.is_asleep && (blocked >> (signal.as_raw() - 1)) & 1 == 0)
    }

    /// Whether it was running when a file got this time.
    pub fn existed_at(&self, time: SystemTime) -> bool {
        #[cfg(target_os = "linux")]
        if linux::existed_by_earlier_clock(self, time) {
            return true;
        }
        is_not_after(self.started, time)
    }
}

fn is_not_after(one: SystemTime, other: SystemTime) -> bool {
    one.duration_since(other).unwrap_or_default() <= TIME_TOLERANCE
}

fn listed(selection: &[&str]) -> Option<Vec<RunningProcess>> {
    let now = time_of_day();
    let output = ps::run(selection, &["pid", "ppid", "stat", "etime", "ucomm"])?;
    let processes: Vec<_> = output.text.lines().filter_map(|line| parse_listed(line, now)).collect();
    (!processes.is_empty()).then_some(processes)
}

#[expect(clippy::disallowed_methods, reason = "the times of processes and files are those of the system")]
fn time_of_day() -> SystemTime {
    SystemTime::now()
}

fn parse_listed(line: &str, now: SystemTime) -> Option<RunningProcess> {
    let mut fields = line.split_whitespace();
    let id = fields.next()?.parse().ok()?;
    let parent = fields.next()?.parse().ok()?;
    let state = fields.next().filter(|state| !state.starts_with('Z'))?;

    // The age has the form [[days-]hours:]minutes:seconds.
    let parts = fields.next()?.rsplit([':', '-']).zip([1, 60, 3600, 86_400]);
    let seconds = parts.map(|(count, unit)| count.parse::<u64>().ok()?.checked_mul(unit));
    let age = Duration::from_secs(seconds.sum::<Option<u64>>()?);

    Some(RunningProcess {
        id,
        parent,
        name: fields.collect::<Vec<_>>().join(" "),
        started: now.checked_sub(age)?,
        started_after_boot: None,
        is_asleep: state.starts_with(['S', 'I']),
        blocked_signals: None,
    })
}

#[cfg(target_os = "linux")]
mod linux {
    use super::{RunningProcess, is_not_after};
    use nix::unistd::{SysconfVar, sysconf};
    use std::fs;
    use std::time::{Duration, SystemTime};

    /// How far the time of a file may be from the start of a process, by the clock that was valid at the boot.
    const START_DISTANCE_MAX: Duration = Duration::from_mins(1);

    /// Turns the ticks of `/proc` into times.
    pub(super) struct ProcessClock {
        boot: SystemTime,
        ticks_per_second: u32,
    }

    impl ProcessClock {
        /// `None` if `/proc` is missing, or has the ids of another PID namespace.
        pub(super) fn read() -> Option<Self> {
            let own = fs::read_link("/proc/self").ok()?;
            if own.to_str()?.parse() != Ok(std::process::id()) {
                return None;
            }

            let system = fs::read_to_string("/proc/stat").ok()?;
            let boot = system.lines().find_map(|line| line.strip_prefix("btime "))?.trim().parse().ok()?;
            Some(Self {
                boot: SystemTime::UNIX_EPOCH.checked_add(Duration::from_secs(boot))?,
                ticks_per_second: sysconf(SysconfVar::CLK_TCK).ok()??.try_into().ok()?,
            })
        }

        /// See `proc_pid_stat(5)`, which counts the fields from 1.
        pub(super) fn process(&self, id: i32) -> Option<RunningProcess> {
            // The name of a process need not be UTF-8, and may contain parentheses.
            let bytes = fs::read(format!("/proc/{id}/stat")).ok()?;
            let text = String::from_utf8_lossy(&bytes);
            let (name, rest) = text.split_once('(')?.1.rsplit_once(')')?;
            let fields: Vec<&str> = rest.split_whitespace().collect();
            let field = |number: usize| fields.get(number - 3).copied();

            let state = field(3).filter(|state| !matches!(*state, "Z" | "X"))?;
            let after_boot =
                Duration::from_secs(field(22)?.parse().ok()?).checked_div(self.ticks_per_second)?;
            Some(RunningProcess {
                id,
                parent: field(4)?.parse().ok()?,
                name: name.to_owned(),
                started: self.boot.checked_add(after_boot)?,
                started_after_boot: Some(after_boot),
                is_asleep: state == "S",
                blocked_signals: field(32)?.parse().ok(),
            })
        }
    }

    pub(super) fn all() -> Option<Vec<RunningProcess>> {
        let clock = ProcessClock::read()?;
        let entries = fs::read_dir("/proc").ok()?.flatten();
        Some(entries.filter_map(|entry| clock.process(entry.file_name().to_str()?.parse().ok()?)).collect())
    }

    /// A clock that is set forward, as often happens after a boot, makes a process seem younger than the files that it
    /// wrote. The entries of `/proc` keep the time at which they were made, and so tell what the clock said before.
    pub(super) fn existed_by_earlier_clock(process: &RunningProcess, time: SystemTime) -> bool {
        let made = |name: &str| fs::symlink_metadata(format!("/proc/{name}")).ok()?.modified().ok();
        let Some(after_boot) = process.started_after_boot else { return false };
        if made(&process.id.to_string()).is_some_and(|seen| is_not_after(seen, time)) {
            return true;
        }

        // `self` is made when `/proc` is mounted, at about the start of the first process.
        let first = RunningProcess::find(1).and_then(|first| first.started_after_boot).unwrap_or_default();
        let started = made("self").and_then(|mounted| mounted.checked_add(after_boot.saturating_sub(first)));
        started.is_some_and(|started| {
            let distance = started.duration_since(time).unwrap_or_else(|error| error.duration());
            !is_not_after(process.started, started) && distance <= START_DISTANCE_MAX
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_forms_describe_this_process() {
        let id = std::process::id().cast_signed();
        let found = RunningProcess::find(id).expect("this process runs");
        let by_ps = listed(&["-p", &id.to_string()]).and_then(|mut all| all.pop()).expect("ps lists it");
        assert_eq!((found.parent, &found.name), (by_ps.parent, &by_ps.name));
        assert!(RunningProcess::all().expect("a list").iter().any(|process| process.id == id));

        for process in [found, by_ps] {
            assert!(process.existed_at(time_of_day()));
            assert!(!process.existed_at(process.started - Duration::from_hours(24 * 365)));
        }
    }

    #[test]
    fn a_line_of_ps_is_parsed() {
        let now = time_of_day();
        let process = parse_listed(" 501 1 Ss 2-03:04:05 a b ", now).expect("a line");
        assert_eq!((process.id, process.parent, process.name.as_str()), (501, 1, "a b"));
        assert_eq!(process.started, now - Duration::from_secs(2 * 86_400 + 3 * 3600 + 4 * 60 + 5));
        assert!(parse_listed("501 1 Z 00:05 a", now).is_none());
    }
}
