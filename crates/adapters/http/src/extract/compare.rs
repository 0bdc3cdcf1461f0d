//! Query parameters of the comparison of two environments.

use super::query::{NUMBER_MAX, invalid, one_of, parsed, whole_number};
use crate::problem::Problem;
use application::Moment;
use domain::{EnvironmentName, Revision};
use serde::{Deserialize, Deserializer};

/// The environments to compare.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct CompareQuery {
    #[serde(deserialize_with = "environment")]
    from: Option<EnvironmentName>,
    #[serde(deserialize_with = "environment")]
    to: Option<EnvironmentName>,
    #[serde(deserialize_with = "own")]
    pub(crate) layer: bool,
    #[serde(deserialize_with = "equal")]
    pub(crate) include: bool,
    #[serde(deserialize_with = "revision")]
    revision: Option<Revision>,
}

impl CompareQuery {
    /// Both environments.
    pub(crate) fn environments(&self) -> Result<[EnvironmentName; 2], Problem> {
        let [from, to] = [("from", &self.from), ("to", &self.to)]
            .map(|(name, given)| given.clone().ok_or_else(|| invalid(name, "is required")));
        Ok([from?, to?])
    }

    pub(crate) fn moment(&self) -> Moment {
        self.revision.map_or(Moment::Now, Moment::Revision)
    }
}

fn environment<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<EnvironmentName>, D::Error> {
    parsed(deserializer, |text| {
        EnvironmentName::parse(text).map(Some).map_err(|error| format!("is not allowed: {error}"))
    })
}

fn own<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    one_of(deserializer, &[("effective", false), ("own", true)])
}

fn equal<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    one_of(deserializer, &[("equal", true)])
}

fn revision<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Revision>, D::Error> {
    whole_number(deserializer, 1, NUMBER_MAX).map(|number| Some(Revision(number)))
}
