//! The path and the query of a request. The operator fills them from a template, so an empty parameter is absent.

use crate::wire::{decoded, invalid, parameter};
use domain::{ConfigId, ConfigKey, EnvironmentName, ProjectName, Revision};
use drop_in::{Code, DropInError};
use http::Uri;

const PARAMETERS: [&str; 3] = ["property", "revision", "only"];

#[derive(Debug)]
pub(super) struct EsoRequest {
    pub(super) config: ConfigId,
    pub(super) revision: Option<Revision>,
    /// The tokens of the JSON Pointer; none for the whole document.
    pub(super) property: Vec<String>,
    pub(super) members: EsoMembers,
}

/// The members that the response has besides `revision`.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum EsoMembers {
    Both,
    Value,
    Data,
}

impl EsoRequest {
    pub(super) fn parse(uri: &Uri) -> Result<Self, DropInError> {
        let (project, environment, key) = split(uri.path())
            .ok_or_else(|| invalid("the path must be /compat/eso/{project}/{environment}/{key}"))?;
        let config = ConfigId {
            project: ProjectName::parse(project).map_err(invalid)?,
            environment: EnvironmentName::parse(environment).map_err(invalid)?,
            key: ConfigKey::parse(&decoded(key)?).map_err(invalid)?,
        };
        check_names(uri)?;
        let given = |name| parameter(uri, name).filter(|value| !value.is_empty());
        let revision = given("revision").map(|text| text.parse().map(Revision)).transpose();
        let members = match given("only").as_deref() {
            None => EsoMembers::Both,
            Some("value") => EsoMembers::Value,
            Some("data") => EsoMembers::Data,
            Some(_) => return Err(invalid("only must be value or data")),
        };
        Ok(Self {
            config,
            revision: revision.map_err(|_| invalid("revision must be a whole number"))?,
            property: given("property").map_or(Ok(Vec::new()), |pointer| tokens(&pointer))?,
            members,
        })
    }

    /// The refusal for a config or a property that does not exist. The past does not change, so an absence at a
    /// revision is a wrong revision and not a deletion.
    pub(super) fn missing(&self, what: &str) -> DropInError {
        let ConfigId { environment, key, .. } = &self.config;
        let detail = format!("{key} of environment {environment}: the {what}");
        match self.revision {
            None => DropInError::Refused(Code::ConfigNotFound, format!("{detail} does not exist")),
            Some(at) => DropInError::Refused(
                Code::VersionNotFound,
                format!("{detail} did not exist at revision {at}"),
            ),
        }
    }
}

pub(super) fn project(path: &str) -> Option<ProjectName> {
    ProjectName::parse(split(path)?.0).ok()
}

fn split(path: &str) -> Option<(&str, &str, &str)> {
    let (project, rest) = path.strip_prefix("/compat/eso/")?.split_once('/')?;
    let (environment, key) = rest.split_once('/')?;
    Some((project, environment, key))
}

/// With a misspelt parameter, a Secret would silently get other data than it names.
fn check_names(uri: &Uri) -> Result<(), DropInError> {
    let mut unused = PARAMETERS.to_vec();
    for pair in uri.query().unwrap_or_default().split('&').filter(|pair| !pair.is_empty()) {
        let name = pair.split_once('=').map_or(pair, |(name, _)| name);
        let at = unused.iter().position(|known| *known == name).ok_or_else(|| {
            let detail =
                format!("{name:?} is unknown or repeated; the parameters are {}", PARAMETERS.join(", "));
            DropInError::Refused(Code::UnknownParameter, detail)
        })?;
        unused.swap_remove(at);
    }
    Ok(())
}

/// Parses a JSON Pointer (RFC 6901).
fn tokens(pointer: &str) -> Result<Vec<String>, DropInError> {
    let has_valid_escapes = pointer.split('~').skip(1).all(|after| after.starts_with(['0', '1']));
    let rest = pointer.strip_prefix('/').filter(|_| has_valid_escapes);
    let rest = rest.ok_or_else(|| invalid("property must be a JSON Pointer, such as /database/host"))?;
    Ok(rest.split('/').map(|token| token.replace("~1", "/").replace("~0", "~")).collect())
}
