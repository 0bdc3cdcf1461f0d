//! The checked settings of a `[[configmap]]`, and the way to the Kubernetes API.

use super::content::KeyLayout;
use crate::processes::CommandLine;
use crate::settings::{AgentSettings, ConfigMapSettings, KubernetesSettings};
use crate::target::{CHECK_TIMEOUT_MS, names_path};
use adapter_kubernetes::{ApiServerAccess, KubernetesWorkload, is_object_name};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::Pattern;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

const TIMEOUT_MS: u64 = 10_000;
const POLL_MS: u64 = 10_000;
/// The range of both durations.
const DURATION_MS: std::ops::RangeInclusive<u64> = 100..=3_600_000;
const NAMESPACE_BYTES_MAX: usize = 63;

/// A `ConfigMap` that the agent writes.
#[derive(Debug)]
pub struct ConfigMapTarget {
    pub namespace: String,
    pub name: String,
    pub environment: String,
    pub prefix: String,
    pub layout: KeyLayout,
    /// Whether the last keys may be removed.
    pub allow_empty: bool,
    /// Whether keys are taken from other field managers.
    pub force: bool,
    /// The command that must accept new content.
    pub check: Option<CommandLine>,
    pub restart: Vec<KubernetesWorkload>,
    pub access: ApiServerAccess,
    /// The time between two comparisons with Kubernetes.
    pub poll: Duration,
}

impl ConfigMapTarget {
    /// Reads all tables `[[configmap]]`. `environment` is the default, and paths are relative to `folder`.
    pub fn all(settings: &AgentSettings, environment: &str, folder: &Path) -> Result<Vec<Arc<Self>>> {
        let mut targets: Vec<Arc<Self>> = Vec::new();
        if settings.config_maps.is_empty() {
            return Ok(targets);
        }
        let (access, poll) = connect(&settings.kubernetes, folder)
            .map_err(|reason| Failure::usage(format!("[kubernetes]: {reason}")))?;
        for own in &settings.config_maps {
            let namespace = match (&own.namespace, &settings.kubernetes.server) {
                (Some(namespace), _) => Ok(namespace.clone()),
                (None, None) => ApiServerAccess::pod_namespace().map_err(|error| error.to_string()),
                (None, Some(_)) => Err("it needs `namespace`, because [kubernetes] has `server`".to_owned()),
            };
            let target = namespace
                .and_then(|namespace| Self::read(own.clone(), namespace, environment, access.clone(), poll))
                .map_err(|reason| Failure::usage(format!("the ConfigMap {:?}: {reason}", own.name)))?;
            if targets.iter().any(|other| other.path() == target.path()) {
                return Err(Failure::usage(format!("the target {} is named twice", target.path())));
            }
            targets.push(Arc::new(target));
        }
        Ok(targets)
    }

    fn read(
        settings: ConfigMapSettings,
        namespace: String,
        environment: &str,
        access: ApiServerAccess,
        poll: Duration,
    ) -> std::result::Result<Self, String> {
        if !is_object_name(&settings.name) {
            return Err("`name` may have lower-case letters, digits, and `-` or `.` between them".to_owned());
        }
        if !is_object_name(&namespace) || namespace.contains('.') || namespace.len() > NAMESPACE_BYTES_MAX {
            return Err(format!("{namespace:?} is not the name of a namespace"));
        }
        // The name becomes the prefix of an annotation of the pods, and Kubernetes limits that prefix.
        if !settings.restart.is_empty() && !is_object_name(&annotation_prefix(&settings.name)) {
            return Err("with `restart`, `name` may have at most 234 characters".to_owned());
        }
        // The check cannot run in place, because pods would get the content meanwhile.
        if !settings.check.is_empty() && !names_path(&settings.check) {
            return Err("`check` needs {path}, or it would not read the new content".to_owned());
        }

        let layout = match (settings.format, settings.variables) {
            (format, false) => KeyLayout::Files(format),
            (None, true) => KeyLayout::Variables,
            (Some(_), true) => return Err("`variables` cannot be combined with `format`".to_owned()),
        };

        let restart = settings.restart.iter().map(|text| KubernetesWorkload::parse(text));
        let restart = restart.map(|workload| workload.map_err(|error| format!("`restart`: {error}")));
        let limit = Duration::from_millis(settings.check_timeout_ms.unwrap_or(CHECK_TIMEOUT_MS));
        Ok(Self {
            namespace,
            restart: restart.collect::<std::result::Result<_, _>>()?,
            name: settings.name,
            environment: settings.environment.unwrap_or_else(|| environment.to_owned()),
            prefix: settings.prefix,
            layout,
            allow_empty: settings.allow_empty,
            force: settings.force,
            check: Some(CommandLine { words: settings.check, limit }).filter(|check| !check.words.is_empty()),
            access,
            poll,
        })
    }

    /// The name of the target in the log, the status and the metrics.
    pub fn path(&self) -> String {
        format!("configmap/{}/{}", self.namespace, self.name)
    }

    pub fn pattern(&self) -> Pattern {
        Pattern::Prefix(self.prefix.clone())
    }

    /// What the content is made from. Agents with the same source write the same content at the same revision.
    pub fn source(&self, project: &str) -> String {
        let layout = match self.layout {
            KeyLayout::Files(Some(format)) => format!("{format:?}").to_lowercase(),
            KeyLayout::Files(None) => "raw or json".to_owned(),
            KeyLayout::Variables => "variables".to_owned(),
        };
        format!("{project}/{}/{} as {layout}", self.environment, self.pattern())
    }

    /// The annotation of pods with the digest. Each `ConfigMap` has its own, because a workload may read several.
    pub fn pod_annotation(&self) -> String {
        annotation_prefix(&self.name) + "/digest"
    }
}

fn annotation_prefix(name: &str) -> String {
    format!("{name}.configmap.guardian")
}

/// The access to the API, and the time between two comparisons. Fails if a file is unusable now.
fn connect(
    settings: &KubernetesSettings,
    folder: &Path,
) -> std::result::Result<(ApiServerAccess, Duration), String> {
    let duration = |name: &str, ms: u64| {
        let valid = DURATION_MS.contains(&ms).then_some(Duration::from_millis(ms));
        valid.ok_or_else(|| format!("`{name}` must be from {} to {}", DURATION_MS.start(), DURATION_MS.end()))
    };
    let timeout = duration("timeout_ms", settings.timeout_ms.unwrap_or(TIMEOUT_MS))?;
    let poll = duration("poll_ms", settings.poll_ms.unwrap_or(POLL_MS))?;
    // The token of the pod is for the API of the pod, so another server never gets it by default.
    let mut access = match &settings.server {
        Some(server) => ApiServerAccess::at(server, timeout).map_err(|error| format!("`server`: {error}"))?,
        None => ApiServerAccess::of_pod(timeout)
            .map_err(|error| format!("{error}; outside a pod, set `server`, `token_file` and `ca_file`"))?,
    };
    if let Some(file) = &settings.token_file {
        access.token_file = Some(folder.join(file));
    }
    if let Some(file) = &settings.ca_file {
        access.ca_file = Some(folder.join(file));
    }
    access.account("").map_err(|error| error.with_causes())?;
    Ok((access, poll))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOCAL: &str = "server = 'http://127.0.0.1:1'";
    const WEB: &str = "name = 'web'\nnamespace = 'shop'\nprefix = 'web/'";

    /// Asserts that the settings are refused with this reason.
    fn check(kubernetes: &str, config_map: &str, reason: &str) {
        let folder = tempfile::tempdir().expect("a folder");
        for (name, text) in [("empty", "\n"), ("words", "two words")] {
            std::fs::write(folder.path().join(name), text).expect("a file");
        }
        let text = format!("[kubernetes]\n{kubernetes}\n[[configmap]]\n{config_map}");
        let settings: AgentSettings = toml::from_str(&text).expect("settings of the right form");
        let refused = ConfigMapTarget::all(&settings, "default", folder.path()).expect_err(reason);
        assert!(refused.message().contains(reason), "{}", refused.message());
    }

    #[test]
    fn an_unusable_config_map_is_refused_with_the_reason() {
        check(LOCAL, &WEB.replace("'web'", "'../Web'"), "`name` may have lower-case letters");
        check(LOCAL, &WEB.replace("shop", "a.b"), "\"a.b\" is not the name of a namespace");
        check(LOCAL, "name = 'web'\nprefix = ''", "it needs `namespace`");
        check(LOCAL, &format!("{WEB}\nrestart = ['job/web']"), "\"job/web\" is not deployment/NAME");
        check(LOCAL, &format!("{WEB}\nrestart = ['deployment/a/b']"), "is not deployment/NAME");
        let long = WEB.replace("'web'", &format!("'{}'", "a".repeat(235)));
        check(LOCAL, &format!("{long}\nrestart = ['deployment/web']"), "at most 234 characters");
        check(LOCAL, &format!("{WEB}\nvariables = true\nformat = 'env'"), "cannot be combined");
        check(LOCAL, &format!("{WEB}\ncheck = ['nginx', '-t']"), "it would not read the new content");
        check(LOCAL, &format!("{WEB}\n[[configmap]]\n{WEB}"), "configmap/shop/web is named twice");
    }

    #[test]
    fn an_unusable_access_is_refused_with_the_reason() {
        check("server = 'http://kubernetes.invalid'", WEB, "needs https://");
        check("server = 'https://user@kubernetes.invalid'", WEB, "must not have a user");
        check("server = 'kubernetes'", WEB, "not a URL");
        check(&format!("{LOCAL}\npoll_ms = 0"), WEB, "`poll_ms` must be from 100");
        check(&format!("{LOCAL}\ntoken_file = 'missing'"), WEB, "missing cannot be read");
        check(&format!("{LOCAL}\ntoken_file = 'empty'"), WEB, "empty is empty");
        check(&format!("{LOCAL}\ntoken_file = 'words'"), WEB, "must contain one token");
        check(&format!("{LOCAL}\nca_file = 'words'"), WEB, "contains no certificate");
    }
}
