//! `guardian change submit`: proposes the operations of a transaction as one change request.

use crate::change::ReviewArgs;
use crate::config_reader::ConfigReader;
use crate::folder::server::KeyTrace;
use crate::invocation::Invocation;
use crate::staging::StagingArgs;
use crate::typed_document;
use clap::Args;
use guardian_client::api::{NewChangeRequestBody, operations};
use guardian_toolkit::document::{self, ScalarType};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::given_time::GivenTime;
use std::path::Path;

/// `guardian change submit`.
#[derive(Args, Debug)]
pub struct SubmitArgs {
    /// An object with `operations`: JSON, @FILE, or - for standard input
    transaction: String,
    /// Reason for the change; recorded in the history and the audit
    #[arg(short, long, value_name = "TEXT")]
    message: Option<String>,
    /// Let the cluster apply the request at this time, such as 2h or 2027-01-31T02:00:00Z
    #[arg(long, value_name = "TIME", value_parser = GivenTime::scheduled)]
    at: Option<GivenTime>,
    /// Let the request expire at this time. Default: after 7 days
    #[arg(long, value_name = "TIME", value_parser = GivenTime::future)]
    not_after: Option<GivenTime>,
    /// Withdraw this request of yours, and take over its comments, its times and its plan
    #[arg(long, value_name = "ID")]
    replaces: Option<u64>,
    /// Wait for the approvals, apply the request, and follow its rollout
    #[arg(long)]
    wait: bool,
    /// Submit the change in spite of this hazard, which its refusal has named; repeatable
    #[arg(long, value_name = "HAZARD", value_delimiter = ',')]
    allow: Vec<String>,
    #[command(flatten)]
    staging: StagingArgs,
}

pub(super) async fn submit(invocation: &Invocation, args: SubmitArgs) -> Result {
    let mut body = Box::pin(transaction(invocation, &args.transaction)).await?;
    let timestamp = |time: Option<GivenTime>| time.map(|time| time.timestamp().to_owned());
    body.message = args.message.or(body.message);
    body.not_before = timestamp(args.at).or(body.not_before);
    body.not_after = timestamp(args.not_after).or(body.not_after);
    body.replaces = args.replaces.or(body.replaces);
    let mut rollout = args.staging.terms(body.plan.take()).map_err(Failure::usage)?;
    body.waive.extend(rollout.waive.iter().cloned());
    invocation.target.refuse_environment("the operations")?;

    let project = invocation.project()?;
    let review = ReviewArgs { propose: true, wait: args.wait, allow: args.allow, ..ReviewArgs::default() };

    if rollout.lacks_stages() {
        let call = review.attach_allowed(project.request(operations::submit_change(&body)));
        let tried = call.query("dry_run", true).send().await?;
        rollout.build_on(tried.impact()?.as_ref()).map_err(Failure::usage)?;
    }
    body.plan = rollout.plan.clone();

    let review = ReviewArgs { rollout, ..review };
    let call = review.attach_allowed(project.request(operations::submit_change(&body)));
    let call = call.query_if("for_seconds", review.rollout.for_seconds);
    let call = call.query_if("apply", (args.wait && body.not_before.is_none()).then_some("when_ready"));
    invocation.proposed(call.json().await?, &review).await
}

/// Reads the argument of `submit`. The schema of each config gives the types that YAML leaves open in its content.
async fn transaction(invocation: &Invocation, argument: &str) -> Result<NewChangeRequestBody> {
    let parse = |json: &str| -> Result<NewChangeRequestBody> {
        typed_document::parse(json, argument.strip_prefix('@').map(Path::new))
            .map_err(|error| Failure::usage(format!("the transaction is not valid: {error}")))
    };
    let file = document::convert_argument(argument, None, false)?;
    let untyped = parse(file.untyped())?;
    if file.is_settled() {
        return Ok(untyped);
    }

    let project = invocation.project()?;
    let mut reader = ConfigReader::new(&project);
    let mut configs = Vec::new();
    for operation in &untyped.operations {
        let config =
            KeyTrace::for_file(&file, &project.environment(&operation.environment), &operation.key).await?;
        let config = config.bound(&operation.schema);
        reader.load(&config).await?;
        configs.push(config);
    }
    let content = document::typed(&file, |value| {
        let in_content =
            value.pointer.strip_prefix("/operations/").and_then(|rest| rest.split_once("/content"));
        let Some((at, pointer)) = in_content else { return Some(ScalarType::Text) };
        reader.meant(configs.get(at.parse::<usize>().ok()?)?, pointer, value)
    })?;
    parse(content.as_str())
}
