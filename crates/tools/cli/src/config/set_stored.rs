//! `guardian set --seal` and `--unseal` without a value: writes the environment's own layer back, with new marks.

use super::update::{ConfigUpdate, until_unopposed};
use super::written;
use crate::change::ChangeArgs;
use crate::invocation::Invocation;
use crate::secret::{SecretArgs, place};
use guardian_client::api::Document;
use guardian_toolkit::document;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

/// Makes the change and prints the result.
pub async fn run(
    invocation: &Invocation,
    key: &str,
    marks: &SecretArgs,
    if_version: Option<u64>,
    change: &ChangeArgs,
) -> Result {
    let environment = invocation.environment()?;
    until_unopposed(async || {
        let update =
            ConfigUpdate::read(&environment, key, if_version, &change.review).await?.with_marks(marks);

        let inherited = |what: &str| {
            Failure::usage(format!("{} inherits {what}", environment.name())).advise(format!(
                "repeat the command with --env and the layer that `guardian blame {key}` shows"
            ))
        };
        let layer = update.own_layer().await?.ok_or_else(|| inherited(key))?;

        for pointer in marks.secret.iter().chain(&marks.unseal) {
            let has_value = |document: &Document| document::at(document, pointer).is_some();
            match (has_value(&layer), has_value(&update.config.content)) {
                (false, true) => return Err(inherited(&format!("{} of {key}", place(pointer)))),
                (false, false) if marks.secret.contains(pointer) => {
                    let failure =
                        Failure::new(exit::NOT_FOUND, format!("{key} has nothing at {}", place(pointer)));
                    return Err(failure.advise("to enter a new secret, use --secret in place of --seal"));
                }
                _ => {}
            }
        }

        invocation.change_config(key, update.rewrite(&layer)?, change, written).await
    })
    .await
}
