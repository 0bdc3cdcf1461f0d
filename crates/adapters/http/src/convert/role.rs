//! Bodies of built-in and custom roles.

use super::api_key::permissions;
use crate::problem::Problem;
use crate::times::rfc3339;
use application::identity::PutRole;
use application::ports::identity::CustomRole;
use domain::Permission;
use domain::{BuiltInRole, RoleName};
use guardian_api::{AccessRoleBody, AccessRolePut};
use std::collections::BTreeSet;

pub(crate) fn put_role_request(body: AccessRolePut, name: RoleName) -> Result<PutRole, Problem> {
    Ok(PutRole { name, description: body.description, permissions: permissions(&body.permissions)? })
}

pub(crate) fn custom_role_body(role: &CustomRole) -> AccessRoleBody {
    AccessRoleBody {
        name: role.name.to_string(),
        description: role.description.clone(),
        permissions: role.permissions.iter().map(|permission| permission.as_str().to_owned()).collect(),
        built_in: false,
        updated_at: Some(rfc3339(role.updated_at)),
    }
}

pub(crate) fn built_in_role_body((role, permissions): (BuiltInRole, BTreeSet<Permission>)) -> AccessRoleBody {
    let description = match role {
        BuiltInRole::Viewer => "Reads a project",
        BuiltInRole::Editor => "Also changes its documents and schemas",
        BuiltInRole::Admin => "Also manages its environments, keys and members",
        BuiltInRole::PlatformAdmin => "Has all permissions everywhere",
    };
    AccessRoleBody {
        name: role.as_str().to_owned(),
        description: description.to_owned(),
        permissions: permissions.iter().map(|permission| permission.as_str().to_owned()).collect(),
        built_in: true,
        updated_at: None,
    }
}
