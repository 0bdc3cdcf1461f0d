//! Keeps a secret that was changed on the server after the folder got its value.

use super::files::DocumentFile;
use super::server::{ServerConfig, ServerConfigs};
use crate::migration::ciphers::replaced;
use crate::output::{compact, note};
use crate::secret::{exposure, is_within, mask, places};
use clap::Args;
use guardian_client::EnvironmentClient;
use guardian_client::api::Document;
use guardian_toolkit::document::at;
use guardian_toolkit::failure::Result;
use std::collections::BTreeMap;

/// The option of `plan` and `apply` for outdated secrets.
#[derive(Args, Clone, Copy, Debug)]
pub struct RotatedSecretArgs {
    /// Write the secrets of the folder also where the server has newer ones
    #[arg(long)]
    restore_secrets: bool,
}

impl RotatedSecretArgs {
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
            warn_of_removed(stored, file);
            let pointers = outdated(environment, key, stored, &file.content).await;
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
fn warn_of_removed(stored: &ServerConfig, file: &DocumentFile) {
    let mut removed = stored.content.secrets().to_vec();
    removed.retain(|pointer| at(&stored.content, pointer).is_some() && at(&file.content, pointer).is_none());
    if !removed.is_empty() {
        note(&format!(
            "warning: {} removes the secret at {}, so the value of a base takes its place if there is one. If the \
             file is only outdated, run `guardian pull`",
            file.path.display(),
            places(&removed)
        ));
    }
}

/// The pointers at which a file has other ciphertext than the server, or plaintext from before the seal.
async fn outdated(
    environment: &EnvironmentClient,
    key: &str,
    stored: &ServerConfig,
    file: &Document,
) -> Vec<String> {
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
    plain.retain(|pointer| at(file, pointer).is_some());
    for version in (1..stored.version).rev().take(exposure::VERSIONS_MAX) {
        if plain.is_empty() {
            break;
        }
        if let Some(earlier) = exposure::layer(environment, key, version).await {
            found.extend(plain.extract_if(.., |pointer| value(&earlier, pointer) == value(file, pointer)));
        }
    }
    found
}
