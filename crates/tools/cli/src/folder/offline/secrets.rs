//! Only its server can open the ciphertext of a folder. The temporary node gets placeholders instead, and a rendered environment
//! gets the values of a local file, which no node ever sees.

use super::RenderedEnvironment;
use crate::folder::manifest::{Manifest, SECRETS_FILE as FILE};
use crate::folder::scan::is_present;
use crate::secret::is_within;
use crate::secret::mask::sealed_pointers;
use guardian_client::api::Document;
use guardian_toolkit::document::{at, file};
use guardian_toolkit::failure::{Failure, Result};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use tokio::process::Command;

/// The secrets that a folder has as ciphertext, by key.
#[derive(Default)]
pub(super) struct Placeholders(BTreeMap<String, Vec<SealedValue>>);

struct SealedValue {
    pointer: String,
    /// Both are JSON.
    placeholder: String,
    ciphertext: String,
}

/// The values of the local file: by environment and key, the part of the document that has the secrets.
pub(super) struct LocalSecrets<'a> {
    path: PathBuf,
    manifest: &'a Manifest,
    documents: BTreeMap<String, BTreeMap<String, Document>>,
}

#[derive(Deserialize)]
struct ExportedLine {
    config: ExportedConfig,
}

#[derive(Deserialize)]
struct ExportedConfig {
    key: String,
}

impl Placeholders {
    pub(super) fn replace_ciphertext(&mut self, key: &str, document: &Document) -> Document {
        let mut text = document.as_str().to_owned();
        let mut secrets = document.secrets().to_vec();
        for pointer in sealed_pointers(document) {
            let Some(ciphertext) = at(document, &pointer) else { continue };
            let values = self.0.entry(key.to_owned()).or_default();
            let placeholder = format!("\"secret-that-only-the-server-has-{}\"", values.len());
            text = text.replacen(ciphertext.as_str(), &placeholder, 1);
            secrets.push(pointer.clone());
            values.push(SealedValue { pointer, placeholder, ciphertext: ciphertext.as_str().to_owned() });
        }
        Document::from_checked(text.into()).with_secrets(secrets)
    }

    /// Whether some layer of the key has a placeholder at this place.
    pub(super) fn covers(&self, key: &str, pointer: &str) -> bool {
        self.0.get(key).into_iter().flatten().any(|value| is_within(pointer, &value.pointer))
    }

    /// Gives each placeholder of an export its local value, or else its ciphertext again. An application can then read
    /// the other configs, and fails at this one.
    pub(super) fn fill(
        &self,
        export: &str,
        local: &LocalSecrets<'_>,
        environment: &str,
    ) -> RenderedEnvironment {
        let mut rendered = RenderedEnvironment { export: String::new(), missing_secrets: Vec::new() };
        for line in export.split_inclusive('\n') {
            let key = serde_json::from_str::<ExportedLine>(line).map_or_default(|line| line.config.key);
            let mut line = line.to_owned();
            let mut missing = Vec::new();
            for value in self.0.get(&key).into_iter().flatten() {
                if line.contains(&value.placeholder) {
                    let plaintext = local.value(environment, &key, &value.pointer);
                    missing.extend(plaintext.is_none().then_some(value.pointer.as_str()));
                    line = line.replace(&value.placeholder, plaintext.as_ref().unwrap_or(&value.ciphertext));
                }
            }

            if !missing.is_empty() {
                let places = missing
                    .iter()
                    .map(|pointer| format!("{environment}: {key}{}:", pointer.replace('/', ": ")));
                let advice = format!(
                    "give it a value in {}, under {}",
                    local.path.display(),
                    places.collect::<Vec<_>>().join(" and ")
                );
                rendered.missing_secrets.push((key, advice));
            }
            rendered.export.push_str(&line);
        }
        rendered
    }
}

impl<'a> LocalSecrets<'a> {
    /// Empty without the file. Fails if Git would commit it.
    pub(super) async fn read(folder: &Path, manifest: &'a Manifest) -> Result<Self> {
        let path = folder.join(FILE);
        if !is_present(&path)? {
            return Ok(Self { path, manifest, documents: BTreeMap::new() });
        }

        // Git answers 1 for a file that it tracks or would add. Without Git or a repository, nothing can commit the file.
        let mut git = Command::new("git");
        git.arg("-C").arg(folder).args(["check-ignore", "--quiet", FILE]).stderr(Stdio::null());
        if git.status().await.is_ok_and(|status| status.code() == Some(1)) {
            let failure = Failure::usage(format!(
                "{} has secrets in plaintext, but Git does not ignore it",
                path.display()
            ));
            return Err(failure.advise(format!(
                "add the line {FILE} to .gitignore, and remove the file from Git if it is there"
            )));
        }

        let invalid = |cause: &str| Failure::usage(format!("{}: {cause}", path.display()));
        let documents: BTreeMap<String, BTreeMap<String, Document>> = file(&path)?
            .parse()
            .map_err(|_| invalid("it must have environments, and in each the keys of configs"))?;
        if let Some(name) = documents.keys().find(|name| !manifest.environments.contains_key(*name)) {
            return Err(invalid(&format!("the folder has no environment {name}")));
        }
        Ok(Self { path, manifest, documents })
    }

    /// As compact JSON, from the environment or else its nearest base.
    fn value(&self, environment: &str, key: &str, pointer: &str) -> Option<String> {
        let mut chain = self.manifest.chain(environment);
        let value = chain.find_map(|name| at(self.documents.get(name)?.get(key)?, pointer))?;
        Some(crate::output::compact(value.as_str()))
    }
}
