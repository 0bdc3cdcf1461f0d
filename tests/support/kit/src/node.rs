//! A real `guardian server` process that tests kill, pause and restart.

use crate::{leaks, print, spawner, wait};
use anyhow::{Context as _, bail};
use parking_lot::{Mutex, MutexGuard};
use rustix::process::{Pid, Signal, kill_process};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;

/// Number of log lines shown when a test fails.
const LINES_SHOWN: usize = 60;

/// How a node is started.
#[derive(Clone, Debug)]
pub struct NodeConfig {
    /// The member name.
    pub name: String,
    /// The URL for clients.
    pub url: String,
    /// The program under test.
    pub program: PathBuf,
    /// The folder with its settings file, certificates and log.
    pub folder: PathBuf,
    /// The data folder, if it is not `data` in `folder`.
    pub data_dir: Option<PathBuf>,
    /// Settings that override the file.
    pub settings: Vec<(String, String)>,
    /// A command prefix, such as one that enters a network namespace.
    pub prefix: Vec<String>,
}

/// A node and its process, if it is running.
#[derive(Debug)]
pub struct Node {
    config: NodeConfig,
    child: Mutex<Option<Child>>,
}

impl Node {
    /// A node that is not started.
    pub fn new(config: NodeConfig) -> Self {
        Self { config, child: Mutex::new(None) }
    }

    /// The member name.
    pub fn name(&self) -> &str {
        &self.config.name
    }

    /// The URL for clients.
    pub fn url(&self) -> &str {
        &self.config.url
    }

    /// The folder with its settings file, certificates and log.
    pub fn folder(&self) -> &Path {
        &self.config.folder
    }

    pub fn data_dir(&self) -> PathBuf {
        self.config.data_dir.clone().unwrap_or_else(|| self.config.folder.join("data"))
    }

    /// Starts the process without waiting for readiness. Fails if the previous process is still running, or has exited
    /// unexpectedly.
    pub fn spawn(&self) -> anyhow::Result<()> {
        self.spawn_under(&[], &[])
    }

    /// As [`Self::spawn`], with a further command prefix and environment variables.
    pub fn spawn_under(&self, prefix: &[String], env: &[(&str, String)]) -> anyhow::Result<()> {
        let mut child = self.child();
        if let Some(before) = child.as_mut() {
            match before.try_wait()? {
                Some(status) => bail!("{} exited unexpectedly: {status}", self.config.name),
                None => bail!("{} is running already", self.config.name),
            }
        }
        let mut command = self.command(prefix, &[])?;
        command.envs(env.iter().map(|(name, value)| (*name, value)));
        *child = Some(self.start(command)?);
        Ok(())
    }

    /// Starts a second process on the same folder, with overriding settings. The caller must wait for it to exit.
    pub fn spawn_second(&self, settings: &[(&str, &str)]) -> anyhow::Result<Child> {
        self.start(self.command(&[], settings)?)
    }

    fn command(&self, prefix: &[String], settings: &[(&str, &str)]) -> anyhow::Result<Command> {
        let program = self.config.program.to_str().context("paths are UTF-8")?.to_owned();
        let words: Vec<String> = self.config.prefix.iter().chain(prefix).cloned().chain([program]).collect();
        let mut command = Command::new(&words[0]);
        command.args(&words[1..]).arg("server").arg("--config").arg(self.config.folder.join("guardian.toml"));
        command.arg("--die-with-parent").arg(std::process::id().to_string());
        if let Some(data_dir) = &self.config.data_dir {
            command.arg("--set").arg(format!("node.data_dir={}", data_dir.display()));
        }
        let own = self.config.settings.iter().map(|(key, value)| (key.as_str(), value.as_str()));
        for (key, value) in own.chain(settings.iter().copied()) {
            command.arg("--set").arg(format!("{key}={value}"));
        }
        Ok(command)
    }

    fn start(&self, mut command: Command) -> anyhow::Result<Child> {
        let log = File::options().create(true).append(true).open(self.log())?;
        command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        spawner::spawn(command).with_context(|| format!("{} cannot be started", self.config.name))
    }

    /// Sends SIGKILL, even to a paused process. Nothing is flushed. Fails if the process has already exited.
    pub fn kill(&self) -> anyhow::Result<()> {
        if let Some(status) = self.ended() {
            bail!("{} exited unexpectedly: {status}", self.config.name);
        }
        self.kill_if_running()
    }

    /// As [`Self::kill`], but the process need not be running.
    pub fn kill_if_running(&self) -> anyhow::Result<()> {
        if let Some(mut child) = self.child().take() {
            child.kill()?;
            child.wait()?;
        }
        Ok(())
    }

    pub fn signal(&self, signal: Signal) -> anyhow::Result<()> {
        let child = self.child();
        let child = child.as_ref().with_context(|| format!("{} is not running", self.config.name))?;
        kill_process(Pid::from_child(child), signal)
            .with_context(|| format!("{} cannot be signalled", self.config.name))
    }

    /// Waits until the process has exited by itself.
    pub async fn exited(&self, deadline: Duration) -> anyhow::Result<ExitStatus> {
        let what = format!("{} ends", self.config.name);
        let status = wait::try_until(&what, deadline, async || self.ended()).await?;
        *self.child() = None;
        Ok(status)
    }

    /// The exit status, if the process has exited by itself.
    pub fn ended(&self) -> Option<ExitStatus> {
        self.child().as_mut()?.try_wait().ok().flatten()
    }

    pub fn pid(&self) -> anyhow::Result<u32> {
        let pid = self.child().as_ref().map(Child::id);
        pid.with_context(|| format!("{} is not running", self.config.name))
    }

    /// Whether the process is running.
    pub fn is_up(&self) -> bool {
        self.child().is_some() && self.ended().is_none()
    }

    /// The combined log of all processes of this node.
    pub fn log_text(&self) -> String {
        String::from_utf8_lossy(&fs::read(self.log()).unwrap_or_default()).into_owned()
    }

    /// The path of the log.
    pub fn log(&self) -> PathBuf {
        leaks::log_file(&self.config.folder)
    }

    pub(crate) fn print_log(&self) {
        let text = self.log_text();
        let lines: Vec<&str> = text.lines().collect();
        print(format_args!("---- {} at {}: {}", self.name(), self.url(), self.log().display()));
        for line in &lines[lines.len().saturating_sub(LINES_SHOWN)..] {
            print(line);
        }
    }

    fn child(&self) -> MutexGuard<'_, Option<Child>> {
        self.child.lock()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // The process may have exited already.
        let _ = self.kill_if_running();
    }
}
