//! A user's shell: a folder, a context, and the commands that run there.

use crate::dev_cluster::cluster;
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use tempfile::TempDir;
use testkit::{DevCluster, fresh_name, guardian};

/// Inherited environment variables that would change the behaviour of commands.
const INHERITED: &[&str] = &["COLUMNS", "EDITOR", "VISUAL", "PAGER", "NO_COLOR", "XDG_CONFIG_HOME"];

/// A shell in its own folder, with the context of the cluster and a new project.
#[derive(Debug)]
pub struct Shell {
    folder: TempDir,
    variables: Vec<(String, String)>,
}

/// The output of a command, and its exit status.
#[derive(Debug)]
pub struct CommandOutput {
    /// Standard output.
    pub out: String,
    /// Standard error.
    pub err: String,
    /// The exit status, or 128 plus the number of the signal that ended the command.
    pub status: i32,
    command: String,
}

impl Shell {
    /// A shell with the administrator key and a new project.
    pub async fn new() -> Self {
        Self::in_new_project(cluster().await)
    }

    /// A shell with the administrator key of a cluster, and a new project.
    pub fn in_new_project(cluster: &DevCluster) -> Self {
        let shell = Self::of(cluster);
        let project = fresh_name("cli");
        shell.run(&["project", "create", &project]).ok();
        shell.with("GUARDIAN_PROJECT", &project)
    }

    /// A shell with the administrator key, in the project `demo`.
    pub async fn without_project() -> Self {
        Self::of(cluster().await)
    }

    /// A shell with the administrator key of a cluster.
    pub fn of(cluster: &DevCluster) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        for file in ["config.toml", "admin.key"] {
            fs::copy(cluster.dir().join(file), folder.path().join(file)).expect("the file can be copied");
        }
        let config = folder.path().join("config.toml").display().to_string();
        Self { folder, variables: vec![("GUARDIAN_CONFIG".to_owned(), config)] }
    }

    /// A shell without a context.
    pub fn empty() -> Self {
        Self { folder: tempfile::tempdir().expect("a folder"), variables: Vec::new() }
    }

    /// Sets a variable.
    pub fn with(mut self, name: &str, value: &str) -> Self {
        self.variables.push((name.to_owned(), value.to_owned()));
        self
    }

    /// The value of a variable that was set.
    pub fn variable(&self, name: &str) -> &str {
        let found = self.variables.iter().rev().find(|(own, _)| own == name);
        found.map(|(_, value)| value.as_str()).expect("the variable is set")
    }

    /// The path of a file in the folder.
    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Writes a file, and creates its parent folders.
    pub fn write(&self, name: &str, text: impl AsRef<[u8]>) -> PathBuf {
        let path = self.path(name);
        fs::create_dir_all(path.parent().expect("the path has a parent")).expect("a folder can be created");
        fs::write(&path, text).expect("the file is writable");
        path
    }

    /// Writes an executable script, for example an editor.
    pub fn script(&self, name: &str, text: &str) -> String {
        use std::os::unix::fs::PermissionsExt as _;
        let path = self.write(name, format!("#!/bin/sh\n{text}\n"));
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).expect("the mode can be changed");
        path.display().to_string()
    }

    /// A command that has not been started yet.
    pub fn command(&self, program: &Path, arguments: &[&str]) -> Command {
        let mut command = Command::new(program);
        command.args(arguments).current_dir(self.folder.path()).env("HOME", self.folder.path());
        for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("GUARDIAN")) {
            command.env_remove(name);
        }
        for name in INHERITED {
            command.env_remove(name);
        }
        command.envs(self.variables.iter().map(|(name, value)| (name, value)));
        command
    }

    /// Runs `guardian` with these arguments.
    #[track_caller]
    pub fn run(&self, arguments: &[&str]) -> CommandOutput {
        self.run_with("", arguments)
    }

    /// Runs `guardian` with arguments that are separated by single spaces.
    #[track_caller]
    pub fn run_line(&self, line: &str) -> CommandOutput {
        self.run(&line.split(' ').collect::<Vec<_>>())
    }

    /// Runs `guardian` with this text on standard input.
    #[track_caller]
    pub fn run_with(&self, input: &str, arguments: &[&str]) -> CommandOutput {
        let mut command = self.command(guardian(), arguments);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("guardian can be run");
        // A command that does not read its input may have ended.
        let _ = child.stdin.take().expect("standard input is a pipe").write_all(input.as_bytes());
        let output = child.wait_with_output().expect("guardian ends");
        CommandOutput::new(&output, format!("guardian {}", arguments.join(" ")))
    }
}

impl CommandOutput {
    pub fn new(output: &std::process::Output, command: String) -> Self {
        use std::os::unix::process::ExitStatusExt as _;
        let status = output.status;
        Self {
            out: String::from_utf8_lossy(&output.stdout).into_owned(),
            err: String::from_utf8_lossy(&output.stderr).into_owned(),
            status: status.code().unwrap_or_else(|| 128 + status.signal().unwrap_or_default()),
            command,
        }
    }

    /// Asserts that the command succeeded. Returns its output without the last line break.
    #[track_caller]
    pub fn ok(self) -> String {
        assert_eq!(self.status, 0, "{}: {}{}", self.command, self.out, self.err);
        self.out.trim_end_matches('\n').to_owned()
    }

    /// Asserts that the command exited with this status. Returns its messages.
    #[track_caller]
    pub fn fails(self, status: i32) -> String {
        assert_eq!(self.status, status, "{}: {}{}", self.command, self.out, self.err);
        self.err
    }
}
