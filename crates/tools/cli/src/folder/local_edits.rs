//! Finds the files that `pull` would lose: those that equal no version on the server. The order of members, a kill and the
//! copies of segments do not count, as for the marks of `apply`.

use super::marks;
use crate::config_reader::unless_unavailable;
use crate::output::compact;
use crate::secret::mask::is_ciphertext;
use futures_util::TryStreamExt as _;
use guardian_client::api::{Document, HistoryVersion, LayerModeBody, SchemaVersionBody, operations};
use guardian_client::{EnvironmentClient, ProjectClient};
use guardian_toolkit::document::{at, leaves};
use guardian_toolkit::failure::Result;
use std::collections::BTreeSet;

/// Maximum number of different versions that a file is compared with.
const VERSIONS_MAX: usize = 1000;

/// The file of a config that is about to be overwritten or removed.
#[derive(Debug)]
pub struct ReplacedFile<'a> {
    pub key: &'a str,
    pub mode: LayerModeBody,
    pub content: &'a Document,
    /// The pointers at which the config has secrets.
    pub secrets: BTreeSet<String>,
    /// The digest of the file that was last applied.
    pub mark: Option<&'a str>,
}

impl ReplacedFile<'_> {
    /// Whether the server has had all that the file has. It may have sealed a value of the file, which is then compared
    /// with the plaintext of each version.
    pub async fn is_stored(&self, environment: &EnvironmentClient) -> Result<bool> {
        let mut plain: Vec<&String> =
            self.secrets.iter().filter(|pointer| self.has_plaintext(pointer)).collect();
        let mut is_known = self.mark == Some(marks::digest(self.content, self.mode, &self.secrets).as_str());
        let mut history = environment.history(self.key);
        let mut seen = BTreeSet::new();

        while !is_known || !plain.is_empty() {
            let item = unless_unavailable(history.try_next().await)?.flatten();
            let Some(item) = item.filter(|_| seen.len() < VERSIONS_MAX) else { return Ok(false) };
            if !item.content_sha256.is_some_and(|hash| seen.insert(hash)) {
                continue;
            }
            let call = environment.request(operations::get_config_version(self.key, item.version));
            let version = call.query("reveal", !plain.is_empty()).json::<HistoryVersion>().await;
            let Some(version) = unless_unavailable(version)? else { return Ok(false) };
            let Some(stored) = version.content else { continue };

            plain.retain(|pointer| part(&stored, pointer) != part(self.content, pointer));
            let mut secrets = self.secrets.clone();
            secrets.extend(stored.secrets().iter().cloned());
            is_known |= marks::digest(&stored, self.mode, &secrets)
                == marks::digest(self.content, self.mode, &secrets);
        }
        Ok(true)
    }

    fn has_plaintext(&self, pointer: &str) -> bool {
        let found = at(self.content, pointer).map_or_default(|value| leaves(&value, true));
        found.iter().any(|leaf| {
            !leaf.is_null() && !is_ciphertext(&leaf.json) && !exact_json::is_placeholder(&leaf.plain())
        })
    }
}

fn part(document: &Document, pointer: &str) -> Option<String> {
    at(document, pointer).map(|value| compact(value.as_str()))
}

/// Whether a file equals a version of a schema, up to the newest one.
pub async fn is_stored_schema(
    project: &ProjectClient,
    name: &str,
    newest: u64,
    file: &Document,
) -> Result<bool> {
    let digest = |schema: &Document| marks::digest(schema, LayerModeBody::Replace, &BTreeSet::new());
    for version in (1..=newest).rev().take(VERSIONS_MAX) {
        let call = project.request(operations::get_schema_version(name, version));
        let stored = unless_unavailable(call.json::<SchemaVersionBody>().await)?;
        if stored.is_some_and(|stored| digest(&stored.schema) == digest(file)) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether a version of a config was bound to this schema.
pub async fn was_bound(environment: &EnvironmentClient, key: &str, schema: &str) -> Result<bool> {
    let history = unless_unavailable(environment.history(key).all().await)?.unwrap_or_default();
    Ok(history
        .iter()
        .filter_map(|item| item.schema.as_ref())
        .any(|bound| schema == bound.name || schema == format!("{}@{}", bound.name, bound.version)))
}
