//! The format of the agent's settings file.

use super::format::TargetFormat;
use guardian_toolkit::context::Context;
use guardian_toolkit::failure::Result;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use user_files::Syntax;

/// The settings of the agent. Paths are relative to the folder of the file.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AgentSettings {
    /// The servers, the project, the environment and the credential. Default: the values from the command line.
    pub context: Option<Context>,
    /// The folder with the last known good state. Default: the name of the settings file with the extension `.state`.
    pub state_dir: Option<PathBuf>,
    /// The maximum age of the last known good state. Default: no limit.
    pub max_stale_seconds: Option<u64>,
    /// Whether the state folder also gets the configs that have secret values, as plaintext.
    #[serde(default)]
    pub store_secrets: bool,
    /// The local API.
    pub api: Option<ApiSettings>,
    /// Makes the agent report to the fleet and take part in rollouts.
    pub instance: Option<InstanceSettings>,
    /// Replaces the API key with short-lived tokens. Implies `instance`.
    pub enrolment: Option<EnrolmentSettings>,
    /// Configs that are written to files.
    #[serde(default, rename = "file")]
    pub files: Vec<TargetSettings>,
    /// Configs that are written to folders.
    #[serde(default, rename = "tree")]
    pub trees: Vec<TargetSettings>,
    /// Templates that are written to files.
    #[serde(default, rename = "template")]
    pub templates: Vec<TargetSettings>,
    /// Configs that are written to `ConfigMap`s.
    #[serde(default, rename = "configmap")]
    pub config_maps: Vec<ConfigMapSettings>,
    /// The Kubernetes API that has the `ConfigMap`s.
    #[serde(default)]
    pub kubernetes: KubernetesSettings,
}

/// A `ConfigMap` to write.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ConfigMapSettings {
    pub name: String,
    /// Default: the namespace of the agent's pod.
    pub namespace: Option<String>,
    /// The prefix of the keys.
    pub prefix: String,
    /// The environment. Default: the environment of the context.
    pub environment: Option<String>,
    /// The format. Default: JSON.
    pub format: Option<TargetFormat>,
    /// Whether each value of a document gets its own key, named as an environment variable.
    #[serde(default)]
    pub variables: bool,
    /// Whether the last keys are removed when the server deletes the last config.
    #[serde(default)]
    pub allow_empty: bool,
    /// Whether keys are taken from other field managers.
    #[serde(default)]
    pub force: bool,
    /// A command that must accept new content. `{path}` stands for a folder with a file for each key.
    #[serde(default)]
    pub check: Vec<String>,
    /// The time limit of the check.
    pub check_timeout_ms: Option<u64>,
    /// The workloads to restart after a change, each as `KIND/NAME`.
    #[serde(default)]
    pub restart: Vec<String>,
}

/// The Kubernetes API. Default: that of the agent's pod, with its service account.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KubernetesSettings {
    /// The URL of the API server.
    pub server: Option<String>,
    /// A file with a bearer token.
    pub token_file: Option<PathBuf>,
    /// A file with the CA certificates to trust (PEM).
    pub ca_file: Option<PathBuf>,
    /// The time limit of a request.
    pub timeout_ms: Option<u64>,
    /// The time between two comparisons of a `ConfigMap` and its workloads with Kubernetes.
    pub poll_ms: Option<u64>,
}

/// The agent as an instance.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct InstanceSettings {
    /// Default: the host name.
    pub id: Option<String>,
    /// The label `service`.
    pub service: Option<String>,
    /// The labels by which the stage of a rollout selects instances.
    pub labels: BTreeMap<String, String>,
    /// The contracts to register.
    #[serde(rename = "contract")]
    pub contracts: Vec<ContractSettings>,
    /// The health check of the application.
    pub health: Option<HealthSettings>,
    /// The time limit of the check.
    pub health_timeout_ms: Option<u64>,
    /// How long the check may fail after a change, and after the start of the agent.
    pub health_start_ms: Option<u64>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(untagged, expecting = "expected a URL, or a command as a list of words")]
pub enum HealthSettings {
    Url(String),
    Command(Vec<String>),
}

/// What the application can read of one config.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ContractSettings {
    pub key: String,
    /// The name of the application, usually with its release.
    pub consumer: String,
    /// A file with a JSON Schema.
    pub schema: PathBuf,
    /// The environment. Default: the environment of the context.
    pub environment: Option<String>,
}

/// How the agent gets short-lived tokens: by a join token, or under a trust rule.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EnrolmentSettings {
    /// A file with a join token. It is not needed once the agent is enrolled.
    pub join_token_file: Option<PathBuf>,
    /// The name of a trust rule of the project.
    pub trust_rule: Option<String>,
    /// The file with the token to exchange under the rule.
    pub token_file: Option<PathBuf>,
}

/// The local API.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ApiSettings {
    /// The path of a Unix socket.
    pub socket: Option<PathBuf>,
    pub socket_mode: Option<String>,
    /// The owner of the socket: `user`, `user:group` or `:group`.
    pub socket_owner: Option<String>,
    /// A TCP address on this machine.
    pub listen: Option<SocketAddr>,
    /// A file with the token that TCP clients must send.
    pub token_file: Option<PathBuf>,
    /// Whether every process on this machine may read over TCP without a token.
    #[serde(default)]
    pub unauthenticated: bool,
    /// An address that serves only probes and metrics. It may be reachable from other machines.
    pub metrics_listen: Option<SocketAddr>,
    /// Additional configs to serve: keys, or prefixes followed by a star.
    #[serde(default)]
    pub configs: Vec<String>,
    /// Whether an entry of `configs` may become empty. If false, the agent keeps serving the entry's last config after
    /// the server deletes that config.
    #[serde(default)]
    pub allow_empty: bool,
}

/// A file or a folder to write. The required fields depend on its kind.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TargetSettings {
    /// The path to write.
    pub path: PathBuf,
    /// For a file: the key of its config.
    pub key: Option<String>,
    /// For a tree: the prefix of the keys.
    pub prefix: Option<String>,
    /// For a template: the template file.
    pub template: Option<PathBuf>,
    /// For a template: the configs that it uses, as keys or as prefixes followed by a star.
    pub configs: Option<Vec<String>>,
    /// The environment. Default: the environment of the context.
    pub environment: Option<String>,
    /// The format. Default: the format for the extension of the path; JSON for a tree.
    pub format: Option<TargetFormat>,
    /// The mode of files, in octal digits.
    pub mode: Option<String>,
    /// The owner of files: `user`, `user:group` or `:group`.
    pub owner: Option<String>,
    /// Whether the target is removed or emptied when the server deletes its last config.
    #[serde(default)]
    pub allow_empty: bool,
    /// A command that must succeed before the new content replaces the old content. `{path}` stands for the path of the
    /// new content.
    #[serde(default)]
    pub check: Vec<String>,
    /// The time limit of the check.
    pub check_timeout_ms: Option<u64>,
    /// The reload of the application after a change.
    pub reload: Option<ReloadSettings>,
}

/// The reload of an application: a signal or a command.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq)]
#[serde(deny_unknown_fields)]
pub struct ReloadSettings {
    /// A signal, such as `HUP`.
    pub signal: Option<String>,
    /// The file with the id of the process that receives the signal.
    pub pid_file: Option<PathBuf>,
    /// A command instead of a signal.
    #[serde(default)]
    pub command: Vec<String>,
    /// The time limit of the command.
    pub timeout_ms: Option<u64>,
    /// The shortest time between two reloads.
    pub debounce_ms: Option<u64>,
    /// Whether all targets with this reload keep their old content while one of them cannot get the new content.
    #[serde(default)]
    pub all_or_nothing: bool,
}

impl AgentSettings {
    /// Whether the agent writes `ConfigMap`s, and delivers configs in no other way.
    pub fn has_only_config_maps(&self) -> bool {
        !self.config_maps.is_empty()
            && [&self.files, &self.trees, &self.templates].iter().all(|targets| targets.is_empty())
            && self.api.as_ref().is_none_or(|api| api.configs.is_empty())
    }

    /// Parses the text of the file at `path`.
    pub fn parse(text: &str, path: &Path) -> Result<Self> {
        Ok(user_files::deserialize(text, Syntax::Toml).map_err(|error| error.in_file(path.display()))?)
    }
}
