//! Query parameters of the search for a user's id.

use super::query::parsed;
use domain::{Email, ProjectName};
use serde::{Deserialize, Deserializer};

/// The user to find.
#[derive(Deserialize)]
pub(crate) struct UserIdQuery {
    #[serde(deserialize_with = "email")]
    pub(crate) email: Email,
    #[serde(default, deserialize_with = "project")]
    pub(crate) project: Option<ProjectName>,
}

fn email<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Email, D::Error> {
    parsed(deserializer, |text| Email::from_input(text).map_err(|_| "must be an e-mail address".to_owned()))
}

fn project<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<ProjectName>, D::Error> {
    let rule = |_| "must be the name of a project".to_owned();
    parsed(deserializer, |text| ProjectName::parse(text).map(Some).map_err(rule))
}
