//! Starts the command of `run` or `watch`. The standard library cannot do that here: its children inherit the blocked
//! signals of the supervisor.

use super::options::CommandOptions;
use crate::output::note;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use nix::errno::Errno;
use nix::spawn::{PosixSpawnAttr, PosixSpawnFileActions, PosixSpawnFlags, posix_spawnp};
use nix::sys::signal::{SigSet, Signal};
use operating_system::{environment, memory};
use std::collections::BTreeMap;
use std::env;
use std::ffi::{CStr, CString, OsString};
use std::io::{self, ErrorKind, PipeReader, PipeWriter};
use std::os::fd::AsRawFd as _;
use std::os::unix::ffi::OsStrExt as _;
use std::path::PathBuf;
use std::sync::Once;

/// The environment variables with the credential of this process.
const CREDENTIAL: [&str; 5] = [
    "GUARDIAN_TOKEN",
    "GUARDIAN_TOKEN_FILE",
    "GUARDIAN_OIDC_TOKEN",
    "GUARDIAN_OIDC_TOKEN_FILE",
    "GUARDIAN_ENROLMENT",
];

/// A command that has not been started.
#[derive(Debug)]
pub struct Launch<'a> {
    /// The program and its arguments. Never empty.
    pub words: &'a [String],
    /// The variables that are added to the environment of this process.
    pub variables: Vec<(&'a str, &'a str)>,
    /// Standard input; `None` for that of this process.
    pub input: Option<PipeReader>,
    /// Standard output and standard error; `None` for those of this process.
    pub output: Option<PipeWriter>,
    pub options: CommandOptions,
}

impl Launch<'_> {
    /// Starts the command and returns its process id. On failure, the exit status is 127 (not found) or 126 (not
    /// executable), as in a shell.
    pub fn spawn(self, in_own_group: bool) -> Result<i32> {
        self.try_spawn(in_own_group).map_err(|error| {
            let status =
                if error.kind() == ErrorKind::NotFound { exit::NO_COMMAND } else { exit::NOT_EXECUTABLE };
            let program = &self.words[0];
            let failure = Failure::new(status, format!("cannot start `{program}`: {error}"));
            if status == exit::NO_COMMAND
                && program.contains('/')
                && std::fs::exists(program).unwrap_or(false)
            {
                return failure
                    .advise("the file exists: check its `#!` line, and save it with the line ends of Unix");
            }
            match self.variables.iter().find(|(variable, _)| *variable == "PATH") {
                Some((_, folders)) if status == exit::NO_COMMAND && !program.contains('/') => failure
                    .advise(format!("a config sets PATH to {folders:?}: give the full path of the program")),
                _ => failure,
            }
        })
    }

    fn try_spawn(&self, in_own_group: bool) -> io::Result<i32> {
        if self.options.no_credential {
            hide_credential()?;
        }

        let mut attributes = PosixSpawnAttr::init()?;
        let mut flags = PosixSpawnFlags::POSIX_SPAWN_SETSIGMASK | PosixSpawnFlags::POSIX_SPAWN_SETSIGDEF;
        flags.set(PosixSpawnFlags::POSIX_SPAWN_SETPGROUP, in_own_group);
        attributes.set_flags(flags)?;
        attributes.set_sigmask(&SigSet::empty())?;
        // Rust ignores PIPE. A script ignores INT and QUIT for its background jobs, but they are forwarded to have an
        // effect.
        attributes.set_sigdefault(&(Signal::SIGPIPE | Signal::SIGINT | Signal::SIGQUIT))?;

        let mut files = PosixSpawnFileActions::init()?;
        if let Some(input) = &self.input {
            files.add_dup2(input.as_raw_fd(), 0)?;
        }
        if let Some(output) = &self.output {
            files.add_dup2(output.as_raw_fd(), 1)?;
            files.add_dup2(output.as_raw_fd(), 2)?;
        }

        let program = CString::new(self.program()?.as_os_str().as_bytes())?;
        let words = self.words.iter().map(|word| Ok(CString::new(word.as_str())?));
        let words = words.collect::<io::Result<Vec<_>>>()?;
        let environment = self.environment()?;

        let spawn = |program: &CStr, words: &[CString]| {
            memory::spawn(|| posix_spawnp(program, &files, &attributes, words, &environment))
        };
        let process = match spawn(&program, &words) {
            // A script without `#!` is run by the shell, as `execvp` does it.
            Err(Errno::ENOEXEC) => {
                let shell = [c"sh", c"-c", cr#"exec "$0" "$@""#].map(CString::from);
                spawn(c"/bin/sh", &[&shell[..], &words].concat())
            }
            process => process,
        };
        Ok(process?.as_raw())
    }

    /// The program. If the variables replace `PATH`, the program is searched there.
    fn program(&self) -> io::Result<PathBuf> {
        let name = &self.words[0];
        match self.variables.iter().find(|(variable, _)| *variable == "PATH") {
            Some((_, folders)) if !name.contains('/') => env::split_paths(folders)
                .map(|folder| PathBuf::from(".").join(folder).join(name))
                .find(|path| path.is_file())
                .ok_or_else(|| ErrorKind::NotFound.into()),
            _ => Ok(PathBuf::from(name)),
        }
    }

    fn environment(&self) -> io::Result<Vec<CString>> {
        let mut all: BTreeMap<OsString, OsString> = env::vars_os().collect();
        if self.options.no_credential {
            all.retain(|name, _| !CREDENTIAL.iter().any(|credential| name == credential));
        }
        all.extend(self.variables.iter().map(|(name, value)| (name.into(), value.into())));
        let entry = |(name, value): (OsString, OsString)| {
            Ok(CString::new([name.as_bytes(), b"=", value.as_bytes()].concat())?)
        };
        all.into_iter().map(entry).collect()
    }
}

/// Keeps commands from reading the variables of this process. Warns once if a token stays readable.
fn hide_credential() -> io::Result<()> {
    static WARNING: Once = Once::new();
    if environment::hide()? {
        return Ok(());
    }

    let mut tokens = CREDENTIAL.into_iter().filter(|name| name.ends_with("_TOKEN"));
    if let Some(name) = tokens.find(|name| env::var_os(name).is_some()) {
        WARNING.call_once(|| {
            note(&format!("warning: on this system, the command can still read {name} from this process"));
        });
    }
    Ok(())
}
