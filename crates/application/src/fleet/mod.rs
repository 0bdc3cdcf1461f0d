//! The fleet: the instances that read configs, and what they report.
//!
//! Reports are not part of the replicated state. Each node keeps them in a table in memory, and pulls the changes of the
//! other members' tables. The table decides what is sent; an adapter moves the messages.

mod alerts;
mod exchange;
mod instances;
mod listing;
mod peers;
mod quota;
mod readers;
mod record;
mod report;
mod rows;
mod standing;
mod table;
mod usage;

pub use exchange::{FleetPull, PullReadiness};
pub use instances::{Fleet, ReportRefusal};
pub use listing::{InstanceFilter, InstanceList, InstancePosition, ListedInstance, RunningVersion};
pub use quota::FleetQuota;
pub use readers::SilentReader;
pub use report::{CandidateVerdict, InstanceReport, LOST_AFTER, Sighting};
pub use standing::{InstanceCounts, InstanceState};
pub use table::{FleetTable, ReportCounts, WatcherMark};
pub use usage::UsageBucket;
