//! The parameters of join tokens, trust rules and enrolled instances.

use super::path::{names, params, text};
use super::query::flag;
use crate::convert::enrolment::rule_name;
use crate::problem::Problem;
use axum::extract::FromRequestParts;
use domain::{ApiKeyId, InstanceName, NameError, ProjectName};
use http::request::Parts;
use serde::Deserialize;

names! {
    /// A join token.
    JoinTokenPath {
        project: ProjectName = ProjectName::parse,
        join_token: ApiKeyId = |text| ApiKeyId::parse(text).map_err(|error| NameError { field: "join_token", ..error }),
    }

    /// A trust rule.
    TrustRulePath {
        project: ProjectName = ProjectName::parse,
        trust_rule: String = |text| rule_name("trust_rule", text),
    }

    /// An enrolled instance.
    EnrolledPath {
        project: ProjectName = ProjectName::parse,
        instance: InstanceName = InstanceName::parse,
    }
}

/// What the deletion of a join token does to its instances.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct DeregisterQuery {
    #[serde(deserialize_with = "flag")]
    pub(crate) deregister: bool,
}
