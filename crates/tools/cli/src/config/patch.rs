//! `guardian patch`: changes parts of a document.

use super::{existing, suggest, written};
use crate::change::{ChangeArgs, WithRollout};
use crate::complete;
use crate::invocation::Invocation;
use crate::secret::SecretArgs;
use clap::Args;
use guardian_client::Method;
use guardian_toolkit::failure::Result;

/// `guardian patch`.
#[derive(Args, Debug)]
pub struct PatchArgs {
    /// Key of the config
    #[arg(add = complete::keys())]
    key: String,
    #[command(flatten)]
    patch: PatchArg,
    /// Fail unless the config has this version
    #[arg(long, value_name = "N")]
    if_version: Option<u64>,
    #[command(flatten)]
    marks: SecretArgs,
    #[command(flatten)]
    change: WithRollout<ChangeArgs>,
}

#[derive(Args, Debug)]
#[group(required = true, multiple = false)]
struct PatchArg {
    /// Members to change; null removes a member (JSON Merge Patch, RFC 7396). @FILE reads a file, - reads standard
    /// input
    #[arg(long, value_name = "PATCH")]
    merge: Option<String>,
    /// Operations to apply in order (JSON Patch, RFC 6902). @FILE reads a file, - reads standard input
    #[arg(long, value_name = "PATCH")]
    json: Option<String>,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, mut args: PatchArgs) -> Result {
    args.marks.check()?;
    args.change.seals = !args.marks.secret.is_empty();
    let environment = invocation.environment()?;
    let (kind, text) = match (args.patch.merge, args.patch.json) {
        (Some(text), _) => ("application/merge-patch+json", text),
        (None, text) => ("application/json-patch+json", text.unwrap_or_default()),
    };
    let patch = args.marks.argument(&text, None)?;
    args.marks.warn_ahead(invocation, &environment, &args.key, &args.change).await;
    let call = args.marks.attach(environment.call(Method::PATCH, &["configs", &args.key]));
    let call = call.precondition(existing(args.if_version)).bytes(kind, patch.as_str().into());
    suggest(&environment, &args.key, invocation.change_config(&args.key, call, &args.change, written).await)
        .await
}
