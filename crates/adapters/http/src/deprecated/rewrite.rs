//! Translates deprecated names at the edge, so that handlers know only the current ones.
//!
//! Values are copied as text and never parsed, so numbers in documents keep their form.

use super::{AUDIT_RECORD, IGNORING_ACCEPT, PARAMETERS, RESPONSE_MEMBERS, Renaming};
use crate::problem::{Code, Problem};
use axum::body::{Body, to_bytes};
use axum::response::Response;
use guardian_api::AuditRecordBody;
use http::Uri;
use http::header::CONTENT_TYPE;
use percent_encoding::percent_decode_str;
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use utoipa::openapi::RefOr;
use utoipa::openapi::path::Operation;

/// Responses larger than this many bytes are rewritten on a blocking thread.
const INLINE_BYTES_MAX: usize = 64 * 1024;
const JSON: &str = "application/json";

/// The deprecated forms of one operation.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct OldForms {
    parameters: &'static [Renaming],
    /// The renamed members of the response, or of its items.
    members: &'static [Renaming],
    /// The member of the response that has the items.
    list: Option<&'static str>,
    /// Whether the operation responds whatever `Accept` says.
    pub(crate) ignores_accept: bool,
}

impl OldForms {
    /// Looks up the forms of an operation, by its id and by the schema of its response.
    pub(crate) fn of(operation: &Operation) -> Self {
        let id = operation.operation_id.as_deref().unwrap_or_default();
        let schema = response_schema(operation).unwrap_or_default();
        let (name, list) = match schema {
            "AuditEventsBody" => ("AuditRecord", Some("items")),
            "PersonalDataBody" => ("AuditRecord", Some("audit")),
            _ => schema.strip_prefix("List_").map_or((schema, None), |item| (item, Some("items"))),
        };
        let find = |table: &[(&str, &'static [Renaming])], name: &str| {
            table.iter().find(|(known, _)| *known == name).map(|(_, names)| *names).unwrap_or_default()
        };
        Self {
            parameters: find(&PARAMETERS, id),
            members: find(&RESPONSE_MEMBERS, name.strip_suffix("Body").unwrap_or(name)),
            list,
            ignores_accept: IGNORING_ACCEPT.split_whitespace().any(|known| known == id),
        }
    }

    /// Gives deprecated query parameters their current names. Refuses a request with both names.
    pub(crate) fn rename_parameters(&self, uri: &mut Uri) -> Result<(), Problem> {
        let Some(query) = uri.query().filter(|_| !self.parameters.is_empty()) else { return Ok(()) };
        let has = |name: &str| query.split('&').any(|pair| pair.split('=').next() == Some(name));
        if let Some((old, new)) = self.parameters.iter().find(|(old, new)| has(old) && has(new)) {
            let detail = format!("{old} is the deprecated name of {new}: send only one of them");
            return Err(Problem::new(Code::InvalidParameter, detail).with("parameter", *new));
        }
        let renamed = query.split('&').map(|pair| {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let name = percent_decode_str(name).decode_utf8_lossy();
            let found = self.parameters.iter().find(|(old, _)| *old == name);
            found.map_or_else(|| pair.to_owned(), |(_, new)| format!("{new}={value}"))
        });
        let target = format!("{}?{}", uri.path(), renamed.collect::<Vec<_>>().join("&"));
        let mut parts = uri.clone().into_parts();
        parts.path_and_query = Some(target.parse().map_err(Problem::internal)?);
        *uri = Uri::from_parts(parts).map_err(Problem::internal)?;
        Ok(())
    }

    /// Whether the response needs [`Self::add_members`].
    pub(crate) fn extends(&self, response: &Response) -> bool {
        !self.members.is_empty()
            && response.status().is_success()
            // The body of a 202 is a change request, which has no old form.
            && response.status() != http::StatusCode::ACCEPTED
            && response.headers().get(CONTENT_TYPE).is_some_and(|kind| kind == JSON)
    }

    /// Adds the deprecated members to a response whose body is in memory.
    pub(crate) async fn add_members(self, response: Response) -> Result<Response, Problem> {
        let (parts, body) = response.into_parts();
        let body = to_bytes(body, usize::MAX).await.map_err(Problem::internal)?;
        let is_large = body.len() > INLINE_BYTES_MAX;
        let extend = move || {
            let text = serde_json::from_slice::<&RawValue>(&body)?.get();
            match self.list {
                Some(list) => extend_items(text, list, self.members),
                None => extend_object(text, self.members),
            }
        };
        let extended = if is_large {
            tokio::task::spawn_blocking(extend).await.map_err(Problem::internal)?
        } else {
            extend()
        };
        Ok(Response::from_parts(parts, Body::from(extended.map_err(Problem::internal)?)))
    }
}

/// An audit record as a line of a file, without the line break. Files are streamed, so the edge cannot extend them.
pub(crate) fn audit_line(record: &AuditRecordBody) -> serde_json::Result<String> {
    extend_object(&serde_json::to_string(record)?, AUDIT_RECORD)
}

/// The Rust type of an operation's successful JSON response, such as `List_GroupBody`.
fn response_schema(operation: &Operation) -> Option<&str> {
    let mut successes = operation.responses.responses.iter().filter(|(status, _)| status.starts_with('2'));
    successes.find_map(|(_, response)| {
        let RefOr::T(response) = response else { return None };
        let RefOr::T(content) = response.content.get(JSON)? else { return None };
        let RefOr::Ref(schema) = content.schema.as_ref()? else { return None };
        schema.ref_location.rsplit('/').next()
    })
}

/// Appends a copy of each renamed member to the text of an object.
fn extend_object(text: &str, names: &[Renaming]) -> serde_json::Result<String> {
    let members: BTreeMap<&str, &RawValue> = serde_json::from_str(text)?;
    let mut parts = vec![text.strip_suffix('}').unwrap_or(text)];
    for (old, new) in names {
        let value = members.get(new).ok_or_else(|| serde::de::Error::missing_field(new))?;
        parts.extend([",\"", old, "\":", value.get()]);
    }
    parts.push("}");
    Ok(parts.concat())
}

/// Extends each item of the member `list` in the text of an object.
fn extend_items(text: &str, list: &'static str, names: &[Renaming]) -> serde_json::Result<String> {
    let mut members: BTreeMap<&str, &RawValue> = serde_json::from_str(text)?;
    let items = members.get(list).ok_or_else(|| serde::de::Error::missing_field(list))?;
    let items: Vec<&RawValue> = serde_json::from_str(items.get())?;
    let items: Vec<_> =
        items.iter().map(|item| extend_object(item.get(), names)).collect::<Result<_, _>>()?;
    let items = RawValue::from_string(format!("[{}]", items.join(",")))?;
    members.insert(list, &items);
    serde_json::to_string(&members)
}
