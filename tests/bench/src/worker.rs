//! Another process of the generator, which exchanges lines of JSON with this one. The limit of open files is per
//! process, so one cannot fill several nodes.

use std::process::Stdio;
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result, ensure};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};
use tokio::time::timeout;

/// Time limit for the next line of a worker, and for its end.
const DEADLINE: Duration = Duration::from_mins(5);

pub struct Worker {
    process: Child,
    output: Lines<BufReader<ChildStdout>>,
}

impl Worker {
    pub fn start(subcommand: &str) -> Result<Self> {
        // This path stays valid when a build replaces the program.
        let mut process = Command::new("/proc/self/exe")
            .arg(subcommand)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()?;
        let output = BufReader::new(process.stdout.take().context("no output")?).lines();
        Ok(Self { process, output })
    }

    pub fn pid(&self) -> Option<u32> {
        self.process.id()
    }

    pub async fn send(&mut self, message: &impl Serialize) -> Result<()> {
        let line = serde_json::to_string(message)? + "\n";
        Ok(self.process.stdin.as_mut().context("no input")?.write_all(line.as_bytes()).await?)
    }

    pub async fn receive<T: DeserializeOwned>(&mut self) -> Result<T> {
        let line = timeout(DEADLINE, self.output.next_line()).await??.context("a worker failed")?;
        Ok(serde_json::from_str(&line)?)
    }

    /// Closes its input, at which it ends. Fails if it has failed.
    pub async fn close(mut self) -> Result<()> {
        drop(self.process.stdin.take());
        ensure!(timeout(DEADLINE, self.process.wait()).await??.success(), "a worker failed");
        Ok(())
    }
}

/// The wall clock, because an `Instant` cannot be passed to another process.
pub fn now_us() -> Result<u64> {
    Ok(u64::try_from(SystemTime::UNIX_EPOCH.elapsed()?.as_micros())?)
}
