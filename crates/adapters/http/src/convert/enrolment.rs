//! Bodies of join tokens, trust rules and enrolled instances.

use super::api_key::{api_key_body, environments, networks, permissions, prefixes, timestamp};
use super::{invalid, label};
use crate::problem::Problem;
use crate::times::rfc3339;
use application::CreateApiKey;
use application::enrolment::{CreateEnrolmentRule, EnrolledDetail, EnrolmentRuleDetail, IssuedPass};
use domain::limits::LABELS_MAX;
use domain::{
    ApiKey, LabelName, LabelValue, Labels, NameError, Permission, ProjectName, Timestamp, TrustTerms,
};
use guardian_api::{
    EnrolledInstanceBody, EntryAccessBody, JoinTokenBody, NewJoinTokenBody, NewTrustRuleBody,
    ShortLivedTokenBody, TrustRuleBody, trust_warning,
};
use std::collections::BTreeMap;

/// The request, the number of uses and the expiry.
pub(crate) fn join_token_request(
    body: NewJoinTokenBody,
    project: ProjectName,
) -> Result<(CreateEnrolmentRule, u32, Option<Timestamp>), Problem> {
    let default = || [Permission::DocumentRead, Permission::InstanceReport].into();
    let key = CreateApiKey {
        project,
        name: label(&body.name)?,
        permissions: body.permissions.as_deref().map(permissions).transpose()?.unwrap_or_else(default),
        environments: body.environments.as_deref().map(environments).transpose()?,
        key_prefixes: body.key_prefixes.map(prefixes).transpose()?,
        networks: body.networks.as_deref().map(networks).transpose()?,
        expires_at: time("access_ends_at", body.access_ends_at.as_deref())?,
    };
    let request = CreateEnrolmentRule { key, labels: labels(&body.labels)? };
    Ok((request, body.uses.unwrap_or(1), time("expires_at", body.expires_at.as_deref())?))
}

pub(crate) fn trust_rule_request(
    body: NewTrustRuleBody,
    project: ProjectName,
) -> Result<(CreateEnrolmentRule, TrustTerms), Problem> {
    let key = CreateApiKey {
        project,
        name: label(&rule_name("name", &body.name)?)?,
        permissions: permissions(&body.permissions)?,
        environments: body.environments.as_deref().map(environments).transpose()?,
        key_prefixes: body.key_prefixes.map(prefixes).transpose()?,
        networks: body.networks.as_deref().map(networks).transpose()?,
        expires_at: time("access_ends_at", body.access_ends_at.as_deref())?,
    };
    if !body.any_owner
        && let Some(warning) = trust_warning(&body.issuer, &body.claims)
    {
        let rule = format!("are too wide: {warning}. If that is intended, set any_owner (--any-owner)");
        return Err(invalid("claims", &rule));
    }
    let keys = body.keys.map(|keys| keys.as_str().to_owned());
    let terms = TrustTerms { issuer: body.issuer, audience: body.audience, claims: body.claims, keys };
    Ok((CreateEnrolmentRule { key, labels: labels(&body.labels)? }, terms))
}

fn time(field: &'static str, text: Option<&str>) -> Result<Option<Timestamp>, Problem> {
    text.map(|text| timestamp(field, text)).transpose()
}

fn labels(given: &BTreeMap<String, String>) -> Result<Labels, Problem> {
    if given.len() > LABELS_MAX {
        return Err(invalid("labels", &format!("may have at most {LABELS_MAX} members")));
    }
    given.iter().map(|(name, value)| Ok((LabelName::parse(name)?, LabelValue::parse(value)?))).collect()
}

fn access_body(key: &ApiKey, labels: &Labels) -> EntryAccessBody {
    let key = api_key_body(key);
    EntryAccessBody {
        project: key.project.unwrap_or_default(),
        permissions: key.permissions,
        environments: key.environments,
        key_prefixes: key.key_prefixes,
        networks: key.networks,
        labels: labels
            .iter()
            .map(|(name, value)| (name.as_str().to_owned(), value.as_str().to_owned()))
            .collect(),
        access_ends_at: key.expires_at,
    }
}

pub(crate) fn join_token_body(detail: &EnrolmentRuleDetail) -> Result<JoinTokenBody, Problem> {
    let EnrolmentRuleDetail { rule, key, enrolled } = detail;
    let terms = rule.join().ok_or_else(|| Problem::internal("a trust rule is no join token"))?;
    Ok(JoinTokenBody {
        id: key.key.id.to_string(),
        name: key.name.as_str().to_owned(),
        access: access_body(key, &rule.labels),
        uses: terms.uses,
        used: terms.used,
        enrolled: *enrolled,
        expires_at: rfc3339(terms.expires_at),
        created_at: rfc3339(key.created_at),
        created_by: key.created_by.to_string(),
    })
}

pub(crate) fn trust_rule_body(detail: &EnrolmentRuleDetail) -> Result<TrustRuleBody, Problem> {
    let EnrolmentRuleDetail { rule, key, .. } = detail;
    let terms = rule.trust().ok_or_else(|| Problem::internal("a join token is no trust rule"))?;
    Ok(TrustRuleBody {
        id: key.key.id.to_string(),
        name: key.name.as_str().to_owned(),
        issuer: terms.issuer.clone(),
        audience: terms.audience.clone(),
        claims: terms.claims.clone(),
        has_keys: terms.keys.is_some(),
        warning: trust_warning(&terms.issuer, &terms.claims),
        access: access_body(key, &rule.labels),
        created_at: rfc3339(key.created_at),
        created_by: key.created_by.to_string(),
    })
}

pub(crate) fn enrolled_instance_body(detail: &EnrolledDetail) -> EnrolledInstanceBody {
    EnrolledInstanceBody {
        id: detail.instance.id.name.to_string(),
        subject: detail.subject(),
        join_token: detail.key.key.id.to_string(),
        access: access_body(&detail.key, &detail.labels),
        public_key: detail.instance.public_key.clone(),
        enrolled_at: rfc3339(detail.instance.enrolled_at),
    }
}

pub(crate) fn short_lived_token_body(issued: IssuedPass) -> ShortLivedTokenBody {
    let IssuedPass { token, expires_at, lifetime_seconds } = issued;
    ShortLivedTokenBody {
        access_token: token.into(),
        expires_in: lifetime_seconds,
        expires_at: rfc3339(expires_at),
    }
}

/// The name of a trust rule, which has the form of a project's name.
pub(crate) fn rule_name(field: &'static str, text: &str) -> Result<String, NameError> {
    ProjectName::parse(text).map(|name| name.to_string()).map_err(|error| NameError { field, ..error })
}
