//! The context of a request that makes a change: caller, dry run, idempotency key.

use super::body::ReceivedBody;
use super::{BoundedBody, Caller, DryRunQuery, MessageQuery, Query, RouteQuery};
use crate::problem::{Code, Problem};
use crate::request_info::RequestInfo;
use crate::resource_path::canonical;
use crate::state::Api;
use application::{Origin, RequestContext};
use axum::extract::FromRequestParts;
use domain::limits::IDEMPOTENCY_KEY_BYTES_MAX;
use domain::{Digest, Idempotency, Message};
use http::header::{CONTENT_TYPE, IF_MATCH, IF_NONE_MATCH};
use http::request::Parts;
use http::{HeaderMap, HeaderName};
use std::sync::Arc;

const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");

/// Extractor: the context of a change. Use [`Self::with`] for a request with a body, so that a different body with the
/// same idempotency key is refused.
pub(crate) struct ChangeContext {
    /// The `message` parameter; every change accepts it and the audit records it.
    message: Option<Message>,
    ctx: RequestContext,
    key: Option<String>,
    info: Arc<RequestInfo>,
}

impl ChangeContext {
    /// The change message: from the body, else from the parameter.
    pub(crate) fn message(&self, body: Option<&str>) -> Result<Message, Problem> {
        Ok(match (body, &self.message) {
            (None, Some(message)) => message.clone(),
            (body, _) => Message::parse(body.unwrap_or_default())?,
        })
    }

    /// The context of a request without a body.
    pub(crate) fn alone(self) -> RequestContext {
        self.with_digest(|head| Digest::of(&[head, &[]]))
    }

    /// The context of a request with this body.
    pub(crate) fn with<const BYTES: usize, const ENVELOPE: usize>(
        self,
        body: &BoundedBody<BYTES, ENVELOPE>,
    ) -> RequestContext {
        self.with_received(&body.0)
    }

    pub(crate) fn with_received(self, body: &ReceivedBody) -> RequestContext {
        self.with_digest(|head| *body.digest.get_or_init(|| Digest::of(&[head, &body.bytes])))
    }

    fn with_digest(self, digest: impl FnOnce(&[u8]) -> Digest) -> RequestContext {
        let keyed = self.key.zip(self.info.head.get());
        let idempotency = keyed.map(|(key, head)| Idempotency::new(&self.ctx.actor, &key, digest(head)));
        RequestContext { idempotency, ..self.ctx }
    }
}

impl FromRequestParts<Api> for ChangeContext {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let Caller(ctx) = Caller::from_request_parts(parts, api).await?;
        let Query(dry_run_query) = Query::<DryRunQuery>::from_request_parts(parts, api).await?;
        let Query(MessageQuery { message }) = Query::from_request_parts(parts, api).await?;
        let message = (!message.as_str().is_empty()).then_some(message);
        let key = idempotency_key(&parts.headers)?;

        let origin = Origin { message: message.clone(), ..ctx.origin };
        let mut ctx = RequestContext { dry_run: dry_run_query.dry_run, origin, ..ctx };
        if parts.uri.query().is_some() {
            ctx = Query::<RouteQuery>::from_request_parts(parts, api).await?.0.added_to(ctx)?;
        }

        // A digest of the head and the body tells a retry from another request with the same idempotency key. The head
        // is stored now, so that a large body can be hashed on the thread that parses it.
        let info = RequestInfo::of(&parts.extensions)?.clone();
        if key.is_some() {
            info.head.get_or_init(|| head(parts));
        }
        Ok(Self { message, ctx, key, info })
    }
}

/// The method, the target and the relevant headers. Each part ends with a zero byte, which cannot occur inside a part.
fn head(parts: &Parts) -> Vec<u8> {
    let mut target = canonical(parts.uri.path());
    if let Some(query) = parts.uri.query() {
        target.push('?');
        target.push_str(query);
    }

    let [if_match, if_none_match, content_type] = [IF_MATCH, IF_NONE_MATCH, CONTENT_TYPE]
        .map(|name| parts.headers.get(name).map_or_default(http::HeaderValue::as_bytes));
    // The empty last part ends the one before it with a zero byte too.
    [parts.method.as_str().as_bytes(), target.as_bytes(), if_match, if_none_match, content_type, b""].join(&0)
}

fn idempotency_key(headers: &HeaderMap) -> Result<Option<String>, Problem> {
    let refused = |rule: &str| {
        Problem::new(Code::InvalidIdempotencyKey, format!("Idempotency-Key {rule}"))
            .with("header", "Idempotency-Key")
            .with("limit_bytes", IDEMPOTENCY_KEY_BYTES_MAX)
    };

    let mut values = headers.get_all(IDEMPOTENCY_KEY).iter();
    let Some(first) = values.next() else { return Ok(None) };
    if values.next().is_some() {
        return Err(refused("must appear only once"));
    }

    let text = first.to_str().ok().map_or_default(str::trim);
    let visible = text.bytes().all(|byte| byte.is_ascii_graphic());
    if text.is_empty() || text.len() > IDEMPOTENCY_KEY_BYTES_MAX || !visible {
        return Err(refused(&format!("must have 1 to {IDEMPOTENCY_KEY_BYTES_MAX} visible ASCII characters")));
    }
    Ok(Some(text.to_owned()))
}
