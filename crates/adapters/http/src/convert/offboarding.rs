//! Bodies of the offboarding of a user.

use application::{OffboardUser, OffboardingItem, OffboardingReport};
use domain::UserId;
use guardian_api::{OffboardingBody, OffboardingItemBody, OffboardingRequestBody};

pub(crate) fn offboard_request(user: UserId, body: OffboardingRequestBody) -> OffboardUser {
    OffboardUser { user, hand_over: body.hand_over.into_iter().collect() }
}

pub(crate) fn offboarding_body(report: OffboardingReport) -> OffboardingBody {
    OffboardingBody {
        items: report.items.into_iter().map(item_body).collect(),
        complete: report.is_complete,
        warnings: report.warnings,
    }
}

fn item_body(item: OffboardingItem) -> OffboardingItemBody {
    OffboardingItemBody {
        id: item.holding.id(),
        kind: item.holding.kind().to_owned(),
        can_hand_over: item.holding.can_hand_over(),
        action: if item.is_kept { "hand_over" } else { "revoke" }.to_owned(),
        effect: item.effect().to_owned(),
        instances: item.instances.iter().map(ToString::to_string).collect(),
        name: item.name,
        reason: item.reason,
        done: item.is_done,
        obstacle: item.obstacle,
        secret: item.secret.map(Into::into),
    }
}
