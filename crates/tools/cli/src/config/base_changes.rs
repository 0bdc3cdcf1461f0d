//! Tells the user that a base changed a config, and prints the commands that show and undo the change.
//!
//! Versions, diffs and rollbacks concern one layer, so they miss such a change. The facts come from the history of the
//! effective document, which every reader of the environment may read. Reading the base only makes the command exact.

use super::history_text::{circumstances, kind};
use super::moment::{EarlierState, creation, document};
use crate::invocation::Invocation;
use crate::output::note;
use futures_util::StreamExt as _;
use guardian_client::api::{Code, HistoryItem, HistoryVersion, LayerModeBody, operations};
use guardian_client::{EnvironmentClient, Pages};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeSet;

/// Maximum number of changes to an effective document that are searched for those of bases.
const SEARCHED_MAX: usize = 1000;
/// The kind of the change that sets or removes the base of an environment.
pub const NEW_BASE: &str = "base";

/// The changes to the effective document, newest first.
pub fn effective_history(environment: &EnvironmentClient, key: &str) -> Pages<HistoryItem> {
    environment.request(operations::list_config_history(key)).query("layer", "effective").pages()
}

/// The environment in which a change to an effective document was made.
pub fn origin(change: &HistoryItem) -> &str {
    change.environment.as_deref().unwrap_or_default()
}

/// Whether a change to the effective document is not a version of the environment's own layer.
pub fn is_from_base(environment: &EnvironmentClient, change: &HistoryItem) -> bool {
    change.kind == NEW_BASE || origin(change) != environment.name()
}

/// The newest change that a base made to the values of a document after a revision. A binding changes none, and
/// a new copy of a segment is a change of that segment.
pub async fn last_of_values(
    environment: &EnvironmentClient,
    key: &str,
    after: u64,
) -> Result<Option<HistoryItem>> {
    let at = async |revision| {
        let found = document(environment, key, Some(&EarlierState::Revision(revision))).await.ok()?;
        found.map(|found| found.as_str().to_owned())
    };
    let mut history = effective_history(environment, key).take(SEARCHED_MAX);
    while let Some(change) = history.next().await.transpose()?.filter(|change| change.revision > after) {
        if is_from_base(environment, &change) && change.refreshed_segments.is_empty() {
            let before = at(change.revision - 1).await;
            if before.is_none() || before != at(change.revision).await {
                return Ok(Some(change));
            }
        }
    }
    Ok(None)
}

/// The newest changes that bases made to a document after a state, at most `limit`.
pub async fn since(
    environment: &EnvironmentClient,
    key: &str,
    state: &EarlierState,
    limit: usize,
) -> Result<Vec<HistoryItem>> {
    let mut history = effective_history(environment, key).take(SEARCHED_MAX);
    let mut found = Vec::new();
    while found.len() < limit {
        match history.next().await {
            Some(Ok(change)) if !state.includes(&change) => {
                found.extend(is_from_base(environment, &change).then_some(change));
            }
            Some(Err(error)) if error.code() != Some(Code::ConfigNotFound) => return Err(error.into()),
            _ => break,
        }
    }
    Ok(found)
}

/// Prints the newest change that a base made after a version of the own layer, or at any time if there is no such
/// version.
pub async fn mention(
    invocation: &Invocation,
    environment: &EnvironmentClient,
    key: &str,
    version: u64,
    kept: &[&str],
) {
    let call = environment.request(operations::get_config_version(key, version));
    let revision = call.json::<HistoryVersion>().await.map_or(0, |version| version.item.revision);
    match since(environment, key, &EarlierState::Revision(revision), 1).await {
        Ok(changes) => explain(invocation, environment, key, &changes, kept).await,
        Err(failure) => note(&unchecked(&failure)),
    }
}

/// The remark after a failed search, which does not fail the command.
pub fn unchecked(failure: &Failure) -> String {
    format!("warning: cannot check whether a base changed: {}", failure.message())
}

/// Prints changes of bases, given newest first, with the commands that show and undo them. The latter get the
/// options in `kept`.
pub async fn explain(
    invocation: &Invocation,
    environment: &EnvironmentClient,
    key: &str,
    changes: &[HistoryItem],
    kept: &[&str],
) {
    let mut changes = changes;
    // The base that the environment was created with is no change.
    if let Some((first, later)) = changes.split_last()
        && first.kind == NEW_BASE
        && creation(environment).await.is_some_and(|made| made.revision == first.revision)
    {
        changes = later;
    }
    let (Some(newest), Some(oldest)) = (changes.first(), changes.last()) else { return };

    let name = environment.name();
    let base = origin(newest);
    let when = circumstances(newest);
    let range = format!("{}..{}", oldest.revision.saturating_sub(1), newest.revision);
    let mut lines = vec![
        if newest.kind == NEW_BASE {
            format!("{key} changed in {name} when the base of {base} was changed, {when}")
        } else {
            format!(
                "The base {base} changed {key} in {name}: version {}, {} {when}",
                newest.version,
                kind(newest)
            )
        },
        format!("All changes: {}", invocation.suggestion(&["history", key, "--effective"], name)),
        format!("Difference:  {}", invocation.suggestion(&["diff", key, &range, "--effective"], name)),
    ];

    if let Some(change) = changes.iter().rfind(|change| change.kind == NEW_BASE) {
        lines.push(earlier_base(origin(change)));
    } else {
        let mut bases: Vec<&str> = changes.iter().map(origin).collect();
        bases.sort_unstable();
        bases.dedup();
        for base in bases {
            let own: Vec<&HistoryItem> = changes.iter().filter(|change| origin(change) == base).collect();
            lines.extend(
                undo(invocation, key, &own, kept).await.unwrap_or_else(|failure| vec![unchecked(&failure)]),
            );
        }
    }

    note(&lines.join("\n  "));
}

/// The advice after an environment got another base. The API does not tell the earlier one.
pub fn earlier_base(environment: &str) -> String {
    format!("No rollback changes a base. To set another one: guardian env update {environment} --base NAME")
}

/// What to know before changing a base.
pub fn caution(base: &str, is_readable: bool) -> String {
    let others = format!("This changes every environment that inherits from {base}.");
    if is_readable {
        others
    } else {
        format!("{others} You may not read {base}: ask someone who may change it.")
    }
}

/// The lines that tell how to undo changes of one base, given newest first.
async fn undo(
    invocation: &Invocation,
    key: &str,
    changes: &[&HistoryItem],
    kept: &[&str],
) -> Result<Vec<String>> {
    let (Some(&newest), Some(&oldest)) = (changes.first(), changes.last()) else { return Ok(Vec::new()) };
    let name = origin(oldest);

    // A rollback of the flag would get the present copies again.
    if changes.iter().all(|change| !change.refreshed_segments.is_empty()) {
        let segments: BTreeSet<_> = changes.iter().flat_map(|change| &change.refreshed_segments).collect();
        let line = |segment: &String| {
            let history = invocation.suggestion(&["history", segment], name);
            format!("To undo it, roll back segment {segment}. Its versions: {history}")
        };
        return Ok(segments.into_iter().map(line).collect());
    }

    let base = invocation.client()?.environment(invocation.target.project_name()?, name);
    let is_first = oldest.version == 1 || oldest.kind == "create";
    let (now, before, is_readable) = match base.history(key).next().await.transpose().map_err(Failure::from) {
        Ok(now) => {
            let now = now.unwrap_or_else(|| newest.clone());
            let before =
                EarlierState::Revision(oldest.revision.saturating_sub(1)).version(&base, key).await?;
            if before.is_none() && !is_first {
                return Ok(vec![format!("The earlier versions of {key} in {name} were pruned.")]);
            }

            let before = before.filter(|before| before.kind != "delete");
            let state = |item: &HistoryItem| item.content_sha256.clone().map(|digest| (digest, item.mode));
            if before.as_ref().and_then(state) == state(&now) {
                return Ok(vec![format!("{name} has its earlier document again.")]);
            }
            (now, before.map(|before| before.version), true)
        }
        // A caller who may not read the base gets a command from the effective history alone.
        Err(failure) if matches!(failure.status, exit::FORBIDDEN | exit::NOT_FOUND) => {
            (newest.clone(), (!is_first).then(|| oldest.version - 1), false)
        }
        Err(failure) => return Err(failure),
    };

    let before = before.map(|version| version.to_string());
    let current = now.version.to_string();
    let mut words = match &before {
        None => vec!["delete", key, "--if-version", &current],
        Some(version) if now.kind == "delete" => vec!["undelete", key, "--version", version],
        Some(version) if now.mode == Some(LayerModeBody::Hide) => {
            vec!["rollback", key, version, "--if-version", &current]
        }
        Some(version) => vec!["rollback", key, version],
    };
    words.extend(kept);

    Ok(vec![format!("To undo it:  {}", invocation.suggestion(&words, name)), caution(name, is_readable)])
}
