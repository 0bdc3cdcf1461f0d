//! Rollouts: change requests that reach the instances stage by stage. Until the last stage ends, the stable configs stay
//! as they are, and the change is only a candidate. The rollout is a part of the row of its request.

pub(crate) mod alarms;
mod alerts;
mod candidate;
pub(crate) mod cohort;
pub(crate) mod commands;
pub(crate) mod events;
pub(crate) mod findings;
mod first_start;
pub(crate) mod guard;
mod locks;
pub(crate) mod measure;
pub(crate) mod minimum;
mod order;
pub(crate) mod pause;
pub(crate) mod plan;
pub(crate) mod progress;
pub(crate) mod route;
pub(crate) mod start_wait;
pub(crate) mod stop_code;
pub(crate) mod switch_back;
mod table;
pub(crate) mod untested;
