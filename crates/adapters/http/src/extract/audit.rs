//! Query parameters of the audit, and the format of its responses.

use super::history::time;
use super::query::parsed;
use crate::problem::{Code, Problem};
use application::identity::StreamStart;
use application::ports::identity::{AuditOutcome, AuditQuery, StreamCursor};
use axum::extract::FromRequestParts;
use domain::{ProjectName, Timestamp};
use http::header::ACCEPT;
use http::request::Parts;
use serde::{Deserialize, Deserializer};

/// Maximum length of a filter value, in bytes.
const FILTER_BYTES_MAX: usize = 512;

/// The filter of an audit search.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct AuditSearch {
    #[serde(deserialize_with = "filter")]
    actor: Option<String>,
    #[serde(deserialize_with = "filter")]
    action: Option<String>,
    #[serde(deserialize_with = "filter")]
    resource: Option<String>,
    #[serde(deserialize_with = "outcome")]
    outcome: Option<AuditOutcome>,
    #[serde(deserialize_with = "time")]
    from: Option<Timestamp>,
    #[serde(deserialize_with = "time")]
    until: Option<Timestamp>,
}

impl AuditSearch {
    /// The audit query, in one project or in all.
    pub(crate) fn query(&self, project: Option<&ProjectName>) -> AuditQuery {
        AuditQuery {
            actor: self.actor.clone(),
            action: self.action.clone(),
            resource: self.resource.clone(),
            project: project.map(ToString::to_string),
            outcome: self.outcome,
            from: self.from,
            until: self.until,
        }
    }
}

pub(super) fn filter<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    parsed(deserializer, |text| {
        // No record contains control characters, and not every database accepts them.
        if text.chars().any(char::is_control) {
            return Err("must not have control characters".to_owned());
        }
        if text.len() > FILTER_BYTES_MAX {
            return Err(format!("must have at most {FILTER_BYTES_MAX} bytes"));
        }
        Ok(Some(text.to_owned()))
    })
}

fn outcome<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<AuditOutcome>, D::Error> {
    parsed(deserializer, |text| {
        AuditOutcome::parse(text).map(Some).ok_or_else(|| "must be success, denied or failure".to_owned())
    })
}

/// Where a forward read of the audit begins.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct AuditStart {
    #[serde(deserialize_with = "start")]
    pub(crate) after: StreamStart,
}

fn start<'de, D: Deserializer<'de>>(deserializer: D) -> Result<StreamStart, D::Error> {
    parsed(deserializer, |text| match text {
        "start" => Ok(StreamStart::Oldest),
        "now" => Ok(StreamStart::Now),
        _ => StreamCursor::parse(text)
            .map(StreamStart::After)
            .ok_or_else(|| "must be start, now, or a cursor of the form NUMBER-HEAD".to_owned()),
    })
}

/// The format of the response.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum AuditFormat {
    /// A page of records.
    Json,
    /// All matching records, one JSON object per line.
    Lines,
    /// All matching records, as CSV.
    Csv,
}

impl<S: Send + Sync> FromRequestParts<S> for AuditFormat {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        let accepted = parts.headers.get(ACCEPT).map_or("", |value| value.to_str().unwrap_or_default());
        let mut kinds = accepted.split(',').map(|kind| kind.split(';').next().unwrap_or_default().trim());
        let form = |kind: &str| match kind {
            "" | "*/*" | "application/*" | "application/json" => Some(Self::Json),
            // As for every other operation, the type of errors alone says nothing about a success.
            "application/problem+json" if kind == accepted => Some(Self::Json),
            "application/x-ndjson" => Some(Self::Lines),
            "text/csv" | "text/*" => Some(Self::Csv),
            _ => None,
        };
        kinds.find_map(form).ok_or_else(|| {
            let detail = "the audit is available as application/json, application/x-ndjson or text/csv";
            Problem::new(Code::NotAcceptable, detail).with("header", "Accept")
        })
    }
}
