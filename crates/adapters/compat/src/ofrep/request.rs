//! The path, the query and the body of an OFREP request.

use crate::wire::{decoded, invalid, parameter};
use application::ports::Consistency;
use domain::{ConfigKey, EnvironmentId, EnvironmentName, ProjectName};
use drop_in::{Code, DropInCall, DropInError};
use flag_rules::FlagContext;
use http::Uri;
use serde::Deserialize;
use serde_json::value::RawValue;

const NO_ENVIRONMENT: &str = "this path names no environment: use an API key that is limited to one \
                              (--only-env), or the base URL /compat/ofrep/{project}/{environment}";

/// The parts of a path, not decoded.
#[derive(Clone, Copy, Debug)]
pub(super) struct OfrepPath<'a> {
    /// `None` at the root, as is the environment.
    pub(super) project: Option<&'a str>,
    environment: Option<&'a str>,
    pub(super) operation: OfrepOperation<'a>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum OfrepOperation<'a> {
    /// The evaluation of the flag with this key. Some providers encode its slashes, and some do not.
    Single(&'a str),
    Bulk,
    Events,
}

#[derive(Deserialize)]
struct OfrepBody<'a> {
    #[serde(borrow)]
    context: Option<&'a RawValue>,
}

/// The members of a body, to tell an empty body from a context that lacks its wrapper.
type OfrepMembers<'a> = std::collections::BTreeMap<String, &'a RawValue>;

impl<'a> OfrepPath<'a> {
    pub(super) fn split(path: &'a str) -> Option<Self> {
        let mut parts = path.strip_prefix("/compat/ofrep/").into_iter().flat_map(|rest| rest.splitn(3, '/'));
        let project = parts.next();
        let environment = parts.next();
        let rest = parts.next().unwrap_or(path);
        // Some providers append their path to a base URL that ends with a slash.
        let operation = match rest.strip_prefix('/').unwrap_or(rest).strip_prefix("ofrep/v1/")? {
            "evaluate/flags" => OfrepOperation::Bulk,
            "events" => OfrepOperation::Events,
            other => OfrepOperation::Single(other.strip_prefix("evaluate/flags/")?),
        };
        Some(Self { project, environment, operation })
    }

    pub(super) async fn environment(&self, call: &DropInCall<'_>) -> Result<EnvironmentId, DropInError> {
        let Some((project, environment)) = self.project.zip(self.environment) else {
            return call.reads.only_environment(call.ctx).await?.ok_or_else(|| invalid(NO_ENVIRONMENT));
        };
        Ok(EnvironmentId {
            project: ProjectName::parse(project).map_err(invalid)?,
            name: EnvironmentName::parse(environment).map_err(invalid)?,
        })
    }
}

impl OfrepOperation<'_> {
    pub(super) fn method(self) -> &'static str {
        match self {
            Self::Single(_) | Self::Bulk => "POST",
            Self::Events => "GET",
        }
    }
}

pub(super) fn unknown_path() -> DropInError {
    let detail = "the base URL is /compat/ofrep/{project}/{environment}; below it are ofrep/v1/evaluate/flags, \
                  ofrep/v1/evaluate/flags/{key} and ofrep/v1/events";
    DropInError::Refused(Code::RouteNotFound, detail.to_owned())
}

pub(super) fn key(encoded: &str) -> Result<ConfigKey, DropInError> {
    ConfigKey::parse(&decoded(encoded)?).map_err(invalid)
}

/// Whether a change event caused the request.
pub(super) fn follows_event(uri: &Uri) -> bool {
    parameter(uri, "flagConfigEtag").is_some()
}

/// Stale by default. The event before a request may have come from a node that is ahead of this one, and the provider
/// does not ask twice, so such a request waits for this node to catch up.
pub(super) fn consistency(uri: &Uri) -> Result<Consistency, DropInError> {
    match parameter(uri, "consistency").as_deref() {
        Some("linearizable") => Ok(Consistency::Linearizable),
        None | Some("stale") if follows_event(uri) => Ok(Consistency::LinearizableOrStale),
        None | Some("stale") => Ok(Consistency::Stale),
        Some(_) => Err(invalid("consistency must be stale or linearizable")),
    }
}

/// The evaluation context in a body. Without a body, or with an empty one, it is empty.
pub(super) fn context(body: &[u8]) -> Result<FlagContext, DropInError> {
    let malformed = |cause: &dyn std::fmt::Display| {
        let detail = format!(r#"the body must have the form {{"context": {{…}}}}: {cause}"#);
        DropInError::Refused(Code::InvalidJson, detail)
    };
    let context = match body.trim_ascii_start().first() {
        None => None,
        Some(b'{') => {
            let context =
                serde_json::from_slice::<OfrepBody<'_>>(body).map_err(|error| malformed(&error))?.context;
            let is_unwrapped =
                |members: OfrepMembers<'_>| !members.is_empty() && !members.contains_key("context");
            if context.is_none() && serde_json::from_slice(body).is_ok_and(is_unwrapped) {
                return Err(malformed(&"its members are outside of \"context\""));
            }
            context
        }
        Some(_) => return Err(malformed(&"it is not a JSON object")),
    };
    FlagContext::parse(context.map_or("{}", RawValue::get))
        .map_err(|message| DropInError::Refused(Code::InvalidBody, message))
}
