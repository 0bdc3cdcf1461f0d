//! Imports: a file of lines, processed while it is received.

use super::outcome::proposed;
use crate::convert::transfer::{LineContent, import_answer, read_line};
use crate::extract::{Caller, DryRunQuery, ImportQuery, Lines, MessageQuery, ProjectPath, Query, RouteQuery};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use crate::tenant_limits::Tenant;
use application::{
    ChangeResult, CommitMode, ExportHeader, Import, ImportMode, ImportReport, ImportRequest, RequestContext,
    Totals,
};
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use domain::{Message, ProjectName};
use http::StatusCode;
use limiter::LimiterPortion;
use serde_json::Value;

/// Maximum number of refused lines in a response.
const REFUSED_LISTED_MAX: usize = 100;

/// Problem members reported per line, besides code and detail.
const REFUSED_MEMBERS: &[&str] = &["errors", "failures", "field", "limit_bytes", "allow", "case"];

pub(super) fn routes() -> Router<Api> {
    routes![import_project]
}

async fn import_project(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ProjectPath,
    Query(query): Query<ImportQuery>,
    Query(why): Query<MessageQuery>,
    (Query(tried), Query(route)): (Query<DryRunQuery>, Query<RouteQuery>),
    mut lines: Lines,
) -> Result<Response, Problem> {
    let ctx = route.added_to(RequestContext { dry_run: tried.dry_run, ..ctx })?;
    let asked = ImportTarget {
        project: path.project.clone(),
        mode: query.mode,
        change_bases: query.bases,
        message: why.message,
    };

    let begun = begin(&api, &ctx, asked, &mut lines).await;
    let (_slot, import) = match begun {
        Ok(begun) => begun,
        Err(problem) => {
            lines.drain().await;
            return Err(problem);
        }
    };

    let (mut report, refused, broken) = Box::pin(take(import, &mut lines)).await;
    if let Some(request) = report.proposed.take() {
        report.proposed = Some(Box::new(Box::pin(api.app.changes.started(&ctx, *request)).await));
    }
    if broken.is_some() || report.stopped.is_some() {
        lines.drain().await;
    }
    answer(&ctx, &path.project, query.mode, report, refused, broken)
}

/// The request without its file.
struct ImportTarget {
    project: ProjectName,
    mode: ImportMode,
    change_bases: bool,
    message: Message,
}

/// Starts an import once its first line has arrived. The import takes a slot only after the caller is authorised and
/// has sent that line. The project slot is taken before the node slot.
async fn begin(
    api: &Api,
    ctx: &RequestContext,
    asked: ImportTarget,
    lines: &mut Lines,
) -> Result<(LimiterPortion<Tenant>, Import), Problem> {
    let ImportTarget { project, mode, change_bases, message } = asked;
    api.app.transfer.may_import(ctx, &project).await?;
    let first = lines.first().await?;
    let text = first.map_or_default(|(_, text)| text);
    let source = lines.threads.work(text.len(), move || header(&text)).await??;
    let slot = api.transfer_slots.import(&project).await?;
    Ok((
        slot,
        api.app.transfer.import(ctx, ImportRequest { project, mode, change_bases, source, message }).await?,
    ))
}

fn header(text: &[u8]) -> Result<ExportHeader, Problem> {
    let missing = || {
        let detail = "the first line must be {\"export\": {\"format\": 1, \"project\": …}}";
        Problem::new(Code::InvalidBody, detail).with("field", "export")
    };
    if text.is_empty() {
        return Err(missing());
    }
    match read_line(text)? {
        LineContent::Header(header) => Ok(header),
        LineContent::Record(_) | LineContent::End(_) => Err(missing()),
    }
}

/// Lines that could not be parsed or are misplaced.
#[derive(Default)]
struct RefusedLines(Vec<(u64, Problem)>);

impl RefusedLines {
    fn add(&mut self, line: u64, problem: Problem) {
        if self.0.len() < REFUSED_LISTED_MAX {
            self.0.push((line, problem));
        }
    }
}

/// Imports all lines. Invalid lines do not end the loop; a broken connection or any other error does.
async fn take(mut import: Import, lines: &mut Lines) -> (ImportReport, RefusedLines, Option<Problem>) {
    let mut refused = RefusedLines::default();
    let mut end: Option<(u64, Totals)> = None;
    let broken = loop {
        if import.is_stopped() {
            break None;
        }

        let (line, text) = match lines.next().await {
            Ok(Some(next)) => next,
            Ok(None) => break None,
            Err(problem) => break Some(problem),
        };
        let read = match lines.threads.work(text.len(), move || read_line(&text)).await {
            Ok(read) => read,
            Err(error) => break Some(error.into()),
        };

        let misplaced = |what| Problem::new(Code::InvalidBody, format!("{what} is not expected here"));
        let fault = match read {
            _ if end.is_some() => Some(misplaced("a line after the end line")),
            Ok(LineContent::Record(record)) => {
                import.add(line, record).await;
                None
            }
            Ok(LineContent::End(totals)) => {
                end = Some((line, totals));
                None
            }
            Ok(LineContent::Header(_)) => Some(misplaced("a second export line")),
            Err(problem) => Some(problem),
        };
        if let Some(problem) = fault {
            refused.add(line, problem);
            import.note_invalid_line();
        }
    };

    if broken.is_some() {
        import.note_invalid_line();
    }
    (import.finish(end).await, refused, broken)
}

/// The response with the report; a problem if the import is incomplete.
fn answer(
    ctx: &RequestContext,
    project: &ProjectName,
    mode: ImportMode,
    mut report: ImportReport,
    refused: RefusedLines,
    broken: Option<Problem>,
) -> Result<Response, Problem> {
    if broken.is_none()
        && let Some(request) = &report.proposed
    {
        return proposed(request);
    }

    let body = import_answer(project, mode, &report);
    if broken.is_none() && report.stopped.is_none() && report.failed == 0 {
        let mode = if ctx.dry_run {
            CommitMode::DryRun(std::mem::take(&mut report.effects))
        } else {
            CommitMode::Committed
        };
        let mut changed = ChangeResult::new((), report.revision, mode);
        changed.impact = Some(Box::new(report.impact));
        changed.warnings = report.warnings;
        return Ok(Reply::changed(StatusCode::OK, &body, &changed)?.done());
    }

    // Lines are refused in two places: here if they cannot be parsed, and otherwise by the use case.
    let mut listed = refused.0;
    listed.extend(report.failures.into_iter().map(|failure| (failure.line, Problem::from(failure.error))));
    listed.sort_by_key(|(line, _)| *line);
    listed.truncate(REFUSED_LISTED_MAX);
    let listed = listed.iter().map(|(line, problem)| {
        let mut members = problem.within(REFUSED_MEMBERS);
        members.insert("line".to_owned(), (*line).into());
        Value::Object(members)
    });
    let listed: Vec<Value> = listed.collect();

    let failed = report.failed;
    let problem = match (broken, report.stopped) {
        (Some(problem), _) => problem,
        (None, Some(error)) => Problem::from(error),
        (None, None) => {
            let detail = match failed {
                1 => "1 line was refused".to_owned(),
                _ => format!("{failed} lines were refused; the first ones are listed"),
            };
            Problem::new(Code::ImportRefused, detail)
        }
    };
    let report = serde_json::to_value(&body).map_err(Problem::internal)?;
    Err(problem.with("report", report).with("refused", listed).with("total", failed))
}
