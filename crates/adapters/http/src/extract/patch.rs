//! Patch bodies: the format depends on the media type. Refusals list the supported types (RFC 5789).

use super::body::{BODY_BYTES_MAX, BodyLimits, ReceivedBody, receive};
use crate::media_type::{JSON_PATCH, MERGE_PATCH, is_media_type};
use crate::problem::{Code, Problem};
use crate::state::Api;
use application::Patch;
use axum::extract::{FromRequest, Request};
use axum::response::{IntoResponse, Response};
use http::header::CONTENT_TYPE;
use http::{HeaderName, HeaderValue};

const ACCEPT_PATCH: HeaderName = HeaderName::from_static("accept-patch");
const ACCEPTED: HeaderValue =
    HeaderValue::from_static("application/merge-patch+json, application/json-patch+json");

/// Limits of a patch. The body may be nested one level deeper than a document.
const LIMITS: BodyLimits = BodyLimits { bytes: BODY_BYTES_MAX, envelope: 1 };

/// A patch body within the limits, and its format.
pub(crate) struct PatchBody {
    pub(crate) received: ReceivedBody,
    is_merge: bool,
}

impl PatchBody {
    /// Parses the body by its format.
    pub(crate) async fn parse(&self) -> Result<Patch, Problem> {
        let parse = if self.is_merge { Patch::merge } else { Patch::operations };
        let not_text = |_| Problem::new(Code::InvalidJson, "the body is not UTF-8");
        self.received.read(move |bytes| Ok(parse(std::str::from_utf8(bytes).map_err(not_text)?)?)).await
    }
}

impl FromRequest<Api> for PatchBody {
    type Rejection = Response;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Response> {
        let kind = request.headers().get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let is_merge = is_media_type(kind.unwrap_or_default(), MERGE_PATCH);
        match receive(request, api, &[MERGE_PATCH, JSON_PATCH], LIMITS).await {
            Ok(received) => Ok(Self { received, is_merge }),
            Err(problem) => {
                let unsupported = problem.code() == Code::UnsupportedMediaType;
                let mut response = problem.into_response();
                if unsupported {
                    response.headers_mut().insert(ACCEPT_PATCH, ACCEPTED);
                }
                Err(response)
            }
        }
    }
}
