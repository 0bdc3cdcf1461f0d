//! Tells the crashes and shutdowns that a change causes from those that a fleet has anyway.
//!
//! Processes end all the time: deploys replace them, workers are recycled, spot hosts vanish. So one end proves little,
//! and neither does a clean shutdown, which is also how a liveness probe ends a hung process. The test has three steps,
//! for crashes and for shutdowns separately:
//!
//! 1. `cohort_ends` collects the ends of processes that had the change, and the time for which all of them ran it.
//! 2. `usual_rate` measures how often processes end without a candidate, and so how many ends to expect in that time.
//! 3. `crashes` and `shutdowns` ask how likely the observed number is. Ends are *unusual* below 5 %, which starts the
//!    bake again, and *unexplained* below 0.1 %, which can abort the rollout.
//!
//! For example, 20 instances had 2 crashes in the last hour, and a cohort of 3 has run for 5 minutes. At twice that rate,
//! 0.05 crashes are expected. One crash then has a chance of 4.9 %, two have 0.12 %, and the third is unexplained. If
//! there was no crash in that hour, the first is.
//!
//! `exits` limits the replacements after unexplained shutdowns.

mod cohort_ends;
mod crashes;
mod exits;
mod shutdowns;
mod unusual_ends;
mod usual_rate;

pub(super) use cohort_ends::CohortEnd;
pub(super) use crashes::UnusualCrashes;
pub(super) use exits::ExitMemory;
pub(super) use unusual_ends::UnusualEnds;
pub(super) use usual_rate::{earlier_ends, is_recycled};
