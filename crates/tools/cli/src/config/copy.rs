//! `guardian copy` and `guardian move`: give a config another key, in all environments.

use crate::change::{ChangeArgs, WithRollout};
use crate::change_call::ChangeCall;
use crate::complete;
use crate::invocation::Invocation;
use crate::prompt::confirm;
use crate::readers::ChangedConfigs;
use clap::Args;
use guardian_client::api::{Code, CopyBody, DryRunAnswer, TransactionAnswer, operations};
use guardian_client::{Call, Error};
use guardian_toolkit::failure::{Failure, Result};

/// `guardian copy`.
#[derive(Args, Debug)]
pub struct CopyArgs {
    /// Key of the config
    #[arg(add = complete::keys())]
    old: String,
    /// New key, which no environment may have
    new: String,
    #[command(flatten)]
    change: WithRollout<ChangeArgs>,
}

/// `guardian move`.
#[derive(Args, Debug)]
pub struct MoveArgs {
    /// Move a flag although its percentages then select other users
    #[arg(long)]
    allow_new_buckets: bool,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    copy: CopyArgs,
}

pub async fn copy(invocation: &Invocation, args: CopyArgs) -> Result {
    let body = args.body();
    if args.change.dry_run {
        return args.preview(invocation, &body).await.map(drop);
    }
    args.commit(invocation, &body).await
}

/// Shows the effects, asks for confirmation, and moves exactly what was shown.
pub async fn move_config(invocation: &Invocation, args: MoveArgs) -> Result {
    let MoveArgs { allow_new_buckets, yes, copy: args } = args;
    let mut body = args.body();
    body.is_move = true;
    body.allow_new_buckets = allow_new_buckets;
    if args.change.dry_run {
        return args.preview(invocation, &body).await.map(drop);
    }

    if !yes && !args.change.review.only_proposes() {
        body.expected_revision = Some(args.preview(invocation, &body).await?);
        confirm(&format!("Move {} to {} in all environments?", args.old, args.new), false)?;
    }
    args.commit(invocation, &body).await
}

impl CopyArgs {
    fn body(&self) -> CopyBody {
        let mut body = CopyBody::new(&self.old, &self.new);
        body.message.clone_from(&self.change.message);
        body
    }

    /// Prints a dry run, and returns its revision.
    async fn preview(&self, invocation: &Invocation, body: &CopyBody) -> Result<u64> {
        let call = ChangeCall::from(call(invocation, body)?);
        let response =
            Box::pin(call.preview(&self.change.review)).await.map_err(|error| self.advised(error))?;
        let answer: DryRunAnswer<TransactionAnswer> = response.json()?;
        invocation.out.dry_run(&answer.dry_run, response.impact()?.as_ref())?;
        Ok(answer.body.revision)
    }

    async fn commit(&self, invocation: &Invocation, body: &CopyBody) -> Result {
        let review = &self.change.review;
        let sent = invocation.submit(call(invocation, body)?, review, |error| self.advised(error)).await?;
        let Some(response) = sent else { return Ok(()) };
        let answer: TransactionAnswer = response.json()?;

        let printed = invocation.out.value(&answer, &self.new, || {
            let verb = if body.is_move { "Moved" } else { "Copied" };
            let written = answer.results.iter().filter(|result| result.key == self.new);
            let environments: Vec<_> = written.map(|result| result.environment.as_str()).collect();
            format!("{verb} {} to {} in {}.", self.old, self.new, environments.join(", "))
        });
        invocation.await_readers(review, &ChangedConfigs::of_transaction(&answer), printed).await
    }

    fn advised(&self, error: Error) -> Failure {
        let problem = error.problem();
        let needs_consent = problem.is_some_and(|problem| problem.allow.as_deref() == Some("new_buckets"));
        let is_about_new_key = problem.is_some_and(|problem| {
            problem.key.as_ref() != Some(&self.old) && problem.expected_version.is_none()
        });

        let failure = Failure::from(error);
        if needs_consent {
            failure.advise("to move it anyway, add --allow-new-buckets")
        } else if failure.code == Some(Code::VersionConflict) && is_about_new_key {
            failure.advise("choose a key that no environment has; `guardian matrix` lists them all")
        } else {
            failure
        }
    }
}

fn call(invocation: &Invocation, body: &CopyBody) -> Result<Call<TransactionAnswer>> {
    invocation.target.refuse_environment("the layers of the config")?;
    Ok(invocation.project()?.request(operations::copy_config(body)))
}
