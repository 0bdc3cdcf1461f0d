//! `guardian cluster jobs`: the background jobs of the members.

use crate::invocation::Invocation;
use crate::output::{ListTable, ago, note};
use guardian_client::api::{JobBody, JobListBody, operations};
use guardian_toolkit::failure::Result;

pub async fn list(invocation: &Invocation, all: bool) -> Result {
    let mut jobs: JobListBody = invocation.request(operations::list_jobs())?.json().await?;
    // A job that nobody runs, as without a leader, must stay visible.
    let active: Vec<String> =
        jobs.items.iter().filter(|job| job.state != "standby").map(|job| job.name.clone()).collect();
    jobs.items.retain(|job| all || job.state != "standby" || !active.contains(&job.name));
    let table = ListTable::new("jobs", "JOB", |job: &JobBody| job.name.clone())
        .column("MEMBER", |job| job.member.clone())
        .column("STATE", state)
        .column("LAST RUN", |job| job.last_run.as_ref().map_or_default(|run| ago(&run.started_at)))
        .column("NEXT RUN", next_run)
        .column("RESULT", |job| match &job.last_run {
            Some(run) => run
                .message
                .as_ref()
                .map_or_else(|| run.result.clone(), |text| format!("{}: {text}", run.result)),
            None => String::new(),
        });
    invocation.out.list(&jobs.items, &table)?;
    if !jobs.unreported.is_empty() {
        note(&format!("warning: no jobs are known of {}: no response", jobs.unreported.join(", ")));
    }
    Ok(())
}

fn state(job: &JobBody) -> String {
    let Some(progress) = &job.progress else { return job.state.clone() };
    let total = progress.total.map_or_default(|total| format!(" of {total}"));
    format!("{}: {}{total} {}", job.state, progress.done, progress.unit)
}

fn next_run(job: &JobBody) -> String {
    match job.next_run_at.as_deref().map(ago) {
        Some(time) if time.ends_with(" ago") => "now".to_owned(),
        Some(time) => time,
        None if job.state == "waiting" => "nothing to do".to_owned(),
        None => String::new(),
    }
}
