//! The configs that were changed outside the folder, such as by a hotfix. `apply` overwrites them only on request.

use crate::output::{ago, counted, inert, note};
use clap::Args;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use guardian_client::ProjectClient;
use guardian_client::api::{Authored, HistoryItem, operations};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

/// How many histories are read at one time.
const CONCURRENT_READS: usize = 16;

/// The option of `plan` and `apply` for changes outside the folder.
#[derive(Args, Clone, Copy, Debug)]
pub struct OverwriteArgs {
    /// Also write the configs that were changed outside the folder since it was last applied
    #[arg(long)]
    pub overwrite: bool,
}

/// What became of a config and its file since the folder was last applied.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum FolderDrift {
    /// The config is as the folder left it, or as its file is now.
    None,
    /// No folder has written the config.
    Unmarked,
    /// Only the config has changed.
    Config,
    Both,
}

/// A config that the folder may not be in charge of.
#[derive(Debug)]
pub struct OutsideChange {
    pub environment: String,
    pub key: String,
    pub drift: FolderDrift,
    /// Whether `pull` has fetched its present version into this folder.
    pub is_pulled: bool,
}

impl FolderDrift {
    /// Compares the digests of the mark, the config and its file.
    pub fn of(mark: Option<&str>, config: Option<&str>, file: Option<&str>) -> Self {
        match mark {
            _ if config == file => Self::None,
            None => Self::Unmarked,
            _ if config == mark => Self::None,
            _ if file == mark => Self::Config,
            Some(_) => Self::Both,
        }
    }
}

/// Names the configs that are left alone. Fails if a file would overwrite a change from outside the folder.
pub async fn report(project: &ProjectClient, changes: &[OutsideChange]) -> Result {
    if changes.is_empty() {
        return Ok(());
    }

    let ends = crate::temporary::ends(project, None).await?;
    let temporary: Vec<_> =
        ends.iter().filter_map(|end| end.ends.as_ref()).flat_map(|ends| &ends.values).collect();
    let last_changes: Vec<_> = stream::iter(changes)
        .map(|change| last_change(project, change))
        .buffered(CONCURRENT_READS)
        .try_collect()
        .await?;

    let mut conflicts = Vec::new();
    for (OutsideChange { environment, key, drift, is_pulled }, last) in changes.iter().zip(last_changes) {
        let is_temporary =
            temporary.iter().any(|value| value.environment == *environment && value.key == *key);
        let how =
            last.as_ref().map_or_else(|| "was changed".to_owned(), |last| described(last, is_temporary));
        let text = inert(&format!("{environment}/{key} {how}"));
        match drift {
            FolderDrift::Config => note(&format!(
                "note: {text}. It is left alone: `guardian pull` fetches it, and --overwrite writes its file"
            )),
            // A file that was edited after a pull builds on the fetched version, so it may overwrite that version.
            _ if *is_pulled && !is_temporary => {}
            FolderDrift::Unmarked if !(is_temporary || last.as_ref().is_some_and(is_stop)) => {}
            FolderDrift::Unmarked | FolderDrift::Both => conflicts.push(text),
            FolderDrift::None => {}
        }
    }
    if conflicts.is_empty() {
        return Ok(());
    }

    let count = counted(&conflicts.len(), "config");
    let failure = Failure::new(
        exit::CONFLICT,
        format!("the folder would overwrite changes that were made outside it, in {count}"),
    );
    Err(conflicts.into_iter().fold(failure, Failure::detail).advise(
        "nothing was changed. Commit your files, run `guardian pull --overwrite`, and merge the result with them; to discard those changes, add --overwrite",
    ))
}

/// `None` if the history is gone.
async fn last_change(
    project: &ProjectClient,
    change: &OutsideChange,
) -> Result<Option<Authored<HistoryItem>>> {
    let history =
        project.environment(&change.environment).request(operations::list_config_history(&change.key));
    match history.untyped().query("page_size", 1).pages().try_next().await.map_err(Failure::from) {
        Err(failure) if failure.status == exit::NOT_FOUND => Ok(None),
        last => last,
    }
}

/// Whether a person has stopped something with this change. After a guard has, the folder is in charge.
fn is_stop(last: &Authored<HistoryItem>) -> bool {
    let is_emergency = last.review.as_ref().is_some_and(|review| review.emergency.is_some());
    is_emergency || (last.item.kind == "rollback" && last.item.created_by != "system")
}

/// The text follows the name of the config.
fn described(last: &Authored<HistoryItem>, is_temporary: bool) -> String {
    let HistoryItem { kind, message, created_at, created_by, .. } = &last.item;
    let emergency = last.review.as_ref().and_then(|review| review.emergency.as_ref());
    let verb = match kind.as_str() {
        "delete" => "deleted",
        "rollback" => "rolled back",
        _ if is_temporary => "changed temporarily",
        _ if emergency.is_some() => "changed in an emergency",
        _ => "changed",
    };
    let reason = emergency.or(Some(message).filter(|message| !message.is_empty()));
    let reason = reason.map_or_default(|reason| format!(" ({reason})"));
    format!(
        "was {verb} by {}, {}{reason}",
        last.created_by_name.as_ref().unwrap_or(created_by),
        ago(created_at)
    )
}
