//! Whether an API key belongs to the project or to the platform, and the advice for a command that names the wrong one.

use crate::invocation::Invocation;
use clap::Args;
use guardian_client::Call;
use guardian_client::api::operation::{ApiRequest, InCluster, InProject};
use guardian_toolkit::failure::{Failure, Result};

pub(super) const ALL_PROJECTS: &str =
    "this gives access to all projects; for an API key of one project, leave out --platform";

/// Whose API keys a command is about.
#[derive(Args, Debug)]
pub struct KeyOwnerArg {
    /// The API keys of the platform instead of those of the project
    #[arg(long)]
    pub(super) platform: bool,
}

impl KeyOwnerArg {
    /// The call of the operation for the owner's keys.
    pub(super) fn request<Response>(
        &self,
        invocation: &Invocation,
        of_platform: ApiRequest<InCluster, Response>,
        of_project: ApiRequest<InProject, Response>,
    ) -> Result<Call<Response>> {
        if self.platform {
            invocation.request(of_platform)
        } else {
            let project = invocation.project().map_err(|failure| with_advice(failure, self.other_owner()))?;
            Ok(project.request(of_project))
        }
    }

    /// The advice for an API key that this owner does not have.
    pub(super) fn other_owner(&self) -> &'static str {
        if self.platform {
            "for an API key of a project, leave out --platform"
        } else {
            "for an API key of the platform, such as admin, add --platform"
        }
    }
}

pub(super) fn with_advice(failure: Failure, advice: &str) -> Failure {
    failure.map_advice(|first| format!("{first}; {advice}")).or_advise(advice)
}
