//! Uses what format 4 added to the archives. README.md lists it.

mod audit;
mod cohorts;
mod projects;
mod requests;

pub use audit::{erase_user, start_with_security_webhook};

use crate::area::ArchivedArea;
use crate::node::UpgradedNode;

/// Works once for each node.
pub async fn use_capabilities(node: &UpgradedNode) {
    let single = |name: &str| ArchivedArea::new(node, name.to_owned());
    projects::use_warnings(&single("warnings")).await;
    projects::resume_deliveries(&single("sealed-later")).await;
    cohorts::end_forgotten_pause(&single("forgotten")).await;
    cohorts::check_abort_without_code(&single("findings")).await;
    for place in ["saved", "logged"] {
        let area = |name: &str| ArchivedArea::new(node, format!("{place}-{name}"));
        projects::check_networks_and_grant(&area("access")).await;
        projects::end_suspension(&area("suspension")).await;
        projects::resume_deliveries(&area("webhooks")).await;
        requests::check_policies(&area("policies")).await;
        if node.is_restored {
            requests::check_withdrawn(&area("requests")).await;
            cohorts::check_ended(&area("cohorts")).await;
        } else {
            requests::apply_steps(&area("requests")).await;
            requests::apply_unseal_and_retry(&area("requests")).await;
            cohorts::use_guards(&area("cohorts")).await;
            cohorts::finish_rollouts(&area("cohorts")).await;
        }
    }
}
