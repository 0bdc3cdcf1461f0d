//! Checks every response in every test against the API document that the crate generates.

use crate::support::Answer;
use std::sync::LazyLock;
use testkit::Contract;

static CONTRACT: LazyLock<Contract> = LazyLock::new(|| {
    Contract::new(serde_json::from_str(&adapter_http::openapi_json()).expect("the document is JSON"))
});

/// Panics if the document does not permit this response to `method` on `route`.
#[track_caller]
pub fn check(method: &str, route: &str, answer: &Answer) {
    // Aliases, parts of the page at `/docs`, and unknown operations are not documented.
    if CONTRACT.has(method, route) {
        let answer = testkit::Answer {
            request: format!("{method} {route}"),
            status: answer.status.as_u16(),
            headers: answer.headers.clone(),
            body: answer.body.clone(),
        };
        CONTRACT.check(method, route, &answer);
        CONTRACT.check_own_headers(method, route, &answer);
    }
}
