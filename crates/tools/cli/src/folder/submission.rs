//! How the changes of a plan are sent: directly, as emergency changes, or as change requests.

use crate::change::ReviewArgs;
use crate::invocation::Invocation;
use guardian_client::{ApiResponse, Call, Error, ProjectClient};
use guardian_toolkit::failure::{Failure, Result};

/// Sends the changes of a plan, one after the other.
#[derive(Debug)]
pub struct PlanSubmission<'a> {
    pub invocation: &'a Invocation,
    pub project: &'a ProjectClient,
    pub message: Option<&'a str>,
    pub review: ReviewArgs,
}

impl PlanSubmission<'_> {
    /// Makes or proposes one change to a schema or an environment. Returns `None` if it became a change request.
    pub async fn send(
        &mut self,
        call: Call,
        explain: impl FnOnce(Error) -> Failure,
    ) -> Result<Option<ApiResponse>> {
        self.submit(call, &self.review.without_plan(), explain).await
    }

    /// As [`Self::send`], for documents. Only they can have a rollout.
    pub async fn send_documents(
        &mut self,
        call: Call,
        explain: impl FnOnce(Error) -> Failure,
    ) -> Result<Option<ApiResponse>> {
        self.submit(call, &self.review.clone(), explain).await
    }

    async fn submit(
        &mut self,
        call: Call,
        review: &ReviewArgs,
        explain: impl FnOnce(Error) -> Failure,
    ) -> Result<Option<ApiResponse>> {
        let answer = self.invocation.submit(call, review, explain).await?;
        if answer.is_none() {
            // A request can be replaced only once.
            self.review.replaces = None;
        }
        Ok(answer)
    }
}
