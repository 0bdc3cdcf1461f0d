//! Formats the values of response headers.

use http::HeaderValue;
use http::header::InvalidHeaderValue;
use std::fmt::Arguments;
use std::io::Write as _;

/// A header value with one allocation if it is short. By way of a `String`, it takes up to four.
pub(crate) fn formatted(text: Arguments<'_>) -> Result<HeaderValue, InvalidHeaderValue> {
    let mut buffer = [0; 64];
    let mut rest = buffer.as_mut_slice();
    match rest.write_fmt(text).map(|()| rest.len()) {
        Ok(unused) => HeaderValue::from_bytes(&buffer[..buffer.len() - unused]),
        Err(_too_long) => HeaderValue::try_from(text.to_string()),
    }
}
