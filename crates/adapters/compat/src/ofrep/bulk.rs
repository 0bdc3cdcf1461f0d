//! The evaluation of all flags that the caller may evaluate.
//!
//! The entity tag covers the context, the documents of the flags and the results. A rule may read the time, so the
//! flags are evaluated even if the response is 304. A tag never covers secret values, because it would allow guessing
//! them; a response that has any is never 304.

use super::evaluation::quoted;
use super::lists::{PreparedFlags, too_large};
use super::work::within_limits;
use super::{NAME, Ofrep, events, request};
use crate::wire::{JSON, response};
use axum::body::Body;
use axum::response::Response;
use domain::{Digest, EnvironmentId, Timestamp};
use drop_in::{DropInCall, DropInError};
use flag_rules::FlagContext;
use http::header::{ETAG, IF_NONE_MATCH};
use http::{HeaderMap, HeaderValue, StatusCode};

const START: &str = r#"{"flags":["#;

/// The start of a body with all results, and a short form of them for the entity tag.
struct BulkResults {
    body: String,
    choices: Vec<u8>,
}

pub(super) async fn evaluate(
    call: &DropInCall<'_>,
    environment: &EnvironmentId,
    ofrep: &Ofrep,
) -> Result<Response, DropInError> {
    let consistency = request::consistency(call.head.uri)?;
    let context = request::context(&call.body)?;
    let reading = call.reads.open(call.ctx, NAME, &environment.project, consistency).await?;
    let list = ofrep.lists.of_caller(call, &reading, environment, &ofrep.flags).await?;
    let flags = list.revealed(call, &reading, &ofrep.flags).await?;
    let is_secret = flags.has_secrets;
    let now = reading.now();
    let is_public = reading.is_public_key();
    drop(reading);

    let end = match is_public.then(|| events::address(call, environment, &list.tag)).flatten() {
        Some(address) => format!(
            r#"],"metadata":{{}},"eventStreams":[{{"type":"sse","endpoint":{{"requestUri":{}}}}}]}}"#,
            quoted(&address)
        ),
        None => r#"],"metadata":{}}"#.to_owned(),
    };
    let bytes = START.len() + flags.result_bytes + end.len();
    let write = move |limit| results(&flags, &context, now, bytes, limit);
    let Some(BulkResults { mut body, choices }) = within_limits(call, bytes, write).await? else {
        return Err(too_large("are too much work for a context of this size"));
    };
    body.push_str(&end);

    let choices: &[u8] = if is_secret { &[] } else { &choices };
    let digest = Digest::of(&[list.tag.as_bytes(), &list.digest.0, choices, end.as_bytes(), &call.body]);
    let etag = format!("\"{}\"", events::short(digest));

    let is_conditional = !is_secret && !request::follows_event(call.head.uri);
    let mut response = if is_conditional && is_known(call.head.headers, &etag) {
        let mut unchanged = Response::new(Body::empty());
        *unchanged.status_mut() = StatusCode::NOT_MODIFIED;
        unchanged
    } else {
        response(StatusCode::OK, JSON, body)
    };
    response.headers_mut().extend(HeaderValue::try_from(etag).ok().map(|etag| (ETAG, etag)));
    Ok(response)
}

/// Evaluates the flags, and returns the work. It stops once that is above `work_bytes`.
fn results(
    flags: &PreparedFlags,
    context: &FlagContext,
    now: Timestamp,
    body_bytes: usize,
    work_bytes: usize,
) -> (BulkResults, usize) {
    let mut body = String::with_capacity(body_bytes);
    let mut choices = Vec::with_capacity(flags.flags.len() * size_of::<u32>());
    let mut work = 0;
    body.push_str(START);
    for flag in &flags.flags {
        let Some(left) = work_bytes.checked_sub(work) else { break };
        if !choices.is_empty() {
            body.push(',');
        }
        let start = body.len();
        let written = flag.write_result(&mut body, context, now, left);
        work += written.work_bytes;
        match written.choice {
            Some(choice) => choices.extend_from_slice(&choice.to_le_bytes()),
            None => choices.extend_from_slice(&body.as_bytes()[start..]),
        }
    }
    (BulkResults { body, choices }, work)
}

/// Whether `If-None-Match` has the tag. A proxy that compresses responses makes their tags weak.
fn is_known(headers: &HeaderMap, etag: &str) -> bool {
    let lists = headers.get_all(IF_NONE_MATCH).iter().filter_map(|list| list.to_str().ok());
    lists.flat_map(|list| list.split(',')).any(|known| known.trim().trim_start_matches("W/") == etag)
}
