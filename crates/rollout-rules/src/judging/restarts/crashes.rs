//! Judges the crashes in the cohort of one service group.

use super::cohort_ends::{CohortEnd, CohortEnds};
use super::usual_rate::PoissonMean;
use crate::judging::group_verdict::RuleFinding;
use crate::observations::EndKind;
use crate::survey::{ClassifiedInstance, ServiceGroup, names_of};
use crate::thresholds::instances::{LOST_AFTER, OVERDUE};
use crate::time::SteadyTime;
use crate::verdict::Obstacle;

#[derive(Debug, Default)]
pub(crate) struct UnusualCrashes<'a> {
    /// All crashes if their number is unusual, and otherwise none.
    pub(crate) ends: Vec<CohortEnd<'a>>,
    /// How many of them count as failed instances.
    pub(crate) unexplained: usize,
    /// The instances that may have crashed, if the number would be unusual with them.
    overdue: Vec<&'a ClassifiedInstance>,
    is_outage: bool,
}

impl<'a> UnusualCrashes<'a> {
    /// Rule `unexplained_crashes`: crashes beyond the number that the usual rate explains count as failed instances. The
    /// stage waits for overdue instances whose crash would be unusual.
    pub(super) fn find(group: &ServiceGroup, cohort: &CohortEnds<'a>, expected: PoissonMean) -> Self {
        let is_outage = is_outage(group, cohort);
        let mut crashes = cohort.crashes.clone();
        if is_outage {
            crashes.retain(|crash| crash.kind != EndKind::Silence);
        }

        let certain = crashes.len();
        let possible = certain + cohort.overdue.len();
        Self {
            ends: if expected.is_unusual(certain) { crashes } else { Vec::new() },
            unexplained: expected.unexplained(certain),
            overdue: if expected.is_unusual(possible) { cohort.overdue.clone() } else { Vec::new() },
            is_outage,
        }
    }

    /// Unexplained crashes are no failure here, because the stage counts them over all service groups.
    pub(crate) fn judge(&self) -> RuleFinding {
        RuleFinding::of_harm(None, self.suspicion(), self.earliest_abort())
    }

    fn suspicion(&self) -> Option<Obstacle> {
        if self.is_outage {
            return Some(Obstacle::Outage);
        }
        (!self.overdue.is_empty()).then(|| Obstacle::OverdueReports(names_of(&self.overdue)))
    }

    /// When the first overdue instance can count as crashed.
    fn earliest_abort(&self) -> Option<SteadyTime> {
        let audible =
            self.overdue.iter().filter(|instance| !instance.history.is_node_unheard && !self.is_outage);
        let times = audible.map(|instance| {
            let process = instance.process();
            // If the present process runs, the suspect is the one that it has just replaced.
            if process.end.is_some() { process.last_report + LOST_AFTER } else { process.began }
        });
        times.min()
    }
}

/// Rule `outage`: if half of the instances outside the cohort have fallen silent too, the change is not the likely cause.
fn is_outage(group: &ServiceGroup, cohort: &CohortEnds<'_>) -> bool {
    if !cohort.crashes.iter().any(|crash| crash.kind == EndKind::Silence) {
        return false;
    }

    let comparable: Vec<_> = group
        .outside_cohort()
        .filter(|instance| !instance.has_shut_down() && instance.was_healthy_when_last_heard())
        .filter(|instance| instance.process().last_report + OVERDUE >= cohort.counted_from)
        // A lost instance loses its place, but it was not outside the cohort when it fell silent.
        .filter(|instance| cohort.crashes.iter().all(|crash| crash.instance.tag() != instance.tag()))
        .collect();

    let silent = comparable.iter().filter(|instance| instance.silent_for() >= OVERDUE).count();
    silent > 0 && 2 * silent >= comparable.len()
}
