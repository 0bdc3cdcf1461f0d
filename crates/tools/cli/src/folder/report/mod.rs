//! A plan and its errors for a pull request: as a comment, as annotations of GitHub, and as a report for GitLab.

mod annotations;
mod comment;
mod faults;
mod wording;

pub use annotations::AnnotationArgs;
pub use comment::{CommentedChange, PlanComment};
pub use faults::FileFault;
