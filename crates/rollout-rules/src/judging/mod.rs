//! The rules that judge a cohort. `group.rs` applies them to one service group, and `stage.rs` combines the results. Each
//! other module has the rules of one subject, and owns what they remember.

mod bake;
mod empty_cohort;
mod evidence;
mod failed_instances;
mod group;
mod group_facts;
mod group_verdict;
mod idle_cohort;
mod measures;
mod metric_checks;
mod passing;
mod recent_values;
mod restarts;
mod signals;
mod stage;
mod timeout;

pub(crate) use empty_cohort::refused_untested_keys;
pub(crate) use evidence::StageEvidence;
pub(crate) use group::GroupMemory;
pub(crate) use group_verdict::{GroupJudgement, GroupVerdict};
pub(crate) use metric_checks::CheckMemory;
pub use metric_checks::{CHECK_FAILURES_MAX, SampleVerdict, judge_samples, pending_result};
pub use signals::fails_more_than;
pub(crate) use signals::{add_earlier_rates, own_earlier_rates};
pub use stage::StageTimes;
pub(crate) use stage::judge_stage;
pub(crate) use timeout::WaitMemory;
