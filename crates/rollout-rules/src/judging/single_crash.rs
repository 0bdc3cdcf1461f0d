//! One crash during a guard. Processes are also killed for reasons of their own, such as the loss of a host.

use super::evidence::StageEvidence;
use super::group_judgement::GroupJudgement;
use super::measures::confirmation_time;
use super::restarts::CohortEnd;
use crate::survey::ClassifiedInstance;
use crate::time::{SteadyTime, seconds};
use domain::{CohortTag, InstanceName};

/// The first crash of a guard. In a long guard, the counted ends no longer have it when the second one comes.
#[derive(Debug, Default)]
pub(crate) struct CrashMemory(Option<FirstCrash>);

#[derive(Debug)]
struct FirstCrash {
    /// The instance, and the start of its process.
    process: (CohortTag, SteadyTime),
    tolerated: ToleratedCrash,
}

#[derive(Clone, Debug)]
pub(super) struct ToleratedCrash {
    pub(super) instance: InstanceName,
    /// The guard does not pass before this time.
    pub(super) guard_end: SteadyTime,
}

impl CrashMemory {
    /// Rule `single_crash`: one crash does not undo a change, but the guard then watches for its whole time again. A second
    /// crash counts, and so does a first one after which its service stays away for two minutes.
    ///
    /// Returns `None` without a crash, or if the crashes count.
    pub(super) fn tolerate(&mut self, evidence: &StageEvidence<'_>) -> Option<ToleratedCrash> {
        let moment = evidence.moment;
        if !moment.is_guard() || !moment.rules.tolerates_single_crash() {
            return None;
        }

        let mut crashes = evidence
            .groups
            .iter()
            .flat_map(|judgement| judgement.failures.crashes.iter().map(move |crash| (crash, judgement)));
        let Some((crash, judgement)) = crashes.next() else {
            return self.0.as_ref().map(|first| first.tolerated.clone());
        };

        let process = (crash.instance.tag(), crash.process_began);
        let guard_end = crash.at + seconds(moment.plan.guard_seconds.unwrap_or(0));
        let tolerated = ToleratedCrash { instance: crash.instance.name().clone(), guard_end };
        let first = self.0.get_or_insert(FirstCrash { process, tolerated });
        if first.process != process || crashes.next().is_some() {
            return None;
        }
        if !is_service_away(crash, judgement) {
            return Some(first.tolerated.clone());
        }

        let return_due = crash.at + confirmation_time(moment);
        (moment.now < return_due)
            .then(|| ToleratedCrash { guard_end: guard_end.max(return_due), ..first.tolerated.clone() })
    }
}

fn is_service_away(crash: &CohortEnd<'_>, judgement: &GroupJudgement<'_>) -> bool {
    let group = judgement.group;
    let is_of_service = |other: &&ClassifiedInstance| {
        !group.has_several_services
            || other.history.latest.service() == crash.instance.history.latest.service()
    };
    !group.instances.iter().filter(is_of_service).any(|instance| instance.history.is_present())
}
