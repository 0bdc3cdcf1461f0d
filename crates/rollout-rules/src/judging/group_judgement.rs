//! The result of judging one service group.

use super::failed_instances::GroupFailures;
use super::group_verdict::GroupVerdict;
use crate::survey::{ClassifiedInstance, ServiceGroup};
use crate::time::SteadyTime;
use crate::verdict::AbortReason;
use domain::{GroupBaseline, SwitchStep};

/// The verdict, with what the rules of the stage and of the next wave need to know.
#[derive(Debug)]
pub(crate) struct GroupJudgement<'a> {
    pub(crate) group: &'a ServiceGroup,
    pub(crate) verdict: GroupVerdict,
    pub(crate) baseline: GroupBaseline,
    /// `None` until its bake has begun.
    pub(crate) bake_end: Option<SteadyTime>,
    pub(super) skips_bake: bool,
    /// Whether its cohort has more crashes or shutdowns than is usual.
    pub(crate) has_unusual_ends: bool,
    /// The most instances that the next wave of this stage may admit.
    pub(crate) admissions_max: usize,
    /// The instances that lose their place, because they have no work.
    pub(crate) idle: Vec<&'a ClassifiedInstance>,
    /// `Some` if the cohort hangs, or has just done so.
    pub(super) hang: Option<AbortReason>,
    /// `Some` if a switch back must begin or end.
    pub(crate) switch: Option<SwitchStep>,
    pub(super) failures: GroupFailures<'a>,
    pub(super) has_signals: bool,
    /// The earliest time at which a present suspicion can become an abort.
    pub(super) earliest_abort: Option<SteadyTime>,
}
