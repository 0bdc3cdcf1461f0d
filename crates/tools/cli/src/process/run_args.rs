//! The arguments of `guardian run`, and the variables that they select.

use super::health::RunHealth;
use super::options::CommandOptions;
use crate::complete;
use clap::{ArgGroup, Args};
use guardian_client::InstanceOptions;
use guardian_toolkit::context::Target;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::secrets::{DETAILS_WITHHELD, first_withheld, has_secrets, not_stored};
use guardian_toolkit::follow::{ReplicaState, instance_options};
use guardian_toolkit::process::Variables;
use guardian_toolkit::process::signals::parse;
use guardian_toolkit::program::WorkSource;
use rustix::process::Signal;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The value of `--instance` without an id. It is not a valid id.
const HOST_NAME: &str = "%H";

/// `guardian run`.
#[derive(Args, Clone, Debug)]
#[command(group = ArgGroup::new("fleet").args(["restart", "instance", "service", "health", "access_log", "metrics"]).multiple(true))]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of the command line")]
pub struct RunArgs {
    /// Config whose values become environment variables. May be repeated
    #[arg(short, long = "key", value_name = "KEY", add = complete::keys())]
    pub keys: Vec<String>,
    /// Key prefix of several configs. May be repeated
    #[arg(long = "prefix", value_name = "PREFIX")]
    pub prefixes: Vec<String>,
    /// Take the configs from this folder with guardian.yaml, without a server. The command gets no changes
    #[arg(short, long, value_name = "DIR", conflicts_with_all = ["fleet", "signal", "state_dir", "accept_cluster"])]
    pub(super) folder: Option<PathBuf>,
    /// Omit the config key from variable names: `PORT` instead of `WEB_PORT`
    #[arg(long)]
    no_key: bool,
    /// Restart the command when a value changes, and take part in rollouts
    #[arg(long)]
    restart: bool,
    /// Send this signal to the command when a value changes
    #[arg(long, value_name = "SIGNAL", value_parser = parse, conflicts_with = "restart")]
    pub(super) signal: Option<Signal>,
    /// Id under which the command reports. Default: the host name, with a number if that is taken. Implies --restart
    #[arg(long, value_name = "ID", num_args = 0..=1, require_equals = true, default_missing_value = HOST_NAME,
        conflicts_with = "signal")]
    instance: Option<String>,
    /// Service of the instance. Each stage of a rollout takes its share of each service. Implies --restart
    #[arg(long, value_name = "NAME", conflicts_with = "signal")]
    service: Option<String>,
    /// URL or shell command that says whether the command is ready. It is checked every second. The command has 5 minutes
    /// to become ready at first, and after a restart 10 seconds plus three times its slowest start. Implies --restart
    #[arg(long, value_name = "URL|COMMAND", value_parser = RunHealth::parse, conflicts_with = "signal")]
    pub(super) health: Option<RunHealth>,
    /// Access log from which the command's requests are counted for rollouts. Implies --restart
    #[arg(long, value_name = "PATH", conflicts_with_all = ["signal", "metrics"])]
    access_log: Option<PathBuf>,
    /// URL of the command's metrics, from which its requests are counted instead. Implies --restart
    #[arg(long, value_name = "URL", conflicts_with = "signal")]
    metrics: Option<String>,
    /// Run the command once, on stable configs. It takes no part in rollouts, even with --instance
    #[arg(long, conflicts_with_all = ["restart", "signal", "health", "access_log", "metrics"])]
    job: bool,
    /// Label of the instance. May be repeated
    #[arg(long = "label", value_name = "NAME=VALUE", value_parser = label, requires = "fleet")]
    labels: Vec<(String, String)>,
    /// Shortest time between two restarts or signals, in milliseconds. The first change is not delayed
    #[arg(long, value_name = "MS", default_value_t = 200)]
    pub(super) debounce: u64,
    /// Signal that stops the command instead of TERM, such as QUIT for nginx. The other processes get TERM when the
    /// command has exited
    #[arg(long, value_name = "SIGNAL", value_parser = parse)]
    pub(super) stop_signal: Option<Signal>,
    #[command(flatten)]
    pub(super) options: CommandOptions,
    /// Folder for the last known good values. The command then starts even if no node can be reached
    #[arg(long, value_name = "DIR")]
    pub state_dir: Option<PathBuf>,
    /// Also store secret values in --state-dir, as plaintext. Otherwise a command that has any needs a node to start
    #[arg(long, requires = "state_dir")]
    pub store_secrets: bool,
    /// Drop the retained configs that the cluster with this id lacks, for example after a restore
    #[arg(long, value_name = "ID")]
    pub accept_cluster: Option<String>,
    /// Command with its arguments
    #[arg(last = true, required = true, value_name = "COMMAND")]
    pub(super) command: Vec<String>,
}

impl RunArgs {
    /// Whether its configs come from a folder or a file.
    pub fn is_offline(&self) -> bool {
        self.folder.is_some() || offline_file().is_some()
    }

    /// Whether the command is restarted or signalled after a change.
    pub fn follows(&self) -> bool {
        self.restarts() || self.signal.is_some()
    }

    /// Whether the command is restarted after a change. Only then can it try a candidate, so only then does it report.
    pub(super) fn restarts(&self) -> bool {
        let is_named = self.instance.is_some() || self.service.is_some();
        let is_judged = self.health.is_some() || self.access_log.is_some() || self.metrics.is_some();
        !self.job && (self.restart || is_named || is_judged)
    }

    /// Where the requests of the command are counted.
    pub(super) fn work_source(&self) -> Result<Option<WorkSource>> {
        let health = match &self.health {
            Some(RunHealth::Url(url)) => Some(url.as_ref()),
            Some(RunHealth::Command(_)) | None => None,
        };
        if let Some(path) = &self.access_log {
            return Ok(Some(WorkSource::access_log(path, health)));
        }
        let metrics = self.metrics.as_ref().map(|url| WorkSource::metrics(url, health));
        metrics.transpose().map_err(|reason| Failure::usage(format!("--metrics: {reason}")))
    }

    pub(super) fn instance(&self, target: &Target) -> Result<Option<InstanceOptions>> {
        if !self.restarts() {
            return Ok(None);
        }
        let mut labels: BTreeMap<_, _> =
            self.service.iter().map(|name| ("service".to_owned(), name.clone())).collect();
        for (name, value) in &self.labels {
            if labels.insert(name.clone(), value.clone()).is_some() {
                return Err(Failure::usage(format!("the label {name:?} is given twice")));
            }
        }
        instance_options(target, self.instance.as_deref().filter(|id| *id != HOST_NAME), labels)
    }

    /// The environment variables of the command. Fails if a config is missing, or if two names are the same.
    pub(super) fn variables(&self, state: &ReplicaState) -> Result<Variables> {
        if let Some(missing) = self.keys.iter().find(|key| !state.configs.contains_key(*key)) {
            return Err(Failure::new(exit::NOT_FOUND, format!("there is no config {missing}")));
        }
        if let Some(key) = first_withheld(&state.configs) {
            return Err(Failure::new(exit::UNAVAILABLE, not_stored(key)));
        }
        // The names of members in a sealed object are secret too. Such configs come last, so that no clash names them.
        let mut configs: Vec<_> = state.configs.iter().collect();
        configs.sort_by_key(|(_, config)| has_secrets(config));
        let mut variables = Variables::default();
        for (key, config) in configs {
            variables
                .add(key, &config.content, !self.no_key)
                .map_err(|failure| if has_secrets(config) { unusable(key) } else { failure })?;
        }
        variables.check_total()?;
        Ok(variables)
    }
}

pub(super) fn offline_file() -> Option<PathBuf> {
    std::env::var_os(guardian_client::OFFLINE_FILE_VARIABLE)
        .filter(|path| !path.is_empty())
        .map(PathBuf::from)
}

fn unusable(key: &str) -> Failure {
    Failure::usage(format!("config {key} cannot become variables {DETAILS_WITHHELD}"))
        .advise("look for an invalid or repeated name, a NUL byte, or a value above 128 KiB")
}

fn label(text: &str) -> std::result::Result<(String, String), &'static str> {
    let (name, value) = text.split_once('=').ok_or("expected NAME=VALUE")?;
    Ok((name.to_owned(), value.to_owned()))
}
