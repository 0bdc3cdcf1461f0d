//! What a group's calls with the change were compared with: the server's sentence, and the switch backs.

use super::amount::counted;
use super::{ago, inert};
use guardian_client::api::{CohortGroupBody, SwitchBackBody};

/// One line for each. The sentence is left out if one of the `shown` texts has it.
pub(super) fn comparison_lines(group: &CohortGroupBody, shown: &[&str]) -> Vec<String> {
    let place = format!("{} in {}", group.name, group.environment);
    // A reason quotes the sentence without its full stop.
    let is_new = |sentence: &&str| !shown.iter().any(|text| text.contains(sentence.trim_end_matches('.')));
    let sentence = group.comparison.as_ref().map(|comparison| comparison.sentence.as_str()).filter(is_new);

    let comparison = sentence.map(|sentence| format!("Comparison of {place}: {sentence}"));
    let switch_backs =
        group.switch_backs.iter().map(|switch| format!("Switch back of {place}: {}", switch_text(switch)));
    comparison.into_iter().chain(switch_backs).map(|line| inert(&line)).collect()
}

fn switch_text(switch: &SwitchBackBody) -> String {
    let instances = counted(&switch.instances, "instance");
    let again = switch.ended_at.as_ref().map_or_default(|at| format!(", and the change again {}", ago(at)));
    let recovery = if switch.recovered { " The trouble had ended for all instances." } else { "" };
    format!("{instances} got the earlier documents {}{again}.{recovery}", ago(&switch.began_at))
}
