//! A folder as the desired state of a project: `guardian.yaml`, one file for each config and each schema.

mod apply;
mod batch;
mod binding;
mod change;
mod check;
mod comments;
mod environments;
pub mod files;
mod impact;
mod kills;
mod layout;
mod manifest;
mod marks;
mod outside;
mod plan;
mod preview;
mod prune;
mod pull;
mod report;
mod rewrite;
mod rotated;
mod scan;
mod schemas;
mod secrets;
pub mod server;
mod submission;
pub mod texts;

pub use apply::{ApplyArgs, apply};
pub use change::PlannedChange;
pub use environments::EnvironmentDifference;
pub use files::DocumentFile;
pub use manifest::{EnvironmentSettings, FILE as MANIFEST_FILE};
pub use plan::Plan;
pub use preview::{PlanArgs, plan};
pub use pull::{PullArgs, pull};
pub use submission::PlanSubmission;
