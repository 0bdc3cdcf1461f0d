//! `guardian agent --accept-cluster`: asks an agent to remove the configs that it retains because a cluster lacks them.
//! The request is a file in the agent's state folder, so it also reaches an agent that starts later.

use super::disk::{Attributes, NewFile};
use super::plan::AgentPlan;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::StateFolder;
use guardian_toolkit::output::note;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The folder is private. The file is not, because root may write it for an agent of another user.
const MODE: u32 = 0o644;
const POLL_PAUSE: Duration = Duration::from_millis(50);

/// The requests to one agent, one for each of its environments.
#[derive(Debug)]
pub struct AcceptanceFiles {
    folder: PathBuf,
    files: Vec<PathBuf>,
}

/// The file with the request for an environment.
pub fn request_file(folder: &Path, project: &str, environment: &str) -> PathBuf {
    folder.join(format!("accept.{project}.{environment}"))
}

impl AcceptanceFiles {
    /// Writes the requests into the state folder of an agent.
    pub fn write(folder: &Path, plan: &AgentPlan, cluster_id: &str) -> Result<Self> {
        let failed = |error| Failure::io(format!("cannot write to {}", folder.display()), &error);
        let mut files = Vec::new();
        // The folder is not created here, because it must belong to the agent's user.
        if folder.try_exists().map_err(failed)? {
            let attributes = Attributes::parse(None, MODE, None).map_err(Failure::usage)?;
            for environment in plan.environments() {
                let file = request_file(folder, &plan.project, environment);
                NewFile::write(&file, cluster_id.as_bytes(), attributes, false)
                    .and_then(NewFile::replace)
                    .map_err(failed)?;
                files.push(file);
            }
        }
        Ok(Self { folder: folder.to_owned(), files })
    }

    /// Waits until a running agent has stored the accepted state, and says what has happened.
    pub async fn confirm(&self, cluster_id: &str, patience: Duration) -> Result {
        let folder = self.folder.display();
        let deadline = Instant::now() + patience;
        if self.files.is_empty() {
            note(&format!("{folder} does not exist, so the agent has stored no configs"));
            return Ok(());
        }
        let is_open = || self.files.iter().any(|file| file.exists());
        if !StateFolder::is_in_use(&self.folder) && is_open() {
            note(&format!("no agent uses {folder}; it will accept the cluster {cluster_id} when it starts"));
            return Ok(());
        }
        while is_open() {
            if Instant::now() >= deadline {
                let seconds = patience.as_secs();
                let late = format!(
                    "the agent of {folder} has not accepted the cluster {cluster_id} within {seconds} s"
                );
                let advice = "compare the id with the agent's log or /status; the request stays until that cluster answers";
                return Err(Failure::new(exit::UNAVAILABLE, late).advise(advice));
            }
            sleep(POLL_PAUSE).await;
        }
        note(&format!("the agent of {folder} has accepted the cluster {cluster_id}"));
        Ok(())
    }
}
