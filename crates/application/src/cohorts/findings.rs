//! A survey in the form that the API shows, and that a stopped request retains.

use super::sentences;
use domain::{
    CohortCounts, CohortMember, CohortStatus, GroupFindings, MeasureVerdict, SignalVerdict, StageFindings,
};
use rollout_rules::{FleetSurvey, RolloutMoment, count};
use std::collections::BTreeMap;

/// Maximum number of instances in the progress of a rollout.
pub(super) const LISTED_MAX: usize = 200;
/// Maximum number of instances, and of groups, that a stopped request retains.
const RETAINED_MAX: usize = 10;

/// How the instances and groups stand, without signals and checks. Failed instances come first. All are counted, but a
/// group lists only the first [`LISTED_MAX`] of each standing, because no reader gets further.
pub(crate) fn findings_of(survey: &FleetSurvey, moment: &RolloutMoment<'_>) -> StageFindings {
    let mut findings = StageFindings {
        untested: survey.untested.clone(),
        at_start: survey.at_start.clone(),
        ..StageFindings::default()
    };
    for group in &survey.groups {
        let mut counts = CohortCounts::default();
        let mut listed = BTreeMap::<CohortStatus, usize>::new();
        for instance in &group.instances {
            let Some((standing, cause)) = instance.status(moment) else { continue };
            counts.add(standing);
            findings.counts.add(standing);

            let alike = listed.entry(standing).or_default();
            if *alike == LISTED_MAX {
                continue;
            }
            *alike += 1;
            findings.members.push(CohortMember {
                name: instance.name().clone(),
                environment: group.environment.clone(),
                standing,
                reason: cause.map(|cause| sentences::status_cause(cause).to_owned()),
                group: Some(group.name.clone()),
            });
        }

        if counts != CohortCounts::default() {
            findings.groups.push(GroupFindings {
                tag: group.tag,
                name: group.name.clone(),
                environment: group.environment.clone(),
                keys: group.keys.clone(),
                share: count(group.share(moment.stage())),
                counts,
                is_untested: group.is_all_unhealthy && !group.has_tried_candidate,
                signals: Vec::new(),
                measures: Vec::new(),
                failed_route: None,
                comparison: None,
                has_untested_routes: moment.plan.judges_signals() && group.has_untested_routes(),
            });
        }
    }

    // Many unhealthy instances must not push those that the stage waits for out of a list.
    let order = |instance: &CohortMember| match instance.standing {
        CohortStatus::Sick => CohortStatus::Pending,
        CohortStatus::Pending => CohortStatus::Sick,
        other => other,
    };
    findings.members.sort_by(|left, right| (order(left), &left.name).cmp(&(order(right), &right.name)));
    findings
}

/// What a request keeps of its findings at its end.
pub(crate) fn retained(mut findings: StageFindings) -> StageFindings {
    let has_failures = findings.counts.failed() > 0;
    findings.members.retain(|instance| match instance.standing {
        CohortStatus::Pending => !has_failures,
        other => other.is_failure() || other == CohortStatus::Sick,
    });
    findings.members.truncate(RETAINED_MAX);

    for measure in findings.groups.iter_mut().flat_map(|group| &mut group.measures) {
        if measure.verdict == MeasureVerdict::Pending {
            measure.verdict = MeasureVerdict::Untested;
        }
    }
    findings.groups.sort_by_key(|group| {
        let lacks = |verdict| group.measures.iter().all(|measure| measure.verdict != verdict);
        let is_well = group.counts.failed() == 0
            && group.failed_route.is_none()
            && group.signals.iter().all(|signal| signal.verdict != SignalVerdict::Failing)
            && lacks(MeasureVerdict::Worse);
        (is_well, lacks(MeasureVerdict::Warning), lacks(MeasureVerdict::Untested))
    });
    findings.groups.truncate(RETAINED_MAX);

    findings
}
