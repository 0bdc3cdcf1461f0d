//! All watchers of one turn: starts the listener processes, and collects their times.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};
use tokio::time::timeout;

use super::listener::{Plan, Target};

/// Time limit for the watches of one process to open, and for one change to reach them.
const DEADLINE: Duration = Duration::from_mins(2);

pub struct Audience {
    processes: Vec<Child>,
    outputs: Vec<Lines<BufReader<ChildStdout>>>,
}

impl Audience {
    /// Opens the watches. They receive every change that is made after this call returns.
    pub async fn open(targets: &[Target], watchers: usize, per_process: usize) -> Result<Self> {
        let mut audience = Self { processes: Vec::new(), outputs: Vec::new() };
        for first in (0..watchers).step_by(per_process) {
            let plan = Plan { targets: targets.to_vec(), watchers: first..watchers.min(first + per_process) };
            // This path stays valid when a build replaces the program.
            let mut process = Command::new("/proc/self/exe")
                .arg("listen")
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .kill_on_drop(true)
                .spawn()?;
            let line = serde_json::to_string(&plan)? + "\n";
            process.stdin.as_mut().context("no input")?.write_all(line.as_bytes()).await?;
            let mut output = BufReader::new(process.stdout.take().context("no output")?).lines();
            next_line(&mut output).await.context("open the watches")?;
            audience.processes.push(process);
            audience.outputs.push(output);
        }
        Ok(audience)
    }

    pub fn pids(&self) -> Vec<u32> {
        self.processes.iter().filter_map(Child::id).collect()
    }

    /// Waits until every watcher has the next change, and returns when each got it.
    pub async fn arrivals_us(&mut self) -> Result<Vec<u64>> {
        let mut lines = Vec::new();
        for output in &mut self.outputs {
            lines.push(next_line(output).await.context("wait for a change")?);
        }
        let times = lines.iter().map(|line| serde_json::from_str::<Vec<u64>>(line));
        Ok(times.collect::<Result<Vec<_>, _>>()?.concat())
    }

    /// Closes the watches. Fails if one has ended before.
    pub async fn close(self) -> Result<()> {
        for mut process in self.processes {
            drop(process.stdin.take());
            ensure!(timeout(DEADLINE, process.wait()).await??.success(), "a watcher failed");
        }
        Ok(())
    }
}

async fn next_line(output: &mut Lines<BufReader<ChildStdout>>) -> Result<String> {
    timeout(DEADLINE, output.next_line()).await??.context("a watcher failed")
}
