//! The client address. Entries in forwarding headers are used only if a trusted proxy wrote them.

use crate::ports::EdgeRules;
use axum::extract::{ConnectInfo, Request};
use domain::KeyRef;
use http::{HeaderMap, HeaderName, HeaderValue};
use std::net::{IpAddr, SocketAddr};

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
const FORWARDED_PROTO: HeaderName = HeaderName::from_static("x-forwarded-proto");

/// Request extension: the connection uses TLS.
#[derive(Clone, Debug, Default)]
pub struct TlsConnection {
    /// The API key that the client certificate maps to.
    pub key: Option<KeyRef>,
    /// The enrolled instance that the client certificate was issued to.
    pub pass: Option<std::sync::Arc<application::enrolment::Pass>>,
}

/// The client's address and use of TLS.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) struct ClientAddress {
    pub(crate) address: Option<IpAddr>,
    /// Whether the client connected through TLS.
    pub(crate) https: bool,
}

impl ClientAddress {
    pub(crate) fn is_outside_admin_networks(self, rules: &EdgeRules) -> bool {
        rules.admin_networks.as_ref().is_some_and(|networks| !networks.contains(self.address))
    }

    /// Determines the client behind `trusted_proxies` proxies, each of which appends the address that it saw. If there
    /// are fewer entries than proxies, the request bypassed the proxies, and the peer address is used.
    pub(crate) fn of(request: &Request, trusted_proxies: usize) -> Self {
        let socket = request.extensions().get::<ConnectInfo<SocketAddr>>();
        let socket = socket.map(|ConnectInfo(addr)| addr.ip().to_canonical());
        let https = request.extensions().get::<TlsConnection>().is_some();
        if trusted_proxies == 0 {
            return Self { address: socket, https };
        }
        let headers = request.headers();
        let forwarded = from_right(headers, &FORWARDED_FOR, trusted_proxies).and_then(address);
        // Some proxies replace `X-Forwarded-Proto` instead of appending to it, so fall back to the last entry.
        let scheme = from_right(headers, &FORWARDED_PROTO, trusted_proxies)
            .or_else(|| from_right(headers, &FORWARDED_PROTO, 1));
        Self {
            address: forwarded.or(socket),
            https: https || scheme.is_some_and(|scheme| scheme.eq_ignore_ascii_case("https")),
        }
    }
}

/// Whether the request has `X-Forwarded-For`.
pub(crate) fn is_forwarded(headers: &HeaderMap) -> bool {
    headers.contains_key(&FORWARDED_FOR)
}

/// Entry number `place` from the right (1 is the last), across all `name` headers. Invalid entries count too, so a
/// client cannot shift the entries of proxies.
fn from_right<'a>(headers: &'a HeaderMap, name: &HeaderName, place: usize) -> Option<&'a str> {
    let lines = headers.get_all(name).iter().map(HeaderValue::as_bytes);
    let entries: Vec<&[u8]> = lines.flat_map(|line| line.split(|byte| *byte == b',')).collect();
    let wanted = entries.len().checked_sub(place).map(|at| entries[at])?;
    std::str::from_utf8(wanted.trim_ascii()).ok()
}

/// Parses an address with an optional port.
fn address(text: &str) -> Option<IpAddr> {
    let bare = text.trim_start_matches('[').trim_end_matches(']');
    let parsed = bare.parse().or_else(|_| text.parse::<SocketAddr>().map(|addr| addr.ip()));
    parsed.ok().map(|ip: IpAddr| ip.to_canonical())
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::body::Body;

    fn check<V: AsRef<[u8]>>(proxies: usize, headers: &[(&str, V)], address: &str, https: bool) {
        let mut request = Request::new(Body::empty());
        for (name, value) in headers {
            let name = HeaderName::try_from(*name).expect("a name");
            let value = HeaderValue::from_bytes(value.as_ref()).expect("a value");
            request.headers_mut().append(name, value);
        }
        request.extensions_mut().insert(ConnectInfo(SocketAddr::from(([10, 0, 0, 9], 4000))));
        let expected = ClientAddress { address: Some(address.parse().expect("an address")), https };
        assert_eq!(ClientAddress::of(&request, proxies), expected, "{proxies} {:?}", request.headers());
    }

    #[test]
    fn only_entries_of_trusted_proxies_count() {
        let one_proxy = [("x-forwarded-for", "203.0.113.7"), ("x-forwarded-proto", "https")];
        check(0, &one_proxy, "10.0.0.9", false);
        check(1, &one_proxy, "203.0.113.7", true);
        check(2, &one_proxy, "10.0.0.9", true);
        // Client-supplied entries are further left.
        check(1, &[("x-forwarded-for", "1.1.1.1, 203.0.113.7")], "203.0.113.7", false);
        check(2, &[("x-forwarded-for", "1.1.1.1, 203.0.113.7, 10.0.0.8")], "203.0.113.7", false);
        check(1, &[("x-forwarded-for", "1.1.1.1"), ("x-forwarded-for", "2001:db8::1")], "2001:db8::1", false);
        check(1, &[("x-forwarded-for", "203.0.113.7:55")], "203.0.113.7", false);
        check(1, &[("x-forwarded-for", "[2001:db8::1]:55")], "2001:db8::1", false);
        check(1, &[("x-forwarded-for", "unknown")], "10.0.0.9", false);
        check::<&str>(1, &[], "10.0.0.9", false);
    }

    #[test]
    fn entries_of_the_client_are_ignored() {
        let name = "x-forwarded-for";
        check(1, &[(name, b"\xff, 203.0.113.7".as_slice())], "203.0.113.7", false);
        check(1, &[(name, b"\xff".as_slice()), (name, b"203.0.113.7")], "203.0.113.7", false);
        check(2, &[(name, b"\xff,203.0.113.7\t, 10.0.0.8".as_slice())], "203.0.113.7", false);
        check(2, &[(name, b"203.0.113.7, \xff".as_slice())], "203.0.113.7", false);
        check(1, &[(name, b"203.0.113.7, \xff".as_slice())], "10.0.0.9", false);
        check(2, &[(name, b"\xff".as_slice())], "10.0.0.9", false);
        check(1, &[("x-forwarded-proto", b"\xff, https".as_slice())], "10.0.0.9", true);
    }
}
