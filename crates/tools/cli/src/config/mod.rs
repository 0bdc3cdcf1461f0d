//! The commands on configs: reading, changing, comparing.

mod base_changes;
mod base_rollback;
mod blame;
mod copy;
mod delete;
mod diff;
mod differing_values;
mod edit;
mod edit_format;
mod environment_rollback;
mod events;
mod get;
mod history;
mod history_text;
mod list;
mod log;
mod matrix;
mod merge;
mod moment;
mod patch;
mod pointer;
mod promote;
mod rollback;
mod search;
mod set;
mod set_part;
mod set_stored;
mod stops;
pub mod update;

pub use blame::BlameArgs;
pub use copy::{CopyArgs, MoveArgs, copy, move_config};
pub use delete::{DeleteArgs, UndeleteArgs, delete, undelete};
pub use diff::DiffArgs;
pub use edit::EditArgs;
pub use events::EventsArgs;
pub use get::GetArgs;
pub use history::HistoryArgs;
pub use list::{ListArgs, layers};
pub use log::LogArgs;
pub use matrix::MatrixArgs;
pub use patch::PatchArgs;
pub use pointer::PartPointer;
pub use promote::PromoteArgs;
pub use rollback::RollbackArgs;
pub use search::SearchArgs;
pub use set::SetArgs;

pub use blame::run as blame;
pub use diff::run as diff;
pub use edit::run as edit;
pub use events::run as events;
pub use get::run as get;
pub use history::run as history;
pub use list::run as list;
pub use log::run as log;
pub use matrix::run as matrix;
pub use patch::run as patch;
pub use promote::run as promote;
pub use rollback::run as rollback;
pub use search::run as search;
pub use set::run as set;

use crate::built_in::BUILT_IN_VERSION;
use crate::invocation::Confirmation;
use guardian_client::api::{BindingBody, BindingField, Code, ConfigBody};
use guardian_client::{CallPrecondition, EnvironmentClient};
use guardian_toolkit::failure::Result;
use guardian_toolkit::suggest::similar;

/// The message after a config was written.
pub fn written(config: &ConfigBody) -> Confirmation {
    let key = &config.meta.key;
    let version = config.meta.version;
    let text = match config.unchanged {
        Some(true) => format!("{key} is unchanged, at version {version}."),
        _ => format!("{key} has version {version}."),
    };
    Confirmation::new(key, text)
}

/// The precondition for a change to an existing config.
fn existing(if_version: Option<u64>) -> CallPrecondition {
    if_version.map_or(CallPrecondition::Exists, CallPrecondition::Version)
}

/// Parses a schema binding from the command line: `NAME`, or `NAME@VERSION` for a pinned version.
pub fn binding(text: &str) -> std::result::Result<BindingField, String> {
    let (name, version) = match text.split_once('@') {
        Some((name, version)) => {
            (name, Some(version.parse().map_err(|_| format!("`{version}` is not a version number"))?))
        }
        None => (text, None),
    };
    if version == Some(BUILT_IN_VERSION) {
        return Err(format!("versions begin at 1; a built-in schema is named without one: {name}"));
    }
    Ok(BindingField::Named(BindingBody { name: name.to_owned(), version }))
}

/// Improves the error of a config command: suggests a similar key if the config is missing, or names an invalid key.
pub async fn suggest<T>(environment: &EnvironmentClient, key: &str, result: Result<T>) -> Result<T> {
    let mut failure = match result {
        Err(failure) if failure.code == Some(Code::ConfigNotFound) => failure,
        Err(failure) if failure.code == Some(Code::InvalidName) => {
            return Err(failure.during(format_args!("`{key}`")));
        }
        other => return other,
    };
    // With the key, `misspelt` can look for it in other environments.
    if let Some(problem) = &mut failure.problem {
        problem.key = Some(key.to_owned());
    }
    let keys = keys(environment).await.unwrap_or_default();
    Err(match similar(key, keys.iter().map(String::as_str)) {
        Some(similar) if similar != key => failure.advise(format!("did you mean `{similar}`?")),
        _ => failure,
    })
}

async fn keys(environment: &EnvironmentClient) -> Result<Vec<String>> {
    let configs = environment.list("").all().await?;
    Ok(configs.into_iter().map(|config| config.meta.key).collect())
}
