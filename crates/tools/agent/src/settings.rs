//! The format of the agent's settings file.
//!
//! `docs/agent-settings.md` is generated from the comments of the fields. A comment ends with the default, in which
//! the page replaces the path of a constant with its value.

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
    /// The age up to which the local API serves the last known good state while no node can be reached. Files stay in
    /// place. Default: no limit.
    pub max_stale_seconds: Option<u64>,
    /// Whether the state folder also gets the configs that have secret values, as plaintext.
    #[serde(default)]
    pub store_secrets: bool,
    /// The local API.
    pub api: Option<ApiSettings>,
    /// How the agent reports to the fleet, and how it judges a change.
    pub instance: Option<InstanceSettings>,
    /// Replaces the API key with short-lived tokens.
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
    /// The name of the `ConfigMap`.
    pub name: String,
    /// Its namespace. Required if `kubernetes.server` is set. Default: the namespace of the agent's pod.
    pub namespace: Option<String>,
    /// The prefix of the config keys.
    pub prefix: String,
    /// The environment. Default: the environment of the context.
    pub environment: Option<String>,
    /// The format. Default: `raw` for a text, or else JSON.
    pub format: Option<TargetFormat>,
    /// Whether each value of a document gets its own entry, named as an environment variable, for `envFrom`. Use it
    /// instead of `format`.
    #[serde(default)]
    pub variables: bool,
    /// Whether the last entries are removed when the server deletes the last config. The `ConfigMap` itself is never
    /// deleted.
    #[serde(default)]
    pub allow_empty: bool,
    /// Whether entries are taken from other field managers.
    #[serde(default)]
    pub force: bool,
    /// A command that must accept new content. It needs `{path}`, which stands for a folder with a file for each entry.
    #[serde(default)]
    pub check: Vec<String>,
    /// The time limit of `check`. Default: `target::CHECK_TIMEOUT_MS`.
    pub check_timeout_ms: Option<u64>,
    /// The workloads in the same namespace to restart after a change: `deployment/NAME`, `statefulset/NAME`,
    /// `daemonset/NAME`, or `rollout/NAME` for Argo Rollouts.
    #[serde(default)]
    pub restart: Vec<String>,
}

/// The Kubernetes API. Default: that of the agent's pod, with its service account.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KubernetesSettings {
    /// The `https` URL of the API server. `http` is accepted only for a loopback address, such as that of `kubectl
    /// proxy`. Default: the API server of the pod.
    pub server: Option<String>,
    /// A file with a bearer token. Default: the token of the pod; with `server`, no token.
    pub token_file: Option<PathBuf>,
    /// A file with the CA certificates to trust (PEM). Default: the CA of the pod; with `server`, those of the machine.
    pub ca_file: Option<PathBuf>,
    /// The time limit of a request. Default: `config_map::target::TIMEOUT_MS`.
    pub timeout_ms: Option<u64>,
    /// The time between two comparisons of a `ConfigMap` and its workloads with Kubernetes. The signal HUP starts one
    /// at once. Default: `config_map::target::POLL_MS`.
    pub poll_ms: Option<u64>,
}

/// The agent as an instance.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct InstanceSettings {
    /// The id of the instance. It must be unique among the instances with the same credential and environment. Default:
    /// the host name, followed by `:1`, `:2` and so on if another process has that id.
    pub id: Option<String>,
    /// The label `service`. Each stage of a rollout takes its share of each service. An enrolled agent has the labels
    /// of its enrolment instead.
    pub service: Option<String>,
    /// The labels by which the stage of a rollout selects instances.
    pub labels: BTreeMap<String, String>,
    /// The contracts to register.
    #[serde(rename = "contract")]
    pub contracts: Vec<ContractSettings>,
    /// The health check of the application: a URL that must answer with a status from 200 to 399, or a command. It
    /// pauses during writes and reloads, and for a second after a change that runs no reload command.
    pub health: Option<HealthSettings>,
    /// The time limit of `health`. Default: `instance::HEALTH_TIMEOUT_MS`.
    pub health_timeout_ms: Option<u64>,
    /// How long `health` may fail before its first success with new content. Set it if `reload` returns before the
    /// application is ready. It is also the time in which the workloads of a `ConfigMap` must roll out. Default: 0, but
    /// a minute after the start of the agent, and eight minutes for workloads.
    pub health_start_ms: Option<u64>,
    /// The access log from which the agent [counts the application's requests](agent.md#counting-requests). Only counts
    /// and the first two segments of paths leave the host.
    pub access_log: Option<PathBuf>,
    /// The URL of the application's metrics, from which the agent counts its requests instead. It is read once a
    /// second, and must always lead to the same program.
    pub metrics: Option<String>,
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
    /// The key of the config.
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
    /// The path of a Unix socket. It is created again if it is deleted.
    pub socket: Option<PathBuf>,
    /// The mode of the socket, in octal digits. Default: `api::listen::SOCKET_MODE`.
    pub socket_mode: Option<String>,
    /// The owner of the socket: `user`, `user:group` or `:group`. Default: the agent's user.
    pub socket_owner: Option<String>,
    /// A TCP address that only this machine can reach. It needs `token_file` or `unauthenticated`.
    pub listen: Option<SocketAddr>,
    /// A file with the token that TCP clients must send.
    pub token_file: Option<PathBuf>,
    /// Whether every process on this machine may read over TCP without a token.
    #[serde(default)]
    pub unauthenticated: bool,
    /// An address that serves only `/livez`, `/readyz` and `/metrics`. It may be reachable from other machines.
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
    /// Required for a file: the key of its config.
    pub key: Option<String>,
    /// Required for a tree: the prefix of the keys. Each file is named after its key. If the prefix contains a `/`, the
    /// name leaves out the prefix up to its last `/`.
    pub prefix: Option<String>,
    /// Required for a template: the file with the Jinja template.
    pub template: Option<PathBuf>,
    /// Required for a template: the configs that it uses, as keys or as prefixes followed by a star.
    pub configs: Option<Vec<String>>,
    /// The environment. Default: the environment of the context.
    pub environment: Option<String>,
    /// The format. Default: `raw` for a text, or else the format for the extension of the path; JSON for a tree.
    pub format: Option<TargetFormat>,
    /// The mode of files, in octal digits. Default: `target::MODE`.
    pub mode: Option<String>,
    /// The owner of files: `user`, `user:group` or `:group`. Default: the agent's user.
    pub owner: Option<String>,
    /// Whether the target is removed or emptied when the server deletes its last config.
    #[serde(default)]
    pub allow_empty: bool,
    /// A command that must succeed before the new content replaces the old content, such as `["nginx", "-t", "-c",
    /// "{path}"]`. `{path}` stands for the path of the new content.
    #[serde(default)]
    pub check: Vec<String>,
    /// The time limit of `check`. Default: `target::CHECK_TIMEOUT_MS`.
    pub check_timeout_ms: Option<u64>,
    /// Whether `check` runs with the new content at `path`, before the reload. A failure puts the old content back.
    /// Default: [whenever the check might read old content](agent.md#absolute-includes).
    pub check_in_place: Option<bool>,
    /// The reload of the application after a change.
    pub reload: Option<ReloadSettings>,
}

/// The reload of an application: a signal or a command.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq)]
#[serde(deny_unknown_fields)]
pub struct ReloadSettings {
    /// A signal, such as `HUP`.
    pub signal: Option<String>,
    /// The file with the id of the process that receives the signal. With a command, the process to watch for evidence.
    pub pid_file: Option<PathBuf>,
    /// A command instead of a signal, such as `["systemctl", "reload", "nginx"]`.
    #[serde(default)]
    pub command: Vec<String>,
    /// Whether the command fails whenever the application does not take the new content, so that its success confirms
    /// the reload.
    #[serde(default)]
    pub confirms: bool,
    /// The time limit of the command, and of the wait for new workers. Default: `reload::action::TIMEOUT_MS`.
    pub timeout_ms: Option<u64>,
    /// The shortest time between two reloads. Default: `reload::action::DEBOUNCE_MS`.
    pub debounce_ms: Option<u64>,
    /// Whether all targets with this reload keep their old content while one of them cannot get the new content.
    /// Default: `true`.
    pub all_or_nothing: Option<bool>,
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
