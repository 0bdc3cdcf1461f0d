//! The plain HTTP port that redirects browsers to the TLS port.

use axum::Router;
use axum::extract::Request;
use axum::response::{IntoResponse as _, Response};
use http::header::{AUTHORIZATION, HOST, LOCATION};
use http::uri::Authority;
use http::{HeaderName, StatusCode};

const API_KEY: HeaderName = HeaderName::from_static("x-api-key");

/// Answers every request with a permanent redirect to the same URL over TLS on `port`.
pub fn redirects(port: u16) -> Router {
    Router::new().fallback(async move |request: Request| redirect(&request, port))
}

fn redirect(request: &Request, port: u16) -> Response {
    // Refuse a request with a credential. The credential was sent in plain text, and a redirect would hide this
    // mistake.
    if request.headers().contains_key(AUTHORIZATION) || request.headers().contains_key(API_KEY) {
        let text =
            "This port has no TLS and accepts no credentials. Use https, and rotate this credential.\n";
        return (StatusCode::FORBIDDEN, text).into_response();
    }

    let host = request.headers().get(HOST).and_then(|value| value.to_str().ok());
    let host = request.uri().authority().map(Authority::as_str).or(host);
    let Some(authority) = host.and_then(|host| host.parse::<Authority>().ok()) else {
        return (StatusCode::BAD_REQUEST, "The Host header is missing or invalid.\n").into_response();
    };

    let port = if port == 443 { String::new() } else { format!(":{port}") };
    let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
    let location = format!("https://{}{port}{path}", authority.host());
    (StatusCode::PERMANENT_REDIRECT, [(LOCATION, location)]).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::body::Body;

    fn check(port: u16, headers: &[(&str, &str)], status: u16, location: Option<&str>) {
        let mut request = Request::builder().uri("/docs?a=1");
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let response = redirect(&request.body(Body::empty()).expect("a request"), port);
        assert_eq!(response.status(), status);
        let found = response.headers().get(LOCATION).map(|value| value.to_str().expect("ASCII"));
        assert_eq!(found, location);
    }

    #[test]
    fn browsers_are_sent_to_the_port_with_tls() {
        check(8443, &[("host", "guardian:8080")], 308, Some("https://guardian:8443/docs?a=1"));
        check(443, &[("host", "guardian")], 308, Some("https://guardian/docs?a=1"));
        check(443, &[("host", "[::1]:80")], 308, Some("https://[::1]/docs?a=1"));
        check(443, &[], 400, None);
        check(443, &[("host", "a/b@c")], 400, None);
    }

    #[test]
    fn credentials_are_refused() {
        check(443, &[("host", "guardian"), ("authorization", "Bearer x")], 403, None);
        check(443, &[("host", "guardian"), ("x-api-key", "x")], 403, None);
    }
}
