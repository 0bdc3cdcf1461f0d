//! Uses what format 6 added to the archives. `scripts/lib/released_format_6.py` wrote it.

mod assistants;
mod protection;
mod records;

use crate::area::ArchivedArea;
use crate::node::UpgradedNode;

/// Works once for each node.
pub async fn use_capabilities(node: &UpgradedNode) {
    let single = |name: &str| ArchivedArea::new(node, name.to_owned());
    records::check_resumed_audit(&single("stopped-audit")).await;
    records::warn_of_used_key(&single("uses")).await;
    protection::check_untested(&single("untested")).await;
    protection::take_back_broken_route(&single("routes")).await;

    for place in ["saved", "logged"] {
        let area = |name: &str| ArchivedArea::new(node, format!("{place}-{name}"));
        records::preview_offboarding(&area("overlaps")).await;
        protection::fill_empty_seals(&area("seals")).await;
        protection::use_automatic_policy(&area("protection")).await;
        assistants::check_limits(&area("assistants")).await;

        // A restore ends requests and rollouts.
        if !node.is_restored {
            protection::finish_requests(&area("protection")).await;
            assistants::confirm_and_approve(&area("assistants")).await;
        }
        assistants::revoke_with_creators(&area("assistants")).await;
    }
}
