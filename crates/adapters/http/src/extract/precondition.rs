//! Conditional requests (RFC 9110 section 13): preconditions of changes, and `If-None-Match` on reads.

use super::query::{OverwriteQuery, Query};
use crate::entity_tag::{Match, matched, unquoted};
use crate::operation::OperationInfo;
use crate::problem::{Code, Problem};
use application::ConfigTag;
use axum::extract::FromRequestParts;
use domain::{Precondition, SchemaVersion, Version};
use guardian_api::operation::parameter::Place;
use http::header::{IF_MATCH, IF_NONE_MATCH};
use http::request::Parts;
use http::{HeaderMap, HeaderName, HeaderValue};

/// The rule for a version in `If-Match`.
const ONE_VERSION: &str = "must be one version in double quotes, such as \"7\", or *";

/// Extractor: the required precondition of a change to an existing config.
pub(crate) struct IfMatch(pub(crate) Precondition);

/// Extractor: the required precondition of a put, which may also create the config.
pub(crate) struct PutPrecondition(pub(crate) Precondition);

/// Extractor: the required precondition of a rollback, which may also restore a deleted config.
pub(crate) struct RollbackPrecondition(pub(crate) Precondition);

/// Extractor: the required precondition of a change to an environment: its version, or `None` for any.
pub(crate) struct EnvironmentPrecondition(pub(crate) Option<Version>);

/// Extractor: the optional precondition of a schema change.
pub(crate) struct SchemaPrecondition(pub(crate) Option<SchemaVersion>);

/// Extractor: the optional precondition of a change to a policy; 0 if there must be none.
pub(crate) struct PolicyPrecondition(pub(crate) Option<domain::Revision>);

impl<S: Send + Sync> FromRequestParts<S> for PolicyPrecondition {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let SchemaPrecondition(version) = SchemaPrecondition::from_request_parts(parts, state).await?;
        Ok(Self(version.map(|version| domain::Revision(version.0))))
    }
}

/// Extractor: whether a `PUT` of something without versions may only create it (`If-None-Match: *`).
pub(crate) struct CreateOnly(pub(crate) bool);

impl<S: Send + Sync> FromRequestParts<S> for CreateOnly {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        let is_asked = parts.headers.contains_key(IF_NONE_MATCH);
        Ok(Self(is_asked && matches!(given(&parts.headers)?, Some(Precondition::Absent))))
    }
}

/// Extractor: the entity tags that a client has (`If-None-Match`).
pub(crate) struct IfNoneMatch(Vec<HeaderValue>);

impl<S: Send + Sync> FromRequestParts<S> for PutPrecondition {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let Query(query) = Query::<OverwriteQuery>::from_request_parts(parts, state).await?;
        match (given(&parts.headers)?, query.overwrite) {
            (Some(_), true) => {
                Err(invalid("If-Match", "and If-None-Match cannot be combined with overwrite=true"))
            }
            (None, true) => Ok(Self(Precondition::Any)),
            (Some(expected), false) => Ok(Self(expected)),
            (None, false) => Err(required(
                "If-Match: \"<version>\" to change, If-None-Match: * to create, or ?overwrite=true for either",
            )),
        }
    }
}

impl<S: Send + Sync> FromRequestParts<S> for RollbackPrecondition {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        let missing = "If-Match: \"<version>\", or If-None-Match: * to restore a deleted config";
        given(&parts.headers)?.map(Self).ok_or_else(|| required(missing))
    }
}

/// Refuses a change with a precondition header that its operation does not evaluate. `If-Match: *` passes: it names no
/// version, and clients send it with every change. `If-None-Match: *` passes for a creation, which implies it.
pub(super) fn check_preconditions(operation: &OperationInfo, parts: &Parts) -> Result<(), Problem> {
    if parts.method.is_safe() {
        return Ok(());
    }

    // An ignored precondition would make the change unconditional, while its client believes it is protected.
    for (name, star_passes) in [
        ("If-Match", true),
        ("If-None-Match", operation.id.starts_with("create_")),
        ("If-Unmodified-Since", false),
    ] {
        let is_condition = |value: &HeaderValue| !(star_passes && value == "*");
        let has_condition = parts.headers.get_all(name).iter().any(is_condition);
        if has_condition && operation.parameter(Place::Header, name).is_none() {
            let advice = match operation.id {
                "rollback_environment" | "promote" | "copy_config" => "; send expected_revision in the body",
                "transact" => "; send expected_version in each operation",
                _ => "",
            };
            return Err(invalid(name, &format!("is not allowed here{advice}")));
        }
    }
    Ok(())
}

/// The precondition in the headers, including `If-None-Match: *`.
fn given(headers: &HeaderMap) -> Result<Option<Precondition>, Problem> {
    match (if_match(headers)?, absent(headers)?) {
        (Some(_), true) => Err(invalid("If-None-Match", "cannot be combined with If-Match")),
        (None, true) => Ok(Some(Precondition::Absent)),
        (expected, false) => Ok(expected.map(Into::into)),
    }
}

impl<S: Send + Sync> FromRequestParts<S> for IfMatch {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        if parts.headers.contains_key(IF_NONE_MATCH) {
            return Err(invalid("If-None-Match", "is not allowed here; use If-Match"));
        }
        let expected = if_match(&parts.headers)?.ok_or_else(|| required("If-Match: \"<version>\""))?;
        Ok(Self(expected.into()))
    }
}

impl<S: Send + Sync> FromRequestParts<S> for EnvironmentPrecondition {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let IfMatch(expected) = IfMatch::from_request_parts(parts, state).await?;
        if matches!(expected, Precondition::Tag(_)) {
            return Err(invalid("If-Match", ONE_VERSION));
        }
        Ok(Self(expected.version()))
    }
}

impl<S: Send + Sync> FromRequestParts<S> for SchemaPrecondition {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        if parts.headers.contains_key(IF_NONE_MATCH) {
            return Err(invalid("If-None-Match", "is not allowed here; use If-Match"));
        }
        Ok(Self(match if_match(&parts.headers)? {
            Some(Match::Version(version)) => Some(SchemaVersion(version)),
            Some(Match::Tag(_)) => {
                return Err(invalid("If-Match", ONE_VERSION));
            }
            Some(Match::Any) | None => None,
        }))
    }
}

impl IfNoneMatch {
    /// Whether the client has this version, by weak comparison; `*` matches any.
    pub(crate) fn has(&self, version: u64) -> bool {
        self.any(|tag| tag == "*" || unquoted(tag) == Some(version))
    }

    /// Whether the client has the config with this tag.
    pub(crate) fn has_config(&self, tag: ConfigTag) -> bool {
        self.has_tag(&format!("\"{tag}\""))
    }

    /// Whether the client has this tag, given in quotes. Compares weakly.
    pub(crate) fn has_tag(&self, opaque: &str) -> bool {
        self.any(|tag| tag == "*" || tag == opaque)
    }

    /// Whether the client sent `"0"`, the tag of a missing config.
    pub(crate) fn has_nothing(&self) -> bool {
        self.any(|tag| unquoted(tag) == Some(0))
    }

    /// Whether any tag satisfies the predicate, ignoring the weak prefix.
    fn any(&self, wanted: impl Fn(&str) -> bool) -> bool {
        let lists = self.0.iter().filter_map(|value| value.to_str().ok());
        lists.flat_map(tags).any(|tag| match tag.strip_prefix("W/") {
            Some("*") => false,
            Some(opaque) => wanted(opaque),
            None => wanted(tag),
        })
    }

    /// Whether the client sent any tag.
    pub(crate) fn is_any(&self) -> bool {
        !self.0.is_empty()
    }
}

impl<S: Send + Sync> FromRequestParts<S> for IfNoneMatch {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        Ok(Self(parts.headers.get_all(IF_NONE_MATCH).iter().cloned().collect()))
    }
}

fn if_match(headers: &HeaderMap) -> Result<Option<Match>, Problem> {
    let Some(text) = single(headers, &IF_MATCH, "If-Match")? else { return Ok(None) };
    if text == "*" {
        return Ok(Some(Match::Any));
    }
    if text.starts_with("W/") {
        return Err(invalid("If-Match", "must be a strong entity tag; a weak one never matches"));
    }

    matched(text).map(Some).ok_or_else(|| invalid("If-Match", ONE_VERSION))
}

/// Whether the request has `If-None-Match: *`.
fn absent(headers: &HeaderMap) -> Result<bool, Problem> {
    match single(headers, &IF_NONE_MATCH, "If-None-Match")? {
        None => Ok(false),
        Some("*") => Ok(true),
        Some(_) => Err(invalid("If-None-Match", "must be * in a write request")),
    }
}

fn single<'a>(
    headers: &'a HeaderMap,
    name: &HeaderName,
    display_name: &'static str,
) -> Result<Option<&'a str>, Problem> {
    let mut values = headers.get_all(name).iter();
    let Some(first) = values.next() else { return Ok(None) };
    if values.next().is_some() {
        return Err(invalid(display_name, "must appear only once"));
    }
    first.to_str().map(str::trim).map(Some).map_err(|_| invalid(display_name, "must be ASCII"))
}

/// Splits a list of tags; commas inside quotes do not separate.
fn tags(list: &str) -> Vec<&str> {
    let mut quoted = false;
    let ends = |c: char| {
        quoted ^= c == '"';
        c == ',' && !quoted
    };
    list.split(ends).map(str::trim).filter(|tag| !tag.is_empty()).collect()
}

pub(super) fn invalid(header: &'static str, rule: &str) -> Problem {
    Problem::new(Code::InvalidPrecondition, format!("{header} {rule}")).with("header", header)
}

fn required(what: &str) -> Problem {
    Problem::new(Code::PreconditionRequired, format!("send {what}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(sent: &[&'static str], version: u64, expected: bool) {
        let header = IfNoneMatch(sent.iter().map(|list| HeaderValue::from_static(list)).collect());
        assert_eq!(header.has(version), expected, "{sent:?} {version}");
        assert_eq!(header.has_nothing(), sent.iter().any(|list| list.contains("\"0\"")), "{sent:?}");
    }

    #[test]
    fn entity_tags_are_compared_as_text() {
        check(&["\"7\""], 7, true);
        check(&["W/\"7\""], 7, true);
        check(&["\"1\", W/\"0\" ,\"7\""], 7, true);
        check(&["\"1\"", "\"7\""], 7, true);
        check(&["*"], 7, true);
        for other in ["\"07\"", "\"+7\"", "\" 7\"", "7", "\"7", "\"x,7\"", "w/\"7\"", "\"7.0\"", "\"00\""] {
            check(&[other], 7, false);
        }
    }
}
