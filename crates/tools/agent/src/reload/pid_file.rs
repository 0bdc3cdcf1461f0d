//! Finds the process that a PID file names. A file can outlive its process, and a later process can get the same id.

use operating_system::processes::RunningProcess;
use parking_lot::Mutex;
use rustix::io::Errno;
use rustix::process::{Pid, test_kill_process};
use std::fs;
use std::path::Path;
use std::time::{Duration, SystemTime};

/// What a PID file says.
#[derive(Debug)]
pub enum NamedProcess {
    /// The application does not run, for this reason.
    Absent(String),
    /// The details are `None` if the system hides them.
    Present(Pid, Option<RunningProcess>),
}

impl NamedProcess {
    pub fn id(&self) -> Option<Pid> {
        match self {
            Self::Absent(_) => None,
            Self::Present(id, _) => Some(*id),
        }
    }
}

/// Reads the PID file of one application.
#[derive(Debug, Default)]
pub struct PidFileReader {
    /// The process that was last found to be older than the file. It stays so when the clock is set forward.
    trusted: Mutex<Option<ProcessIdentity>>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
struct ProcessIdentity {
    id: Pid,
    started_after_boot: Duration,
    file_time: SystemTime,
}

impl PidFileReader {
    /// Fails if the file cannot be read, or has something other than a process id.
    pub fn read(&self, file: &Path) -> Result<NamedProcess, String> {
        let absent = |why: &str| Ok(NamedProcess::Absent(format!("the PID file {} {why}", file.display())));
        let text = match user_files::read_text(file) {
            Err(_) if matches!(file.try_exists(), Ok(false)) => return absent("does not exist"),
            text => text.map_err(|error| error.to_string())?,
        };
        // `nginx -t` leaves an empty file.
        if text.trim().is_empty() {
            return absent("is empty");
        }

        // A negative number would stand for a process group, or for all processes.
        let id = text.trim().parse::<u32>().ok().and_then(|id| Pid::from_raw(i32::try_from(id).ok()?));
        let id = id.ok_or_else(|| format!("{} contains no process id", file.display()))?;
        if test_kill_process(id) == Err(Errno::SRCH) {
            return absent("names a process that has ended");
        }

        let file_time = fs::metadata(file).and_then(|found| found.modified());
        let file_time = file_time.map_err(|error| format!("cannot read {}: {error}", file.display()))?;
        match RunningProcess::find(id.as_raw_pid()) {
            Some(process) if !self.is_owner(id, &process, file_time) => {
                absent(&format!("is older than the process {} that it names", process.id))
            }
            process => Ok(NamedProcess::Present(id, process)),
        }
    }

    fn is_owner(&self, id: Pid, process: &RunningProcess, file_time: SystemTime) -> bool {
        let identity = process.started_after_boot.map(|started_after_boot| ProcessIdentity {
            id,
            started_after_boot,
            file_time,
        });
        let mut trusted = self.trusted.lock();
        let is_owner = (identity.is_some() && identity == *trusted) || process.existed_at(file_time);
        *trusted = identity.filter(|_| is_owner);
        is_owner
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::process::getpid;

    #[test]
    fn a_known_process_keeps_its_file_when_the_clock_is_set_forward() {
        let year = Duration::from_hours(24 * 365);
        let file_time = SystemTime::now() - year;
        let process = |started, seconds| RunningProcess {
            started,
            started_after_boot: Some(Duration::from_secs(seconds)),
            ..RunningProcess::find(getpid().as_raw_pid()).expect("this process runs")
        };
        let reader = PidFileReader::default();
        assert!(reader.is_owner(getpid(), &process(file_time, 5), file_time));
        assert!(reader.is_owner(getpid(), &process(file_time + year, 5), file_time));
        assert!(
            !reader.is_owner(getpid(), &process(file_time + year, 6), file_time),
            "it only has the same id"
        );
    }
}
