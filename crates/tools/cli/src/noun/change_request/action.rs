//! The arguments that name a change request, and the calls that act on it. `guardian rollout` uses them too.

use super::state_advice::advised;
use super::text::print_status;
use crate::invocation::Invocation;
use crate::staging::WaitLimitArg;
use clap::Args;
use guardian_client::api::ChangeRequestBody;
use guardian_client::api::operation::{ApiRequest, InProject};
use guardian_toolkit::failure::{Failure, Result};

/// The id of a change request.
#[derive(Args, Clone, Copy, Debug)]
pub struct IdArg {
    /// Id of the request, as `guardian change list` shows it
    pub id: u64,
}

/// `guardian change apply`, and a part of `guardian change retry`.
#[derive(Args, Debug)]
pub struct ApplyArgs {
    #[command(flatten)]
    pub request: IdArg,
    /// Wait for the rollout, or for the instances that read the change
    #[arg(long)]
    pub wait: bool,
    #[command(flatten)]
    pub limit: WaitLimitArg,
}

/// A request, and the reason for acting on it.
#[derive(Args, Debug)]
pub struct ActionArgs {
    #[command(flatten)]
    request: IdArg,
    /// Reason; recorded in the audit, and shown with a request that it ends
    #[arg(short, long, value_name = "TEXT")]
    message: Option<String>,
}

/// An operation that acts on a change request, such as `operations::pause_change`.
pub type Action = fn(u64) -> ApiRequest<InProject, ChangeRequestBody>;

impl ActionArgs {
    /// Acts on the request, and returns its new state. `now` is for an abort.
    pub async fn send(self, invocation: &Invocation, action: Action, now: bool) -> Result<ChangeRequestBody> {
        let request = action(self.request.id);
        let verb = request.operation.id.trim_end_matches("_change");

        let call = invocation.project()?.request(request).query_if("now", now.then_some(true));
        let answer = call.query_if("message", self.message).json().await.map_err(Failure::from);
        advised(invocation, self.request.id, verb, answer).await
    }
}

pub async fn act(invocation: &Invocation, args: ActionArgs, action: Action) -> Result {
    print_status(invocation, &args.send(invocation, action, false).await?, "")
}
