//! The rules that judge a cohort. Two tables put them in order: `GROUP_RULES` in `group.rs` gives the verdict on one
//! service group, and `STAGE_RULES` in `stage.rs` the verdict on the stage. Each other module has the rules of one
//! subject, and owns what they remember.

mod bake;
mod calls;
mod empty_cohort;
mod evidence;
mod failed_instances;
mod first_start;
mod group;
mod group_facts;
mod group_judgement;
mod group_verdict;
mod idle_cohort;
mod measures;
mod metric_checks;
mod newer_guards;
mod passing;
mod progress;
mod recent_values;
mod restart_limits;
mod restarts;
mod single_crash;
mod skipped_bakes;
mod stage;
mod timeout;
mod unheard_node;
mod untested_guard;
mod work;

pub use calls::fails_more_than;
pub(crate) use calls::{add_earlier_rates, orphaned_switch_back, own_earlier_rates};
pub(crate) use empty_cohort::refused_untested_keys;
pub(crate) use evidence::StageEvidence;
pub use first_start::WorkingControl;
pub(crate) use first_start::{StartMemory, step_of_waiting_guard, watch_of_starts, working_control};
pub(crate) use group::GroupMemory;
pub(crate) use group_judgement::GroupJudgement;
pub(crate) use group_verdict::GroupVerdict;
pub(crate) use metric_checks::CheckMemory;
pub use metric_checks::{SampleVerdict, judge_samples, pending_result};
pub(crate) use newer_guards::GuardOrderMemory;
pub(crate) use single_crash::CrashMemory;
pub(crate) use skipped_bakes::{BakeSkip, skipped_bakes};
pub use stage::StageTimes;
pub(crate) use stage::judge_stage;
pub(crate) use timeout::WaitMemory;
pub(crate) use untested_guard::ActivityMemory;
