//! Query parameters for secret values.

use super::query::flag;
use application::RequestContext;
use serde::{Deserialize, Deserializer};

/// The form in which a read returns secrets.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct RevealQuery {
    #[serde(deserialize_with = "given_flag")]
    reveal: Option<bool>,
}

impl RevealQuery {
    pub(crate) fn of(&self, ctx: RequestContext) -> RequestContext {
        RequestContext { reveal: self.reveal, ..ctx }
    }
}

fn given_flag<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<bool>, D::Error> {
    flag(deserializer).map(Some)
}

/// The secrets of a patched document.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct SealQuery {
    pub(crate) secret: Vec<String>,
    pub(crate) unseal: Vec<String>,
}
