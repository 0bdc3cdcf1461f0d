//! Conversions of the measures in a report. The use case checks whether their numbers can be true.

use application::fleet::{DURATION_BUCKETS, MeasureCounters, WorkCounters};
use guardian_api::{MeasuresBody, WorkBody};

/// It quotes nothing, because everyone who may list the instance sees it.
pub(super) const MALFORMED: &str = "measures: a member is missing, unknown, or not a whole number from 0";

/// The error says why the measures are dropped.
pub(super) fn measure_counters(body: &MeasuresBody) -> Result<Box<MeasureCounters>, String> {
    let work = body.work.as_ref().map(work_counters).transpose()?;
    Ok(Box::new(MeasureCounters { uptime_ms: body.uptime_ms, cpu_ms: body.cpu_ms, work }))
}

fn work_counters(body: &WorkBody) -> Result<WorkCounters, String> {
    let WorkBody { started, finished, failed, client_errors, throttled, oldest_open_ms, .. } = *body;
    let Ok(durations) = body.durations.as_slice().try_into() else {
        let count = body.durations.len();
        return Err(format!("measures: durations must have {DURATION_BUCKETS} buckets, but has {count}"));
    };
    Ok(WorkCounters { started, finished, failed, client_errors, throttled, oldest_open_ms, durations })
}

pub(super) fn measures_body(counters: &MeasureCounters) -> MeasuresBody {
    let mut body = MeasuresBody::new(counters.uptime_ms);
    body.cpu_ms = counters.cpu_ms;
    body.work = counters.work.as_ref().map(work_body);
    body
}

fn work_body(work: &WorkCounters) -> WorkBody {
    let mut body = WorkBody::new();
    body.started = work.started;
    body.finished = work.finished;
    body.failed = work.failed;
    body.client_errors = work.client_errors;
    body.throttled = work.throttled;
    body.oldest_open_ms = work.oldest_open_ms;
    body.durations = work.durations.to_vec();
    body
}
