//! Keeps the secrets that were entered in place of values that another tool has encrypted, when an import is repeated.

use crate::config::PartPointer;
use crate::config::update::{put_body, tree};
use crate::folder::DocumentFile;
use crate::folder::server::ServerConfigs;
use crate::output::{compact, note};
use crate::secret::suspect;
use crate::secret::{is_within, place};
use guardian_client::api::Document;
use guardian_toolkit::document::at;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeMap;

/// Puts the stored ciphertext of such secrets into the documents, and says so.
pub fn keep_entered(
    environment: &str,
    files: &mut BTreeMap<String, DocumentFile>,
    present: &ServerConfigs,
) -> Result {
    for (key, file) in files {
        let Some(stored) = present.own.get(key).map(|config| &config.content) else { continue };
        let suspects = suspect::find(key, &file.content);
        for secret in stored.secrets() {
            if suspects
                .iter()
                .any(|suspect| suspect.reason.is_encrypted() && is_within(&suspect.pointer, secret))
                && let Some(ciphertext) = at(stored, secret)
            {
                let mut named = file.content.secrets().to_vec();
                named.retain(|pointer| !is_within(pointer, secret));
                file.content = replaced(&file.content, secret, ciphertext)?.with_secrets(named);
                note(&format!(
                    "note: {environment}/{key} keeps its stored secret for {}, where the source has an encrypted value",
                    place(secret)
                ));
            }
        }
    }
    Ok(())
}

/// The document with another value at a pointer.
pub fn replaced(document: &Document, pointer: &str, value: Document) -> Result<Document> {
    if pointer.is_empty() {
        return Ok(value);
    }
    let text = compact(document.as_str());
    let pointer = PartPointer::parse(pointer).map_err(Failure::usage)?;
    let new = pointer.put(Some(tree(&text)?), tree(value.as_str())?).map_err(Failure::usage)?;
    Ok(put_body(&new)?.content)
}
