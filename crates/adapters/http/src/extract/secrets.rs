//! Query parameters for secret values.

use super::query::flag;
use application::RequestContext;
use serde::{Deserialize, Deserializer};
use utoipa::IntoParams;

/// The form in which a read returns secrets.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct RevealQuery {
    /// `true`: the plaintext of secret values; needs `config:secret:read`. `false`: their ciphertext. Without it,
    /// `/content` and watches refuse a document with secrets, and other reads return ciphertext.
    #[param(value_type = Option<bool>, example = false)]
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
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct SealQuery {
    /// The JSON Pointer of a value to seal; may be repeated.
    #[param(required = false, max_items = 256)]
    pub(crate) secret: Vec<String>,
    /// A JSON Pointer that stops being secret; may be repeated. Needs `config:secret:read`.
    #[param(required = false, max_items = 256)]
    pub(crate) unseal: Vec<String>,
}
