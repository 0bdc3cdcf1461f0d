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
    /// Whether a change became a request that was printed. One that an automatic policy has rolled out does not count.
    pub has_proposed: bool,
}

impl PlanSubmission<'_> {
    /// Makes or proposes one change to a schema or an environment. Returns `None` if it became a change request.
    pub async fn send(
        &mut self,
        call: Call,
        explain: impl Fn(Error) -> Failure,
    ) -> Result<Option<ApiResponse>> {
        self.submit(call, &self.review.without_plan(), explain).await
    }

    /// As [`Self::send`], for documents. Only they can have a rollout.
    pub async fn send_documents(
        &mut self,
        call: Call,
        explain: impl Fn(Error) -> Failure,
    ) -> Result<Option<ApiResponse>> {
        self.submit(call, &self.review.clone(), explain).await
    }

    async fn submit(
        &mut self,
        call: Call,
        review: &ReviewArgs,
        explain: impl Fn(Error) -> Failure,
    ) -> Result<Option<ApiResponse>> {
        let answer = self.invocation.submit(call, review, explain).await?;
        if answer.is_none() {
            self.has_proposed = true;
            // A request can be replaced only once.
            self.review.replaces = None;
        }
        Ok(answer)
    }
}
