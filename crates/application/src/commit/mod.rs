//! The last step of every change: a command goes into the replicated log, or in a dry run into a copy of the state.
//! Nothing here knows change requests, contracts or secrets.

mod change_result;
mod committer;
mod effects;
mod preview;
mod trial_archive;

pub use change_result::{ChangeResult, CommitMode};
pub(crate) use committer::{CommitFuture, Committer, checked_size, with_digests};
pub use effects::Effect;
pub(crate) use effects::{LayerEffects, add_differences};
pub(crate) use preview::{ChangePreview, apply_to_copy};
pub(crate) use trial_archive::{PlannedConfigs, PlannedSchemas, TrialArchive, planned_configs};
