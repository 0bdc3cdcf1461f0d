//! The parameters of the operations on instances.

use super::BoundedBody;
use super::path::{names, params, text};
use super::query::{one_of, parsed};
use crate::problem::Problem;
use application::fleet::{InstanceFilter, InstanceState};
use axum::extract::FromRequestParts;
use domain::limits::LABELS_MAX;
use domain::{
    ConfigKey, EnvironmentId, EnvironmentName, InstanceName, LabelName, LabelValue, Labels, ProjectName,
};
use guardian_api::{REPORT_VERSION_HEADER, ROUTES_REPORT_VERSION};
use http::request::Parts;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use std::convert::Infallible;

/// The body of a report: room for the most keys, labels and reasons that it may have.
pub(crate) type ReportBytes = BoundedBody<{ 128 * 1024 }, 1>;

/// Whether the client of a report says that it names the keys that it uses.
pub(crate) struct NamesUsedKeys(pub(crate) bool);

impl<S: Sync> FromRequestParts<S> for NamesUsedKeys {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        let version = parts.headers.get(REPORT_VERSION_HEADER);
        let version = version.and_then(|value| value.to_str().ok()?.parse::<u32>().ok());
        Ok(Self(version.is_some_and(|version| version >= ROUTES_REPORT_VERSION)))
    }
}

names! {
    /// An instance in an environment.
    InstancePath {
        project: ProjectName = ProjectName::parse,
        environment: EnvironmentName = EnvironmentName::parse,
        instance: InstanceName = InstanceName::parse,
    }
}

impl InstancePath {
    pub(crate) fn id(self) -> (EnvironmentId, InstanceName) {
        (EnvironmentId { project: self.project, name: self.environment }, self.instance)
    }
}

/// The filter of a list of instances.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct InstanceListQuery {
    #[serde(deserialize_with = "state")]
    state: Option<InstanceState>,
    #[serde(deserialize_with = "labels")]
    label: Labels,
    #[serde(deserialize_with = "key")]
    key: Option<ConfigKey>,
    #[serde(deserialize_with = "super::query::flag")]
    pub(crate) by_key: bool,
}

impl InstanceListQuery {
    pub(crate) fn filter(self) -> InstanceFilter {
        InstanceFilter { state: self.state, labels: self.label, key: self.key }
    }
}

fn state<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<InstanceState>, D::Error> {
    one_of(deserializer, &InstanceState::ALL.map(|state| (state.name(), Some(state))))
}

fn key<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<ConfigKey>, D::Error> {
    parsed(deserializer, |text| {
        ConfigKey::parse(text).map(Some).map_err(|error| format!("is no key: {error}"))
    })
}

fn labels<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Labels, D::Error> {
    let texts = Vec::<String>::deserialize(deserializer)?;
    if texts.len() > LABELS_MAX {
        return Err(D::Error::custom(format!("may appear at most {LABELS_MAX} times")));
    }
    let invalid = |error| D::Error::custom(format!("is not valid: {error}"));
    let mut labels = Labels::new();
    for text in &texts {
        let (name, value) =
            text.split_once('=').ok_or_else(|| D::Error::custom("must be written name=value"))?;
        let value = LabelValue::parse(value).map_err(invalid)?;
        if labels
            .insert(LabelName::parse(name).map_err(invalid)?, value.clone())
            .is_some_and(|old| old != value)
        {
            return Err(D::Error::custom(format!("{name} has two values")));
        }
    }
    Ok(labels)
}
