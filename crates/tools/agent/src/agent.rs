//! The agent of one settings file: connects its core to the real network and processes, and starts its local API.

use super::api::{self, Source};
use super::board::TargetState;
use super::core::RunningAgent;
use super::disk::Attributes;
use super::plan::SecretHandling;
use super::processes::{Processes, RealProcesses};
use super::reload;
use super::setup::AgentSetup;
use super::upstream::RenewableUpstream;
use guardian_client::Client;
use guardian_toolkit::context::Target as Origin;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::StateFolder;
use guardian_toolkit::output::note;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;

/// Interval at which `--once` checks whether everything is written.
const ONCE_PAUSE: Duration = Duration::from_millis(20);

/// A running agent.
#[derive(Debug)]
pub struct Agent {
    pub core: RunningAgent,
    source: Arc<Source>,
    /// The settings file, and its text at the start.
    settings: (PathBuf, String),
    origin: Origin,
    /// The client with which the environments are followed.
    client: watch::Sender<Client>,
    /// The tasks of the local API, and those that register contracts and count work.
    _servers: JoinSet<()>,
}

impl Agent {
    /// Starts the agent of a settings file.
    pub async fn start(setup: AgentSetup, once: bool) -> Result<Self> {
        let AgentSetup { path, text, settings, origin, mut plan, state } = setup;
        // A process that exits at once could not take a candidate back.
        plan.instance.take_if(|_| once);

        let home = path.parent().unwrap_or(Path::new(""));
        let unusable =
            |error| Failure::usage(format!("the folder {} cannot be used: {error}", state.display()));
        // The folders above the state may also contain targets, so they must not be private.
        Attributes::default().create_parents(&state).map_err(unusable)?;
        let folder = Arc::new(StateFolder::open(&state).map_err(unusable)?);

        let listeners = match settings.api.as_ref().filter(|_| !once) {
            Some(api) => api::listeners(api, home).await?,
            None => Vec::new(),
        };

        let client = watch::Sender::new(origin.client()?);
        let project = plan.project.clone();
        let real = Arc::new(RealProcesses::new(folder.clone()));
        let processes: Arc<dyn Processes> = real.clone();
        let is_sealed = plan.secrets == SecretHandling::Sealed;
        let core = RunningAgent::start(&plan, &folder, &processes, |environment, selection| {
            let project = project.clone();
            let environment = environment.to_owned();
            let instance = plan.instance.as_ref().map(|instance| instance.options.clone());
            Ok(RenewableUpstream {
                client: client.subscribe(),
                project,
                environment,
                selection,
                instance,
                is_sealed,
            })
        })?;

        let followed = core.followed.clone();
        let board = core.board.clone();
        let work = plan.instance.as_ref().and_then(|instance| instance.work.clone());
        let mut servers = JoinSet::new();
        if let Some(work) = work.clone() {
            servers.spawn(work.run());
        }
        let source =
            Arc::new(Source { project, followed, board, max_stale: plan.max_stale, is_sealed, work });
        servers.spawn(real.end_withholding(reload::all_reloaded(core.board.clone(), core.reloaders.clone())));
        for listener in listeners {
            servers.spawn(api::serve(listener, source.clone()));
        }
        for contract in plan.instance.iter().flat_map(|instance| &instance.contracts) {
            servers.spawn(contract.clone().register(client.subscribe(), plan.project.clone()));
        }
        Ok(Self { core, source, settings: (path, text), origin, client, _servers: servers })
    }

    /// Connects with the current credential and certificates, and renders the targets again.
    pub fn refresh(&self) {
        let (path, text) = &self.settings;
        if user_files::read_text(path).is_ok_and(|now| now != *text) {
            note(&format!("{} has changed; restart the agent to use the new settings", path.display()));
        }
        match self.origin.client() {
            Ok(client) => drop(self.client.send_replace(client)),
            Err(failure) => note(&format!("the previous certificates stay in use: {}", failure.message())),
        }
        self.core.refresh();
    }

    /// Waits until every target is written, and ends the agent. The error lists the targets that are not current.
    pub async fn once(self) -> Result {
        while !self.core.is_settled() {
            sleep(ONCE_PAUSE).await;
        }
        let troubles =
            self.core.followed.values().filter_map(|followed| followed.replica.borrow().trouble.clone());
        let troubles: Vec<_> = troubles.collect();
        let targets = api::targets(&self.source);
        self.core.close().await;
        let failed: Vec<_> = targets.iter().filter(|target| target.state != TargetState::Applied).collect();
        if failed.is_empty() {
            let reasons = troubles.iter().map(|trouble| trouble.message());
            reasons.for_each(|reason| note(&format!("the last known good state was used: {reason}")));
            return Ok(());
        }
        let is_refused = failed.iter().any(|target| target.state == TargetState::Unauthorized);
        let status = if is_refused { exit::FORBIDDEN } else { exit::FAILED };
        let status = troubles.first().map_or(status, |trouble| trouble.status);
        let failure =
            Failure::new(status, format!("{} of {} targets are not current", failed.len(), targets.len()));
        Err(failed.iter().fold(failure, |failure, target| {
            let reason = target.reason.as_deref().unwrap_or_default();
            failure.detail(format!("{}: {}: {reason}", target.path, target.state.name()))
        }))
    }
}
