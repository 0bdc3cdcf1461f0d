//! The location of PostgreSQL's programs, and the user that runs them: the server refuses to run as root.

use std::os::unix::fs::chown;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, sync::OnceLock};

/// Unprivileged users: the user of Debian's package, and a user that exists on every system.
const UNPRIVILEGED: [&str; 2] = ["postgres", "nobody"];

/// The user that runs the server.
#[derive(Clone, Copy, Debug)]
pub struct RunAs {
    pub user: u32,
    pub group: u32,
}

impl RunAs {
    /// An unprivileged user if this process runs as root, otherwise `None`.
    pub fn needed() -> Option<Self> {
        rustix::process::geteuid().is_root().then(|| {
            let found = UNPRIVILEGED.into_iter().find_map(Self::named);
            found.expect("a machine has an unprivileged user")
        })
    }

    fn named(name: &str) -> Option<Self> {
        let users = fs::read_to_string("/etc/passwd").ok()?;
        let line = users.lines().find(|line| line.split(':').next() == Some(name))?;
        let mut numbers = line.split(':').skip(2).map(str::parse);
        Some(Self { user: numbers.next()?.ok()?, group: numbers.next()?.ok()? })
    }
}

/// The folder of the server's programs: the one on `PATH`, or else the newest of Debian's, which are not on `PATH`.
pub fn installed() -> Option<&'static Path> {
    static FOUND: OnceLock<Option<PathBuf>> = OnceLock::new();
    FOUND.get_or_init(|| on_path().or_else(newest_of_debian)).as_deref()
}

/// As [`installed`], for a caller that cannot do without a server.
pub fn binaries() -> &'static Path {
    installed().expect("PostgreSQL is missing: put its initdb on PATH, or set TEST_DATABASE_URL")
}

fn on_path() -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    // A package manager may link only some programs into PATH.
    let initdb = std::env::split_paths(&path).find_map(|folder| folder.join("initdb").canonicalize().ok())?;
    initdb.parent().map(Path::to_owned)
}

fn newest_of_debian() -> Option<PathBuf> {
    let versions = fs::read_dir("/usr/lib/postgresql").ok()?.flatten().filter_map(|entry| {
        let version: u32 = entry.file_name().to_str()?.parse().ok()?;
        Some((version, entry.path().join("bin")))
    });
    let newest = versions.filter(|(_, folder)| folder.join("initdb").exists()).max()?;
    Some(newest.1)
}

/// A new temporary folder, and the user that owns it and runs the server. The caller removes the folder.
pub fn folder() -> (PathBuf, Option<RunAs>) {
    let owner = RunAs::needed();
    let folder =
        tempfile::Builder::new().prefix("guardian-postgres-").tempdir().expect("a temporary folder").keep();
    if let Some(owner) = owner {
        chown(&folder, Some(owner.user), Some(owner.group)).expect("root may change the owner");
    }
    (folder, owner)
}

/// A command that runs as the given user, in a folder that every user may enter.
pub fn command(program: &Path, owner: Option<RunAs>) -> Command {
    let mut command = Command::new(program);
    command.current_dir("/");
    if let Some(owner) = owner {
        command.uid(owner.user).gid(owner.group);
    }
    command
}

/// Runs a program that must succeed.
pub fn run(command: &mut Command) {
    let output = command.output().expect("the program can be run");
    assert!(
        output.status.success(),
        "{command:?}: {}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
}
