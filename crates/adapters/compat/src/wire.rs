//! What the dialects share: decoding paths and queries, and building responses.

use axum::body::Body;
use axum::response::Response;
use drop_in::{Code, DropInError};
use http::header::CONTENT_TYPE;
use http::{HeaderValue, StatusCode, Uri};
use percent_encoding::percent_decode_str;
use std::borrow::Cow;
use std::fmt::Display;

pub(crate) const JSON: &str = "application/json";
pub(crate) const TEXT: &str = "text/plain; charset=utf-8";

/// Decodes a part of a path.
pub(crate) fn decoded(text: &str) -> Result<Cow<'_, str>, DropInError> {
    percent_decode_str(text).decode_utf8().map_err(|_| invalid("the path is not UTF-8"))
}

/// The decoded value of the first parameter of this name; empty if it has no value. Bytes that are not UTF-8 become
/// U+FFFD, which no name allows.
pub(crate) fn parameter(uri: &Uri, name: &str) -> Option<String> {
    let mut pairs = uri.query()?.split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    let (_, value) = pairs.find(|(own, _)| *own == name)?;
    Some(percent_decode_str(&value.replace('+', " ")).decode_utf8_lossy().into_owned())
}

/// The refusal of a path or a parameter.
pub(crate) fn invalid(detail: impl Display) -> DropInError {
    DropInError::Refused(Code::InvalidParameter, detail.to_string())
}

pub(crate) fn response(status: StatusCode, media_type: &'static str, body: impl Into<Body>) -> Response {
    let mut response = Response::new(body.into());
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    response
}
