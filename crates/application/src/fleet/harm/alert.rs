//! The content of the alert. Its message names revisions and change requests but no key, because more people read
//! alerts than configs.

use super::timeline::bad_share;
use crate::fleet::route_text::{route_past, route_run, service_past};
use domain::limits::CHANGES_PER_ALERT_MAX;
use domain::{ChangeHarm, FailedRoute, HarmSymptom, RateRise, SuspectChange};
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// A layer that is already listed keeps its entry, whose earlier version is from before all of the harm.
pub(super) fn add_suspects(harm: &mut ChangeHarm, mut suspects: Vec<SuspectChange>) {
    suspects.retain(|new| harm.changes.iter().all(|known| known.id != new.id));
    harm.changes.extend(suspects);
    harm.is_truncated |= harm.changes.len() > CHANGES_PER_ALERT_MAX;
    harm.changes.truncate(CHANGES_PER_ALERT_MAX);
    harm.changes.sort_by_key(|change| Reverse(change.revision));
}

/// Describes the symptom of one of the harmed service groups. A *neighbour* has received none of the changes.
pub(super) fn message(
    harm: &ChangeHarm,
    service: Option<&str>,
    symptom: &HarmSymptom,
    explaining: Option<&FailedRoute>,
    is_neighbour: bool,
) -> String {
    let service = service.unwrap_or("a service");
    let effect = match symptom {
        HarmSymptom::FailedWork { signal, rise } => {
            format!("the {signal} error rate of {service} {}", rose(*rise))
        }
        HarmSymptom::ClientErrors(rise) => format!("the share of 4xx responses of {service} {}", rose(*rise)),
        HarmSymptom::Hang { .. } => format!("the work of {service} began to hang"),
        HarmSymptom::Crashes { .. } => format!("processes of {service} crashed"),
        HarmSymptom::RepeatedExits { .. } => format!("processes of {service} exited again and again"),
        HarmSymptom::FailedRoute(_) => format!("a route of {service} broke"),
    };

    let requests = harm.requests();
    let revisions = harm.direct_revisions();
    let named = [
        listed("change request", "change requests", &requests),
        listed("the change at revision", "the changes at revisions", &revisions),
    ];
    let changes = named.into_iter().flatten().collect::<Vec<_>>().join(" and ");
    let sentence = if is_neighbour {
        let verdict = if requests.len() + revisions.len() == 1 { "is a suspect" } else { "are suspects" };
        format!("{effect}; {changes} reached another service just before, and {verdict}")
    } else {
        format!("{effect} after {changes}")
    };

    let sentence = match harm.symptoms.len() {
        1 => sentence,
        count => format!("{sentence}; {count} service groups are affected"),
    };

    let (failed, past) = match (symptom, explaining) {
        (HarmSymptom::FailedRoute(failed), _) => (failed, route_past(failed)),
        // A route that fails only sometimes has had bad results with the change before its run, so its own past has them.
        (HarmSymptom::FailedWork { rise, .. } | HarmSymptom::ClientErrors(rise), Some(failed)) => {
            (failed, service_past(failed.kind, rise.before))
        }
        _ => return sentence,
    };
    format!("{sentence}: {}. {past}", route_run(failed, false))
}

fn listed(singular: &str, plural: &str, numbers: &BTreeSet<impl ToString>) -> Option<String> {
    let numbers: Vec<_> = numbers.iter().map(ToString::to_string).collect();
    let noun = if numbers.len() == 1 { singular } else { plural };
    (!numbers.is_empty()).then(|| format!("{noun} {}", numbers.join(", ")))
}

fn rose(rise: RateRise) -> String {
    format!("rose from {:.1}% to {:.1}%", 100.0 * bad_share(rise.before), 100.0 * bad_share(rise.after))
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{EventCounts, LabelName, RouteId, RouteName, RunKind};

    #[test]
    fn failures_since_the_change_are_not_told_as_earlier_ones() {
        let counts = |bad, total| EventCounts { total, bad };
        let route = RouteId { name: RouteName::parse("GET /").expect("a name"), variant: None };
        let failed = FailedRoute { route, kind: RunKind::Failure, results: 4, earlier: counts(438, 13_079) };
        let rise = RateRise { before: counts(0, 12_000), after: counts(442, 712) };
        let symptom =
            HarmSymptom::FailedWork { signal: LabelName::parse("responses").expect("a name"), rise };

        let told = message(&ChangeHarm::default(), Some("web"), &symptom, Some(&failed), false);
        assert!(
            told.ends_with("4 times in a row. Before, 0 of 12,000 calls of the service failed"),
            "{told}"
        );
    }
}
