//! The changes that come from a folder of files, and the marks that they leave.

use super::outcome::{make, respond};
use crate::convert::invalid;
use crate::convert::transaction::{steps, transaction_answer};
use crate::extract::{
    Caller, ChangeContext, EnvironmentPath, PageQuery, ProjectPath, Query, ReadQuery, TransactionBytes,
};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::{FileMark, ProposedFile, Step, Transact};
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::{ConfigId, ConfigKey, Digest, EnvironmentName, FileMarkChange, Precondition, ProjectName};
use guardian_api::{FileMarkBody, FolderChangeBody, FolderFileBody, ProposedFileBody};
use http::StatusCode;
use std::collections::BTreeSet;

pub(super) fn routes() -> Router<Api> {
    routes![apply_folder, list_file_marks]
}

async fn apply_folder(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: TransactionBytes,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let converted = bytes.convert(move |body: FolderChangeBody| {
        let files =
            body.files.iter().map(|file| file_mark(file, &path.project)).collect::<Result<Vec<_>, _>>()?;
        let mut steps = steps(body.operations, &path.project)?;
        if steps.is_empty() {
            steps.extend(
                files.iter().map(|file| Step::Check { id: file.id.clone(), expected: Precondition::Any }),
            );
        }

        let mut unmarked: BTreeSet<_> = steps.iter().map(Step::id).collect();
        if files.is_empty() || !files.iter().all(|file| unmarked.remove(&file.id)) {
            return Err(invalid("files", "must name one or more configs of the operations, each once"));
        }
        Ok((steps, files, body.message))
    });
    let (steps, files, message) = converted.await?;

    let request = Transact { steps, message: change.message(message.as_deref())? };
    let ctx = change.with(&bytes).with_write_options(|options| {
        options.files = files;
        options.prunes = true;
    });
    respond(make!(api, project, ctx, |ctx| api.app.transactions.transact(&ctx, request.clone())), |changed| {
        let answer = transaction_answer(changed.revision.0, &changed.item);
        Ok(Reply::changed(StatusCode::OK, &answer, changed)?.done())
    })
}

fn file_mark(file: &FolderFileBody, project: &ProjectName) -> Result<FileMarkChange, Problem> {
    let (environment, key) = (EnvironmentName::parse(&file.environment)?, ConfigKey::parse(&file.key)?);
    let digest = |text: &str| {
        Digest::parse(text).ok_or_else(|| invalid("files", "must have digests of 64 hexadecimal digits"))
    };
    Ok(FileMarkChange {
        id: ConfigId { project: project.clone(), environment, key },
        file: file.digest.as_deref().map(digest).transpose()?,
    })
}

async fn list_file_marks(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: EnvironmentPath,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (request, freshness) = list.request(&page, read.freshness(), |text| ConfigKey::parse(text).ok())?;
    let page = api.app.configs.file_marks(&ctx, &path.id(), request, freshness).await?;

    let proposed = |file: &ProposedFile| ProposedFileBody {
        change_request: file.request,
        digest: file.digest.map(|digest| digest.to_string()),
    };
    let body = |mark: &FileMark| FileMarkBody {
        key: mark.key.to_string(),
        digest: mark.file.map(|digest| digest.to_string()),
        pending: mark.is_pending,
        proposed: mark.proposed.iter().map(proposed).collect(),
    };
    let next = page.next.as_ref().map(ConfigKey::as_str);
    list.answer(page.items.iter().map(body).collect(), next, page.revision, freshness, page.stale_for_ms)
}
