//! Tells whether nginx or `HAProxy` has taken a reload. Their master process starts new workers if it accepts the
//! configuration, and goes on with the old ones otherwise.
//!
//! Only programs that are known to do so are watched. From outside, a master that refuses a reload looks exactly like a
//! program with children that reloads in place.

use super::ReloadOutcome;
use operating_system::processes::RunningProcess;
use rustix::process::Signal;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

const LOOK_PAUSE: Duration = Duration::from_millis(100);
/// The time for the other old workers to stop accepting connections. They could still answer a health check.
const HANDOVER_TIME: Duration = Duration::from_millis(200);
/// How long a new worker must live while no old one has ended. It may be trying to open its ports, for two seconds.
const SURVIVAL_TIME: Duration = Duration::from_secs(3);
/// How long a master must have been idle without a new worker.
const REFUSAL_TIME: Duration = Duration::from_secs(2);
/// The pause between two looks at a master that gets no second attempt.
const REFUSED_PAUSE: Duration = Duration::from_secs(5);

/// A program that replaces its workers at each successful reload.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct MasterProgram {
    name: &'static str,
    /// The signal that reloads it. The master blocks it while it reloads.
    pub signal: Signal,
    /// Whether a failed reload interrupts the service. `HAProxy` closes its ports while it waits for a taken one.
    suffers_from_retries: bool,
}

impl MasterProgram {
    const ALL: [Self; 2] = [
        Self { name: "nginx", signal: Signal::HUP, suffers_from_retries: false },
        Self { name: "haproxy", signal: Signal::USR2, suffers_from_retries: true },
    ];

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|program| program.name == name)
    }
}

/// The processes of a program before a reload.
#[derive(Debug)]
pub struct WorkerWatch {
    program: MasterProgram,
    /// The master, if a PID file names it. Otherwise all processes of the program are watched.
    named: Option<i32>,
    masters: BTreeSet<i32>,
    /// The masters and their workers.
    processes: BTreeSet<i32>,
}

/// What the processes are doing since the reload.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum WorkerChange {
    /// A new worker runs, and an old one has ended.
    Replaced,
    /// A new worker runs beside all old ones.
    Added,
    /// A master has not finished the reload.
    Busy,
    /// The masters wait for the next signal.
    Idle,
    /// There is no new worker, and the system does not tell what the masters do.
    Unknown,
    MasterEnded,
}

impl WorkerWatch {
    /// Must be called before the reload. `None` if no master with workers can be seen.
    pub async fn begin(program: MasterProgram, named: Option<i32>) -> Option<Self> {
        Self::among(&all_processes().await?, program, named)
    }

    fn among(all: &[RunningProcess], program: MasterProgram, named: Option<i32>) -> Option<Self> {
        let mut watch = Self { program, named, masters: BTreeSet::new(), processes: BTreeSet::new() };
        let own = watch.select(all);
        watch.processes = own.iter().map(|process| process.id).collect();
        watch.masters = &own.iter().map(|process| process.parent).collect() & &watch.processes;
        (!watch.masters.is_empty()).then_some(watch)
    }

    /// Waits for the result of the reload, at most for `limit`.
    pub async fn outcome(self, limit: Duration) -> ReloadOutcome {
        let began = Instant::now();
        let mut since = began;
        let mut last = WorkerChange::Busy;
        loop {
            sleep(LOOK_PAUSE).await;
            let change = self.look().await;
            if change != last {
                since = Instant::now();
                last = change;
            }

            let needed = match change {
                WorkerChange::Replaced => HANDOVER_TIME,
                WorkerChange::Added => SURVIVAL_TIME,
                WorkerChange::Idle | WorkerChange::MasterEnded => REFUSAL_TIME,
                WorkerChange::Busy | WorkerChange::Unknown => Duration::MAX,
            };
            let is_late = began.elapsed() >= limit;
            if since.elapsed() >= needed || (is_late && change == WorkerChange::Unknown) {
                return self.conclude(change);
            }
            if is_late {
                // A large configuration may take longer, and must not be rejected for that.
                let name = self.program.name;
                let reason = format!("{name} did not finish it within {} ms", limit.as_millis());
                return ReloadOutcome::Unconfirmed(reason);
            }
        }
    }

    fn conclude(self, change: WorkerChange) -> ReloadOutcome {
        let name = self.program.name;
        match change {
            WorkerChange::Replaced | WorkerChange::Added if self.masters.len() == 1 => {
                ReloadOutcome::Confirmed
            }
            WorkerChange::Replaced | WorkerChange::Added => ReloadOutcome::Unconfirmed(format!(
                "several masters of {name} run on this machine; add `pid_file` to `reload`"
            )),
            WorkerChange::MasterEnded => {
                ReloadOutcome::Failed(format!("{name} has ended; its log has the reason"))
            }
            WorkerChange::Busy | WorkerChange::Idle | WorkerChange::Unknown => {
                let reason = format!(
                    "{name} started no new worker, so it keeps its old configuration; its log has the reason"
                );
                if self.program.suffers_from_retries {
                    ReloadOutcome::Refused(reason, self)
                } else {
                    ReloadOutcome::Failed(reason)
                }
            }
        }
    }

    /// Waits until somebody else has reloaded or stopped the program.
    pub async fn intervention(&self) {
        while matches!(self.look().await, WorkerChange::Busy | WorkerChange::Idle | WorkerChange::Unknown) {
            sleep(REFUSED_PAUSE).await;
        }
    }

    async fn look(&self) -> WorkerChange {
        all_processes().await.map_or(WorkerChange::Busy, |all| self.change(&all))
    }

    fn change(&self, all: &[RunningProcess]) -> WorkerChange {
        let own = self.select(all);
        let ids: BTreeSet<i32> = own.iter().map(|process| process.id).collect();
        if !ids.is_subset(&self.processes) {
            return if self.processes.is_subset(&ids) { WorkerChange::Added } else { WorkerChange::Replaced };
        }

        let masters = own.iter().filter(|process| self.masters.contains(&process.id));
        let waiting: Option<Vec<bool>> =
            masters.map(|master| master.waits_for(self.program.signal)).collect();
        match waiting {
            None => WorkerChange::Unknown,
            Some(waiting) if waiting.is_empty() => WorkerChange::MasterEnded,
            Some(waiting) if waiting.contains(&false) => WorkerChange::Busy,
            Some(_) => WorkerChange::Idle,
        }
    }

    fn select<'a>(&self, all: &'a [RunningProcess]) -> Vec<&'a RunningProcess> {
        let is_watched = |process: &&RunningProcess| match self.named {
            Some(master) if process.id == master => true,
            Some(master) => process.parent == master && process.name == self.program.name,
            None => process.name == self.program.name,
        };
        all.iter().filter(is_watched).collect()
    }
}

async fn all_processes() -> Option<Vec<RunningProcess>> {
    spawn_blocking(RunningProcess::all).await.ok()?
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::SystemTime;

    const NGINX: MasterProgram = MasterProgram::ALL[0];

    /// Each process is its id, its parent and its name, and `blocks` if it blocks HUP.
    fn listing(text: &str) -> Vec<RunningProcess> {
        let process = |line: &str| {
            let fields: Vec<&str> = line.split(' ').collect();
            RunningProcess {
                id: fields[0].parse().expect("an id"),
                parent: fields[1].parse().expect("an id"),
                name: fields[2].to_owned(),
                started: SystemTime::UNIX_EPOCH,
                started_after_boot: None,
                is_asleep: true,
                blocked_signals: Some(u64::from(line.ends_with("blocks"))),
            }
        };
        text.split(", ").map(process).collect()
    }

    #[test]
    fn only_a_new_worker_of_the_named_master_counts() {
        let before = listing("10 1 nginx, 11 10 nginx, 12 10 nginx, 20 1 nginx, 21 20 nginx");
        let watch = WorkerWatch::among(&before, NGINX, Some(10)).expect("it has workers");
        let check = |after, expected| assert_eq!(watch.change(&listing(after)), expected, "{after}");
        check("10 1 nginx, 11 10 nginx, 13 10 nginx", WorkerChange::Replaced);
        check("10 1 nginx, 11 10 nginx, 12 10 nginx, 13 10 nginx", WorkerChange::Added);
        check("10 1 nginx blocks, 11 10 nginx, 12 10 nginx", WorkerChange::Busy);
        check("10 1 nginx, 11 10 nginx, 13 10 logger, 20 1 nginx, 22 20 nginx", WorkerChange::Idle);
        check("11 1 nginx, 20 1 nginx", WorkerChange::MasterEnded);
    }

    #[test]
    fn a_single_process_is_not_watched_and_several_masters_confirm_nothing() {
        assert!(WorkerWatch::among(&listing("10 1 nginx, 11 10 logger"), NGINX, Some(10)).is_none());

        let two = listing("10 1 nginx, 11 10 nginx, 20 1 nginx, 21 20 nginx");
        let outcome = |change| WorkerWatch::among(&two, NGINX, None).expect("masters").conclude(change);
        assert!(matches!(outcome(WorkerChange::Replaced), ReloadOutcome::Unconfirmed(_)));
        assert!(matches!(outcome(WorkerChange::Idle), ReloadOutcome::Failed(_)));
    }
}
