//! The process of one server: start, stop, restart on the same data, memory.

use std::ffi::OsString;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tokio::process::{Child, Command};
use tokio::time::timeout;

use crate::cpu;

/// Time limit of a stop.
const STOP_WITHIN: Duration = Duration::from_mins(3);
/// Writing `5` to `clear_refs` resets the peak resident memory of a process (`proc_pid_clear_refs(5)`).
const RESET_PEAK: &str = "5";

/// A server: its command and its process.
#[derive(Debug)]
pub struct Server {
    program: PathBuf,
    arguments: Vec<OsString>,
    log: PathBuf,
    child: Child,
    pid: u32,
}

/// The memory of a process, in KB.
#[derive(Debug, Clone, Copy)]
pub struct Memory {
    pub resident: u64,
    /// Resident memory without file pages.
    pub anonymous: u64,
    /// The peak of the resident memory since the last [`Server::reset_peak`].
    pub peak: u64,
}

/// The signal that ends a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum End {
    Stop,
    Kill,
}

impl Server {
    /// Starts the program, with its output in the file `log`.
    pub fn start(program: &Path, arguments: Vec<OsString>, log: PathBuf) -> Result<Self> {
        let (child, pid) = spawn(program, &arguments, &log)?;
        Ok(Self { program: program.to_owned(), arguments, log, child, pid })
    }

    /// The id of the current process, which changes at a restart.
    pub fn pid(&self) -> u32 {
        self.pid
    }

    /// Ends the process.
    pub async fn end(&mut self, end: End) -> Result<()> {
        match end {
            // The standard library has no safe function that sends SIGTERM.
            End::Stop => {
                let signalled = Command::new("kill").arg(self.pid.to_string()).status().await?;
                ensure!(signalled.success(), "SIGTERM could not be sent to the server");
            }
            End::Kill => self.child.start_kill()?,
        }
        timeout(STOP_WITHIN, self.child.wait()).await.context("the server did not stop")??;
        Ok(())
    }

    /// Starts the program again after [`Self::end`].
    pub fn start_again(&mut self) -> Result<()> {
        (self.child, self.pid) = spawn(&self.program, &self.arguments, &self.log)?;
        Ok(())
    }

    pub fn memory(&self) -> Result<Memory> {
        let path = format!("/proc/{}/status", self.pid);
        let status = fs::read_to_string(&path).with_context(|| path.clone())?;
        let field = |name: &str| -> Result<u64> {
            let line = status.lines().find_map(|line| line.strip_prefix(name));
            Ok(line
                .with_context(|| format!("no {name} in {path}"))?
                .trim()
                .trim_end_matches(" kB")
                .parse()?)
        };
        Ok(Memory { resident: field("VmRSS:")?, anonymous: field("RssAnon:")?, peak: field("VmHWM:")? })
    }

    pub fn reset_peak(&self) -> Result<()> {
        fs::write(format!("/proc/{}/clear_refs", self.pid), RESET_PEAK).context("reset the peak memory")
    }

    /// Waits until the server has used almost no CPU time for a second.
    pub async fn settle(&self, within: Duration) -> Result<()> {
        let settling = async {
            loop {
                let before = cpu::total_seconds(&[self.pid])?;
                tokio::time::sleep(Duration::from_secs(1)).await;
                if cpu::total_seconds(&[self.pid])? - before < 0.05 {
                    return anyhow::Ok(());
                }
            }
        };
        timeout(within, settling).await.context("the server does not become idle")?
    }
}

fn spawn(program: &Path, arguments: &[OsString], log: &Path) -> Result<(Child, u32)> {
    let log = File::options().create(true).append(true).open(log)?;
    let child = Command::new(program)
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(log.try_clone()?)
        .stderr(log)
        .kill_on_drop(true)
        .spawn()
        .with_context(|| format!("start {}", program.display()))?;
    let pid = child.id().context("the server exited immediately")?;
    Ok((child, pid))
}

/// Bytes of the files below a folder.
pub fn disk_bytes(folder: &Path) -> Result<u64> {
    let mut bytes = 0;
    for entry in fs::read_dir(folder).with_context(|| folder.display().to_string())? {
        let entry = entry?;
        // A file may be deleted meanwhile.
        let Ok(metadata) = entry.metadata() else { continue };
        bytes += if metadata.is_dir() { disk_bytes(&entry.path())? } else { metadata.len() };
    }
    Ok(bytes)
}
