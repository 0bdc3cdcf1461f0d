//! The check of a plan.

use crate::convert::plan::{in_step, plan_check_body, plan_step};
use crate::extract::{ChangeContext, PlanBytes, ProjectPath, PruneQuery, Query};
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, LAYERS, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{PlanBody, PlanCheckBody};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(check_plan))
}

refusals! {
    PlanRefusals: COMMON, CHANGE, BODY, IN_ENVIRONMENT, LAYERS, &[Code::BaseCycle, Code::ConfigNotFound,
        Code::ConfigRepeated, Code::EnvironmentExists, Code::InvalidSchema, Code::QuotaExceeded,
        Code::SchemaBreaksDocuments, Code::SchemaTooLarge, Code::UnknownBase, Code::UnknownSchema,
        Code::VersionConflict];
}

/// Check a plan
///
/// Checks changes to environments, schemas and configs in order, each on the state that the steps before it would leave.
/// Never changes anything, so `dry_run` and `Idempotency-Key` have no effect. Each step needs the permissions of its
/// change, and is refused as that change would be; `pointer` then names the step, such as `/steps/2`. The body can have
/// up to 16 MiB.
#[utoipa::path(post, path = "/api/v1/projects/{project}/plan-checks", tag = "configs", params(ProjectPath, PruneQuery),
    request_body = PlanBody,
    responses((status = 200, description = "Every step would be accepted", body = PlanCheckBody), PlanRefusals))]
async fn check_plan(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    Query(prune): Query<PruneQuery>,
    bytes: PlanBytes,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let step =
        move |(number, step)| plan_step(step, &project).map_err(|problem| in_step(problem, Some(number)));
    let steps =
        bytes.convert(|body: PlanBody| body.steps.into_iter().enumerate().map(step).collect()).await?;
    let checked = api.app.plans.check(&prune.added_to(change.alone()), &path.project, steps).await;
    let checked = checked.map_err(|refusal| in_step((*refusal.error).into(), refusal.step))?;
    Ok(Reply::json(StatusCode::OK, &plan_check_body(&checked))?.revision(checked.revision).done())
}
