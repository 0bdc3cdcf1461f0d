//! Conversion of a provider's claims to an external identity.

use crate::settings::ProviderSettings;
use application::ports::identity::{EmailFault, ExternalIdentity, ExternalProfile};
use domain::Email;
use domain::limits::KEY_LABEL_BYTES_MAX;
use serde::Deserialize;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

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
    /// Whether the provider has verified the email address; `None` if it does not say. Entra ID has no
    /// `email_verified`. Its optional claim `xms_edov` says that the owner of the address's domain is verified.
    fn is_verified(&self) -> Option<bool> {
        let standard = self.email_verified.as_ref();
        let standard = standard
            .map(|claim| matches!(claim, BooleanClaim::Flag(true) | BooleanClaim::Text(TrueOrFalse::True)));
        standard.or_else(|| self.other.get("xms_edov").filter(|claim| !claim.is_null()).map(is_true))
    }

    /// The groups in the claim `name`, an array or a single string; `None` if the claim is absent. The size of a
    /// provider's response bounds their number.
    fn groups(&self, name: &str) -> Option<Vec<String>> {
        let different: BTreeSet<&str> = match self.other.get(name)? {
            Value::String(group) => [group.as_str()].into(),
            Value::Array(many) => many.iter().filter_map(Value::as_str).collect(),
            _ => BTreeSet::new(),
        };
        Some(different.into_iter().map(str::to_owned).collect())
    }

    /// Whether the claim `name` exists, but only at another source (`OpenID` Connect Core section 5.6.2). Entra ID does
    /// this for a user in more than 200 groups, or sends `hasgroups`.
    fn withholds(&self, name: &str) -> bool {
        self.other.get("_claim_names").is_some_and(|names| names.get(name).is_some())
            || name == "groups" && self.other.get("hasgroups").is_some_and(is_true)
    }
}

fn is_true(claim: &Value) -> bool {
    claim.as_bool() == Some(true) || matches!(claim.as_str(), Some("true" | "1"))
}

/// The collected claims. The userinfo response supplies claims that are missing from the ID token.
#[derive(Debug)]
pub(crate) struct CollectedClaims<'a> {
    settings: &'a ProviderSettings,
    /// The address, and whether the provider says that it is verified.
    email: Option<(String, Option<bool>)>,
    name: Option<String>,
    groups: Option<Vec<String>>,
    groups_withheld: bool,
    userinfo_failed: bool,
}

impl<'a> CollectedClaims<'a> {
    pub(crate) fn new(settings: &'a ProviderSettings) -> Self {
        Self {
            settings,
            email: None,
            name: None,
            groups: None,
            groups_withheld: false,
            userinfo_failed: false,
        }
    }

    /// Adds the claims that were not collected yet. An address is verified only by the response that contains it.
    pub(crate) fn add(&mut self, claims: &ProfileClaims) {
        // A verified address comes first. A refusal to vouch counts more than silence.
        let rank = |verified: Option<bool>| verified.map_or(0, |verified| 1 + u8::from(verified));
        if let Some(email) = &claims.email
            && self.email.as_ref().is_none_or(|(_, known)| rank(*known) < rank(claims.is_verified()))
        {
            self.email = Some((email.clone(), claims.is_verified()));
        }
        self.name = self.name.take().or_else(|| label(claims.name.as_deref()?));
        if let Some(claim) = &self.settings.groups_claim {
            self.groups = self.groups.take().or_else(|| claims.groups(claim));
            self.groups_withheld |= claims.withholds(claim);
        }
    }

    /// Whether a claim that Guardian uses is missing.
    pub(crate) fn lacks_something(&self) -> bool {
        !matches!(self.email, Some((_, Some(true)))) || self.name.is_none() || self.lacks_groups()
    }

    /// Whether groups are mapped, and the provider has said nothing about the user's groups.
    pub(crate) fn lacks_groups(&self) -> bool {
        let mapped = self.settings.groups_claim.is_some() && !self.settings.groups.is_empty();
        mapped && self.groups.is_none() && !self.groups_withheld
    }

    /// Records that the missing claims could not be fetched.
    pub(crate) fn userinfo_failed(&mut self) {
        self.userinfo_failed = true;
    }

    fn email(&self) -> Result<Email, EmailFault> {
        let usable = |address: &str| Email::from_input(address).map_err(|_| EmailFault::Malformed);
        match &self.email {
            Some((address, Some(true))) => usable(address),
            Some((address, None)) if self.settings.trust_email => usable(address),
            Some((_, Some(false))) => Err(EmailFault::Unverified),
            Some((_, None)) | None if self.userinfo_failed => Err(EmailFault::Unavailable),
            Some((_, None)) => Err(EmailFault::NotVouchedFor),
            None => Err(EmailFault::Absent),
        }
    }

    pub(crate) fn profile(self, identity: ExternalIdentity) -> ExternalProfile {
        let email = self.email();
        // An absent claim means no groups: providers omit an empty list.
        let groups = self.groups.or_else(|| (!self.groups_withheld).then(Vec::new));
        ExternalProfile { identity, email, name: self.name, groups }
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
        let expected =
            expected.map(|groups| groups.iter().map(|group| (*group).to_owned()).collect::<Vec<_>>());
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
    }

    #[test]
    fn names_are_truncated_without_control_characters() {
        assert_eq!(label(" Ann\u{0}\n Lee "), Some("Ann Lee".to_owned()));
        assert_eq!(label(&"é".repeat(200)).map(|name| name.len()), Some(KEY_LABEL_BYTES_MAX));
        assert_eq!(label("\n \u{7}"), None);
    }
}
