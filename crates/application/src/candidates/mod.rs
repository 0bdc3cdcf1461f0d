//! Candidates: what the cohort of a rollout reads instead of the stable configs. Every node derives them from its own
//! state, even without a leader. Nothing here knows which instances exist.

mod cache;
mod eviction;
mod inverse;
mod staged;

pub(crate) use cache::{AffectedKeys, changed_keys, differing_keys, keys_above};
pub(crate) use eviction::CandidateEviction;
pub(crate) use staged::{Candidates, PageSelection, StagedConfigs};
