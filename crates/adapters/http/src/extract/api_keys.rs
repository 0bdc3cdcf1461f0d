//! Query parameters of the operations on API keys.

use super::query::{parsed, whole_number};
use domain::limits::{API_KEY_OVERLAP_MS_DEFAULT, API_KEY_OVERLAP_MS_MAX};
use serde::{Deserialize, Deserializer};

/// Maximum length of an actor, in bytes: `api-key:` and an id.
const ACTOR_BYTES_MAX: usize = 128;
/// Maximum overlap, in seconds.
const OVERLAP_SECONDS_MAX: u64 = API_KEY_OVERLAP_MS_MAX / 1000;

/// The filter of a list of API keys.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct CreatedByQuery {
    #[serde(deserialize_with = "actor")]
    pub(crate) created_by: Option<String>,
}

/// The overlap: how long a rotated secret stays valid.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct OverlapQuery {
    #[serde(deserialize_with = "overlap_seconds")]
    overlap_seconds: Option<u64>,
}

impl OverlapQuery {
    /// The overlap in milliseconds.
    pub(crate) fn overlap_ms(&self) -> u64 {
        self.overlap_seconds.map_or(API_KEY_OVERLAP_MS_DEFAULT, |seconds| seconds * 1000)
    }
}

fn actor<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b":_-".contains(&byte);
    parsed(deserializer, |text| {
        let valid = text.len() <= ACTOR_BYTES_MAX && text.bytes().all(allowed);
        let refused = || "must be user:<id>, api-key:<id> or system".to_owned();
        valid.then(|| Some(text.to_owned())).ok_or_else(refused)
    })
}

fn overlap_seconds<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    whole_number(deserializer, 0, OVERLAP_SECONDS_MAX).map(Some)
}
