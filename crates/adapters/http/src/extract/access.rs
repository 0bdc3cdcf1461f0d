//! Query parameters of the question who may do what.

use super::query::parsed;
use application::overview::PrincipalId;
use domain::{ApiKeyId, Permission, UserId};
use serde::{Deserialize, Deserializer};

/// The filters of a list of grants.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct AccessQuery {
    #[serde(deserialize_with = "permission")]
    pub(crate) permission: Option<Permission>,
    #[serde(deserialize_with = "principal")]
    pub(crate) principal: Option<PrincipalId>,
}

fn permission<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Permission>, D::Error> {
    let rule = |text: &str| format!("must be a permission, such as config:document:write, not `{text:.40}`");
    parsed(deserializer, |text| Permission::parse(text).map(Some).ok_or_else(|| rule(text)))
}

fn principal<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<PrincipalId>, D::Error> {
    parsed(deserializer, |text| {
        let principal = match text.split_once(':') {
            Some(("user", id)) => UserId::parse(id).ok().map(PrincipalId::User),
            Some(("api-key", id)) => ApiKeyId::parse(id).ok().map(PrincipalId::ApiKey),
            _ => None,
        };
        principal.map(Some).ok_or_else(|| "must be user:<id> or api-key:<id>".to_owned())
    })
}
