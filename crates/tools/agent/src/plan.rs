//! The plan of an agent: its checked settings, from which the core starts.

use super::config_map::ConfigMapTarget;
use super::instance::InstancePlan;
use super::target::AgentTarget;
use guardian_toolkit::follow::Pattern;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// The targets that an agent writes and the configs that it serves.
#[derive(Debug)]
pub struct AgentPlan {
    pub project: String,
    /// The default environment of targets.
    pub environment: String,
    /// The files and folders to update.
    pub targets: Vec<Arc<AgentTarget>>,
    /// The `ConfigMap`s to update. On the board, they follow `targets`.
    pub config_maps: Vec<Arc<ConfigMapTarget>>,
    /// Additional configs that the local API serves, from the default environment.
    pub served: Vec<Pattern>,
    /// Whether a pattern in `served` may become empty. If not, the agent keeps serving the last config that matches the
    /// pattern, even after the server has deleted that config.
    pub allow_empty: bool,
    /// The maximum age of the last known good copy on disk.
    pub max_stale: Option<Duration>,
    pub secrets: SecretHandling,
    /// How an operator makes this agent accept a cluster, without the option that names the cluster.
    pub accept_step: String,
    /// Present if the agent takes part in rollouts.
    pub instance: Option<InstancePlan>,
}

/// What an agent does with secret values.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SecretHandling {
    /// It reads only ciphertext, because no target may have secrets. It neither serves nor stores such configs.
    Sealed,
    /// It gives plaintext to applications, and stores none.
    Delivered,
    /// It also keeps plaintext in its state folder.
    Stored,
}

impl AgentPlan {
    /// The environments that the agent follows.
    pub fn environments(&self) -> BTreeSet<&str> {
        let served = (!self.served.is_empty()).then_some(self.environment.as_str());
        let config_maps = self.config_maps.iter().map(|target| target.environment.as_str());
        self.targets
            .iter()
            .map(|target| self.environment_of(target))
            .chain(config_maps)
            .chain(served)
            .collect()
    }

    pub fn environment_of<'a>(&'a self, target: &'a AgentTarget) -> &'a str {
        target.environment.as_ref().unwrap_or(&self.environment)
    }
}
