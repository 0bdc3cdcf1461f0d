//! Uses what format 3 added to the archives. README.md lists it.

mod accounts;
mod documents;
mod enrolment;
mod reviews;
mod webhooks;

use crate::area::ArchivedArea;
use crate::node::UpgradedNode;

/// Works once for each node.
pub async fn use_capabilities(node: &UpgradedNode) {
    accounts::use_sign_in_code(node).await;
    accounts::use_security_key(node).await;
    accounts::confirm_locked_user(node).await;
    for place in ["saved", "logged"] {
        let area = |name: &str| ArchivedArea::new(node, format!("{place}-{name}"));
        reviews::check_policies(&area("reviews")).await;
        if node.is_restored {
            reviews::check_ended(&area("reviews"), &area("rollouts")).await;
        } else {
            reviews::apply_requests(&area("reviews")).await;
            reviews::finish_rollouts(&area("rollouts")).await;
        }
        reviews::check_contracts(&area("contracts")).await;
        webhooks::resume_deliveries(&area("webhooks")).await;
        enrolment::admit_hosts(&area("enrolment")).await;
        enrolment::admit_job(&area("enrolment")).await;
        documents::use_secrets(&area("secrets")).await;
        documents::evaluate_flag(&area("documents")).await;
        documents::reuse_purged_key(&area("documents")).await;
    }
}
