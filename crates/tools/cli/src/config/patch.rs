//! `guardian patch`: changes parts of a document.

use super::{existing, suggest, written};
use crate::change::{ChangeArgs, WithRollout};
use crate::complete;
use crate::config_reader;
use crate::invocation::Invocation;
use crate::secret::SecretArgs;
use clap::Args;
use guardian_client::api::{BindingField, operations};
use guardian_toolkit::document;
use guardian_toolkit::failure::Result;
use serde_json::Value;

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
    /// Store the values that look like passwords as secrets
    #[arg(long, help_heading = SecretArgs::HEADING)]
    seal: bool,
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

/// The pointer in the config at which a JSON Patch puts the value that it has at `pointer`.
fn target(operations: &Value, pointer: &str) -> Option<String> {
    let (operation, inner) = pointer.split_once("/value")?;
    Some(format!("{}{inner}", operations.pointer(operation)?["path"].as_str()?))
}

/// Runs the command.
pub async fn run(invocation: &Invocation, mut args: PatchArgs) -> Result {
    args.marks.check()?;
    args.change.review.seals_suspects = args.seal;
    let environment = invocation.environment()?;

    let is_merge = args.patch.merge.is_some();
    let (kind, text) = match (args.patch.merge, args.patch.json) {
        (Some(text), _) => ("application/merge-patch+json", text),
        (None, text) => ("application/json-patch+json", text.unwrap_or_default()),
    };
    let file = document::convert_argument(&text, None, !args.marks.secret.is_empty())?;
    let operations: Value = serde_json::from_str(file.untyped()).unwrap_or_default();
    let place =
        |pointer: &str| if is_merge { Some(pointer.to_owned()) } else { target(&operations, pointer) };
    let patch = config_reader::argument(
        invocation,
        &args.key,
        &file,
        &BindingField::Missing,
        &mut args.marks,
        args.seal,
        place,
    );
    let patch = Box::pin(patch).await?;

    args.change.seals = args.seal || !args.marks.secret.is_empty();
    args.marks.warn_ahead(invocation, &environment, &args.key, &args.change).await;

    let call = args.marks.attach(environment.request(operations::patch_config(&args.key)));
    let call = call.precondition(existing(args.if_version)).bytes(kind, patch.as_str().into());
    suggest(&environment, &args.key, invocation.change_config(&args.key, call, &args.change, written).await)
        .await
}
