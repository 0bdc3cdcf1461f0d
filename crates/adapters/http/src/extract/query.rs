//! Query parameters. An operation accepts only the parameters that it declares; all others are refused.

use super::plain_parameters;
use crate::operation::{Handling, OperationInfo};
use crate::problem::{Code, Problem};
use crate::request_info::RequestInfo;
use application::ports::{Consistency, Freshness};
use application::{ImportMode, KeyFilter};
use axum::extract::FromRequestParts;
use domain::limits::CONFIG_KEY_BYTES_MAX;
use domain::{ConfigKey, Revision};
use guardian_api::operation::parameter::{Parameter, Place};
use guardian_api::operations::parameters::KEYS_NAMED_MAX;
use http::Uri;
use http::request::Parts;
use serde::de::{DeserializeOwned, Error as _, IgnoredAny};
use serde::{Deserialize, Deserializer};
use std::collections::BTreeSet;

/// Default page size.
pub(crate) const PAGE_SIZE_DEFAULT: usize = 50;
/// Maximum page size.
pub(crate) const PAGE_SIZE_MAX: usize = 1000;

/// Maximum revision or version; the documented format is a signed 64-bit number.
pub(super) const NUMBER_MAX: u64 = i64::MAX as u64;

/// Extractor: some of the query parameters. Other parameters are left to other extractors of the operation.
pub(crate) struct Query<T>(pub(crate) T);

/// Whether a change is a dry run.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct DryRunQuery {
    #[serde(deserialize_with = "flag")]
    pub(crate) dry_run: bool,
}

/// The required freshness of a read.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct ReadQuery {
    #[serde(deserialize_with = "consistency")]
    consistency: Consistency,
    #[serde(deserialize_with = "revision_or_zero")]
    min_revision: Option<Revision>,
}

/// The requested page of a list.
#[derive(Deserialize)]
#[serde(default)]
pub(crate) struct PageQuery {
    #[serde(deserialize_with = "page_size")]
    pub(crate) page_size: usize,
    #[serde(deserialize_with = "page_token")]
    pub(crate) page_token: Option<String>,
}

/// What list items include.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) enum Include {
    /// Without the documents.
    #[default]
    Metadata,
    /// With the documents.
    Content,
}

/// The requested keys of an environment.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct KeyQuery {
    #[serde(deserialize_with = "keys")]
    key: BTreeSet<ConfigKey>,
    #[serde(deserialize_with = "prefixes")]
    prefix: BTreeSet<String>,
}

impl KeyQuery {
    /// The filter of keys.
    pub(crate) fn filter(&self) -> Result<KeyFilter, Problem> {
        if self.key.len() + self.prefix.len() > KEYS_NAMED_MAX {
            let rule = format!("and prefix may appear at most {KEYS_NAMED_MAX} times in total");
            return Err(invalid("key", &rule).with("limit", KEYS_NAMED_MAX));
        }
        Ok(KeyFilter::new(self.key.clone(), self.prefix.clone()))
    }

    /// The filter as text, to bind a page token to it. The text is unambiguous, because no key contains a line break.
    pub(crate) fn text(&self) -> String {
        let keys = self.key.iter().map(|key| format!("={key}"));
        let prefixes = self.prefix.iter().map(|prefix| format!("^{prefix}"));
        keys.chain(prefixes).collect::<Vec<_>>().join("\n")
    }
}

/// Which configs to list, and whether to include their documents.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct ConfigListQuery {
    #[serde(deserialize_with = "include")]
    pub(crate) include: Include,
    #[serde(deserialize_with = "flag")]
    pub(crate) deleted: bool,
    #[serde(deserialize_with = "own_layer")]
    pub(crate) layer: bool,
}

/// Whether a write needs no precondition.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct OverwriteQuery {
    #[serde(deserialize_with = "flag")]
    pub(super) overwrite: bool,
}

/// The confirmation needed to delete an environment that inherits configs.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct InheritedQuery {
    #[serde(deserialize_with = "flag")]
    pub(crate) inherited: bool,
}

/// The choice between own layers and effective documents.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct OwnLayerQuery {
    #[serde(deserialize_with = "own_layer")]
    pub(crate) layer: bool,
}

/// How an import treats existing items.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct ImportQuery {
    #[serde(deserialize_with = "import_mode")]
    pub(crate) mode: ImportMode,
    #[serde(deserialize_with = "change_bases")]
    pub(crate) bases: bool,
}

impl ReadQuery {
    pub(crate) fn freshness(&self) -> Freshness {
        Freshness { consistency: self.consistency, min_revision: self.min_revision }
    }
}

impl Default for PageQuery {
    fn default() -> Self {
        Self { page_size: PAGE_SIZE_DEFAULT, page_token: None }
    }
}

impl<S: Send + Sync, T: DeserializeOwned> FromRequestParts<S> for Query<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        let query = parts.uri.query().unwrap_or_default();
        if let Some(group) = plain_parameters::group(query) {
            return Ok(Self(group));
        }

        let deserializer = serde_html_form::Deserializer::from_bytes(query.as_bytes());
        serde_path_to_error::deserialize(deserializer).map(Self).map_err(|error| {
            let reason = error.inner().to_string();
            if let Some(parameter) = reason.strip_prefix("missing field ") {
                return invalid(parameter.trim_matches('`'), "is required");
            }
            let parameter = error.path().to_string();
            let operation = RequestInfo::of(&parts.extensions).ok().and_then(|info| info.operation);
            let declared = operation.and_then(|operation| operation.parameter(Place::Query, &parameter));
            with_limit(invalid(&parameter, &reason), declared)
        })
    }
}

/// Refuses repeated query parameters, and parameters that the operation does not declare. Ignoring them would mislead
/// the client.
pub(crate) fn check_parameters(operation: &OperationInfo, uri: &Uri) -> Result<(), Problem> {
    let Some(query) = uri.query() else { return Ok(()) };
    if matches!(operation.handling, Handling::Probe | Handling::Callback) {
        return Ok(());
    }

    if let Some(pairs) = plain_parameters::pairs(query) {
        return check_names(operation, pairs.map(|(name, _)| name));
    }
    let pairs: Vec<(String, IgnoredAny)> = serde_html_form::from_str(query)
        .map_err(|_| Problem::new(Code::InvalidParameter, "the query is not well formed"))?;
    check_names(operation, pairs.iter().map(|(name, _)| name.as_str()))
}

fn check_names<'a>(operation: &OperationInfo, names: impl Iterator<Item = &'a str>) -> Result<(), Problem> {
    let mut seen = Vec::new();
    for name in names {
        let Some(declared) = operation.parameter(Place::Query, name) else {
            let display_name: String = name.chars().take(64).collect();
            let detail = format!("the operation has no parameter {display_name:?}");
            return Err(Problem::new(Code::UnknownParameter, detail).with("parameter", display_name));
        };
        if seen.contains(&name) {
            return Err(invalid(name, "must appear only once"));
        }
        if !declared.may_repeat {
            seen.push(name);
        }
    }
    Ok(())
}

/// Adds the declared limit of the parameter to the problem.
fn with_limit(problem: Problem, declared: Option<&Parameter>) -> Problem {
    match declared.copied() {
        Some(Parameter { max_items: Some(items), .. }) => problem.with("limit", items),
        Some(Parameter { maximum: Some(maximum), .. }) => problem.with("limit", maximum),
        Some(Parameter { max_length: Some(bytes), .. }) => problem.with("limit_bytes", bytes),
        _ => problem,
    }
}

/// Reads a value with `parse`, whose error says which rule the text breaks.
pub(super) fn parsed<'de, D: Deserializer<'de>, T>(
    deserializer: D,
    parse: impl FnOnce(&str) -> Result<T, String>,
) -> Result<T, D::Error> {
    parse(&String::deserialize(deserializer)?).map_err(D::Error::custom)
}

/// Reads one of the values by its name.
pub(super) fn one_of<'de, D: Deserializer<'de>, T: Copy>(
    deserializer: D,
    values: &[(&str, T)],
) -> Result<T, D::Error> {
    parsed(deserializer, |text| {
        let found = values.iter().find(|(name, _)| *name == text).map(|(_, value)| *value);
        let names = || values.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(" or ");
        found.ok_or_else(|| format!("must be {}", names()))
    })
}

/// Reads `true` or `false`.
pub(super) fn flag<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    one_of(deserializer, &[("true", true), ("false", false)])
}

/// Reads a whole number in the range, without a sign.
pub(super) fn whole_number<'de, D: Deserializer<'de>>(
    deserializer: D,
    least: u64,
    most: u64,
) -> Result<u64, D::Error> {
    parsed(deserializer, |text| {
        let number = number(text).filter(|number| (least..=most).contains(number));
        number.ok_or_else(|| format!("must be {least} to {most}"))
    })
}

pub(super) fn consistency<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Consistency, D::Error> {
    let values = [
        ("linearizable", Consistency::Linearizable),
        ("stale", Consistency::Stale),
        ("linearizable-or-stale", Consistency::LinearizableOrStale),
    ];
    one_of(deserializer, &values)
}

/// Reads a revision; 0 is allowed.
pub(super) fn revision_or_zero<'de, D: Deserializer<'de>>(d: D) -> Result<Option<Revision>, D::Error> {
    whole_number(d, 0, NUMBER_MAX).map(|number| Some(Revision(number)))
}

fn import_mode<'de, D: Deserializer<'de>>(deserializer: D) -> Result<ImportMode, D::Error> {
    let modes =
        [("create", ImportMode::Create), ("merge", ImportMode::Merge), ("replace", ImportMode::Replace)];
    one_of(deserializer, &modes)
}

fn include<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Include, D::Error> {
    one_of(deserializer, &[("content", Include::Content)])
}

/// Reads `layer=own`.
pub(super) fn own_layer<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    one_of(deserializer, &[("own", true)])
}

fn change_bases<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    one_of(deserializer, &[("change", true)])
}

/// Reads `layer=effective`.
pub(super) fn effective_layer<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    one_of(deserializer, &[("effective", true)])
}

fn page_size<'de, D: Deserializer<'de>>(deserializer: D) -> Result<usize, D::Error> {
    let size = whole_number(deserializer, 1, PAGE_SIZE_MAX as u64)?;
    usize::try_from(size).map_err(D::Error::custom)
}

fn page_token<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    parsed(deserializer, |text| Ok(Some(text.to_owned()).filter(|token| !token.is_empty())))
}

fn keys<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeSet<ConfigKey>, D::Error> {
    let parse = |text: String| {
        let refused = |error| D::Error::custom(format!("is not a key: {error}; write a + as %2B"));
        ConfigKey::parse(&text).map_err(refused)
    };
    Vec::<String>::deserialize(deserializer)?.into_iter().map(parse).collect()
}

fn prefixes<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeSet<String>, D::Error> {
    let prefixes = BTreeSet::<String>::deserialize(deserializer)?;
    if prefixes.iter().all(|prefix| ConfigKey::is_prefix(prefix)) {
        return Ok(prefixes);
    }
    let pattern = ConfigKey::PREFIX_PATTERN;
    let rule = format!("must be at most {CONFIG_KEY_BYTES_MAX} bytes and match {pattern}; write a + as %2B");
    Err(D::Error::custom(rule))
}

pub(super) fn number(text: &str) -> Option<u64> {
    text.parse().ok().filter(|_| text.bytes().all(|byte| byte.is_ascii_digit()))
}

pub(super) fn invalid(parameter: &str, rule: &str) -> Problem {
    Problem::new(Code::InvalidParameter, format!("{parameter} {rule}")).with("parameter", parameter)
}
