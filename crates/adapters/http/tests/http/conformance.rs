//! Checks every response in every test against the API document that the crate generates.

use crate::support::Answer;
use std::sync::LazyLock;
use testkit::ApiSpec;

static API_SPEC: LazyLock<ApiSpec> = LazyLock::new(|| ApiSpec::new(openapi::expanded()));

/// Panics if the document does not permit this response to `method` on `route`.
#[track_caller]
pub fn check(method: &str, route: &str, answer: &Answer) {
    // Aliases, parts of the page at `/docs`, and unknown operations are not documented.
    if API_SPEC.has(method, route) {
        let answer = testkit::Answer {
            request: format!("{method} {route}"),
            status: answer.status.as_u16(),
            headers: answer.headers.clone(),
            body: answer.body.clone(),
        };
        API_SPEC.check(method, route, &answer);
        API_SPEC.check_own_headers(method, route, &answer);
    }
}
