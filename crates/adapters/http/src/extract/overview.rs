//! Query parameters of the reads across a project.

use super::audit::filter;
use super::history::time;
use super::query::{flag, invalid, one_of, parsed, revision_or_zero, whole_number};
use crate::problem::Problem;
use application::overview::{ActionTarget, ActivityFilter, ActivityOptions};
use domain::limits::CONFIG_KEY_BYTES_MAX;
use domain::{ConfigKey, EnvironmentId, EnvironmentName, ProjectName, Revision, Timestamp};
use guardian_api::operations::parameters::ENVIRONMENTS_NAMED_MAX;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use std::collections::BTreeSet;

/// Maximum length of the text of a search, in characters.
const SEARCH_CHARS_MAX: usize = 200;

/// The part of the matrix.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct MatrixQuery {
    #[serde(deserialize_with = "environments")]
    pub(crate) environment: BTreeSet<EnvironmentName>,
    #[serde(deserialize_with = "prefix")]
    pub(crate) prefix: String,
    #[serde(deserialize_with = "flag")]
    pub(crate) differences: bool,
}

/// The keys whose last use is asked for.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct LastUseQuery {
    #[serde(deserialize_with = "environments")]
    pub(crate) environment: BTreeSet<EnvironmentName>,
    #[serde(deserialize_with = "prefix")]
    pub(crate) prefix: String,
    #[serde(deserialize_with = "days")]
    pub(crate) unused_days: Option<u32>,
}

fn days<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u32>, D::Error> {
    whole_number(deserializer, 0, 365).map(|days| u32::try_from(days).ok())
}

/// What to find, and where.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct SearchQuery {
    #[serde(deserialize_with = "text")]
    pub(crate) q: Option<String>,
    #[serde(deserialize_with = "environments")]
    pub(crate) environment: BTreeSet<EnvironmentName>,
    #[serde(deserialize_with = "prefix")]
    pub(crate) prefix: String,
}

/// The part of the activity.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct ActivityQuery {
    #[serde(deserialize_with = "name")]
    pub(crate) environment: Option<EnvironmentName>,
    #[serde(deserialize_with = "prefix")]
    pub(crate) prefix: String,
    #[serde(deserialize_with = "author")]
    actor: Option<String>,
    #[serde(deserialize_with = "time")]
    from: Option<Timestamp>,
    #[serde(deserialize_with = "time")]
    until: Option<Timestamp>,
    #[serde(deserialize_with = "include")]
    include: bool,
}

impl ActivityQuery {
    pub(crate) fn options(&self) -> ActivityOptions {
        let filter = ActivityFilter { actor: self.actor.clone(), from: self.from, until: self.until };
        ActivityOptions { filter, includes_values: self.include }
    }
}

/// The part of a document.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct BlameQuery {
    #[serde(deserialize_with = "pointer")]
    pub(crate) pointer: String,
}

/// The start of a stream of events.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct EventsQuery {
    #[serde(deserialize_with = "revision_or_zero")]
    pub(crate) after_revision: Option<Revision>,
}

/// The resource of an action.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct ActionsQuery {
    #[serde(deserialize_with = "name")]
    pub(crate) project: Option<ProjectName>,
    #[serde(deserialize_with = "name")]
    pub(crate) environment: Option<EnvironmentName>,
    #[serde(deserialize_with = "name")]
    pub(crate) key: Option<ConfigKey>,
}

impl SearchQuery {
    pub(crate) fn text(&self) -> Result<&str, Problem> {
        self.q.as_deref().ok_or_else(|| invalid("q", "is required"))
    }
}

impl ActionsQuery {
    pub(crate) fn target(self) -> Result<ActionTarget, Problem> {
        Ok(match (self.project, self.environment, self.key) {
            (None, None, None) => ActionTarget::Platform,
            (Some(project), None, None) => ActionTarget::Project(project),
            (Some(project), Some(name), None) => ActionTarget::Environment(EnvironmentId { project, name }),
            (Some(project), Some(name), Some(key)) => {
                ActionTarget::Config(EnvironmentId { project, name }.config(&key))
            }
            (None, Some(_), _) => return Err(invalid("environment", "needs project")),
            (_, None, Some(_)) => return Err(invalid("key", "needs project and environment")),
        })
    }
}

fn environments<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeSet<EnvironmentName>, D::Error> {
    let names = Vec::<String>::deserialize(deserializer)?;
    if names.len() > ENVIRONMENTS_NAMED_MAX {
        return Err(D::Error::custom(format!("may appear at most {ENVIRONMENTS_NAMED_MAX} times")));
    }
    let parse = |text: &String| {
        EnvironmentName::parse(text).map_err(|error| D::Error::custom(format!("is not allowed: {error}")))
    };
    names.iter().map(parse).collect()
}

fn name<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    let text = serde::de::value::StringDeserializer::<D::Error>::new(String::deserialize(deserializer)?);
    T::deserialize(text).map(Some).map_err(|error| D::Error::custom(format!("is not allowed: {error}")))
}

fn prefix<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    parsed(deserializer, |text| {
        let pattern = ConfigKey::PREFIX_PATTERN;
        let rule =
            || format!("must be at most {CONFIG_KEY_BYTES_MAX} bytes and match {pattern}; write a + as %2B");
        ConfigKey::is_prefix(text).then(|| text.to_owned()).ok_or_else(rule)
    })
}

fn text<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    parsed(deserializer, |text| {
        let fits = (1..=SEARCH_CHARS_MAX).contains(&text.chars().count());
        fits.then(|| Some(text.to_owned()))
            .ok_or_else(|| format!("must have 1 to {SEARCH_CHARS_MAX} characters"))
    })
}

fn include<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    one_of(deserializer, &[("values", true)])
}

fn pointer<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    parsed(deserializer, |text| {
        let has_good_escapes = text.split('~').skip(1).all(|after| after.starts_with(['0', '1']));
        let is_pointer = text.is_empty() || (text.starts_with('/') && has_good_escapes);
        is_pointer
            .then(|| text.to_owned())
            .ok_or_else(|| "must be a JSON Pointer, such as /db/host".to_owned())
    })
}

/// An address would match no change, and so look as if its user had made none.
fn author<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    match filter(deserializer)? {
        Some(text) if text.contains('@') => Err(D::Error::custom("must be user:<id>, not an e-mail address")),
        author => Ok(author),
    }
}
