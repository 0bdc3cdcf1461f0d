//! What the operations that a policy can concern have in common: their parameters, the response 202, and refusals.

use super::parts;
use super::refusals::problems;
use crate::extract::RouteQuery;
use crate::problem::Code;
use utoipa::IntoParams as _;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::path::Operation;
use utoipa::openapi::response::ResponseBuilder;
use utoipa::openapi::schema::Type;
use utoipa::openapi::{Ref, RefOr};

/// The operations that can be proposed. A policy binds all others too; they only lack a way to ask for approval.
const REVIEWABLE: &str = "\
    apply_folder bind_configs copy_config create_environment create_schema delete_config delete_environment delete_policy delete_project \
    delete_schema import_project patch_config promote purge_deleted put_config put_policy put_purge_policy \
    rollback_config rollback_environment transact undo_change update_environment update_project update_schema";

/// The operations that start or make a request themselves, with the parameters that they share with the others.
const OF_REQUESTS: [(&str, &[&str]); 4] = [
    ("apply_change", &["apply"]),
    ("confirm_change", &["apply"]),
    ("retry_change", &["apply"]),
    ("submit_change", &["apply", "for_seconds", "allow", "seal"]),
];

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

/// Adds the common parts to the operation, if it has them.
pub(super) fn complete(operation: &mut Operation) {
    let id = operation.operation_id.as_deref().unwrap_or_default();
    let mut parameters = RouteQuery::into_params(|| None);
    if id == "check_plan" {
        parameters.retain(|parameter| ["propose", "allow", "seal"].contains(&parameter.name.as_str()));
        parameters[0].description = Some("`true`: check the steps with the rights of a proposer.".to_owned());
    } else if let Some((_, names)) = OF_REQUESTS.iter().find(|(known, _)| *known == id) {
        parameters.retain(|parameter| names.contains(&parameter.name.as_str()));
        parameters[0].description = Some(
            "`when_ready`: the request starts by itself in its turn, once it has its approvals and no freeze holds it. \
             `if_ready`: a new request does so only if that is true now."
                .to_owned(),
        );
    } else if REVIEWABLE.split(' ').any(|known| known == id) {
        add_responses(operation);
    } else {
        return;
    }
    operation.parameters.get_or_insert_default().extend(parameters.into_iter().map(RefOr::T));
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
