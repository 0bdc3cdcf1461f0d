//! The check of a plan.

use crate::convert::plan::{in_step, plan_check_body, plan_step};
use crate::extract::{ChangeContext, PlanBytes, ProjectPath, PruneQuery, Query};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use guardian_api::PlanBody;
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![check_plan]
}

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
