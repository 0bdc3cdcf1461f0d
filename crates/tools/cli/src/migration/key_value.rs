//! What etcd and Consul have in common: an export in JSON, with values in Base64 that may hold anything.

use super::findings::Findings;
use super::options::BinaryHandling;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use guardian_client::api::Document;
use guardian_toolkit::document;
use guardian_toolkit::failure::{Failure, Result};
use serde::de::DeserializeOwned;
use std::path::Path;

/// Reads the file that `command` wrote.
pub fn export<T: DeserializeOwned>(path: &Path, command: &str) -> Result<T> {
    let text = document::read(path)?;
    serde_json::from_str(&text).map_err(|error| {
        let fault = match error.is_eof() {
            true if text.trim().is_empty() => "is empty".to_owned(),
            true => format!("is cut off in line {}", error.line()),
            false => format!("is not in the expected export format: {error}"),
        };
        Failure::usage(format!("{} {fault}", path.display()))
            .advise(format!("write the file with: {command}"))
    })
}

/// Adds a value: JSON stays unchanged, and other text becomes a string.
pub fn add(name: &str, base64: &str, binary: Option<BinaryHandling>, findings: &mut Findings) -> Result {
    let bytes = decode(name, base64)?;
    // Binary data may begin like a byte order mark. So the decoded text counts only if it is JSON.
    let decoded = user_files::decode(&bytes).unwrap_or_default();
    let decoded = decoded.trim();
    match (exact_json::compact(decoded, exact_json::NESTING_MAX), str::from_utf8(&bytes)) {
        (Ok(_), _) => findings.add(name.to_owned(), Document::from_checked(decoded.into())),
        (Err(error), Ok(text)) => {
            if decoded.starts_with(['{', '[']) || Document::new(decoded).is_ok() {
                let error = error.to_string();
                // The position would be one in the compacted text.
                let cause = error.split(" at line ").next().unwrap_or_default();
                findings.warn(format_args!("{name} becomes a string, because it is no valid JSON: {cause}"));
            }
            findings.add_text(name.to_owned(), text);
        }
        (Err(_), Err(_)) => findings.add_binary(name.to_owned(), &bytes, binary),
    }
    Ok(())
}

pub fn decode(name: &str, text: &str) -> Result<Vec<u8>> {
    BASE64_STANDARD.decode(text).map_err(|error| Failure::usage(format!("{name} is not in Base64: {error}")))
}
