//! Prints the server's warnings about a schema.

use crate::output::{counted, inert, note};
use guardian_client::api::SchemaWarningsBody;
use std::fmt::Display;

/// Prints each warning on standard error. `source` names the schema or its file.
pub fn print(source: &dyn Display, found: &SchemaWarningsBody) {
    for warning in &found.warnings {
        let colon = if warning.pointer.is_empty() { "" } else { ": " };
        note(&inert(&format!("warning: {source}: {}{colon}{}", warning.pointer, warning.message)));
    }
    let unlisted = found.warnings_total.unwrap_or_default().saturating_sub(found.warnings.len() as u64);
    if unlisted > 0 {
        note(&format!("warning: {source}: and {}", counted(&unlisted, "more warning")));
    }
}
