//! The place and the times of scheduled backups: a folder or a bucket, and a cron expression. This crate does not know
//! the format of a backup.

mod cron;
mod store;

pub use cron::CronTimes;
pub use store::{FileStore, HeadReader};
