//! Query parameters that select an earlier state: a version or a moment.

use super::query::{NUMBER_MAX, effective_layer, invalid, own_layer, parsed, whole_number};
use crate::problem::Problem;
use crate::times::from_rfc3339;
use application::Moment;
use domain::{Message, Revision, Timestamp, Version};
use serde::{Deserialize, Deserializer};
use utoipa::IntoParams;

/// The revision or time of the listed state.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct MomentQuery {
    /// The state at this revision. Not with `at`.
    #[param(value_type = Option<u64>, minimum = 1, example = 1)]
    #[serde(deserialize_with = "revision")]
    revision: Option<Revision>,
    /// The state at this time (RFC 3339; encode `+` as `%2B`): each config's newest version up to that time, by the
    /// nodes' clocks. Not with `revision`.
    #[param(value_type = Option<String>, format = DateTime, example = "2026-11-21T09:30:00Z")]
    #[serde(deserialize_with = "time")]
    at: Option<Timestamp>,
}

/// Which state of a config to read.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct StateQuery {
    /// The version. At most one of `version`, `revision` and `at`.
    #[param(value_type = Option<u64>, minimum = 1, example = 1)]
    #[serde(deserialize_with = "version")]
    version: Option<Version>,
    /// The state at this revision.
    #[param(value_type = Option<u64>, minimum = 1, example = 1)]
    #[serde(deserialize_with = "revision")]
    revision: Option<Revision>,
    /// The state at this time (RFC 3339; encode `+` as `%2B`): the newest version up to that time, by the nodes'
    /// clocks.
    #[param(value_type = Option<String>, format = DateTime, example = "2026-11-21T09:30:00Z")]
    #[serde(deserialize_with = "time")]
    at: Option<Timestamp>,
    /// `own`: only the environment's own layer, without inherited values.
    #[param(value_type = Option<String>, pattern = "^own$", example = "own")]
    #[serde(deserialize_with = "own_layer")]
    layer: bool,
    /// The config as a request for this time will find it: after the requests that are scheduled up to then. Not with
    /// `version`, `revision`, `at` or `reveal=true`.
    #[param(value_type = Option<String>, format = DateTime)]
    #[serde(deserialize_with = "time")]
    pub(crate) scheduled_at: Option<Timestamp>,
    /// `true`: the config as a write with `apply` will find it, after the requests that are rolling out or queued. Not
    /// with `scheduled_at`, nor with what that excludes.
    #[param(value_type = Option<bool>)]
    #[serde(deserialize_with = "super::query::flag")]
    pub(crate) queued: bool,
    /// With `scheduled_at` or `queued`: leave out this request, and those that follow it.
    #[param(value_type = Option<u64>, minimum = 1)]
    #[serde(deserialize_with = "super::review::request_id")]
    replaces: Option<u64>,
}

/// The requested state of a config.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum StateSelector {
    /// One version.
    Version(Version),
    /// The state at a moment.
    Moment(Moment),
    /// The layer of the environment at a moment.
    Layer(Moment),
    /// The config or the layer after the requests that are scheduled up to a time; without one, after the queue.
    Scheduled { at: Option<Timestamp>, replaces: Option<u64>, is_layer: bool },
}

/// Which changes a history lists.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct HistoryQuery {
    /// `effective`: every change to the effective document, including changes to its bases. Default: the history of the
    /// environment's own layer.
    #[param(value_type = Option<String>, pattern = "^effective$", example = "effective")]
    #[serde(deserialize_with = "effective_layer")]
    pub(crate) layer: bool,
}

/// The versions to compare.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct DiffQuery {
    /// The first version, 0 for the state before version 1. The default is the version before `to_version`.
    #[param(value_type = Option<u64>, minimum = 0, example = 1)]
    #[serde(deserialize_with = "version_or_zero")]
    pub(crate) from_version: Option<Version>,
    /// The second version. The default is the newest.
    #[param(value_type = Option<u64>, minimum = 1, example = 2)]
    #[serde(deserialize_with = "version")]
    pub(crate) to_version: Option<Version>,
}

/// The change message as a query parameter, for requests that cannot have it in the body: patches, files, and requests
/// without a body.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct MessageQuery {
    /// The reason for the change, for the history and the audit; at most 1000 bytes.
    #[param(value_type = Option<String>, max_length = 1000,
        pattern = "text", example = "raise the limit")]
    #[serde(deserialize_with = "message")]
    pub(crate) message: Message,
}

impl MomentQuery {
    pub(crate) fn moment(&self) -> Result<Moment, Problem> {
        Ok(match (self.revision, self.at) {
            (Some(_), Some(_)) => return Err(invalid("at", "cannot be combined with revision")),
            (Some(revision), None) => Moment::Revision(revision),
            (None, Some(at)) => Moment::Time(at),
            (None, None) => Moment::Now,
        })
    }
}

impl StateQuery {
    pub(crate) fn selector(&self) -> Result<StateSelector, Problem> {
        let moment = MomentQuery { revision: self.revision, at: self.at }.moment()?;
        let at = self.scheduled_at;
        if at.is_some() || self.queued {
            if self.version.is_some() || moment != Moment::Now || (at.is_some() && self.queued) {
                let (name, other) =
                    if at.is_some() { ("scheduled_at", "queued") } else { ("queued", "scheduled_at") };
                return Err(invalid(
                    name,
                    &format!("cannot be combined with version, revision or at, nor with {other}"),
                ));
            }
            return Ok(StateSelector::Scheduled { at, replaces: self.replaces, is_layer: self.layer });
        }
        if self.replaces.is_some() {
            return Err(invalid("replaces", "needs scheduled_at or queued"));
        }
        Ok(match (self.version, moment) {
            (None, moment) if self.layer => StateSelector::Layer(moment),
            (None, moment) => StateSelector::Moment(moment),
            (Some(version), Moment::Now) => StateSelector::Version(version),
            (Some(_), _) => return Err(invalid("version", "cannot be combined with revision or at")),
        })
    }
}

fn revision<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Revision>, D::Error> {
    whole_number(deserializer, 1, NUMBER_MAX).map(|number| Some(Revision(number)))
}

fn version<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Version>, D::Error> {
    whole_number(deserializer, 1, NUMBER_MAX).map(|number| Some(Version(number)))
}

fn version_or_zero<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Version>, D::Error> {
    whole_number(deserializer, 0, NUMBER_MAX).map(|number| Some(Version(number)))
}

fn message<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Message, D::Error> {
    parsed(deserializer, |text| Message::parse(text).map_err(|error| format!("is not allowed: {error}")))
}

/// Reads an RFC 3339 time.
pub(super) fn time<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Timestamp>, D::Error> {
    parsed(deserializer, |text| from_rfc3339(text).map(Some).map_err(|fault| fault.reason().to_owned()))
}
