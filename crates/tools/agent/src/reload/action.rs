//! One reload of an application: its signal or command, and the evidence that the application took the new content.

use super::pid_file::{NamedProcess, PidFileReader};
use super::workers::{MasterProgram, WorkerWatch};
use crate::processes::{CommandLine, Processes};
use crate::settings::ReloadSettings;
use guardian_toolkit::process::signals;
use rustix::process::Signal;
use std::path::{Path, PathBuf};
use std::time::Duration;

const TIMEOUT_MS: u64 = 30_000;
const DEBOUNCE_MS: u64 = 200;

/// How to reload an application. Targets with the same `Reload` are reloaded together.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Reload {
    action: ReloadAction,
    pub(super) pid_file: Option<PathBuf>,
    /// Whether the success of the command is evidence.
    confirms: bool,
    /// The longest wait for new workers.
    limit: Duration,
    /// The shortest time between two reloads.
    pub(super) debounce: Duration,
    /// Whether the targets change only together.
    pub all_or_nothing: bool,
}

#[derive(Clone, Debug, Eq, PartialEq)]
enum ReloadAction {
    Signal(Signal, PathBuf),
    Command(CommandLine),
}

/// The result of a reload. Each text is the reason.
#[derive(Debug)]
pub enum ReloadOutcome {
    Confirmed,
    /// Nothing shows whether the application took the content.
    Unconfirmed(String),
    /// The application will read the content when it starts.
    NotRunning(String),
    Failed(String),
    /// It has failed, and another attempt with the same content would harm the application.
    Refused(String, WorkerWatch),
}

impl ReloadOutcome {
    pub fn failure(&self) -> Option<&String> {
        match self {
            Self::Failed(reason) | Self::Refused(reason, _) => Some(reason),
            Self::Confirmed | Self::Unconfirmed(_) | Self::NotRunning(_) => None,
        }
    }
}

impl Reload {
    /// Reads the settings of a reload. Paths are relative to `folder`.
    pub fn new(settings: ReloadSettings, folder: &Path) -> Result<Self, String> {
        let ReloadSettings { signal, pid_file, command, confirms, timeout_ms, debounce_ms, all_or_nothing } =
            settings;
        let pid_file = pid_file.map(|file| folder.join(file));
        let limit = Duration::from_millis(timeout_ms.unwrap_or(TIMEOUT_MS));
        let action = match (signal, &pid_file) {
            (Some(_), _) if confirms => return Err("`reload.confirms` is only for a `command`".to_owned()),
            (Some(signal), Some(file)) if command.is_empty() => {
                let signal = signals::parse(&signal).map_err(|error| format!("`reload.signal`: {error}"))?;
                ReloadAction::Signal(signal, file.clone())
            }
            (None, _) if !command.is_empty() => ReloadAction::Command(CommandLine { words: command, limit }),
            _ => return Err("`reload` needs either `signal` and `pid_file`, or `command`".to_owned()),
        };
        Ok(Self {
            action,
            pid_file,
            confirms,
            limit,
            debounce: Duration::from_millis(debounce_ms.unwrap_or(DEBOUNCE_MS)),
            all_or_nothing: all_or_nothing.unwrap_or(true),
        })
    }

    /// Whether the application may be unavailable meanwhile. A command may restart it; a signal leaves it running.
    pub fn may_restart(&self) -> bool {
        matches!(self.action, ReloadAction::Command(_))
    }

    /// Whether both send the same signal or run the same command, whatever their other settings are.
    pub fn has_effect_of(&self, other: &Self) -> bool {
        match (&self.action, &other.action) {
            (ReloadAction::Command(own), ReloadAction::Command(other)) => own.words == other.words,
            (own, other) => own == other,
        }
    }

    /// The action as the text from which release 0.2.0 derives the name of its marker.
    pub fn action_text(&self) -> String {
        format!("{:?}", self.action)
    }

    pub(super) async fn perform(&self, processes: &dyn Processes, reader: &PidFileReader) -> ReloadOutcome {
        let outcome = match &self.action {
            ReloadAction::Signal(signal, file) => self.send(*signal, file, processes, reader).await,
            ReloadAction::Command(command) => self.run(command, processes, reader).await,
        };
        outcome.unwrap_or_else(ReloadOutcome::Failed)
    }

    async fn send(
        &self,
        signal: Signal,
        file: &Path,
        processes: &dyn Processes,
        reader: &PidFileReader,
    ) -> Result<ReloadOutcome, String> {
        let named = reader.read(file)?;
        let id = match &named {
            NamedProcess::Absent(reason) => return Ok(ReloadOutcome::NotRunning(reason.clone())),
            NamedProcess::Present(id, _) => *id,
        };
        let watch = watch_master(&named, Some(signal)).await;

        if let Err(error) = processes.signal(id, signal) {
            let reason = format!("cannot send a signal to {}: {error}", id.as_raw_pid());
            let has_ended = error.raw_os_error() == Some(nix::libc::ESRCH);
            return if has_ended { Ok(ReloadOutcome::NotRunning(reason)) } else { Err(reason) };
        }
        Ok(match watch {
            Some(watch) => watch.outcome(self.limit).await,
            None => {
                ReloadOutcome::Unconfirmed("the signal was sent, but nothing shows its effect".to_owned())
            }
        })
    }

    async fn run(
        &self,
        command: &CommandLine,
        processes: &dyn Processes,
        reader: &PidFileReader,
    ) -> Result<ReloadOutcome, String> {
        let words = plain_words(&command.words);
        if self.confirms || matches!(words[..], ["caddy", "reload", ..]) {
            return processes.run(command.clone()).await.map(|()| ReloadOutcome::Confirmed);
        }

        let read = || self.pid_file.as_ref().map(|file| reader.read(file)).transpose();
        let before = read()?;
        let watch = match (&before, signalled_program(&words)) {
            (Some(named), _) => watch_master(named, None).await,
            (None, Some(program)) => WorkerWatch::begin(program, None).await,
            (None, None) => None,
        };
        processes.run(command.clone()).await?;

        // A command may start a new process instead of reloading the old one.
        let old = before.as_ref().and_then(NamedProcess::id);
        let is_new =
            |now: Option<&NamedProcess>| now.and_then(NamedProcess::id).is_some_and(|id| Some(id) != old);
        Ok(match (read()?, watch) {
            (now, _) if is_new(now.as_ref()) => ReloadOutcome::Confirmed,
            (_, Some(watch)) => {
                let outcome = watch.outcome(self.limit).await;
                // If a new process has replaced the master meanwhile, the watch takes the end of the old one for a
                // failure.
                if is_new(read()?.as_ref()) { ReloadOutcome::Confirmed } else { outcome }
            }
            (Some(NamedProcess::Absent(reason)), None) => ReloadOutcome::NotRunning(reason),
            (_, None) => ReloadOutcome::Unconfirmed(
                "the command succeeded; set `confirms` if it fails whenever the application refuses"
                    .to_owned(),
            ),
        })
    }
}

/// Watches the process of a PID file, if it is a known master that the signal reloads. `None` stands for a command.
async fn watch_master(named: &NamedProcess, signal: Option<Signal>) -> Option<WorkerWatch> {
    let NamedProcess::Present(_, Some(process)) = named else { return None };
    let program = MasterProgram::named(&process.name)?;
    if signal.is_some_and(|signal| signal != program.signal) {
        return None;
    }
    WorkerWatch::begin(program, Some(process.id)).await
}

/// The words of a command without `sudo`, and without the folder of its program.
fn plain_words(words: &[String]) -> Vec<&str> {
    fn name(word: &str) -> &str {
        word.rsplit('/').next().unwrap_or(word)
    }
    let mut rest = words.iter().skip_while(|word| name(word) == "sudo" || *word == "-n");
    rest.next().map(|program| name(program)).into_iter().chain(rest.map(String::as_str)).collect()
}

/// The program that a command reloads on this machine, if the command succeeds after only sending a signal.
fn signalled_program(words: &[&str]) -> Option<MasterProgram> {
    match words {
        ["nginx", options @ ..] if options.windows(2).any(|pair| pair == ["-s", "reload"]) => {
            MasterProgram::named("nginx")
        }
        ["systemctl", "reload", unit] => MasterProgram::named(unit.strip_suffix(".service").unwrap_or(unit)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::FutureExt as _;
    use futures_util::future::BoxFuture;
    use rustix::process::Pid;
    use std::sync::atomic::{AtomicU32, Ordering};
    use std::time::SystemTime;
    use std::{fs, io};

    const SIGNAL: &str = "signal = 'HUP'\npid_file = 'pid'";

    /// Counts signals, and lets every command succeed.
    #[derive(Default)]
    struct SignalCounter(AtomicU32);

    impl Processes for SignalCounter {
        fn run(&self, _: CommandLine) -> BoxFuture<'static, Result<(), String>> {
            async { Ok(()) }.boxed()
        }

        fn signal(&self, process: Pid, _: Signal) -> io::Result<()> {
            assert_eq!(process, rustix::process::getpid());
            self.0.fetch_add(1, Ordering::Relaxed);
            Ok(())
        }
    }

    /// `pid_file` has the text of the file, in which `OWN` stands for this process, and its age in days.
    async fn check(settings: &str, pid_file: Option<(&str, u64)>, signals: u32, expected: [&str; 2]) {
        let folder = tempfile::tempdir().expect("a folder");
        if let Some((text, days)) = pid_file {
            let path = folder.path().join("pid");
            fs::write(&path, text.replace("OWN", &std::process::id().to_string())).expect("it is writable");
            let time = SystemTime::now() - Duration::from_hours(24 * days);
            fs::File::open(path).and_then(|file| file.set_modified(time)).expect("the time can be set");
        }
        let reload = Reload::new(toml::from_str(settings).expect("TOML"), folder.path()).expect("a reload");

        let counter = SignalCounter::default();
        let outcome = format!("{:?}", reload.perform(&counter, &PidFileReader::default()).await);
        assert!(outcome.starts_with(expected[0]) && outcome.contains(expected[1]), "{pid_file:?}: {outcome}");
        assert_eq!(counter.0.into_inner(), signals, "{pid_file:?}");
    }

    #[tokio::test]
    async fn only_the_process_that_is_older_than_its_file_gets_the_signal() {
        check(SIGNAL, Some(("OWN\n", 0)), 1, ["Unconfirmed", "the signal was sent"]).await;
        check(SIGNAL, Some(("\u{feff}OWN\r\n", 0)), 1, ["Unconfirmed", ""]).await;
        check(SIGNAL, Some(("OWN", 365)), 0, ["NotRunning", "is older than the process"]).await;
        check(SIGNAL, Some(("2147483647", 0)), 0, ["NotRunning", "has ended"]).await;
        check(SIGNAL, Some(("", 0)), 0, ["NotRunning", "is empty"]).await;
        check(SIGNAL, None, 0, ["NotRunning", "does not exist"]).await;
        for text in ["-1", "-4711", "0", "x", "99999999999"] {
            check(SIGNAL, Some((text, 0)), 0, ["Failed", "contains no process id"]).await;
        }
    }

    #[tokio::test]
    async fn the_success_of_a_command_is_evidence_only_if_it_can_fail() {
        check("command = ['reload']", None, 0, ["Unconfirmed", "`confirms`"]).await;
        check("command = ['reload']\nconfirms = true", None, 0, ["Confirmed", ""]).await;
        check("command = ['/usr/bin/caddy', 'reload']", None, 0, ["Confirmed", ""]).await;
        check("command = ['reload']\npid_file = 'pid'", Some(("OWN", 0)), 0, ["Unconfirmed", ""]).await;
        check("command = ['reload']\npid_file = 'pid'", None, 0, ["NotRunning", "does not exist"]).await;
    }

    #[test]
    fn commands_that_only_signal_a_local_master_are_recognized() {
        let check = |line: &str, expected: &str| {
            let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
            assert_eq!(signalled_program(&plain_words(&words)), MasterProgram::named(expected), "{line}");
        };
        check("/usr/sbin/nginx -c a.conf -s reload", "nginx");
        check("sudo -n systemctl reload haproxy.service", "haproxy");
        check("nginx -s reopen", "");
        check("docker exec web nginx -s reload", "");
        check("systemctl -H other reload nginx", "");
    }
}
