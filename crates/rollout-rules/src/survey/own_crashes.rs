//! Instances that have begun to crash for a reason of their own, but too slowly to count as restarting.

use super::earlier_crashes::is_crash;
use super::instance::ClassifiedInstance;
use crate::thresholds::instances::OVERDUE;
use domain::Sickness;

/// Rule `own_crashes`: an instance that crashed before it got the candidate, and does so again with it, was already
/// unhealthy. That holds only while at least as many others run the change, and none of them crashes.
pub(super) fn excuse_own_crashes(instances: &mut [ClassifiedInstance]) {
    let crashes_again = |instance: &ClassifiedInstance| {
        instance.membership.has_crashed_before
            && instance.is_healthy_by_itself()
            && crashes_with_change(instance)
    };
    let crashing = instances.iter().filter(|instance| crashes_again(instance)).count();
    if crashing == 0 {
        return;
    }

    let mut others =
        instances.iter().filter(|instance| instance.is_healthy_by_itself() && !crashes_again(instance));
    let well = others.clone().filter(|other| other.is_in_cohort() && other.silent_for() < OVERDUE).count();
    if well < crashing || others.any(crashes_with_change) {
        return;
    }

    for instance in instances.iter_mut().filter(|instance| crashes_again(instance)) {
        instance.membership.unhealthy = Some(Sickness::Restarting);
        instance.is_judged = false;
    }
}

fn crashes_with_change(instance: &ClassifiedInstance) -> bool {
    instance.runs().any(|(process, run)| run.is_some() && process.end.is_some_and(|end| is_crash(end.kind)))
}
