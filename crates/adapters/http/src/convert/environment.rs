//! Bodies of environments.

use super::invalid;
use crate::problem::Problem;
use crate::times::rfc3339;
use application::{BaseChange, UpdateEnvironment};
use domain::{Description, Environment, EnvironmentId, EnvironmentName, ProjectName, Version};
use guardian_api::{BaseField, EnvironmentBody, EnvironmentChange, EnvironmentDetail, NewEnvironment};

/// The environment to create.
pub(crate) fn new_environment(
    body: &NewEnvironment,
    project: ProjectName,
) -> Result<application::CreateEnvironment, Problem> {
    Ok(application::CreateEnvironment {
        id: EnvironmentId { project, name: EnvironmentName::parse(&body.name)? },
        base: body.base.as_deref().map(EnvironmentName::parse).transpose()?,
        is_abstract: body.is_abstract.unwrap_or_default(),
        description: Description::parse(body.description.as_deref().unwrap_or_default())?,
        is_unprotected: body.unprotected.unwrap_or_default(),
    })
}

/// The request to change an environment.
pub(crate) fn environment_update(
    body: &EnvironmentChange,
    id: EnvironmentId,
    expected: Option<Version>,
) -> Result<UpdateEnvironment, Problem> {
    if body.base.is_missing() && body.is_abstract.is_none() && body.description.is_none() {
        return Err(invalid("base", "is required unless abstract or description is given"));
    }
    Ok(UpdateEnvironment {
        id,
        expected,
        base: match &body.base {
            BaseField::Missing => BaseChange::Keep,
            BaseField::Null => BaseChange::Set(None),
            BaseField::Named(name) => BaseChange::Set(Some(EnvironmentName::parse(name)?)),
        },
        is_abstract: body.is_abstract,
        description: body.description.as_deref().map(Description::parse).transpose()?,
    })
}

pub(crate) fn environment_body(environment: &Environment) -> EnvironmentDetail {
    let description = &environment.description;
    let body = EnvironmentBody {
        project: environment.id.project.to_string(),
        name: environment.id.name.to_string(),
        created_at: rfc3339(environment.created_at),
        revision: environment.revision.0,
        base: environment.base().map(ToString::to_string),
        is_abstract: environment.is_abstract().then_some(true),
        description: (!description.is_empty()).then(|| description.as_str().to_owned()),
    };
    EnvironmentDetail {
        environment: body,
        secrets_withheld: environment.base().is_some() && !environment.inherits_secrets(),
    }
}
