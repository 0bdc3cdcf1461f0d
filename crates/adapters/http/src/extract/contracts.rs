//! The parameters of the operations on contracts.

use super::path::{ConfigKeyParam, EnvironmentNameParam, ProjectNameParam, name_params, names, params, text};
use super::query::parsed;
use crate::problem::Problem;
use axum::extract::FromRequestParts;
use domain::{ConfigId, ConfigKey, ConsumerName, ContractId, EnvironmentName, ProjectName};
use http::request::Parts;
use serde::{Deserialize, Deserializer};
use utoipa::IntoParams;

name_params! {
    ConsumerParam: ConsumerName::PATTERN, ConsumerName::BYTES_MAX;
}

names! {
    /// A contract of a config.
    ContractPath {
        /// The project's name.
        #[param(value_type = ProjectNameParam, inline, example = "demo")]
        project: ProjectName = ProjectName::parse,
        /// The environment's name.
        #[param(value_type = EnvironmentNameParam, inline, example = "default")]
        environment: EnvironmentName = EnvironmentName::parse,
        /// The config's key.
        #[param(value_type = ConfigKeyParam, inline, example = "checkout.limits")]
        key: ConfigKey = ConfigKey::parse,
        /// The consumer's name, usually with its release.
        #[param(value_type = ConsumerParam, inline, example = "proxy-2.4")]
        consumer: ConsumerName = ConsumerName::parse,
    }
}

impl ContractPath {
    pub(crate) fn id(self) -> ContractId {
        let config = ConfigId { project: self.project, environment: self.environment, key: self.key };
        ContractId { config, consumer: self.consumer }
    }
}

/// The filter of a list of contracts.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct ContractListQuery {
    /// Only the contracts of this config.
    #[param(value_type = Option<String>, max_length = 255, pattern = "config key")]
    #[serde(deserialize_with = "key")]
    pub(crate) key: Option<ConfigKey>,
}

fn key<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<ConfigKey>, D::Error> {
    parsed(deserializer, |text| {
        ConfigKey::parse(text).map(Some).map_err(|error| format!("is no key: {error}"))
    })
}
