//! The evaluation of all flags that the caller may evaluate.
//!
//! The entity tag covers the context, the revisions of the flags and the results. A rule may read the time, so the
//! flags are evaluated even if the response is 304. A tag never covers secret values, because it would allow guessing
//! them; a response that has any is never 304.

use super::cache::{CACHED_BYTES_MAX, FlagCache};
use super::evaluation::{FlagInput, PreparedFlag, RESULT_OVERHEAD_BYTES, quoted};
use super::{NAME, events, request};
use crate::wire::{JSON, invalid, response};
use application::drop_in::{FlagConfig, RefusedFlag};
use axum::body::Body;
use axum::response::Response;
use domain::{Digest, EnvironmentId};
use drop_in::{DropInCall, DropInError};
use http::header::{ETAG, IF_NONE_MATCH};
use http::{HeaderMap, HeaderValue, StatusCode};

/// Maximum memory of the parsed flags of one request, in bytes. One request cannot displace the whole cache.
const WEIGHT_MAX: usize = CACHED_BYTES_MAX / 2;
/// Maximum sum of the costs of the rules of one request, as bytes.
const COST_MAX: usize = 64 * 1024 * 1024;

pub(super) async fn evaluate(
    call: &DropInCall<'_>,
    environment: &EnvironmentId,
    cache: &FlagCache,
) -> Result<Response, DropInError> {
    let consistency = request::consistency(call.head.uri)?;
    let context = request::context(&call.body)?;
    let reading = call.reads.open(call.ctx, NAME, &environment.project, consistency).await?;
    let selection = reading.select_flags(&environment.name).await?;
    let configs = reading.flags(&selection).await?;
    let is_secret = configs.iter().flatten().any(|config| config.is_secret);
    let now = reading.now();
    let is_public = reading.is_public_key();
    drop(reading);

    let bytes = selection.bytes + configs.len() * RESULT_OVERHEAD_BYTES;
    let cache = cache.clone();
    let prepare = move || (prepared(configs, &cache), events::tag_of(&selection));
    let (flags, tag) = call.work(bytes, prepare).await?;
    let flags = flags.ok_or_else(|| too_large(&format!("take more than {WEIGHT_MAX} bytes of memory")))?;
    let cost = flags.iter().map(|flag| flag.cost(&context)).fold(0, usize::saturating_add);
    if cost > COST_MAX {
        return Err(too_large("are too much work for a context of this size"));
    }

    let stream = is_public.then(|| events::address(call, environment, &tag)).flatten();
    let end = stream.map_or_else(String::new, |address| {
        format!(r#","eventStreams":[{{"type":"sse","endpoint":{{"requestUri":{}}}}}]"#, quoted(&address))
    });
    call.host.reserve(bytes + end.len()).await?;
    let sent = call.body.clone();
    let write = move || {
        let mut body = String::from(r#"{"flags":["#);
        for (at, flag) in flags.iter().enumerate() {
            if at > 0 {
                body.push(',');
            }
            flag.write_result(&mut body, &context, now);
        }
        body.extend([r#"],"metadata":{}"#, &end, "}"]);
        let results = if is_secret { "" } else { body.as_str() };
        let digest = Digest::of(&[tag.as_bytes(), results.as_bytes(), &sent]);
        (body, format!("\"{}\"", events::short(digest)))
    };
    let (body, etag) = call.work(bytes + cost, write).await?;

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

/// The flags, or `None` if they take too much memory.
fn prepared(configs: Vec<Result<FlagConfig, RefusedFlag>>, cache: &FlagCache) -> Option<Vec<PreparedFlag>> {
    let mut weight = 0;
    let within_limit = |flag: PreparedFlag| {
        weight += flag.weight();
        (weight <= WEIGHT_MAX).then_some(flag)
    };
    let flags = configs.into_iter().filter_map(|config| match config {
        Ok(config) => FlagInput::of(config).map(|input| input.prepare(cache)),
        Err(refused) => Some(refused.into()),
    });
    flags.map(within_limit).collect()
}

/// Whether `If-None-Match` has the tag. A proxy that compresses responses makes their tags weak.
fn is_known(headers: &HeaderMap, etag: &str) -> bool {
    let lists = headers.get_all(IF_NONE_MATCH).iter().filter_map(|list| list.to_str().ok());
    lists.flat_map(|list| list.split(',')).any(|known| known.trim().trim_start_matches("W/") == etag)
}

fn too_large(reason: &str) -> DropInError {
    invalid(format!(
        "the rules of all flags {reason}; evaluate single flags, or use an API key with a narrower scope"
    ))
}
