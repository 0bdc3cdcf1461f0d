//! The evaluation context: what a client says about its user. It is parsed once for any number of flags.

use crate::value::{RuleMembers, RuleValue, rule_members};
use exact_json::{CompactError, JsonNode};

/// An evaluation context.
#[derive(Debug)]
pub struct FlagContext {
    pub(crate) members: RuleMembers,
    /// The size of the context as one value.
    pub(crate) bytes: usize,
}

impl FlagContext {
    /// Maximum length of the JSON text, in bytes.
    pub const BYTES_MAX: usize = 32 * 1024;
    /// Maximum nesting of arrays and objects.
    pub const NESTING_MAX: usize = 16;

    /// Reads a JSON object within the two limits. The error is a message for the client.
    pub fn parse(json: &str) -> Result<Self, String> {
        if json.len() > Self::BYTES_MAX {
            return Err(format!("the context has {} bytes; the limit is {}", json.len(), Self::BYTES_MAX));
        }
        let compact = exact_json::compact(json, Self::NESTING_MAX).map_err(|error| match error {
            CompactError::TooDeep => {
                format!("the context is nested deeper than {} levels", Self::NESTING_MAX)
            }
            CompactError::Syntax(cause) => format!("the context is not valid JSON: {cause}"),
        })?;
        let Some(JsonNode::Object(members)) = exact_json::parse(&compact) else {
            return Err("the context must be a JSON object".to_owned());
        };
        let members = rule_members(&members);
        // A split would put no such user into a bucket, and all would get the default variant.
        if members.get("targetingKey").is_some_and(|key| key.as_text().is_none() && !key.is_null()) {
            return Err("targetingKey must be a string".to_owned());
        }
        Ok(Self { bytes: RuleValue::object_bytes(&members), members })
    }
}
