//! Many agents in few processes. Each agent has its own settings, files and on-disk copy of the state, as on a separate
//! machine.

use std::ffi::OsString;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use super::Settings;
use crate::guardian::Guardian;
use crate::server::{End, Server};

/// The name of the settings file in the folder of an agent.
const SETTINGS: &str = "agent.toml";

/// The running agents.
#[derive(Debug)]
pub struct Fleet {
    folder: PathBuf,
    agents: usize,
    processes: Vec<Server>,
}

impl Fleet {
    /// Starts the agents. Each config is named after the number of agents that subscribe to it.
    pub fn start(settings: &Settings, guardian: &Guardian) -> Result<Self> {
        let folder = settings.agents_dir.clone();
        let agents = settings.agents;
        let mut fleet = Self { folder, agents, processes: Vec::new() };
        for agent in 0..agents {
            let keys = settings.receivers.iter().filter(|receivers| receives(agent, **receivers, agents));
            let mut keys: Vec<String> = keys.map(|receivers| key(*receivers)).collect();
            if keys.is_empty() {
                // The agent is connected, but receives no changes.
                keys.push(key(0));
            }
            write_settings(&fleet.home(agent), guardian, &keys)?;
        }
        for process in 0..settings.processes {
            let mut arguments: Vec<OsString> = vec!["agent".into()];
            for agent in process * agents / settings.processes..(process + 1) * agents / settings.processes {
                arguments.push("--config".into());
                arguments.push(fleet.home(agent).join(SETTINGS).into());
            }
            let log = settings.data_dir.join(format!("agents{process}.log"));
            fleet.processes.push(Server::start(&settings.program, arguments, log)?);
        }
        Ok(fleet)
    }

    /// The files to which the agents write the config that has `receivers` subscribed agents.
    pub fn files(&self, receivers: usize) -> Vec<PathBuf> {
        let agents = (0..self.agents).filter(|agent| receives(*agent, receivers, self.agents));
        agents.map(|agent| self.home(agent).join(file(&key(receivers)))).collect()
    }

    /// Ends all processes.
    pub async fn end(&mut self) -> Result<()> {
        for process in &mut self.processes {
            process.end(End::Stop).await?;
        }
        Ok(())
    }

    fn home(&self, agent: usize) -> PathBuf {
        self.folder.join(agent.to_string())
    }
}

/// The key of the config that has `receivers` subscribed agents.
pub fn key(receivers: usize) -> String {
    format!("agents.{receivers}")
}

/// The name of the file of a config.
pub fn file(key: &str) -> String {
    format!("{key}.json")
}

/// Whether an agent is one of the `receivers`, which are spread evenly over all agents and processes.
fn receives(agent: usize, receivers: usize, agents: usize) -> bool {
    (agent + 1) * receivers / agents > agent * receivers / agents
}

/// Writes the settings of an agent that has one file for each key. Returns the path of the settings file.
pub fn write_settings(folder: &Path, guardian: &Guardian, keys: &[String]) -> Result<PathBuf> {
    fs::create_dir_all(folder).with_context(|| folder.display().to_string())?;
    fs::write(folder.join("api.key"), guardian.api_key())?;
    let mut text = format!("[context]\n{}api_key_file = \"api.key\"\n", guardian.context());
    for key in keys {
        // Writing to a `String` cannot fail.
        let _ = write!(text, "\n[[file]]\nkey = \"{key}\"\npath = \"{}\"\n", file(key));
    }
    let path = folder.join(SETTINGS);
    fs::write(&path, text)?;
    Ok(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_receivers_are_spread_over_the_agents() {
        for (receivers, agents) in [(1, 1000), (100, 1000), (1000, 1000), (3, 10), (7, 7)] {
            let found: Vec<usize> = (0..agents).filter(|agent| receives(*agent, receivers, agents)).collect();
            assert_eq!(found.len(), receivers, "{receivers} of {agents}");
            assert!(found.windows(2).all(|pair| pair[1] - pair[0] <= agents / receivers + 1), "{found:?}");
        }
    }
}
