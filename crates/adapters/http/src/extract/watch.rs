//! Query parameters of watches and waiting reads: start revision, keys, wait time.

use super::query::{NUMBER_MAX, consistency, invalid, number, one_of, parsed, revision_or_zero};
use crate::problem::Problem;
use application::StateMark;
use application::ports::Consistency;
use axum::extract::FromRequestParts;
use domain::Revision;
use http::HeaderName;
use http::Uri;
use http::request::Parts;
use serde::{Deserialize, Deserializer};
use std::time::Duration;

/// Maximum wait of a read for a change.
pub(crate) const WAIT_MAX: Duration = Duration::from_mins(1);

const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

/// The start and the form of a watch.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct WatchQuery {
    #[serde(deserialize_with = "revision_or_zero")]
    pub(crate) after_revision: Option<Revision>,
    #[serde(deserialize_with = "consistency")]
    pub(crate) consistency: Consistency,
    #[serde(deserialize_with = "snapshot")]
    pub(crate) snapshot: SnapshotForm,
    #[serde(deserialize_with = "form", rename = "form")]
    pub(crate) is_state: bool,
}

/// The form of the initial state of a watch.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) enum SnapshotForm {
    /// `reset`, one `put` for each config, `synced`.
    #[default]
    Many,
    /// One `reset` with all configs.
    One,
}

/// The time that a read waits for a change.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct WaitQuery {
    #[serde(deserialize_with = "wait")]
    pub(crate) wait: Duration,
}

/// Extractor: the revision to resume after (`Last-Event-ID`).
pub(crate) struct LastEventId(pub(crate) Option<Revision>);

/// Extractor: the state that `Last-Event-ID` names, if it is the id of an event of a state stream.
pub(crate) struct LastStateMark(pub(crate) Option<StateMark>);

impl<S: Send + Sync> FromRequestParts<S> for LastStateMark {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        let mut values = parts.headers.get_all(LAST_EVENT_ID).iter();
        let only = values.next().filter(|_| values.next().is_none());
        Ok(Self(only.and_then(|value| StateMark::parse(value.to_str().ok()?))))
    }
}

fn form<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    one_of(deserializer, &[("state", true)])
}

fn snapshot<'de, D: Deserializer<'de>>(deserializer: D) -> Result<SnapshotForm, D::Error> {
    one_of(deserializer, &[("many", SnapshotForm::Many), ("one", SnapshotForm::One)])
}

fn wait<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
    parsed(deserializer, |text| {
        let wait = duration(text).filter(|wait| *wait <= WAIT_MAX);
        wait.ok_or_else(|| {
            format!("must be a duration in s or ms, such as 30s, at most {}s", WAIT_MAX.as_secs())
        })
    })
}

impl<S: Send + Sync> FromRequestParts<S> for LastEventId {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        let mut values = parts.headers.get_all(LAST_EVENT_ID).iter();
        let Some(first) = values.next() else { return Ok(Self(None)) };
        if values.next().is_some() {
            return Err(invalid("Last-Event-ID", "must appear only once"));
        }
        match first.to_str().unwrap_or("?").trim() {
            // Sent by a client that has not received an id yet.
            "" => Ok(Self(None)),
            text => Ok(Self(Some(after("Last-Event-ID", text)?))),
        }
    }
}

/// The requested wait, which is added to the request timeout; zero if the value is invalid.
pub(crate) fn asked_wait(uri: &Uri) -> Duration {
    let pairs = uri.query().unwrap_or_default().split('&');
    let wait = pairs.filter_map(|pair| pair.strip_prefix("wait=")).find_map(duration);
    wait.unwrap_or_default().min(WAIT_MAX)
}

fn after(parameter: &str, text: &str) -> Result<Revision, Problem> {
    let revision = number(text).filter(|revision| *revision <= NUMBER_MAX);
    let refused = || invalid(parameter, &format!("must be 0 to {NUMBER_MAX}"));
    Ok(Revision(revision.ok_or_else(refused)?))
}

/// Parses `30s` or `500ms`.
fn duration(text: &str) -> Option<Duration> {
    let (digits, digits_max, unit): (_, _, fn(u64) -> Duration) = match text.strip_suffix("ms") {
        Some(digits) => (digits, 5, Duration::from_millis),
        None => (text.strip_suffix('s')?, 2, Duration::from_secs),
    };
    number(digits).filter(|_| digits.len() <= digits_max).map(unit)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &str, ms: Option<u64>) {
        assert_eq!(duration(text), ms.map(Duration::from_millis), "{text}");
    }

    #[test]
    fn durations_need_a_unit() {
        check("30s", Some(30_000));
        check("0s", Some(0));
        check("250ms", Some(250));
        for wrong in ["30", "s", "ms", "-1s", "+1s", "1.5s", "100s", "100000ms", "1m", " 1s"] {
            check(wrong, None);
        }
    }

    #[test]
    fn the_requested_wait_is_added_to_the_timeout() {
        let wait = |query: &str| asked_wait(&format!("/x?{query}").parse().expect("a path"));
        assert_eq!(wait("a=1&wait=2s"), Duration::from_secs(2));
        assert_eq!(wait("wait=99999ms"), WAIT_MAX);
        assert_eq!(wait("wait=soon"), Duration::ZERO);
    }
}
