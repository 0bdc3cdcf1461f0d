//! The fleet: the instances that read configs, and what they report.
//!
//! Reports are not part of the replicated state. Each node keeps them in a table in memory. The module `exchange` brings
//! it the changes of the other members' tables.

mod admission;
mod alerts;
mod arrival;
mod asked_routes;
mod boot;
mod by_key;
mod common_parts;
mod counters;
mod harm;
mod held_back;
mod instance_state;
mod instances;
mod listing;
mod peers;
mod plausibility;
mod progress;
mod quota;
mod readers;
mod record;
mod reply;
mod report;
mod resumed_work;
mod route_text;
mod row_changes;
mod rows;
mod sample;
mod table;

pub(crate) use arrival::Arrival;
pub use by_key::{InstancesByKey, KeyRejection};
pub(crate) use instance_state::InstanceJudge;
pub use instance_state::{InstanceCounts, InstanceState};
pub use instances::Fleet;
pub use listing::{InstanceFilter, InstanceList, InstancePosition, ListedInstance, RunningVersion};
pub(crate) use peers::{FleetPeer, PullCursor};
pub(crate) use progress::ReportDifference;
pub use quota::FleetQuota;
pub(crate) use readers::ReaderNews;
pub use readers::SilentReader;
pub(crate) use record::InstanceRecord;
pub use reply::ReportReply;
pub use rollout_rules::{
    CallCounts, CandidateVerdict, DURATION_BUCKETS, InstanceHealth, InstanceReport, InstanceVitals,
    KnownInstance, LOST_AFTER, MeasureCounters, RoutePast, RouteReport, RouteReports, RouteRun, WorkCounters,
};
pub(crate) use route_text::{grouped, route_subject};
pub(crate) use row_changes::{RowNeed, RowReader};
pub(crate) use rows::{FORGOTTEN_AFTER, FleetRows, InstanceKey};
pub(crate) use sample::InstanceSample;
pub(crate) use table::locked;
pub use table::{FleetTable, ReportCounts, ReportRefusal, WatcherMark};
