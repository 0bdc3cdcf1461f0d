//! Secret values on the client's side: naming them in a write, keeping them out of the output, and finding values that
//! should be secret. Only the server seals and opens values.

pub mod exposure;
pub mod input;
mod marks;
pub mod mask;
mod overrides;
mod report;
pub mod suspect;
pub mod withheld;

pub use marks::{SecretArgs, check_pointer};
pub use report::SuspectReport;

use crate::invocation::Invocation;
use crate::output::inert;
use guardian_client::api::{ConfigBody, Document};
use guardian_client::{Call, Error};

/// Whether `pointer` is `outer`, or points into its value.
pub fn is_within(pointer: &str, outer: &str) -> bool {
    pointer.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// A pointer in a message.
pub fn place(pointer: &str) -> String {
    if pointer.is_empty() { "the whole document".to_owned() } else { inert(pointer) }
}

/// Several pointers in a message.
pub fn places<'a>(pointers: impl IntoIterator<Item = &'a String>) -> String {
    pointers.into_iter().map(|pointer| place(pointer)).collect::<Vec<_>>().join(", ")
}

/// Reads `/content` with its secrets as ciphertext.
pub async fn sealed_content(call: Call) -> Result<Document, Error> {
    let document: Document = call.query("reveal", false).json().await?;
    let secrets = mask::sealed_pointers(&document);
    Ok(document.with_secrets(secrets))
}

/// Prints the warnings about the secrets of a config that was just written. Without secrets, it makes no request.
pub async fn after_write(invocation: &Invocation, config: &ConfigBody) {
    if config.content.secrets().is_empty() || config.unchanged == Some(true) {
        return;
    }
    let Ok(project) = invocation.project() else { return };
    let meta = &config.meta;
    exposure::check_written(&project.environment(&meta.environment), &meta.key, meta.version).await;
    overrides::check(invocation, &project, config).await;
    withheld::check(invocation, &project, &[meta.environment.as_str()].into()).await;
}
