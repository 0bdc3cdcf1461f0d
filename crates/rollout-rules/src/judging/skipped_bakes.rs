//! A change that nothing can test does not wait for its stages.

use super::evidence::StageEvidence;
use crate::survey::Readership;
use crate::thresholds::stages::READER_WAIT;
use crate::time::SteadyTime;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum BakeSkip {
    Now,
    /// No reader is known, but one may still report.
    AfterWait,
}

/// Rule `skipped_bakes`: under automatic policies, a change that no instance reads is applied before its first stage. If
/// silence may have another cause, it first waits for at most a minute. Returns `None` if the stages must run.
///
/// `watched_since` is when this leader first saw the rollout. An earlier leader's wait says nothing about who has
/// reported to this one.
pub(crate) fn skipped_bakes(evidence: &StageEvidence<'_>, watched_since: SteadyTime) -> Option<BakeSkip> {
    let StageEvidence { moment, leader, survey, .. } = *evidence;
    if !moment.is_automatic || !moment.is_before_first_stage() || !moment.plan.may_skip_bakes() {
        return None;
    }

    let is_silent_for = match survey.readership {
        Readership::Somebody => return None,
        // It may be restarting.
        Readership::Left(at) => leader.is_settled_for.min(moment.now.since(at)),
        Readership::Nobody => leader.is_settled_for,
    };
    let has_waited = is_silent_for.max(moment.now.since(watched_since)) >= READER_WAIT;
    Some(if has_waited && !leader.may_lack_instances { BakeSkip::Now } else { BakeSkip::AfterWait })
}
