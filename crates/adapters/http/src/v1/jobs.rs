//! The background jobs of the members.

use crate::extract::Caller;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use crate::times::rfc3339;
use application::jobs::{JobPhase, JobProgress, JobStatus};
use application::ports::Freshness;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{JobBody, JobListBody, JobProgressBody, JobRunBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![list_jobs]
}

async fn list_jobs(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let (status, view) = api.app.cluster.status(&ctx).await?;
    let mut body = JobListBody { items: Vec::new(), unreported: Vec::new() };
    for member in status.members {
        match member.jobs {
            Some(jobs) => body.items.extend(jobs.into_iter().map(|job| job_body(job, &member.name))),
            None => body.unreported.push(member.name),
        }
    }
    body.items.sort_by(|a, b| (&a.name, &a.member).cmp(&(&b.name, &b.member)));
    let reply = Reply::json(StatusCode::OK, &body)?;
    Ok(reply.seen(view.state.revision(), Freshness::STALE, view.stale_for_ms).done())
}

fn job_body(job: JobStatus, member: &str) -> JobBody {
    let state = match job.phase {
        JobPhase::Waiting => "waiting",
        JobPhase::Running => "running",
        JobPhase::Standby => "standby",
    };
    JobBody {
        name: job.name,
        member: member.to_owned(),
        state: state.to_owned(),
        last_run: job.last_run.map(|run| JobRunBody {
            started_at: rfc3339(run.started_at),
            duration_ms: run.duration_ms,
            result: if run.has_failed { "failed" } else { "ok" }.to_owned(),
            message: run.message,
        }),
        last_success_at: job.succeeded_at.map(rfc3339),
        next_run_at: job.next_run_at.map(rfc3339),
        progress: job.progress.map(|JobProgress { done, total, unit }| JobProgressBody { done, total, unit }),
        runs: job.runs,
        failures: job.failures,
    }
}
