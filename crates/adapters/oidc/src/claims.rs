//! Conversion of a provider's claims to an external identity.

use application::ports::identity::{ExternalIdentity, ExternalProfile};
use domain::Email;
use domain::limits::KEY_LABEL_BYTES_MAX;
use serde::Deserialize;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of groups of a user, and maximum length of a group name in bytes.
const GROUPS_MAX: usize = 1000;
const GROUP_BYTES_MAX: usize = 256;

/// The user claims from an ID token or a userinfo response.
#[derive(Clone, Debug, Default, Deserialize)]
pub(crate) struct ProfileClaims {
    email: Option<String>,
    email_verified: Option<BooleanClaim>,
    name: Option<String>,
    /// All other claims, in any form.
    #[serde(flatten)]
    other: BTreeMap<String, Value>,
}

/// A boolean claim. Cognito and ADFS send booleans as strings.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(untagged)]
enum BooleanClaim {
    Flag(bool),
    Text(TrueOrFalse),
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum TrueOrFalse {
    True,
    False,
}

impl ProfileClaims {
    /// The email address, if the provider verified it.
    fn verified_email(&self) -> Option<&str> {
        let verified = matches!(
            self.email_verified,
            Some(BooleanClaim::Flag(true) | BooleanClaim::Text(TrueOrFalse::True))
        );
        self.email.as_deref().filter(|_| verified)
    }

    /// The groups in the claim `name`, an array or a single string; `None` if the claim is absent.
    fn groups(&self, name: &str) -> Option<Vec<String>> {
        let texts: Vec<&str> = match self.other.get(name)? {
            Value::String(one) => vec![one],
            Value::Array(many) => many.iter().filter_map(Value::as_str).collect(),
            _ => Vec::new(),
        };
        let short = texts.into_iter().filter(|text| text.len() <= GROUP_BYTES_MAX);
        let different: BTreeSet<&str> = short.take(GROUPS_MAX).collect();
        Some(different.into_iter().map(str::to_owned).collect())
    }
}

/// The collected claims. The userinfo response supplies claims that are missing from the ID token.
#[derive(Debug, Default)]
pub(crate) struct CollectedClaims {
    email: Option<Email>,
    name: Option<String>,
    groups: Option<Vec<String>>,
}

impl CollectedClaims {
    /// Adds the claims that were not collected yet. An email address is used only if it is verified.
    pub(crate) fn add(&mut self, claims: &ProfileClaims, groups_claim: Option<&str>) {
        self.email = self.email.take().or_else(|| Email::from_input(claims.verified_email()?).ok());
        self.name = self.name.take().or_else(|| label(claims.name.as_deref()?));
        self.groups = self.groups.take().or_else(|| claims.groups(groups_claim?));
    }

    /// Whether a claim that Guardian uses is missing.
    pub(crate) fn lacks_something(&self, groups_claim: Option<&str>) -> bool {
        self.email.is_none() || self.name.is_none() || (groups_claim.is_some() && self.groups.is_none())
    }

    pub(crate) fn profile(self, identity: ExternalIdentity) -> ExternalProfile {
        let groups = self.groups.unwrap_or_default();
        ExternalProfile { identity, email: self.email, name: self.name, groups }
    }
}

/// A display name without control characters, truncated to the length limit.
fn label(text: &str) -> Option<String> {
    let plain: String = text.chars().filter(|c| !c.is_control()).collect();
    let plain = plain.trim();
    let cut = &plain[..plain.floor_char_boundary(KEY_LABEL_BYTES_MAX)];
    (!cut.is_empty()).then(|| cut.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(claims: &str, expected: Option<&[&str]>) {
        let claims: ProfileClaims = serde_json::from_str(claims).expect("claims");
        let expected = expected.map(|groups| groups.iter().map(|one| (*one).to_owned()).collect::<Vec<_>>());
        assert_eq!(claims.groups("groups"), expected);
    }

    #[test]
    fn groups_may_be_an_array_or_a_string() {
        check(r#"{"groups":["b","a","b"],"x":1}"#, Some(&["a", "b"]));
        check(r#"{"groups":"a"}"#, Some(&["a"]));
        check(r#"{"groups":[]}"#, Some(&[]));
        check(r#"{"groups":[1,{"a":"b"},"c"]}"#, Some(&["c"]));
        check(r#"{"groups":{"a":1}}"#, Some(&[]));
        check(r#"{"roles":["a"]}"#, None);
        check(&format!(r#"{{"groups":["{}"]}}"#, "g".repeat(257)), Some(&[]));
    }

    #[test]
    fn names_are_truncated_without_control_characters() {
        assert_eq!(label(" Ann\u{0}\n Lee "), Some("Ann Lee".to_owned()));
        assert_eq!(label(&"é".repeat(200)).map(|name| name.len()), Some(KEY_LABEL_BYTES_MAX));
        assert_eq!(label("\n \u{7}"), None);
    }
}
