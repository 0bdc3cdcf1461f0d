//! What the middleware does differently for a drop-in endpoint: its dialect finds the credential and words refusals.

use crate::operation::{Handling, OperationInfo};
use crate::problem::Problem;
use crate::request_info::DropInRoute;
use axum::extract::Request;
use axum::response::Response;
use drop_in::{DropInDialect, DropInHead, DropInPlan, DropInRefusal};
use http::HeaderValue;
use http::header::{AUTHORIZATION, RETRY_AFTER};
use std::sync::{Arc, LazyLock};

static READ: LazyLock<OperationInfo> = LazyLock::new(|| described("drop_in_read", Handling::DropIn));
static STREAM: LazyLock<OperationInfo> = LazyLock::new(|| described("drop_in_watch", Handling::Watch));

/// Asks the dialect of the route for its plan, and moves the credential to the native header.
pub(super) fn planned(
    dialects: &[Arc<dyn DropInDialect>],
    route: &str,
    request: &mut Request,
) -> Option<Box<DropInRoute>> {
    let dialect = dialects.iter().find(|dialect| dialect.routes().contains(&route))?.clone();
    let head = DropInHead { method: request.method(), uri: request.uri(), headers: request.headers() };
    let mut plan = dialect.plan(head);
    match plan.credential.take().as_deref() {
        None => {}
        Some("") => drop(request.headers_mut().remove(AUTHORIZATION)),
        Some(secret) => {
            // A text that cannot be a header is no credential either, and is refused as malformed.
            let bearer = HeaderValue::try_from(format!("Bearer {secret}"));
            let mut bearer = bearer.unwrap_or(HeaderValue::from_static("Bearer"));
            bearer.set_sensitive(true);
            request.headers_mut().insert(AUTHORIZATION, bearer);
        }
    }
    Some(Box::new(DropInRoute { dialect, plan, path: request.uri().path().to_owned() }))
}

/// The operation as which the request is limited, measured and audited.
pub(super) fn operation(plan: &DropInPlan) -> &'static OperationInfo {
    if plan.is_stream { &STREAM } else { &READ }
}

/// Replaces a rendered problem with the dialect's response. Keeps the headers of outer layers, such as those of CORS.
pub(super) fn refused(
    route: &DropInRoute,
    problem: &Problem,
    request_id: &str,
    native: &Response,
) -> Response {
    let code = problem.code();
    let status = problem.status();
    let detail = problem.detail();
    let mut response =
        route.dialect.refusal(&DropInRefusal { code, status, detail, request_id, path: &route.path });
    for (name, value) in native.headers() {
        if name == RETRY_AFTER || name == http::header::VARY || name.as_str().starts_with("access-control-") {
            response.headers_mut().append(name, value.clone());
        }
    }
    response
}

fn described(id: &'static str, handling: Handling) -> OperationInfo {
    OperationInfo { id, identifies: true, produces: Vec::new(), parameters: Vec::new(), handling }
}
