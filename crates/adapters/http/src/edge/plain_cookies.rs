//! Session cookies on plain HTTP, for a node whose public URL is on loopback.
//!
//! Safari drops `Secure` cookies even there. So a browser gets each cookie a second time, without that attribute and
//! without the prefix that needs it. The rest of the adapter knows only the secure names.

use crate::cookie;
use http::header::{COOKIE, SET_COOKIE};
use http::{HeaderMap, HeaderValue};

const PREFIX: &str = "__Host-";

/// Lets each plain cookie stand in for a missing secure one. Returns whether a browser sent the request.
pub(super) fn accept(headers: &mut HeaderMap) -> bool {
    if headers.contains_key(COOKIE) {
        for name in [cookie::ACCESS, cookie::REFRESH, cookie::STATE] {
            let plain = cookie::get(headers, name.trim_start_matches(PREFIX))
                .filter(|_| cookie::get(headers, name).is_none());
            if let Some(value) = plain.and_then(|value| sensitive(format!("{name}={value}"))) {
                headers.append(COOKIE, value);
            }
        }
    }
    headers.contains_key("sec-fetch-site")
}

/// Sets a plain copy of each cookie of a response.
pub(super) fn add(headers: &mut HeaderMap) {
    let secure =
        headers.get_all(SET_COOKIE).iter().filter_map(|value| value.to_str().ok()?.strip_prefix(PREFIX));
    let copies: Vec<_> = secure.filter_map(|text| sensitive(text.replace("; Secure", ""))).collect();
    for copy in copies {
        headers.append(SET_COOKIE, copy);
    }
}

fn sensitive(text: String) -> Option<HeaderValue> {
    let mut value = HeaderValue::try_from(text).ok()?;
    value.set_sensitive(true);
    Some(value)
}
