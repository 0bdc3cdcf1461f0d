//! Query parameters of the search for a user's id.

use super::query::parsed;
use domain::{Email, ProjectName};
use serde::{Deserialize, Deserializer};
use utoipa::IntoParams;

/// The user to find.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct UserIdQuery {
    /// The whole e-mail address.
    #[param(value_type = String, max_length = 254, pattern = "email", example = "ann@example.org")]
    #[serde(deserialize_with = "email")]
    pub(crate) email: Email,
    /// The project in which the caller manages members. Default: the platform.
    #[param(value_type = Option<String>, max_length = 63, pattern = "name", example = "demo")]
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
