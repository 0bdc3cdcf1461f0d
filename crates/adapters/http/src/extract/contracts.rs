//! The parameters of the operations on contracts.

use super::path::{names, params, text};
use super::query::parsed;
use crate::problem::Problem;
use axum::extract::FromRequestParts;
use domain::{ConfigId, ConfigKey, ConsumerName, ContractId, EnvironmentName, ProjectName};
use http::request::Parts;
use serde::{Deserialize, Deserializer};

names! {
    /// A contract of a config.
    ContractPath {
        project: ProjectName = ProjectName::parse,
        environment: EnvironmentName = EnvironmentName::parse,
        key: ConfigKey = ConfigKey::parse,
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
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct ContractListQuery {
    #[serde(deserialize_with = "key")]
    pub(crate) key: Option<ConfigKey>,
}

fn key<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<ConfigKey>, D::Error> {
    parsed(deserializer, |text| {
        ConfigKey::parse(text).map(Some).map_err(|error| format!("is no key: {error}"))
    })
}
