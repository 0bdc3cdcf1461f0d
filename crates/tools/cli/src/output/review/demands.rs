//! What a change reaches, and what the policies demand of it, in sentences.

use crate::output::inert;
use crate::output::plan::{reader_lines, stages_text};
use guardian_client::api::{ImpactBody, PolicyDemandBody};

/// What a change reaches and needs; empty if it concerns no instance, contract or policy.
pub fn impact_lines(impact: &ImpactBody) -> Vec<String> {
    let is_automatic = impact.automatic && impact.approvals_needed == 0;
    let mut lines: Vec<String> =
        impact.policies.iter().flat_map(|policy| demands(policy, is_automatic)).collect();
    if !lines.is_empty() && impact.environments.len() > 1 {
        lines.insert(0, format!("The change reaches {}.", impact.environments.join(", ")));
    }
    reader_lines(impact).into_iter().chain(lines).collect()
}

/// What a policy demands of a change, in sentences.
fn demands(policy: &PolicyDemandBody, is_automatic: bool) -> Vec<String> {
    let name = &policy.environment;
    let required = policy.approvals_required;
    let approvals =
        (required > 0).then(|| format!("{name} is protected: the change needs {}.", approvals(required)));
    let freeze = policy.freeze.as_ref();
    let freeze =
        freeze.map(|freeze| format!("{name} is frozen until {}: {}", freeze.until, inert(&freeze.reason)));
    let plan = policy.min_plan.as_ref().map(|plan| {
        let stages = stages_text(plan);
        if is_automatic {
            format!("{name} is protected: the change would be rolled out, with at least the stages {stages}.")
        } else {
            format!("{name} is protected: changes to documents need a rollout, at least {stages}.")
        }
    });
    plan.into_iter().chain(approvals).chain(freeze).collect()
}

pub(super) fn approvals(count: u32) -> String {
    format!("{count} approval{}", if count == 1 { "" } else { "s" })
}
