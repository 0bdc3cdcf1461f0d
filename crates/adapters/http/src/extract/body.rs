//! JSON bodies: checked for size, time and depth before they are parsed.
//!
//! The handler parses the body. A large body is parsed on another thread, in the turn of the caller's tenant.

use crate::media_type::is_media_type;
use crate::problem::{Code, Problem};
use crate::request_info::RequestInfo;
use crate::state::Api;
use crate::strict::Strict;
use crate::tenant_limits::TenantThreads;
use axum::body::BodyDataStream;
use axum::extract::{FromRequest, Request};
use bytes::{Bytes, BytesMut};
use domain::Digest;
use domain::limits::{COMMAND_CONTENT_BYTES_MAX, NESTING_MAX};
use exact_json::is_nested_deeper;
use futures::StreamExt;
use http::HeaderMap;
use http::header::{CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, EXPECT};
use serde::de::DeserializeOwned;
use serde_json::error::Category;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::time::{Instant, timeout, timeout_at};

/// Maximum size of a body, in bytes.
pub(crate) const BODY_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Maximum size of a transaction's body, in bytes: its documents, and a kilobyte for the rest of each operation.
pub(crate) const TRANSACTION_BYTES_MAX: usize = COMMAND_CONTENT_BYTES_MAX + 2 * 1024 * 1024;
/// Maximum size of a plan's body, in bytes: the largest transaction, and schemas.
const PLAN_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Maximum number of bytes read from a refused body. It is read because a client that cannot finish sending misses the
/// refusal.
const DRAIN_BYTES_MAX: usize = PLAN_BYTES_MAX + BODY_BYTES_MAX;
/// Maximum time for reading a refused body.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum buffer allocated before the first byte arrives.
const BODY_RESERVE_MAX: usize = 64 * 1024;

/// A JSON body of at most `BYTES` bytes. `ENVELOPE` is the number of JSON levels that wrap a document in the body.
/// These levels do not count towards the document's nesting limit.
pub(crate) struct BoundedBody<const BYTES: usize, const ENVELOPE: usize>(pub(super) ReceivedBody);

/// The body of most changes: a document in an object.
pub(crate) type JsonBody = BoundedBody<BODY_BYTES_MAX, 1>;
/// The body of a transaction: three JSON levels wrap each document.
pub(crate) type TransactionBytes = BoundedBody<TRANSACTION_BYTES_MAX, 3>;
/// The body of a plan: three more levels wrap each transaction.
pub(crate) type PlanBytes = BoundedBody<PLAN_BYTES_MAX, 6>;

impl<const BYTES: usize, const ENVELOPE: usize> BoundedBody<BYTES, ENVELOPE> {
    /// Parses the body as `T`.
    pub(crate) async fn parse<T: DeserializeOwned + Send + 'static>(&self) -> Result<T, Problem> {
        self.convert(Ok).await
    }

    /// As [`Self::parse`], but tracks the path to an error only after a failure, because that copies every member's
    /// name. The parser of `T` is compiled twice, so this is for the most frequent requests.
    pub(crate) async fn parse_frequent<T: DeserializeOwned + Send + 'static>(&self) -> Result<T, Problem> {
        self.convert_frequent(Ok).await
    }

    /// As [`Self::convert`], with the parser of [`Self::parse_frequent`].
    pub(crate) async fn convert_frequent<T: DeserializeOwned, U: Send + 'static>(
        &self,
        convert: impl FnOnce(T) -> Result<U, Problem> + Send + 'static,
    ) -> Result<U, Problem> {
        self.0.read(|bytes| convert(parse_untracked(bytes).map_or_else(|| parse(bytes), Ok)?)).await
    }

    /// Parses the body as if it lacked these members. `None` unless it is an object that has one of them.
    pub(crate) async fn parse_without<T: DeserializeOwned + Send + 'static>(
        &self,
        names: &'static [&'static str],
    ) -> Result<Option<T>, Problem> {
        let read = move |bytes: &[u8]| {
            let mut members: serde_json::Map<_, _> = serde_json::from_slice(bytes).unwrap_or_default();
            if names.iter().filter_map(|name| members.remove(*name)).count() == 0 {
                return Ok(None);
            }
            parse(serde_json::Value::Object(members).to_string().as_bytes()).map(Some)
        };
        self.0.read(read).await
    }

    /// Parses the body as `T`, and converts it in the same turn. For conversions that compact documents.
    pub(crate) async fn convert<T: DeserializeOwned, U: Send + 'static>(
        &self,
        convert: impl FnOnce(T) -> Result<U, Problem> + Send + 'static,
    ) -> Result<U, Problem> {
        self.0.read(|bytes| convert(parse(bytes)?)).await
    }
}

fn parse<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Problem> {
    let mut deserializer = serde_json::Deserializer::from_slice(bytes);
    let value =
        serde_path_to_error::deserialize(Strict::new(&mut deserializer)).map_err(|error| refused(&error))?;
    deserializer.end().map_err(|error| invalid_json(&error))?;
    Ok(value)
}

/// `None` if [`parse`] would fail.
fn parse_untracked<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    let mut deserializer = serde_json::Deserializer::from_slice(bytes);
    let value = T::deserialize(Strict::new(&mut deserializer)).ok()?;
    deserializer.end().is_ok().then_some(value)
}

/// A body within its size limit.
pub(crate) struct ReceivedBody {
    pub(super) bytes: Bytes,
    envelope: usize,
    info: Arc<RequestInfo>,
    threads: TenantThreads,
    /// The idempotency digest of the request, once the body was read.
    pub(super) digest: OnceLock<Digest>,
}

impl ReceivedBody {
    /// Checks the depth, computes the digest, and calls `read`, all in one turn.
    pub(super) async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&[u8]) -> Result<T, Problem> + Send + 'static,
    ) -> Result<T, Problem> {
        let bytes = self.bytes.clone();
        let info = self.info.clone();
        let depth_max = NESTING_MAX + self.envelope;

        let reading = self.threads.work(bytes.len(), move || {
            if is_nested_deeper(&bytes, depth_max) {
                let detail = format!("documents may be nested at most {NESTING_MAX} levels deep");
                return Err(Problem::new(Code::NestingTooDeep, detail).with("limit", NESTING_MAX));
            }
            let value = read(&bytes)?;
            let digest = info.head.get().map(|head| Digest::of(&[head, &bytes]));
            Ok((value, digest))
        });

        let (value, digest) = reading.await??;
        if let Some(digest) = digest {
            self.digest.get_or_init(|| digest);
        }
        Ok(value)
    }
}

/// The refusal of a body that cannot be parsed. It names the field or the position of the error.
fn refused(located: &serde_path_to_error::Error<serde_json::Error>) -> Problem {
    let error = located.inner();
    let message = error.to_string();
    if error.classify() != Category::Data || message.starts_with("duplicate field") {
        return invalid_json(error);
    }

    // Serde names an unknown or missing field only in the text of its error.
    if let Some(rest) = message.strip_prefix("unknown field `") {
        let name: String = rest.split('`').next().unwrap_or_default().chars().take(64).collect();
        return Problem::new(Code::UnknownField, message).with("field", name);
    }
    if let Some(rest) = message.strip_prefix("missing field `") {
        let name = rest.split('`').next().unwrap_or_default().to_owned();
        return Problem::new(Code::InvalidBody, message).with("field", name);
    }
    Problem::new(Code::InvalidBody, message).with("field", located.path().to_string())
}

fn invalid_json(error: &serde_json::Error) -> Problem {
    Problem::new(Code::InvalidJson, error.to_string())
        .with("line", error.line())
        .with("column", error.column())
}

impl<const BYTES: usize, const ENVELOPE: usize> FromRequest<Api> for BoundedBody<BYTES, ENVELOPE> {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        receive(request, api, &["application/json"], BodyLimits { bytes: BYTES, envelope: ENVELOPE })
            .await
            .map(Self)
    }
}

/// Limits of a body.
#[derive(Clone, Copy)]
pub(super) struct BodyLimits {
    /// Maximum size, in bytes.
    pub(super) bytes: usize,
    /// Number of JSON levels that wrap a document in the body.
    pub(super) envelope: usize,
}

/// Reads a body of one of these types within the limits.
pub(super) async fn receive(
    request: Request,
    api: &Api,
    types: &[&'static str],
    limits: BodyLimits,
) -> Result<ReceivedBody, Problem> {
    if let Err(problem) = acceptable(request.headers(), types, limits.bytes) {
        let (parts, body) = request.into_parts();
        refuse(&parts.headers, &mut body.into_data_stream()).await;
        return Err(problem);
    }

    // Wait only half of the request timeout for the body. A slow client then learns that nothing was changed, instead
    // of getting `outcome_unknown`.
    let deadline = Instant::now() + api.ports.request_timeout / 2;
    let info = RequestInfo::of(request.extensions())?.clone();
    let body = timeout_at(deadline, read(request, limits.bytes)).await.map_err(|_| {
        Problem::new(Code::RequestTimeout, "the body did not arrive in time; nothing was changed")
    })??;
    check_encoding(&body)?;

    let threads = api.document_threads.of(info.tenant());
    Ok(ReceivedBody { bytes: body, envelope: limits.envelope, info, threads, digest: OnceLock::new() })
}

/// Reads a body of any type, of at most `bytes_max` bytes.
pub(crate) async fn any_body(request: Request, api: &Api, bytes_max: usize) -> Result<Bytes, Problem> {
    let late = |_| Problem::new(Code::RequestTimeout, "the body did not arrive in time");
    timeout(api.ports.request_timeout / 2, read(request, bytes_max)).await.map_err(late)?
}

fn acceptable(headers: &HeaderMap, types: &[&'static str], bytes_max: usize) -> Result<(), Problem> {
    if headers.contains_key(CONTENT_ENCODING) {
        let detail = "bodies must not be compressed: send no Content-Encoding";
        return Err(Problem::new(Code::UnsupportedMediaType, detail).with("header", "Content-Encoding"));
    }
    let kind = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    if !types.iter().any(|expected| is_media_type(kind, expected)) {
        let detail = format!("bodies must have the Content-Type {}", types.join(" or "));
        return Err(Problem::new(Code::UnsupportedMediaType, detail).with("header", "Content-Type"));
    }
    let length = headers.get(CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse::<u64>().ok());
    if length.is_some_and(|length| length > bytes_max as u64) {
        return Err(too_large(bytes_max));
    }
    Ok(())
}

/// Reads the body up to the limit, with or without `Content-Length`.
async fn read(request: Request, bytes_max: usize) -> Result<Bytes, Problem> {
    let length = request.headers().get(CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse().ok());
    let mut chunks = request.into_body().into_data_stream();
    let broken = |_| Problem::new(Code::InvalidJson, "the body ended early");

    // A body that arrives in one chunk is returned without a copy.
    let Some(first) = chunks.next().await else { return Ok(Bytes::new()) };
    let first = first.map_err(broken)?;
    if first.len() > bytes_max {
        drain(&mut chunks).await;
        return Err(too_large(bytes_max));
    }
    let Some(second) = chunks.next().await else { return Ok(first) };

    // `Content-Length` is only a claim. Memory beyond a small reserve is allocated when the bytes arrive.
    let mut body = BytesMut::with_capacity(length.unwrap_or(0).min(BODY_RESERVE_MAX).max(first.len()));
    body.extend_from_slice(&first);
    let mut next = Some(second);
    while let Some(chunk) = next {
        let chunk = chunk.map_err(broken)?;
        if body.len() + chunk.len() > bytes_max {
            drain(&mut chunks).await;
            return Err(too_large(bytes_max));
        }
        body.extend_from_slice(&chunk);
        next = chunks.next().await;
    }
    Ok(body.freeze())
}

/// Drains a refused body, so that the client receives the refusal. A client that sent `Expect: 100-continue` has sent
/// no body yet.
pub(super) async fn refuse(headers: &HeaderMap, chunks: &mut BodyDataStream) {
    if !headers.contains_key(EXPECT) {
        drain(chunks).await;
    }
}

/// Refuses any encoding but UTF-8, and a byte order mark, which is invisible in editors (RFC 8259 section 8.1).
pub(super) fn check_encoding(body: &[u8]) -> Result<(), Problem> {
    let (detail, valid) = match str::from_utf8(body) {
        Ok(text) if !text.starts_with('\u{feff}') => return Ok(()),
        Ok(_) => ("the body begins with a byte order mark: send UTF-8 without one".to_owned(), 0),
        Err(error) => (format!("the body is not UTF-8: {error}"), error.valid_up_to()),
    };
    let mut lines = body[..valid].rsplit(|byte| *byte == b'\n');
    let column = lines.next().unwrap_or_default().len() + 1;
    Err(Problem::new(Code::InvalidJson, detail).with("line", lines.count() + 1).with("column", column))
}

/// Reads and discards the rest of a refused body, within bounds.
pub(super) async fn drain(chunks: &mut BodyDataStream) {
    let reading = async {
        let mut bytes = 0;
        while let Some(Ok(chunk)) = chunks.next().await {
            bytes += chunk.len();
            if bytes > DRAIN_BYTES_MAX {
                return;
            }
        }
    };
    // The refusal does not depend on how much was read.
    let _ = timeout(DRAIN_TIMEOUT, reading).await;
}

fn too_large(bytes_max: usize) -> Problem {
    let detail = format!("the body may have at most {bytes_max} bytes");
    Problem::new(Code::BodyTooLarge, detail).with("limit_bytes", bytes_max)
}
