//! Query parameters that select an earlier state: a version or a moment.

use super::query::{NUMBER_MAX, effective_layer, invalid, own_layer, parsed, whole_number};
use crate::problem::Problem;
use crate::times::from_rfc3339;
use application::Moment;
use domain::{Message, Revision, Timestamp, Version};
use serde::{Deserialize, Deserializer};

/// The revision or time of the listed state.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct MomentQuery {
    #[serde(deserialize_with = "revision")]
    revision: Option<Revision>,
    #[serde(deserialize_with = "time")]
    at: Option<Timestamp>,
}

/// Which state of a config to read.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct StateQuery {
    #[serde(deserialize_with = "version")]
    version: Option<Version>,
    #[serde(deserialize_with = "revision")]
    revision: Option<Revision>,
    #[serde(deserialize_with = "time")]
    at: Option<Timestamp>,
    #[serde(deserialize_with = "own_layer")]
    layer: bool,
    #[serde(deserialize_with = "time")]
    pub(crate) scheduled_at: Option<Timestamp>,
    #[serde(deserialize_with = "super::query::flag")]
    pub(crate) queued: bool,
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
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct HistoryQuery {
    #[serde(deserialize_with = "effective_layer")]
    pub(crate) layer: bool,
}

/// The versions to compare.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct DiffQuery {
    #[serde(deserialize_with = "version_or_zero")]
    pub(crate) from_version: Option<Version>,
    #[serde(deserialize_with = "version")]
    pub(crate) to_version: Option<Version>,
}

/// The change message as a query parameter, for requests that cannot have it in the body: patches, files, and requests
/// without a body.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct MessageQuery {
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
