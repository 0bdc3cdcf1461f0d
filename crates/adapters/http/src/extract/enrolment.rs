//! The parameters of join tokens, trust rules and enrolled instances.

use super::path::{ApiKeyIdParam, ProjectNameParam, name_params, names, params, text};
use super::query::flag;
use crate::convert::enrolment::rule_name;
use crate::problem::Problem;
use axum::extract::FromRequestParts;
use domain::{ApiKeyId, InstanceName, NameError, ProjectName};
use http::request::Parts;
use serde::Deserialize;
use utoipa::IntoParams;

name_params! {
    EnrolledNameParam: InstanceName::PATTERN, InstanceName::BYTES_MAX;
}

names! {
    /// A join token.
    JoinTokenPath {
        /// The project's name.
        #[param(value_type = ProjectNameParam, inline, example = "demo")]
        project: ProjectName = ProjectName::parse,
        /// The id of the join token, not its text.
        #[param(value_type = ApiKeyIdParam, inline)]
        join_token: ApiKeyId = |text| ApiKeyId::parse(text).map_err(|error| NameError { field: "join_token", ..error }),
    }
}

names! {
    /// A trust rule.
    TrustRulePath {
        /// The project's name.
        #[param(value_type = ProjectNameParam, inline, example = "demo")]
        project: ProjectName = ProjectName::parse,
        /// The rule's name.
        #[param(value_type = ProjectNameParam, inline, example = "deploy")]
        trust_rule: String = |text| rule_name("trust_rule", text),
    }
}

names! {
    /// An enrolled instance.
    EnrolledPath {
        /// The project's name.
        #[param(value_type = ProjectNameParam, inline, example = "demo")]
        project: ProjectName = ProjectName::parse,
        /// The id of the instance.
        #[param(value_type = EnrolledNameParam, inline, example = "web-1")]
        instance: InstanceName = InstanceName::parse,
    }
}

/// What the deletion of a join token does to its instances.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct DeregisterQuery {
    /// `true`: also deregister all instances that the token has enrolled.
    #[param(value_type = Option<bool>, example = false)]
    #[serde(deserialize_with = "flag")]
    pub(crate) deregister: bool,
}
