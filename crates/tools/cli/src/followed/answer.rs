//! The response of a change that became a request, in the form of the direct change, so that both print the same.

use crate::change::ReviewArgs;
use crate::change_call::ChangeCall;
use futures_util::TryStreamExt as _;
use guardian_client::api::{
    ActivityItem, ChangeRequestBody, ImportCountsBody, ImportReportBody, TransactionAnswer,
    TransactionOperationKind, TransactionOperationResultBody, operations,
};
use guardian_client::{ApiResponse, Method, PAGE_SIZE_MAX, ProjectClient};
use guardian_toolkit::warnings;
use serde::Serialize;
use std::future::ready;

/// `None` if the caller may not read the result. The change is made, so the command must succeed all the same.
pub async fn direct_answer(
    project: &ProjectClient,
    call: &ChangeCall,
    applied: &ChangeRequestBody,
) -> Option<ApiResponse> {
    let revision = applied.applied_revision?;
    let (method, path) = call.route();
    let environment = |name: &str| project.environment(name).request(operations::get_environment()).send();
    let schema = |name: &str| project.request(operations::get_schema(name)).send();

    let mut answer = match path.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        _ if method == Method::DELETE => ApiResponse { status: 204, ..response(&())? },
        ["environments", environment, "configs", key, ..] => {
            let config = project.environment(environment).request(operations::get_config(key));
            let config = config.query("revision", revision);
            match config.clone().send().await {
                Ok(config) => config,
                // The layer hides the config.
                Err(_) => config.query("layer", "own").send().await.ok()?,
            }
        }
        ["changes", id, "undo"] => project
            .request(operations::get_change(id.parse().ok()?))
            .query("brief", true)
            .send()
            .await
            .ok()?,
        ["environments"] => environment(&applied.targets.first()?.name).await.ok()?,
        ["environments", name] => environment(name).await.ok()?,
        ["schemas"] => schema(&applied.targets.first()?.name).await.ok()?,
        ["schemas", name] => schema(name).await.ok()?,
        // The status tells the command that the steps after the request are still to be made.
        ["import"] => {
            let report = import_report(call, &versions(project, revision).await?, revision).await?;
            ApiResponse { status: 202, ..response(&report)? }
        }
        ["copies" | "folder" | "promotions" | "transactions"]
        | ["environments", _, "bindings" | "rollback"] => {
            let results =
                versions(project, revision).await?.into_iter().filter_map(operation_result).collect();
            response(&TransactionAnswer { revision, results })?
        }
        _ => return None,
    };

    answer.headers.insert("guardian-revision", revision.into());
    Some(answer)
}

#[expect(clippy::default_trait_access, reason = "the client does not export the type of the headers")]
fn response(body: &impl Serialize) -> Option<ApiResponse> {
    Some(ApiResponse { status: 200, headers: Default::default(), body: serde_json::to_vec(body).ok()? })
}

/// The versions that the revision has made, sorted by key.
async fn versions(project: &ProjectClient, revision: u64) -> Option<Vec<ActivityItem>> {
    let newest = project
        .request(operations::list_activity())
        .query("page_size", PAGE_SIZE_MAX / 10)
        .pages::<ActivityItem>();
    let recent = newest.try_take_while(|item| ready(Ok(item.change.revision >= revision)));
    let mut versions: Vec<_> =
        recent.try_filter(|item| ready(item.change.revision == revision)).try_collect().await.ok()?;
    versions.sort_by(|one, other| {
        (&one.key, &one.change.environment).cmp(&(&other.key, &other.change.environment))
    });
    Some(versions)
}

fn operation_result(
    ActivityItem { change, key, .. }: ActivityItem,
) -> Option<TransactionOperationResultBody> {
    let op = if change.kind == "delete" {
        TransactionOperationKind::Delete
    } else {
        TransactionOperationKind::Put
    };
    Some(TransactionOperationResultBody {
        op,
        environment: change.environment?,
        key: key?,
        version: change.version,
        unchanged: None,
    })
}

/// A dry run of the import counts the records of its file, and the versions show which of them have changed something.
async fn import_report(
    call: &ChangeCall,
    versions: &[ActivityItem],
    revision: u64,
) -> Option<ImportReportBody> {
    let request = ReviewArgs { propose: true, ..ReviewArgs::default() };
    let report: ImportReportBody =
        warnings::silently(Box::pin(call.preview(&request))).await.ok()?.json().ok()?;

    let count = |test: fn(&ActivityItem) -> bool| versions.iter().filter(|item| test(item)).count() as u64;
    let deleted = count(|item| item.change.kind == "delete");
    let created = count(|item| item.change.version == 1);
    let updated = versions.len() as u64 - deleted - created;
    let records = report.configs.created + report.configs.updated + report.configs.unchanged;
    let configs =
        ImportCountsBody { created, updated, unchanged: records.saturating_sub(created + updated), deleted };
    Some(ImportReportBody { revision, configs, warning_details: Vec::new(), ..report })
}
