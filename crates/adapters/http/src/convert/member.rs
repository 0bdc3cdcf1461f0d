//! Bodies of role grants.

use super::api_key::{environments, prefixes};
use super::invalid;
use crate::problem::Problem;
use crate::subject::subject_text;
use crate::times::rfc3339;
use application::identity::{KeptLimits, PutMember};
use application::ports::identity::{RoleBinding, RoleMember, RoleScope, Subject};
use domain::RoleName;
use domain::limits::API_KEY_SCOPES_MAX;
use guardian_api::{MemberPut, RoleMemberBody};

pub(crate) fn put_member_request(
    body: MemberPut,
    scope: RoleScope,
    subject: Subject,
) -> Result<PutMember, Problem> {
    let counts = [
        ("environments", body.environments.as_ref().map_or(0, Vec::len)),
        ("key_prefixes", body.key_prefixes.as_ref().map_or(0, Vec::len)),
    ];
    for (field, count) in counts {
        if count > API_KEY_SCOPES_MAX {
            return Err(invalid(field, &format!("must have at most {API_KEY_SCOPES_MAX} items")));
        }
    }
    if body.all_environments && body.environments.is_some() {
        return Err(invalid("environments", "must be left out if all_environments is true"));
    }
    if body.all_key_prefixes && body.key_prefixes.is_some() {
        return Err(invalid("key_prefixes", "must be left out if all_key_prefixes is true"));
    }

    Ok(PutMember {
        kept: KeptLimits {
            environments: body.environments.is_none() && !body.all_environments,
            key_prefixes: body.key_prefixes.is_none() && !body.all_key_prefixes,
        },
        scope,
        subject,
        role: RoleName::parse(&body.role)?,
        environments: body.environments.as_deref().map(environments).transpose()?,
        key_prefixes: body.key_prefixes.map(prefixes).transpose()?,
    })
}

pub(crate) fn granted_body(binding: &RoleBinding) -> RoleMemberBody {
    RoleMemberBody {
        subject: subject_text(&binding.subject),
        email: None,
        name: None,
        role: binding.role.to_string(),
        environments: binding.environments.as_ref().map(|all| all.iter().map(ToString::to_string).collect()),
        key_prefixes: binding.key_prefixes.as_ref().map(|all| all.iter().cloned().collect()),
        created_by: binding.granted_by.to_string(),
        created_at: rfc3339(binding.granted_at),
    }
}

pub(crate) fn role_member_body(member: &RoleMember) -> RoleMemberBody {
    let user = member.user.as_ref();
    RoleMemberBody {
        email: user.map(|user| user.email.to_string()),
        name: user.map(|user| user.name.as_str().to_owned()),
        ..granted_body(&member.binding)
    }
}
