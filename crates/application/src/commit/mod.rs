//! The last step of every change: a command goes into the replicated log, or in a dry run into a copy of the state.
//! Of change requests, it knows only their schedules.

mod change_result;
mod committer;
mod differences;
mod effects;
mod planned_archive;
mod preview;
mod scheduled_view;
mod stopped;
mod warning;

pub use change_result::{ChangeResult, CommitMode};
pub(crate) use committer::{CommitFuture, Committer, checked_size, with_digests};
pub(crate) use differences::{COMPARED_BYTES_MAX, add_differences};
pub use effects::Effect;
pub(crate) use effects::LayerEffects;
pub(crate) use planned_archive::{PlannedArchive, PlannedConfigs, PlannedSchemas, planned_configs};
pub(crate) use preview::{ChangePreview, apply_to_copy};
pub(crate) use scheduled_view::{ScheduledView, require_first_step};
pub(crate) use stopped::{WatchedSchedule, stop_warning};
pub(crate) use warning::add_warnings;
pub use warning::{ChangeWarning, StoppedRequests, WarningCode};
