//! Uses what format 5 added to the archives. README.md lists it.

mod accounts;
mod credentials;
mod documents;
mod rollouts;

pub use accounts::{repeat_erasures, unlock_users};

use crate::area::ArchivedArea;
use crate::node::UpgradedNode;

const PLACES: [&str; 2] = ["saved", "logged"];

/// Works once for each node.
pub async fn use_capabilities(node: &UpgradedNode) {
    let single = |name: &str| ArchivedArea::new(node, name.to_owned());
    documents::use_earlier_seeds(&single("seeds")).await;
    rollouts::check_findings(&single("measured")).await;
    rollouts::take_back_harm(&single("harm")).await;
    credentials::refuse_replaced_keys(node).await;
    for place in PLACES {
        let area = |name: &str| ArchivedArea::new(node, format!("{place}-{name}"));
        credentials::use_platform_keys(&area("keys")).await;
        credentials::check_holders(&area("hand-over")).await;
        credentials::use_handed_over(&area("hand-over")).await;
        credentials::end_containment(&area("containment")).await;
        documents::change_segment(&area("segments")).await;
        documents::read_moved(&area("segments")).await;
        rollouts::check_minimum_plans(&area("plans")).await;
        rollouts::correct_stopped(&area("stops")).await;
        // A restore ends requests, rollouts and guards.
        if !node.is_restored {
            rollouts::check_directions(&area("plans")).await;
            rollouts::undo_beside_rollout(&area("stops")).await;
        }
    }
}
