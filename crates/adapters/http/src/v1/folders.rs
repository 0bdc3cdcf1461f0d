//! The changes that come from a folder of files, and the marks that they leave.

use super::outcome::{make, respond};
use crate::convert::invalid;
use crate::convert::transaction::{steps, transaction_answer};
use crate::extract::{
    Caller, ChangeContext, EnvironmentPath, PageQuery, ProjectPath, Query, ReadQuery, TransactionBytes,
};
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, LAYERS, LIST, READ, refusals};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use application::{FileMark, Step, Transact};
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::{ConfigId, ConfigKey, Digest, EnvironmentName, FileMarkChange, Precondition, ProjectName};
use guardian_api::{FileMarkBody, FolderChangeBody, FolderFileBody, List, TransactionAnswer};
use http::StatusCode;
use std::collections::BTreeSet;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(apply_folder)).routes(routes!(list_file_marks))
}

refusals! {
    ApplyRefusals: COMMON, CHANGE, BODY, IN_ENVIRONMENT, LAYERS, &[Code::ConfigNotFound,
        Code::VersionConflict, Code::ConfigRepeated, Code::QuotaExceeded, Code::UnknownSchema];
    ListRefusals: COMMON, READ, LIST, IN_ENVIRONMENT;
}

/// Apply the files of a folder
///
/// A transaction for `guardian apply`, which also marks each config with a digest of its file. A `put` sets every value of
/// its document, except the secrets that it leaves as they are. It builds only on earlier changes from folders. A
/// `delete` of a key that a program uses is refused.
#[utoipa::path(post, path = "/api/v1/projects/{project}/folder", tag = "configs", params(ProjectPath),
    request_body = FolderChangeBody,
    responses((status = 200, description = "The result of each operation", body = TransactionAnswer), ApplyRefusals))]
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

/// List the marks of files
///
/// The live and deleted configs that a folder has written or is about to write, sorted by key.
#[utoipa::path(get, path = "/api/v1/projects/{project}/environments/{environment}/file-marks", tag = "configs",
    params(EnvironmentPath, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of marks", body = List<FileMarkBody>), ListRefusals))]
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

    let body = |mark: &FileMark| FileMarkBody {
        key: mark.key.to_string(),
        digest: mark.file.map(|digest| digest.to_string()),
        pending: mark.is_pending,
    };
    let next = page.next.as_ref().map(ConfigKey::as_str);
    list.answer(page.items.iter().map(body).collect(), next, page.revision, freshness, page.stale_for_ms)
}
