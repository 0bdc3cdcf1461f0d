//! The rules for the claims of signed statements: those of instances, and those of other systems (RFC 7519).

use crate::error::ForeignTokenFault;
use domain::{Timestamp, TrustTerms};
use serde_json::Value;

/// How far the time of an instance's assertion may differ from the node's clock, in seconds.
const ASSERTION_SKEW_SECONDS: u64 = 300;
/// The tolerance for the clock of an issuer, in seconds.
const ISSUER_SKEW_SECONDS: i64 = 60;
/// Maximum length of the value of a claim in a refusal.
const QUOTED_BYTES_MAX: usize = 500;

/// Checks that an instance has made its assertion just now.
pub(super) fn check_assertion(claims: &Value, now: Timestamp) -> Result<(), String> {
    let made = claims["iat"].as_i64().ok_or("the assertion needs the claim iat, in whole seconds")?;
    let apart = made.abs_diff(now.0 / 1000);
    if apart <= ASSERTION_SKEW_SECONDS {
        return Ok(());
    }
    Err(format!(
        "the time of the assertion differs from the server's by {apart} s, at most {ASSERTION_SKEW_SECONDS} s are \
         allowed; check the clock of the host"
    ))
}

/// Checks the verified claims of another system's token. The reason never quotes what the rule demands.
pub(super) fn check_foreign(
    claims: &Value,
    terms: &TrustTerms,
    now: Timestamp,
) -> Result<(), ForeignTokenFault> {
    let now = now.0 / 1000;
    if claims["iss"] != *terms.issuer {
        return Err(ForeignTokenFault::RuleNotMet(
            "the token is from another issuer than that of the trust rule".to_owned(),
        ));
    }
    if !any_value(&claims["aud"], &|audience| audience == terms.audience) {
        return Err(ForeignTokenFault::RuleNotMet(
            "the token is not for the audience of the trust rule".to_owned(),
        ));
    }

    let expiry = claims["exp"]
        .as_i64()
        .ok_or(ForeignTokenFault::Invalid("the token needs the claim exp, in whole seconds"))?;
    if expiry.saturating_add(ISSUER_SKEW_SECONDS) <= now {
        return Err(ForeignTokenFault::Expired);
    }
    let has_begun = |start: &Value| start.as_i64().is_some_and(|start| start <= now + ISSUER_SKEW_SECONDS);
    if !claims.get("nbf").is_none_or(has_begun) {
        return Err(ForeignTokenFault::Invalid("the token is not valid yet"));
    }

    for (name, pattern) in &terms.claims {
        let value = if name.starts_with('/') { claims.pointer(name) } else { claims.get(name) };
        let fits =
            |text: &str| pattern.strip_suffix('*').map_or(text == pattern, |start| text.starts_with(start));
        if !value.is_some_and(|value| any_value(value, &fits)) {
            let sent = value.map_or_else(|| "missing".to_owned(), Value::to_string);
            let sent = &sent[..sent.floor_char_boundary(QUOTED_BYTES_MAX)];
            return Err(ForeignTokenFault::RuleNotMet(format!(
                "the claim {name} of the token is {sent}, which does not satisfy the trust rule"
            )));
        }
    }
    Ok(())
}

/// Whether a scalar, or any scalar in a list, fits as text.
fn any_value(value: &Value, fits: &dyn Fn(&str) -> bool) -> bool {
    match value {
        Value::String(text) => fits(text),
        Value::Bool(_) | Value::Number(_) => fits(&value.to_string()),
        Value::Array(items) => items.iter().any(|item| !item.is_array() && any_value(item, fits)),
        Value::Null | Value::Object(_) => false,
    }
}
