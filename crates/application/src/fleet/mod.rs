//! The fleet: the instances that read configs, and what they report.
//!
//! Reports are not part of the replicated state. Each node keeps them in a table in memory. The module `exchange` brings
//! it the changes of the other members' tables.

mod alerts;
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

pub use instances::{Fleet, ReportRefusal};
pub use listing::{InstanceFilter, InstanceList, InstancePosition, ListedInstance, RunningVersion};
pub(crate) use peers::{FleetPeer, PullCursor};
pub use quota::FleetQuota;
pub(crate) use readers::ReaderNews;
pub use readers::SilentReader;
pub(crate) use record::{Arrival, InstanceRecord, Micros, age};
pub use report::{
    CandidateVerdict, InstanceHealth, InstanceReport, InstanceVitals, KnownInstance, LOST_AFTER, ReportReply,
};
pub(crate) use rows::{FORGOTTEN_AFTER, FleetRows, InstanceKey};
pub use standing::{InstanceCounts, InstanceState};
pub(crate) use table::locked;
pub use table::{FleetTable, ReportCounts, WatcherMark};
