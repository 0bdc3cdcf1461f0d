//! The path of a request: its project and environment, if it names them, and the endpoint of Consul's API.

use crate::wire::{decoded, invalid};
use domain::{Actor, EnvironmentName, ProjectName};
use drop_in::DropInError;

const BASE: &str = "/compat/consul/{project}/{environment}";

/// A decoded path.
#[derive(Debug)]
pub(super) struct ConsulAddress {
    /// `None` at the root.
    pub(super) project: Option<ProjectName>,
    /// `None` at the root.
    pub(super) environment: Option<EnvironmentName>,
    pub(super) endpoint: ConsulEndpoint,
}

/// What follows `/v1/`.
#[derive(Debug)]
pub(super) enum ConsulEndpoint {
    /// With the key or prefix.
    Kv(String),
    Leader,
    Agent,
    Other,
}

impl ConsulAddress {
    /// Some clients encode the slashes of a key. Repeated slashes count as one: Consul redirects to that path.
    pub(super) fn parse(path: &str) -> Result<Self, DropInError> {
        let path = decoded(path)?;
        let segments: Vec<&str> = path.split('/').filter(|segment| !segment.is_empty()).collect();
        let (project, environment, rest) = match segments.as_slice() {
            ["v1", rest @ ..] => (None, None, rest),
            ["compat", "consul", project, environment, "v1", rest @ ..] => (
                Some(ProjectName::parse(project).map_err(invalid)?),
                Some(EnvironmentName::parse(environment).map_err(invalid)?),
                rest,
            ),
            _ => return Err(invalid(format_args!("the path must begin with {BASE}/v1/ or with /v1/"))),
        };
        let endpoint = match rest {
            ["kv", key @ ..] => {
                let slash = if path.ends_with('/') && !key.is_empty() { "/" } else { "" };
                ConsulEndpoint::Kv(key.join("/") + slash)
            }
            ["status", "leader"] => ConsulEndpoint::Leader,
            ["agent", "self"] => ConsulEndpoint::Agent,
            _ => ConsulEndpoint::Other,
        };
        Ok(Self { project, environment, endpoint })
    }

    /// The project in the path, or else that of the API key.
    pub(super) fn project_for(&self, actor: &Actor) -> Result<ProjectName, DropInError> {
        let own = match actor {
            Actor::ApiKey(key) => key.project.as_ref(),
            Actor::User(_) | Actor::System => None,
        };
        self.project.as_ref().or(own).cloned().ok_or_else(|| {
            invalid(format_args!(
                "the credential belongs to no project: use an API key of a project, or the address {BASE}"
            ))
        })
    }
}
