//! Plays a rollout in virtual time. `web(4).at(10).cohort(1, Crashes).end()` gives a change to a service of four
//! instances, lets one of the cohort crash at second 10, and returns how the stage ends.
//!
//! The rollout starts at second 0. Unless a case says otherwise, its first stage takes 25 % at a pace of 25 %, bakes
//! for 60 seconds, and has a timeout of 100. Instances report every second, and apply the candidate at once.

mod instance;
mod request;
mod results;
mod route;
mod scenario;
mod values;
mod work;

pub(super) use instance::InstanceEvent::*;
pub(super) use route::FakeRoute;
pub(super) use scenario::StageOutcome::{Aborted, Held, Passed};
pub(super) use scenario::{Scenario, web};
pub(super) use values::{Second, metric_check, name, steady};
pub(super) use work::{FakeLoad, HUNG, IDLE, NORMAL};
