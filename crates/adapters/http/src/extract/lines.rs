//! A streamed body of lines (NDJSON). Size, line length and time are bounded; the whole body is never held in memory.

use super::body::{check_encoding, drain, refuse};
use crate::media_type::{NDJSON, OCTET_STREAM, is_media_type};
use crate::problem::{Code, Problem};
use crate::request_info::RequestInfo;
use crate::state::Api;
use crate::tenant_limits::TenantThreads;
use axum::body::BodyDataStream;
use axum::extract::{FromRequest, Request};
use bytes::{Bytes, BytesMut};
use futures::StreamExt;
use http::header::{CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, EXPECT};
use http::{HeaderMap, HeaderName};
use std::time::Duration;
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::codec::{AnyDelimiterCodec, Decoder as _};

/// Maximum size of the body, in bytes.
pub(crate) const LINES_BYTES_MAX: usize = 256 * 1024 * 1024;
/// Maximum length of a line, in bytes; a document may contain white space.
pub(crate) const LINE_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Maximum time between two chunks.
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// Minimum number of bytes per [`PROGRESS_MAX`], so that a slow client does not occupy an import slot.
const PROGRESS_BYTES_MIN: usize = 64 * 1024;
/// Time within which the client must send [`PROGRESS_BYTES_MIN`] bytes.
const PROGRESS_MAX: Duration = Duration::from_mins(1);
/// Minimum time that the client has for its next chunk.
const PAUSE_MIN: Duration = Duration::from_secs(1);
/// Maximum time for the first line.
const FIRST_LINE_MAX: Duration = Duration::from_secs(30);
/// Maximum time for the whole body; lines that were already imported are kept.
const WHOLE_MAX: Duration = Duration::from_mins(9);

const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");

/// The lines of a body.
pub(crate) struct Lines {
    /// The threads on which long lines are parsed.
    pub(crate) threads: TenantThreads,
    chunks: BodyDataStream,
    buffer: BytesMut,
    codec: AnyDelimiterCodec,
    /// Bytes received.
    bytes: usize,
    /// The number of the last returned line, from 1.
    line: u64,
    ended: bool,
    until: Instant,
    /// Whether the client sent `Expect: 100-continue`.
    waits: bool,
    /// Start time of the current [`PROGRESS_MAX`] period.
    period_start: Instant,
    /// The value of `bytes` at `period_start`.
    period_start_bytes: usize,
}

impl Lines {
    /// The next non-blank line, with its 1-based line number.
    pub(crate) async fn next(&mut self) -> Result<Option<(u64, Bytes)>, Problem> {
        loop {
            let Some(text) = self.cut() else {
                if self.ended {
                    return Ok(None);
                }
                self.fill().await?;
                continue;
            };
            self.line += 1;
            if !text.iter().all(u8::is_ascii_whitespace) {
                return Ok(Some((self.line, text)));
            }
        }
    }

    /// The first line, within [`FIRST_LINE_MAX`].
    pub(crate) async fn first(&mut self) -> Result<Option<(u64, Bytes)>, Problem> {
        let first = timeout(FIRST_LINE_MAX, self.next()).await.unwrap_or_else(|_elapsed| Err(too_late()))?;
        first.as_ref().map_or(Ok(()), |(_, text)| check_encoding(text))?;
        Ok(first)
    }

    /// Reads and discards the rest within bounds, so that the client receives the refusal.
    pub(crate) async fn drain(&mut self) {
        // With `Expect: 100-continue` the client sends nothing before the server requests it.
        if !self.waits || self.bytes > 0 {
            drain(&mut self.chunks).await;
        }
    }

    /// Removes a complete line from the buffer; the last line may have no line terminator.
    fn cut(&mut self) -> Option<Bytes> {
        let line = if self.ended {
            self.codec.decode_eof(&mut self.buffer)
        } else {
            self.codec.decode(&mut self.buffer)
        };
        // The codec has no length limit, so it cannot fail.
        line.ok().flatten()
    }

    async fn fill(&mut self) -> Result<(), Problem> {
        if self.buffer.len() > LINE_BYTES_MAX {
            let detail = format!("a line may have at most {LINE_BYTES_MAX} bytes");
            let problem = Problem::new(Code::BodyTooLarge, detail).with("limit_bytes", LINE_BYTES_MAX);
            return Err(problem.with("line", self.line + 1));
        }

        let now = Instant::now();
        if self.bytes >= self.period_start_bytes + PROGRESS_BYTES_MIN {
            self.period_start = now;
            self.period_start_bytes = self.bytes;
        }
        // The progress deadline may have passed while the node processed earlier lines. That is not the client's fault,
        // so give it at least `PAUSE_MIN`.
        let waited = (self.period_start + PROGRESS_MAX).max(now + PAUSE_MIN);
        let limit = (now + PAUSE_MAX).min(waited).min(self.until);

        let chunk = timeout_at(limit, self.chunks.next()).await.map_err(|_elapsed| too_late())?;
        match chunk {
            None => self.ended = true,
            Some(Err(_)) => return Err(Problem::new(Code::InvalidJson, "the body ended early")),
            Some(Ok(chunk)) => {
                self.bytes += chunk.len();
                if self.bytes > LINES_BYTES_MAX {
                    return Err(too_large());
                }
                self.buffer.extend_from_slice(&chunk);
            }
        }
        Ok(())
    }
}

fn too_late() -> Problem {
    Problem::new(Code::RequestTimeout, "the body did not arrive in time; send it again to resume")
}

fn too_large() -> Problem {
    let detail = format!("the body may have at most {LINES_BYTES_MAX} bytes; send it in parts");
    Problem::new(Code::BodyTooLarge, detail).with("limit_bytes", LINES_BYTES_MAX)
}

impl FromRequest<Api> for Lines {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        let refused = acceptable(request.headers()).err();
        let (parts, body) = request.into_parts();
        let mut chunks = body.into_data_stream();
        if let Some(problem) = refused {
            refuse(&parts.headers, &mut chunks).await;
            return Err(problem);
        }

        Ok(Self {
            threads: api.document_threads.of(RequestInfo::of(&parts.extensions)?.tenant()),
            chunks,
            buffer: BytesMut::new(),
            codec: AnyDelimiterCodec::new(b"\n".into(), Vec::new()),
            bytes: 0,
            line: 0,
            ended: false,
            until: Instant::now() + WHOLE_MAX,
            waits: parts.headers.contains_key(EXPECT),
            period_start: Instant::now(),
            period_start_bytes: 0,
        })
    }
}

fn acceptable(headers: &HeaderMap) -> Result<(), Problem> {
    if headers.contains_key(IDEMPOTENCY_KEY) {
        let detail = "leave out Idempotency-Key: a repeated import skips what is done, but a repeated proposal opens another change request";
        return Err(Problem::new(Code::InvalidIdempotencyKey, detail).with("header", "Idempotency-Key"));
    }
    if headers.contains_key(CONTENT_ENCODING) {
        let detail = "bodies must not be compressed: send no Content-Encoding";
        return Err(Problem::new(Code::UnsupportedMediaType, detail).with("header", "Content-Encoding"));
    }
    let kind = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    if !is_media_type(kind, NDJSON) && !is_media_type(kind, OCTET_STREAM) {
        let detail = "an import must have the Content-Type application/x-ndjson or application/octet-stream";
        return Err(Problem::new(Code::UnsupportedMediaType, detail).with("header", "Content-Type"));
    }
    let length = headers.get(CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse::<usize>().ok());
    if length.is_some_and(|length| length > LINES_BYTES_MAX) { Err(too_large()) } else { Ok(()) }
}
