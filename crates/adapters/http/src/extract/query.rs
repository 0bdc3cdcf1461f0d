//! Query parameters. An operation accepts only the parameters that it documents; all others are refused.

use super::plain_parameters;
use crate::operation::{Handling, OperationInfo};
use crate::problem::{Code, Problem};
use application::ports::{Consistency, Freshness};
use application::{ImportMode, KeyFilter};
use axum::extract::FromRequestParts;
use domain::limits::CONFIG_KEY_BYTES_MAX;
use domain::{ConfigKey, Revision};
use http::Uri;
use http::request::Parts;
use serde::de::{DeserializeOwned, Error as _, IgnoredAny};
use serde::{Deserialize, Deserializer};
use serde_json::json;
use std::collections::BTreeSet;
use utoipa::IntoParams;
use utoipa::openapi::RefOr;
use utoipa::openapi::schema::{Array, ArrayBuilder, ObjectBuilder, Schema, Type};

/// Default page size.
pub(crate) const PAGE_SIZE_DEFAULT: usize = 50;
/// Maximum page size.
pub(crate) const PAGE_SIZE_MAX: usize = 1000;

/// Maximum revision or version; the documented format is a signed 64-bit number.
pub(super) const NUMBER_MAX: u64 = i64::MAX as u64;

/// Extractor: some of the query parameters. Other parameters are left to other extractors of the operation.
pub(crate) struct Query<T>(pub(crate) T);

/// Whether a change is a dry run.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct DryRunQuery {
    /// `true`: run all checks and change nothing. The body has `dry_run` and `effects`.
    #[param(value_type = Option<bool>, example = false)]
    #[serde(deserialize_with = "flag")]
    pub(crate) dry_run: bool,
}

/// The required freshness of a read.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct ReadQuery {
    /// `linearizable` (the default): the read sees every acknowledged write. `stale`: the state that this node has
    /// applied, even without a leader. `linearizable-or-stale`: stale only if there is no leader; the response header
    /// `Guardian-Consistency` says which was used.
    #[param(value_type = Option<String>, pattern = "^(linearizable|stale|linearizable-or-stale)$",
        example = "linearizable")]
    #[serde(deserialize_with = "consistency")]
    consistency: Consistency,
    /// Wait until this node has applied the revision; 503 `behind` after 5 seconds.
    #[param(value_type = Option<u64>, minimum = 0, example = 1)]
    #[serde(deserialize_with = "revision_or_zero")]
    min_revision: Option<Revision>,
}

/// The requested page of a list.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct PageQuery {
    /// The maximum number of items.
    #[param(value_type = Option<u32>, minimum = 1, maximum = 1000, default = 50)]
    #[serde(deserialize_with = "page_size")]
    pub(crate) page_size: usize,
    /// `next_page_token` of the previous page.
    #[param(value_type = Option<String>, max_length = 1024)]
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
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct KeyQuery {
    /// Only this key; may be repeated. With `prefix`, a config must match a key or a prefix.
    #[param(required = false, schema_with = keys_schema)]
    #[serde(deserialize_with = "keys")]
    key: BTreeSet<ConfigKey>,
    /// Only keys with this prefix; may be repeated. At most 100 keys and prefixes in total.
    #[param(required = false, schema_with = prefixes_schema)]
    #[serde(deserialize_with = "prefixes")]
    prefix: BTreeSet<String>,
}

/// Maximum number of keys and prefixes in one request.
const KEYS_NAMED_MAX: usize = 100;

fn keys_schema() -> Array {
    named(ConfigKey::PATTERN, "checkout.limits")
}

fn prefixes_schema() -> Array {
    named(ConfigKey::PREFIX_PATTERN, "checkout.")
}

fn named(pattern: &str, example: &str) -> Array {
    let text = ObjectBuilder::new().schema_type(Type::String).pattern(Some(pattern));
    let text = text.max_length(Some(CONFIG_KEY_BYTES_MAX)).examples([example]);
    ArrayBuilder::new().items(text.build()).max_items(Some(KEYS_NAMED_MAX)).build()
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
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct ConfigListQuery {
    /// `content`: with the documents. A page ends early if its documents exceed 8 MiB.
    #[param(value_type = Option<String>, pattern = "^content$", example = "content")]
    #[serde(deserialize_with = "include")]
    pub(crate) include: Include,
    /// `true`: only deleted configs, each with the version of its deletion.
    #[param(value_type = Option<bool>, example = false)]
    #[serde(deserialize_with = "flag")]
    pub(crate) deleted: bool,
    /// `own`: only the environment's own layers, without inherited configs.
    #[param(value_type = Option<String>, pattern = "^own$", example = "own")]
    #[serde(deserialize_with = "own_layer")]
    pub(crate) layer: bool,
}

/// Whether a write needs no precondition.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct OverwriteQuery {
    /// `true`: create or replace the config, without `If-Match` or `If-None-Match`.
    #[param(value_type = Option<bool>, example = false)]
    #[serde(deserialize_with = "flag")]
    pub(super) overwrite: bool,
}

/// The confirmation needed to delete an environment that inherits configs.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct InheritedQuery {
    /// `true`: delete the environment even if it inherits configs.
    #[param(value_type = Option<bool>, example = false)]
    #[serde(deserialize_with = "flag")]
    pub(crate) inherited: bool,
}

/// The choice between own layers and effective documents.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct OwnLayerQuery {
    /// `own`: only the environment's own layers, without inherited configs.
    #[param(value_type = Option<String>, pattern = "^own$", example = "own")]
    #[serde(deserialize_with = "own_layer")]
    pub(crate) layer: bool,
}

/// How an import treats existing items.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct ImportQuery {
    /// `merge` (the default): create and update. `create`: refuse items that exist and differ. `replace`: also delete
    /// items that are not in the file.
    #[param(value_type = Option<String>, pattern = "^(create|merge|replace)$", example = "merge")]
    #[serde(deserialize_with = "import_mode")]
    pub(crate) mode: ImportMode,
    /// `change`: give existing environments the bases in the file. By default, a file with different bases is refused.
    #[param(value_type = Option<String>, pattern = "^change$", example = "change")]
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

impl<S: Send + Sync, T: DeserializeOwned + IntoParams> FromRequestParts<S> for Query<T> {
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
            with_limits(invalid(&parameter, &reason), &parameter, T::into_params(|| None))
        })
    }
}

/// Refuses repeated query parameters, and parameters that the operation does not document. Ignoring them would mislead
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
        let Some((_, repeats)) = operation.parameters.iter().find(|(known, _)| known == name) else {
            let display_name: String = name.chars().take(64).collect();
            let detail = format!("the operation has no parameter {display_name:?}");
            return Err(Problem::new(Code::UnknownParameter, detail).with("parameter", display_name));
        };
        if seen.contains(&name) {
            return Err(invalid(name, "must appear only once"));
        }
        if !repeats {
            seen.push(name);
        }
    }
    Ok(())
}

/// Adds the documented limit of the parameter to the problem.
fn with_limits(problem: Problem, name: &str, documented: Vec<utoipa::openapi::path::Parameter>) -> Problem {
    match documented.into_iter().find(|parameter| parameter.name == name).and_then(|found| found.schema) {
        Some(RefOr::T(Schema::Array(list))) => problem.with("limit", list.max_items),
        Some(RefOr::T(Schema::Object(value))) => match (value.maximum, value.max_length) {
            (Some(maximum), _) => problem.with("limit", json!(maximum)),
            (None, Some(bytes)) => problem.with("limit_bytes", bytes),
            (None, None) => problem,
        },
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
