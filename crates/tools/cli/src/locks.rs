//! `--wait` for a change that a rollout locks. The change is made or proposed only after that rollout, because an
//! earlier change request would be stale by then.

use crate::change::ReviewArgs;
use crate::invocation::Invocation;
use crate::lock_check::lock_text;
use crate::output::{note, request_status};
use crate::proposal::{PAUSE_ROLLING, brief_request};
use futures_util::future::LocalBoxFuture;
use guardian_client::ProjectClient;
use guardian_toolkit::advice::is_outage;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::time::Duration;
use tokio::time::Instant;

const TIMEOUT_DEFAULT: Duration = Duration::from_hours(24);

impl Invocation {
    /// Runs `attempt`. With `--wait`, runs it again after each rollout whose lock has made it fail.
    pub fn when_unlocked<'a, T>(
        &'a self,
        review: &'a ReviewArgs,
        attempt: impl AsyncFn() -> Result<T> + 'a,
    ) -> LocalBoxFuture<'a, Result<T>> {
        Box::pin(async move {
            let deadline = Instant::now() + review.rollout.wait_timeout.unwrap_or(TIMEOUT_DEFAULT);
            loop {
                match attempt().await {
                    Err(failure) if review.wait && !review.rollout.fails_at_lock => {
                        self.outlast(failure, deadline).await?;
                    }
                    done => return done,
                }
            }
        })
    }

    /// Waits for the end of the rollout that has caused a failure. Returns any other failure.
    async fn outlast(&self, failure: Failure, deadline: Instant) -> Result {
        let Some(id) = failure.locked_by else { return Err(failure) };
        let project = self.changed_project()?;
        self.hint(&lock_text(id));
        while Instant::now() < deadline {
            tokio::time::sleep(PAUSE_ROLLING).await;
            match brief_request(&project, id).await {
                Ok(request) if request.state != "rolling" => {
                    note(&format!("Change request {id} {}.", request_status(&request)));
                    return Ok(());
                }
                Err(error) if !is_outage(&error) => {
                    return Err(
                        failure.detail(format!("cannot follow it: {}", Failure::from(error).message()))
                    );
                }
                _ => {}
            }
        }
        let mut failure = failure.during("the wait has timed out");
        failure.status = exit::TIMED_OUT;
        Err(failure)
    }

    /// The project of the command, which a file may have named.
    fn changed_project(&self) -> Result<ProjectClient> {
        self.hints.project().map_or_else(|| self.project(), |name| Ok(self.client()?.project(name)))
    }
}
