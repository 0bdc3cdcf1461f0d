//! Reads that show a project as a whole: its matrix, search, activity and changes, the origin of values, and what the
//! caller may do. The search and the activity can also cover all projects. Each read shows only what the caller may
//! read, and ends a page early at a limit of work.

mod access;
mod access_probe;
mod actions;
mod activity;
mod all_projects;
mod blame;
mod follower;
mod key_names;
mod key_walk;
mod matrix;
mod newest_changes;
mod reach;
mod reader_effect;
mod search;
mod used_by;
mod uses;

pub use access::{
    AccessGrant, AccessQuestion, AccessReport, AccessReports, AccessSource, PrincipalId, WithheldSource,
};
pub use access_probe::BaseAccess;
pub use actions::{ActionTarget, AllowedAction};
pub use activity::{Activity, ActivityEntry, ActivityFilter, ActivityOptions, ActivityPosition};
pub use all_projects::{ConfigSelection, SearchPosition};
pub use blame::{Blame, BlamedValue};
pub use follower::{ChangedKeys, ProjectChanges, ProjectFollower, ProjectTopic};
pub use matrix::{CellDifference, CellState, Matrix, MatrixCell, MatrixColumn, MatrixRow};
pub use reach::ProjectPart;
pub use reader_effect::{ChangedValue, ReaderEffect, ReaderEffectKind};
pub use search::{FoundConfig, FoundValue};
pub use used_by::SegmentUses;
pub use uses::KeyLastUse;

use crate::documents::password_mask;
use crate::error::Error;
use crate::last_use::ConfigUses;
use crate::replica::LocalReplica;
use crate::request::RequestContext;

/// Maximum length of the preview of a value, in characters.
const PREVIEW_CHARS_MAX: usize = 200;

/// Use cases that read across the environments of a project.
#[derive(Clone, Debug)]
pub struct Overview {
    pub(crate) replica: LocalReplica,
    pub(crate) uses: ConfigUses,
}

/// The start of a text, with an ellipsis if it is cut.
fn preview(text: &str) -> String {
    match text.char_indices().nth(PREVIEW_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// The text of a document, with words in place of its passwords.
async fn without_passwords(
    ctx: &RequestContext,
    key: &domain::ConfigKey,
    content: domain::Content,
) -> Result<String, Error> {
    let key = key.clone();
    let bytes = content.as_str().len();
    compute(ctx, bytes, move || {
        Some(password_mask(key.as_str()).document(&exact_json::parse(content.as_str())?))
    })
    .await
}

/// Runs work on `bytes` of documents. Large work leaves the threads that serve requests, in the tenant's turn.
async fn compute<T: Send + 'static>(
    ctx: &RequestContext,
    bytes: usize,
    work: impl FnOnce() -> Option<T> + Send + 'static,
) -> Result<T, Error> {
    ctx.work(bytes, work).await?.ok_or_else(|| Error::Internal("a document is not JSON".into()))
}
