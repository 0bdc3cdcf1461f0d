//! Bodies of API keys. Only creation and rotation return a secret.

use super::invalid;
use crate::problem::Problem;
use crate::times::{from_rfc3339, rfc3339};
use application::{CreateApiKey, CreatedApiKey, KeyLeftover, KeyLeftovers};
use domain::{
    ApiKey, ConfigKey, EnvironmentName, IpRange, KeyLabel, Networks, Permission, ProjectName, Timestamp,
};
use guardian_api::{
    ApiKeyBody, ApiKeyRequestBody, CreatedApiKeyBody, KEY_PREFIX_PATTERN, KeyLeftoverBody, KeyLeftoversBody,
};
use std::collections::BTreeSet;

pub(crate) fn create_api_key_request(
    body: ApiKeyRequestBody,
    project: Option<ProjectName>,
) -> Result<CreateApiKey<Option<ProjectName>>, Problem> {
    Ok(CreateApiKey {
        project,
        name: KeyLabel::parse(&body.name)?,
        permissions: if (body.assistant || body.monitor) && body.permissions.is_empty() {
            BTreeSet::new()
        } else {
            permissions(&body.permissions)?
        },
        environments: body.environments.as_deref().map(environments).transpose()?,
        key_prefixes: body.key_prefixes.map(prefixes).transpose()?,
        networks: body.networks.as_deref().map(networks).transpose()?,
        expires_at: body.expires_at.as_deref().map(|text| timestamp("expires_at", text)).transpose()?,
    })
}

/// Parses a non-empty set of permissions.
pub(crate) fn permissions(texts: &[String]) -> Result<BTreeSet<Permission>, Problem> {
    if texts.is_empty() {
        return Err(invalid("permissions", "must not be empty"));
    }
    let permission = |(at, text): (usize, &String)| {
        let rule = || format!("is not a known permission: `{text:.40}`");
        Permission::parse(text).ok_or_else(|| invalid(format!("permissions[{at}]"), &rule()))
    };
    texts.iter().enumerate().map(permission).collect()
}

pub(crate) fn environments(names: &[String]) -> Result<BTreeSet<EnvironmentName>, Problem> {
    names.iter().map(|name| Ok(EnvironmentName::parse(name)?)).collect()
}

pub(crate) fn prefixes(prefixes: Vec<String>) -> Result<BTreeSet<String>, Problem> {
    let valid = |text: &String| !text.is_empty() && ConfigKey::is_prefix(text);
    match prefixes.iter().position(|prefix| !valid(prefix)) {
        Some(at) => Err(invalid(format!("key_prefixes[{at}]"), &format!("must match {KEY_PREFIX_PATTERN}"))),
        None => Ok(prefixes.into_iter().collect()),
    }
}

pub(crate) fn networks(texts: &[String]) -> Result<Networks, Problem> {
    if !(1..=Networks::RANGES_MAX).contains(&texts.len()) {
        let rule =
            format!("must have 1 to {} ranges; leave it out to allow every address", Networks::RANGES_MAX);
        return Err(invalid("networks", &rule));
    }
    let rule = "must be an IP address, or a range without host bits, such as 10.1.0.0/16 or fd00::/8; write IPv4 \
                without ::ffff:";
    let range = |(at, text): (usize, &String)| {
        IpRange::parse(text).ok_or_else(|| invalid(format!("networks[{at}]"), rule))
    };
    texts.iter().enumerate().map(range).collect()
}

pub(crate) fn timestamp(field: &'static str, text: &str) -> Result<Timestamp, Problem> {
    from_rfc3339(text).map_err(|fault| invalid(field, fault.reason()))
}

pub(crate) fn api_key_body(key: &ApiKey) -> ApiKeyBody {
    ApiKeyBody {
        id: key.key.id.to_string(),
        project: key.key.project.as_ref().map(ToString::to_string),
        name: key.name.as_str().to_owned(),
        prefix: key.prefix.clone(),
        permissions: key.permissions.iter().map(|permission| permission.as_str().to_owned()).collect(),
        environments: key.environments.as_ref().map(|all| all.iter().map(ToString::to_string).collect()),
        key_prefixes: key.key_prefixes.as_ref().map(|all| all.iter().cloned().collect()),
        networks: key.networks.as_ref().map(|all| all.ranges().iter().map(ToString::to_string).collect()),
        assistant: key.is_assistant(),
        monitor: key.is_monitor(),
        last_alarm_at: key.monitor.as_ref().and_then(|monitor| monitor.last_alarm_at).map(rfc3339),
        expires_at: key.expires_at.map(rfc3339),
        created_at: rfc3339(key.created_at),
        created_by: key.created_by.to_string(),
        previous_secret_expires_at: key.previous.as_ref().map(|previous| rfc3339(previous.ends_at)),
        last_used_at: None,
        revision: key.revision.0,
    }
}

/// Sets the time of the last use.
pub(crate) fn used(body: ApiKeyBody, at: Option<Timestamp>) -> ApiKeyBody {
    ApiKeyBody { last_used_at: at.map(rfc3339), ..body }
}

pub(crate) fn created_api_key_body(created: &CreatedApiKey) -> CreatedApiKeyBody {
    let leftovers = leftovers_body(&created.leftovers);
    CreatedApiKeyBody { item: api_key_body(&created.key), key: created.secret.clone().into(), leftovers }
}

pub(crate) fn leftovers_body(leftovers: &KeyLeftovers) -> KeyLeftoversBody {
    let item =
        |item: &KeyLeftover| KeyLeftoverBody { kind: item.kind.name().to_owned(), id: item.id.clone() };
    KeyLeftoversBody {
        withdrawn: leftovers.withdrawn.clone(),
        remaining: leftovers.remaining.iter().map(item).collect(),
        unlisted: Some(leftovers.unlisted as u64).filter(|count| *count > 0),
    }
}
