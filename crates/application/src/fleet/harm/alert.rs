//! The content of the alert. Its message names revisions but no key, because more people read alerts than configs.

use super::timeline::bad_share;
use domain::limits::CHANGES_PER_ALERT_MAX;
use domain::{ChangeHarm, HarmSymptom, RateRise, SuspectChange};
use std::cmp::Reverse;

/// A layer that is already listed keeps its entry, whose earlier version is from before all of the harm.
pub(super) fn add_suspects(harm: &mut ChangeHarm, mut suspects: Vec<SuspectChange>) {
    suspects.retain(|new| harm.changes.iter().all(|known| known.id != new.id));
    harm.changes.extend(suspects);
    harm.is_truncated |= harm.changes.len() > CHANGES_PER_ALERT_MAX;
    harm.changes.truncate(CHANGES_PER_ALERT_MAX);
    harm.changes.sort_by_key(|change| Reverse(change.revision));
}

/// Describes the symptom of one of the harmed service groups.
pub(super) fn message(harm: &ChangeHarm, service: Option<&str>, symptom: &HarmSymptom) -> String {
    let revisions: Vec<_> = harm.revisions().iter().map(ToString::to_string).collect();
    let changes = match revisions.as_slice() {
        [only] => format!("the change at revision {only}"),
        several => format!("the changes at revisions {}", several.join(", ")),
    };

    let service = service.unwrap_or("a service");
    let effect = match symptom {
        HarmSymptom::FailedWork { signal, rise } => {
            format!("the {signal} error rate of {service} {}", rose(*rise))
        }
        HarmSymptom::ClientErrors(rise) => format!("the share of 4xx responses of {service} {}", rose(*rise)),
        HarmSymptom::Hang { .. } => format!("the work of {service} began to hang"),
        HarmSymptom::Crashes { .. } => format!("processes of {service} crashed"),
        HarmSymptom::RepeatedExits { .. } => format!("processes of {service} exited again and again"),
    };

    match harm.symptoms.len() {
        1 => format!("{effect} after {changes}"),
        count => format!("{effect} after {changes}; {count} service groups are affected"),
    }
}

fn rose(rise: RateRise) -> String {
    format!("rose from {:.1}% to {:.1}%", 100.0 * bad_share(rise.before), 100.0 * bad_share(rise.after))
}
