//! How a command sends its change: directly, as a dry run, as a change request, or as a change that it follows.

use crate::change::{ChangeArgs, ReviewArgs};
use crate::change_call::{ChangeCall, impact_of};
use crate::invocation::{Confirmation, Invocation};
use crate::key_rollout::KeyRollout;
use crate::output::{note, unpermitted_line};
use crate::prompt::is_terminal;
use crate::readers::{ChangedConfigs, revision_of};
use crate::{assumed_environment, followed, proposal, secret, temporary};
use futures_util::future::LocalBoxFuture;
use guardian_client::api::operation::Holds;
use guardian_client::api::{ChangeRequestBody, ConfigBody};
use guardian_client::{ApiResponse, Call, Error, Method, ProjectClient};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use serde::Serialize;
use serde::de::DeserializeOwned;

impl Invocation {
    /// Makes a change and prints the result. For a dry run, prints the effects.
    pub async fn change<T: DeserializeOwned + Serialize>(
        &self,
        call: Call<impl Holds<T>>,
        args: &ChangeArgs,
        done: impl FnOnce(&T) -> Confirmation,
    ) -> Result {
        let Some(answer) = self.make(call, args).await? else { return Ok(()) };
        self.confirm(&answer, done)
    }

    /// As [`Self::change`], for one config of the environment. With `--wait`, also waits for its readers.
    pub async fn change_config<T: DeserializeOwned + Serialize>(
        &self,
        key: &str,
        call: Call<impl Holds<T>>,
        args: &ChangeArgs,
        done: impl FnOnce(&T) -> Confirmation,
    ) -> Result {
        if *call.route().0 == Method::PUT {
            Box::pin(assumed_environment::refuse_stray_key(self, key)).await?;
        }

        let Some(answer) = self.make(call, args).await? else { return Ok(()) };
        let printed = self.confirm(&answer, done);

        let config = answer.json::<ConfigBody>().ok();
        if let Some(config) = &config {
            Box::pin(secret::after_write(self, config)).await;
        }
        if config.as_ref().is_some_and(|config| config.unchanged == Some(true)) {
            // A write that changes nothing meets no lock, so a rollout may still be changing the key.
            Box::pin(KeyRollout::warn(self, key)).await;
            if !args.review.wait {
                return printed;
            }
        }

        // A document that is unchanged has an older revision than the response.
        let revision = config.map(|config| config.meta.revision);
        let missing = || Failure::new(exit::FAILED, "the change was made, but the response has no revision");
        let Some(revision) = revision.or_else(|| revision_of(&answer)) else {
            return if args.review.wait { Err(missing()) } else { printed };
        };
        let changed = ChangedConfigs::one(revision, self.target.environment_name(), key);
        self.await_readers(&args.review, &changed, printed).await
    }

    /// With `--wait`, waits for the readers of a change that was made. `printed` is the result of printing the change:
    /// a closed output ends a command with success, so it must not end the wait.
    pub async fn await_readers(
        &self,
        review: &ReviewArgs,
        changed: &ChangedConfigs,
        printed: Result,
    ) -> Result {
        self.await_readers_in(&self.project()?, review, changed, printed).await
    }

    /// As [`Self::await_readers`], for a project that a file names.
    pub async fn await_readers_in(
        &self,
        project: &ProjectClient,
        review: &ReviewArgs,
        changed: &ChangedConfigs,
        printed: Result,
    ) -> Result {
        if is_terminal()
            && !review.proposes()
            && review.emergency.is_none()
            && let Some(name) = Box::pin(changed.unprotected_environment(project)).await
        {
            self.hint(&format!(
                "note: {name} is not protected, so its instances get changes all at once. To roll them out in stages: \
                 guardian env protect {name}"
            ));
        }
        if !review.wait {
            return printed;
        }

        let reached = changed.await_readers(&self.target, project, review.rollout.wait_timeout).await?;
        if reached.is_empty() && review.proposes() {
            return printed;
        }
        printed.and_then(|()| self.out.remark(&reached.text()))
    }

    /// Returns the response if the change was made. A dry run and a change request are printed.
    pub fn make<'a, Response>(
        &'a self,
        call: Call<Response>,
        args: &'a ChangeArgs,
    ) -> impl Future<Output = Result<Option<ApiResponse>>> + use<'a, Response> {
        self.make_untyped(call.untyped(), args)
    }

    async fn make_untyped(&self, call: Call, args: &ChangeArgs) -> Result<Option<ApiResponse>> {
        let call = call.query_if("message", args.message.as_ref());
        if args.dry_run {
            let answer = Box::pin(ChangeCall::from(call).preview(&args.review)).await?;
            return self.out.dry_run(&answer.json()?, answer.impact()?.as_ref()).map(|()| None);
        }
        let review = &args.review;
        if args.seals
            && let Ok(tried) = review.attach(call.another()).query("dry_run", true).send().await
            && let Ok(Some(impact)) = tried.impact()
            && let Some(warning) = impact.readers.as_ref().and_then(unpermitted_line)
        {
            note(&warning);
        }
        self.submit(call, review, Failure::from).await
    }

    fn confirm<T: DeserializeOwned + Serialize>(
        &self,
        answer: &ApiResponse,
        done: impl FnOnce(&T) -> Confirmation,
    ) -> Result {
        let answer: T = answer.json()?;
        let Confirmation { name, text } = done(&answer);
        self.out.value(&answer, &name, || text)
    }

    /// Makes or proposes a change. If the server makes it a request unasked, follows that. Returns `None` for any other
    /// request, which is printed and, with `--wait`, followed. `explain` turns a refusal of the call into a failure.
    pub async fn submit<Response>(
        &self,
        call: Call<Response>,
        review: &ReviewArgs,
        explain: impl Fn(Error) -> Failure,
    ) -> Result<Option<ApiResponse>> {
        self.submit_change(&call.into(), review, &explain).await
    }

    /// As [`Self::submit`], also for an import.
    pub fn submit_change<'a>(
        &'a self,
        call: &'a ChangeCall,
        review: &'a ReviewArgs,
        explain: &'a dyn Fn(Error) -> Failure,
    ) -> LocalBoxFuture<'a, Result<Option<ApiResponse>>> {
        Box::pin(async move {
            let (review, probe) = call.with_policy_plan(review).await.map_err(explain)?;
            let review = &review;

            match call.send(review).await {
                Ok(answer) => {
                    // Only a dry run has an impact.
                    if impact_of(&answer).is_none() {
                        self.changed(review);
                        self.note_duration(review, None).await?;
                    }
                    Ok(Some(answer))
                }
                Err(Error::Proposed(request)) => {
                    let is_automatic =
                        probe.as_ref().and_then(impact_of).as_ref().is_some_and(followed::is_due);
                    if review.proposes() && (review.only_proposes() || !is_automatic) {
                        return self.proposed(*request, review).await.map(|()| None);
                    }
                    self.followed(call, *request, review).await
                }
                Err(error) => Err(explain(error)),
            }
        })
    }

    /// Follows the request that a change has become, and returns the response that the direct change would have had.
    async fn followed(
        &self,
        call: &ChangeCall,
        request: ChangeRequestBody,
        review: &ReviewArgs,
    ) -> Result<Option<ApiResponse>> {
        let applied = Box::pin(followed::follow(self, request, review)).await?;
        self.note_duration(review, Some(applied.id)).await?;
        let answer =
            Box::pin(followed::direct_answer(&self.client()?.project(&applied.project), call, &applied))
                .await;
        if answer.is_none() {
            let id = applied.id.to_string();
            self.out.value(&applied, &id, || format!("Made the change as change request {id}."))?;
        }
        Ok(answer)
    }

    /// After a temporary change, says when it ends. `request` is its id, if it had one.
    pub async fn note_duration(&self, review: &ReviewArgs, request: Option<u64>) -> Result {
        if review.rollout.for_seconds.is_some() {
            // A file may have named the project.
            Box::pin(temporary::note_new_end(self, &self.project_or_own(self.hints.project())?, request))
                .await;
        }
        Ok(())
    }

    /// Prints a new change request, and with `--wait` follows it.
    pub async fn proposed(&self, request: ChangeRequestBody, review: &ReviewArgs) -> Result {
        Box::pin(proposal::announce(self, request, review)).await
    }
}
