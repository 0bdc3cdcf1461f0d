//! The response to a write that may have become a change request.

use crate::convert::change_request::{change_body, change_location};
use crate::problem::Problem;
use crate::reply::Reply;
use application::{ChangeResult, ChangeSummary, WriteOutcome};
use axum::http::StatusCode;
use axum::response::Response;

/// Runs a write in the way that its parameters and the policies demand. It may run twice, each time with another context.
macro_rules! make {
    ($api:ident, $project:expr, $first:expr, |$ctx:ident| $write:expr) => {
        $api.app
            .changes
            .make($first, &$project, |$ctx| async {
                let $ctx = $ctx;
                $write.await
            })
            .await?
    };
}
pub(super) use make;

/// 202 for a change request; otherwise the response that `changed` builds.
pub(super) fn respond<T>(
    outcome: WriteOutcome<T>,
    changed: impl FnOnce(&ChangeResult<T>) -> Result<Response, Problem>,
) -> Result<Response, Problem> {
    match outcome {
        WriteOutcome::Changed(result) => changed(&result),
        WriteOutcome::Proposed(request) => proposed(&request),
    }
}

pub(super) fn proposed(request: &ChangeResult<ChangeSummary>) -> Result<Response, Problem> {
    let reply = Reply::changed(StatusCode::ACCEPTED, &change_body(&request.item), request)?;
    Ok(reply.location(change_location(&request.item)).done())
}

pub(super) fn gone<T>(deleted: &ChangeResult<T>) -> Result<Response, Problem> {
    Ok(Reply::gone(deleted)?.done())
}
