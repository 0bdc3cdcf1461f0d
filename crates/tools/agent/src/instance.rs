//! The agent as an instance: the checked settings with which it reports and checks the health of its application.

use super::contracts::AgentContract;
use super::settings::{HealthSettings, InstanceSettings};
use guardian_client::InstanceOptions;
use guardian_toolkit::context::Target as Origin;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::instance_options;
use guardian_toolkit::process::HealthUrl;
use guardian_toolkit::program::{ProgramWork, WorkSource};
use std::path::{Path, PathBuf};
use std::time::Duration;

const HEALTH_TIMEOUT_MS: u64 = 10_000;

/// How an agent takes part in rollouts.
#[derive(Clone, Debug)]
pub struct InstancePlan {
    pub options: InstanceOptions,
    pub contracts: Vec<AgentContract>,
    pub work: Option<ProgramWork>,
    pub health: Option<AgentHealth>,
    pub health_timeout: Duration,
    /// How long `health` may fail after a change.
    pub health_start: Option<Duration>,
}

#[derive(Clone, Debug)]
pub enum AgentHealth {
    Url(HealthUrl),
    Command(Vec<String>),
}

impl InstancePlan {
    /// Reads the settings. Paths are relative to `folder`. `None` if the agent has no id to report under.
    pub fn new(settings: InstanceSettings, origin: &Origin, folder: &Path) -> Result<Option<Self>> {
        let InstanceSettings {
            id,
            service,
            mut labels,
            contracts,
            health,
            health_timeout_ms,
            health_start_ms,
            access_log,
            metrics,
        } = settings;

        if service.is_some_and(|service| labels.insert("service".to_owned(), service).is_some()) {
            return Err(Failure::usage("[instance]: `service` is also among the `labels`"));
        }
        let options = instance_options(origin, id.as_deref(), labels);
        let Some(options) = options.map_err(|failure| failure.during("[instance]"))? else { return Ok(None) };

        let default_environment = origin.environment_name();
        let options =
            contracts.iter().fold(options, |options, contract| options.consumer(&contract.consumer));
        let contracts =
            contracts.into_iter().map(|contract| AgentContract::read(contract, default_environment, folder));

        let invalid = |reason| {
            Failure::usage(format!("[instance]: `health`: {reason}"))
                .advise("write a command as a list of words")
        };
        let health = match health {
            Some(HealthSettings::Url(url)) => {
                Some(AgentHealth::Url(HealthUrl::parse(&url).map_err(invalid)?))
            }
            Some(HealthSettings::Command(words)) if !words.is_empty() => Some(AgentHealth::Command(words)),
            _ => None,
        };

        let source = work_source(access_log.map(|path| folder.join(path)), metrics, health.as_ref())?;
        Ok(Some(Self {
            options,
            work: source.map(ProgramWork::new),
            contracts: contracts.collect::<Result<_>>()?,
            health,
            health_timeout: Duration::from_millis(health_timeout_ms.unwrap_or(HEALTH_TIMEOUT_MS)),
            health_start: health_start_ms.map(Duration::from_millis),
        }))
    }
}

fn work_source(
    access_log: Option<PathBuf>,
    metrics: Option<String>,
    health: Option<&AgentHealth>,
) -> Result<Option<WorkSource>> {
    let health = match health {
        Some(AgentHealth::Url(url)) => Some(url),
        Some(AgentHealth::Command(_)) | None => None,
    };
    match (access_log, metrics) {
        (Some(_), Some(_)) => {
            Err(Failure::usage("[instance]: `access_log` and `metrics` would count each request twice")
                .advise("keep one of them"))
        }
        (Some(path), None) => Ok(Some(WorkSource::access_log(&path, health))),
        (None, Some(url)) => WorkSource::metrics(&url, health)
            .map(Some)
            .map_err(|reason| Failure::usage(format!("[instance]: `metrics`: {reason}"))),
        (None, None) => Ok(None),
    }
}
