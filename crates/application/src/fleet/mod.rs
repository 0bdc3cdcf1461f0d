//! The fleet: the instances that read configs, and what they report.
//!
//! Reports are not part of the replicated state. Each node keeps them in a table in memory. The module `exchange` brings
//! it the changes of the other members' tables.

mod alerts;
mod boot;
mod by_key;
mod counters;
mod history;
mod instances;
mod listing;
mod pace;
mod peers;
mod quota;
mod readers;
mod record;
mod reply;
mod report;
mod rows;
mod standing;
mod table;
mod time;

pub(crate) use boot::CandidateTrial;
pub use by_key::{InstancesByKey, KeyRejection};
pub(crate) use counters::counted_since;
pub(crate) use history::{InstanceHistory, ProcessEnd, ProcessSpan, is_single};
pub use instances::Fleet;
pub use listing::{InstanceFilter, InstanceList, InstancePosition, ListedInstance, RunningVersion};
pub(crate) use pace::{EnvironmentPace, PacePlace, PaceSlots, RecalledChange};
pub(crate) use peers::{FleetPeer, PullCursor};
pub use quota::FleetQuota;
pub(crate) use readers::ReaderNews;
pub use readers::SilentReader;
pub(crate) use record::InstanceRecord;
pub use report::{
    CandidateVerdict, InstanceHealth, InstanceReport, InstanceVitals, KnownInstance, LOST_AFTER, ReportReply,
};
pub(crate) use report::{OVERDUE, ServiceKey};
pub(crate) use rows::{FORGOTTEN_AFTER, FleetRows, InstanceKey};
pub(crate) use standing::InstanceJudge;
pub use standing::{InstanceCounts, InstanceState};
pub(crate) use table::locked;
pub use table::{FleetTable, ReportCounts, ReportRefusal, WatcherMark};
pub(crate) use time::{Arrival, Micros, SECOND, age, micros};
