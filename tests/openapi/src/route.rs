//! What the operations that a policy can concern have in common: the response 202, and refusals.

use super::parts;
use super::refusals::problems;
use guardian_api::Code;
use guardian_api::operation::{ApiOperation, StateChange};
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::path::Operation;
use utoipa::openapi::response::ResponseBuilder;
use utoipa::openapi::schema::Type;
use utoipa::openapi::{Ref, RefOr};

const REFUSALS: &[Code] = &[
    Code::ApprovalRequired,
    Code::Frozen,
    Code::RolloutInProgress,
    Code::ContractViolated,
    Code::PlanTooLoose,
    Code::ScheduleConflict,
    Code::VersionConflict,
    Code::ChangeNotFound,
    Code::InvalidBody,
    Code::QuotaExceeded,
    Code::UnsafeChange,
];

/// Adds the common parts to the entry, if its operation has them.
pub(super) fn complete(entry: &mut Operation, declared: &ApiOperation) {
    match declared.change {
        Some(StateChange::Reviewable) => add_responses(entry),
        Some(StateChange::OfRequest(_)) => describe_for_requests(entry),
        Some(StateChange::Direct) | None => {}
    }
}

/// Two parameters mean something else where the operation is about a change request already.
fn describe_for_requests(entry: &mut Operation) {
    for parameter in entry.parameters.iter_mut().flatten() {
        let RefOr::T(parameter) = parameter else { continue };
        let description = match parameter.name.as_str() {
            "propose" => "`true`: check the steps with the rights of a proposer.",
            "apply" => {
                "`when_ready`: the request starts by itself in its turn, once it has its approvals and no freeze holds \
                 it. `if_ready`: a new request does so only if that is true now."
            }
            _ => continue,
        };
        parameter.description = Some(description.to_owned());
    }
}

fn add_responses(operation: &mut Operation) {
    let content = ContentBuilder::new().schema(Some(Ref::from_schema_name("ChangeRequestBody"))).build();
    let accepted = ResponseBuilder::new()
        .description(
            "With `propose=true` or `apply`: the change request. Follow it at `Location`. A generated client that has one type \
             for success must read the raw response, or use `submit_change`",
        )
        .content("application/json", content);
    let mut accepted = accepted.build();
    accepted
        .headers
        .insert("Location".to_owned(), parts::header("The URL of the change request", Type::String));
    let responses = &mut operation.responses.responses;
    responses.insert("202".to_owned(), RefOr::T(accepted));
    for (status, added) in REFUSALS.iter().flat_map(|code| problems(&[&[*code]])) {
        if let (RefOr::T(present), RefOr::T(added)) =
            (responses.entry(status).or_insert_with(|| added.clone()), &added)
            && !present.description.contains(&added.description)
        {
            present.description = format!("{} {}", present.description, added.description);
        }
    }
}
