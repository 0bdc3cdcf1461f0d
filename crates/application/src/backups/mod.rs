//! Backups: their schedule, the files that belong to this cluster, and the check of a backup before a restore.

mod check;
mod choice;
mod jobs;
mod owner;
mod progress;
mod schedule;

pub use check::{BackupCheck, BackupSchemas};
pub use choice::choose_incarnation;
pub use schedule::{BackupFigures, BackupSchedule, ScheduledBackups};
