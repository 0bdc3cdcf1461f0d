//! The evaluation context: what a client says about its user. It is parsed once for any number of flags.

use crate::value::{RuleValue, rule_members};
use exact_json::{CompactError, JsonNode};
use std::sync::Arc;

pub(crate) const TARGETING_KEY: &str = "targetingKey";

/// What the rules of flags know about a user: a targeting key, and attributes that are JSON values. Make one for a
/// request, and use it for all flags. The default has neither.
#[derive(Clone, Debug, Default)]
pub struct FlagContext {
    pub(crate) targeting_key: Option<RuleValue>,
    /// All other members, in the order of [`sort_key`].
    pub(crate) members: Vec<(Arc<str>, RuleValue)>,
}

impl FlagContext {
    /// Maximum length of the JSON text, in bytes.
    pub const BYTES_MAX: usize = 32 * 1024;
    /// Maximum nesting of arrays and objects.
    pub const NESTING_MAX: usize = 16;

    /// The context of the user with this targeting key, which decides the user's bucket in a split.
    pub fn new(targeting_key: &str) -> Self {
        Self { targeting_key: Some(targeting_key.into()), members: Vec::new() }
    }

    /// The context with a further attribute.
    #[must_use]
    pub fn with(mut self, name: &str, value: impl Into<serde_json::Value>) -> Self {
        let value = RuleValue::from(&value.into());
        if name == TARGETING_KEY {
            self.targeting_key = Some(value);
        } else {
            match self.position(name) {
                Ok(at) => self.members[at].1 = value,
                Err(at) => self.members.insert(at, (name.into(), value)),
            }
        }
        self
    }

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
        let mut members = rule_members(&members);
        let mut context =
            Self { targeting_key: members.remove(TARGETING_KEY), members: members.into_iter().collect() };
        context.members.sort_unstable_by(|(a, _), (b, _)| sort_key(a).cmp(&sort_key(b)));
        context.fault().map(str::to_owned).map_or(Ok(context), Err)
    }

    /// Why no rule can read the targeting key. A split would put a user whose key is no string into no bucket, and
    /// all such users would get the default variant.
    pub fn fault(&self) -> Option<&'static str> {
        self.targeting_key
            .as_ref()
            .filter(|key| key.as_text().is_none() && !key.is_null())
            .map(|_| "targetingKey must be a string")
    }

    pub(crate) fn member(&self, name: &str) -> Option<&RuleValue> {
        self.position(name).ok().map(|at| &self.members[at].1)
    }

    fn position(&self, name: &str) -> Result<usize, usize> {
        self.members.binary_search_by(|(own, _)| sort_key(own).cmp(&sort_key(name)))
    }
}

/// Most names differ in their length, which is quicker to compare than their text.
fn sort_key(name: &str) -> (usize, &str) {
    (name.len(), name)
}
