//! Keeps a secret that was changed on the server after the folder got its value.

use super::files::DocumentFile;
use super::server::{ServerConfig, ServerConfigs};
use crate::migration::ciphers::replaced;
use crate::output::{compact, inert, note};
use crate::secret::{exposure, is_within, mask, places};
use clap::Args;
use guardian_client::EnvironmentClient;
use guardian_client::api::{Document, LayerModeBody};
use guardian_toolkit::document::at;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeMap;

/// The option of `plan` and `apply` for outdated secrets.
#[derive(Args, Clone, Copy, Debug)]
pub struct RotatedSecretArgs {
    /// Write the secrets of the folder also where the server has newer ones, and remove those that it omits
    #[arg(long)]
    restore_secrets: bool,
}

impl RotatedSecretArgs {
    /// Whether `--prune` must leave a layer, and says so. Without it, the environment would get the secrets of its base.
    pub fn keeps_layer(self, name: &str, stored: &ServerConfig) -> bool {
        let secrets = stored.content.secrets();
        let keeps = !self.restore_secrets && !secrets.is_empty();
        if keeps {
            note(&inert(&format!(
                "note: {name} stays, because it has its own secret at {}. --restore-secrets deletes it",
                places(secrets)
            )));
        }
        keeps
    }

    /// Puts the server's values in place of the outdated secrets of the files, and says so.
    pub async fn keep_present(
        self,
        environment: &EnvironmentClient,
        files: &mut BTreeMap<String, DocumentFile>,
        configs: &ServerConfigs,
    ) -> Result {
        if self.restore_secrets {
            return Ok(());
        }
        for (key, file) in files {
            let Some(stored) = configs.own.get(key) else { continue };
            keep_omitted(stored, file)?;
            let pointers = outdated(environment, key, stored, &file.content).await?;
            for pointer in &pointers {
                if let Some(present) = at(&stored.content, pointer) {
                    file.content = replaced(&file.content, pointer, present)?;
                }
            }
            if !pointers.is_empty() {
                note(&format!(
                    "warning: {} is outdated at {}, so the server keeps its value. `guardian pull` fetches it; \
                     --restore-secrets writes the value of the file",
                    file.path.display(),
                    places(&pointers)
                ));
            }
        }
        Ok(())
    }
}

/// A file from before a secret was added looks like one that removes it on purpose.
fn keep_omitted(stored: &ServerConfig, file: &mut DocumentFile) -> Result {
    let mut omitted = Vec::new();
    for pointer in stored.content.secrets().iter().filter(|_| file.mode != LayerModeBody::Hide) {
        if let Some(present) = at(&stored.content, pointer).filter(|_| at(&file.content, pointer).is_none()) {
            let failed = |failure: Failure| {
                let place = format!("{} has no place for the secret at {pointer}", file.path.display());
                failure.during(place).advise("to remove that secret, add --restore-secrets")
            };
            file.content = replaced(&file.content, pointer, present).map_err(failed)?;
            omitted.push(pointer.clone());
        }
    }
    if !omitted.is_empty() {
        note(&format!(
            "note: {} omits the secret at {}, so the server keeps it. `guardian pull` fetches it; --restore-secrets \
             removes it",
            file.path.display(),
            places(&omitted)
        ));
    }
    Ok(())
}

/// The pointers at which a file has other ciphertext than the server, or plaintext from before the seal.
async fn outdated(
    environment: &EnvironmentClient,
    key: &str,
    stored: &ServerConfig,
    file: &Document,
) -> Result<Vec<String>> {
    let value = |document: &Document, pointer: &str| at(document, pointer).map(|part| compact(part.as_str()));
    let sealed = mask::sealed_pointers(file);
    let (mut found, mut plain): (Vec<_>, Vec<_>) = stored
        .content
        .secrets()
        .iter()
        .cloned()
        .partition(|secret| sealed.iter().any(|pointer| is_within(pointer, secret)));

    // The server may have unsealed the value before it changed.
    found.extend(sealed.into_iter().filter(|pointer| !stored.content.secrets().contains(pointer)));
    found.retain(|pointer| {
        value(&stored.content, pointer).is_some_and(|own| Some(own) != value(file, pointer))
    });

    // Plaintext counts as outdated only if an earlier version had it. Any other plaintext is a new value.
    plain.retain(|pointer| at(file, pointer).is_some());
    for version in (1..stored.version).rev().take(exposure::VERSIONS_MAX) {
        if plain.is_empty() {
            break;
        }
        if let Some(earlier) = exposure::layer(environment, key, version).await? {
            // Plaintext that the caller may no longer see is most likely that of the file.
            found.extend(plain.extract_if(.., |pointer| {
                let old = value(&earlier, pointer);
                old == value(file, pointer) || old.as_deref() == Some(exposure::WITHHELD)
            }));
        }
    }
    Ok(found)
}
