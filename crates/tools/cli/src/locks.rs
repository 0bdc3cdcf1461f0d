//! The wait for a rollout that locks a change. The change is made or proposed only after that rollout, because an
//! earlier change request would be stale by then.

use crate::change::ReviewArgs;
use crate::interruption::interruptible;
use crate::invocation::Invocation;
use crate::output::{note, request_status};
use crate::proposal::{PAUSE_ROLLING, brief_request};
use futures_util::future::LocalBoxFuture;
use guardian_client::api::ChangeRequestBody;
use guardian_client::{Method, ProjectClient};
use guardian_toolkit::advice::is_outage;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use operating_system::signals::SignalDeferral;
use tokio::time::Instant;

impl Invocation {
    /// Runs `attempt`. With `--wait` and under automatic policies, runs it again after each rollout whose lock has made
    /// it fail.
    pub fn when_unlocked<'a, T>(
        &'a self,
        review: &'a ReviewArgs,
        attempt: impl AsyncFn() -> Result<T> + 'a,
    ) -> LocalBoxFuture<'a, Result<T>> {
        Box::pin(async move {
            let deadline = Instant::now() + review.start_timeout();
            loop {
                match attempt().await {
                    Err(failure) => self.outlast(failure, review, deadline).await?,
                    done => return done,
                }
            }
        })
    }

    /// Waits for the end of the rollout that has caused a failure. Returns the failure if the command does not wait.
    async fn outlast(&self, failure: Failure, review: &ReviewArgs, deadline: Instant) -> Result {
        let Some(id) = failure.locked_by.filter(|_| !review.rollout.fails_at_lock) else {
            return Err(failure);
        };
        let project = self.changed_project()?;
        // A schema takes no stages, so only the rollout that locks it shows which policies are in force.
        let is_automatic =
            async || brief_request(&project, id).await.is_ok_and(|other| other.impact.automatic);
        if !(review.wait || failure.awaits_lock || is_automatic().await) {
            return Err(failure);
        }

        let deferral = SignalDeferral::begin();
        self.hint(&format!("{}.{}", lock_text(id), review.emergency_offer()));
        let ended = interruptible(&deferral, await_end(&project, id, failure, deadline)).await;
        ended.map_err(|interrupted| interrupted.advise("this change was not made"))?
    }

    /// For a folder that equals the stable configs: warns of the rollouts that are about to change them.
    pub async fn warn_of_rollouts(&self, project: &ProjectClient) {
        let rolling = project.call(Method::GET, &["changes"]).query("state", "rolling").pages();
        for ChangeRequestBody { id, .. } in rolling.all().await.unwrap_or_default() {
            self.hint(&format!(
                "warning: the rollout of change request {id} still changes configs. To stop it: guardian change \
                 abort {id}"
            ));
        }
    }

    /// The project of the command, which a file may have named.
    pub fn changed_project(&self) -> Result<ProjectClient> {
        self.hints.project().map_or_else(|| self.project(), |name| Ok(self.client()?.project(name)))
    }
}

async fn await_end(project: &ProjectClient, id: u64, failure: Failure, deadline: Instant) -> Result {
    while Instant::now() < deadline {
        tokio::time::sleep(PAUSE_ROLLING).await;
        match brief_request(project, id).await {
            Ok(request) if request.state != "rolling" => {
                note(&format!("Change request {id} {}.", request_status(&request)));
                return Ok(());
            }
            Err(error) if !is_outage(&error) => {
                return Err(failure.detail(format!("cannot follow it: {}", Failure::from(error).message())));
            }
            _ => {}
        }
    }

    let mut failure = failure.during("the wait has timed out");
    failure.status = exit::TIMED_OUT;
    Err(failure)
}

/// The note on a wait for the rollout of the change request `id`.
pub fn lock_text(id: u64) -> String {
    format!(
        "waiting for the rollout of change request {id}, which locks this change; see `guardian rollout show {id}`"
    )
}
