//! The configs of `guardian run` without a server: from a folder, or from the export in `GUARDIAN_OFFLINE_FILE`.

use super::run_args::{RunArgs, offline_file};
use crate::folder;
use crate::invocation::Invocation;
use crate::output::note;
use guardian_client::api::{CIPHERTEXT_PREFIX, Document, WatchMeta, WatchPut};
use guardian_client::{OFFLINE_FILE_VARIABLE, offline_configs};
use guardian_toolkit::document::read;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::ReplicaState;
use std::sync::Arc;

/// `None` if the command gets its configs from a server.
pub(super) async fn offline_state(invocation: &Invocation, args: &RunArgs) -> Result<Option<ReplicaState>> {
    let (origin, export, missing_secrets) = if let Some(folder) = &args.folder {
        let environment = invocation.target.environment_name();
        let rendered = Box::pin(folder::rendered(folder, environment)).await?;
        (
            format!("{environment} of the folder {}", folder.display()),
            rendered.export,
            rendered.missing_secrets,
        )
    } else if let Some(path) = offline_file() {
        let origin = format!("the file {} of {OFFLINE_FILE_VARIABLE}", path.display());
        (origin, read(&path).map_err(|failure| failure.during(OFFLINE_FILE_VARIABLE))?, Vec::new())
    } else {
        return Ok(None);
    };

    let mut configs =
        offline_configs(&export).map_err(|fault| Failure::usage(format!("{origin} {fault}")))?;
    configs.retain(|key, _| {
        args.keys.contains(key) || args.prefixes.iter().any(|prefix| key.starts_with(prefix))
    });

    let ciphertext = format!("\"{CIPHERTEXT_PREFIX}");
    if let Some((key, _)) = configs.iter().find(|(_, document)| document.as_str().contains(&ciphertext)) {
        let advice = missing_secrets.into_iter().find(|(other, _)| other == key).map(|(_, advice)| advice);
        let failure =
            Failure::new(exit::NOT_FOUND, format!("{origin} has only ciphertext for a secret of {key}"));
        return Err(failure.advise(advice.unwrap_or_else(|| "export it with --reveal".to_owned())));
    }

    note(&format!("The command uses {origin} instead of a server, and gets no changes."));
    let configs = configs.into_iter().map(|(key, content)| (key.clone(), config(key, content))).collect();
    Ok(Some(ReplicaState { configs, ..ReplicaState::default() }))
}

/// It has no version and no history.
fn config(key: String, content: Document) -> Arc<WatchPut> {
    Arc::new(WatchPut { meta: WatchMeta { key, ..WatchMeta::default() }, content })
}
