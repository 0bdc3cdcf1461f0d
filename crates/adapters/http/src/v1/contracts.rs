//! The contracts of consumers.

use crate::convert::schema::warnings_body;
use crate::extract::{
    Caller, ChangeContext, ContractListQuery, ContractPath, EnvironmentPath, JsonBody, Query, ReadQuery,
};
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, READ, SECRETS, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use application::compact;
use axum::extract::State;
use axum::response::Response;
use domain::limits::CONTRACT_BYTES_MAX;
use domain::{Content, Contract};
use guardian_api::{ContractBody, ContractPut, List, SchemaAnswer};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(list_contracts)).routes(routes!(
        get_contract,
        put_contract,
        delete_contract
    ))
}

refusals! {
    ListRefusals: COMMON, READ, IN_ENVIRONMENT;
    ReadRefusals: COMMON, READ, IN_ENVIRONMENT, &[Code::ContractNotFound, Code::Contended];
    PutRefusals: COMMON, SECRETS, CHANGE, BODY, IN_ENVIRONMENT, &[Code::Contended, Code::ContractViolated, Code::SchemaTooLarge,
        Code::InvalidSchema, Code::QuotaExceeded, Code::SchemaCheckTooExpensive, Code::SchemaChecksBusy];
    DeleteRefusals: COMMON, CHANGE, IN_ENVIRONMENT, &[Code::ContractNotFound];
}

fn contract_body(contract: &Contract, schema: Option<&Content>) -> ContractBody {
    ContractBody {
        environment: contract.id.config.environment.to_string(),
        key: contract.id.config.key.to_string(),
        consumer: contract.id.consumer.to_string(),
        permanent: contract.is_permanent,
        suspended: contract.is_suspended,
        revision: contract.revision.0,
        updated_at: contract.updated_at.to_string(),
        updated_by: contract.updated_by.to_string(),
        schema: schema.map(crate::convert::document),
    }
}

/// List contracts
///
/// Those of the configs that the caller may read, with those of the bases, sorted by key and consumer, on one page.
#[utoipa::path(get, path = "/api/v1/projects/{project}/environments/{environment}/contracts", tag = "fleet",
    params(EnvironmentPath, ContractListQuery, ReadQuery),
    responses((status = 200, description = "The contracts", body = List<ContractBody>), ListRefusals))]
async fn list_contracts(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: EnvironmentPath,
    Query(filter): Query<ContractListQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let found = api.app.contracts.list(&ctx, &path.id(), filter.key.as_ref(), freshness).await?;
    let items = found.item.iter().map(|contract| contract_body(contract, None)).collect();
    Ok(Reply::json(StatusCode::OK, &List::whole(items))?
        .seen(found.revision, freshness, found.stale_for_ms)
        .done())
}

/// Read a contract
#[utoipa::path(get, path = "/api/v1/projects/{project}/environments/{environment}/configs/{key}/contracts/{consumer}", tag = "fleet",
    params(ContractPath, ReadQuery),
    responses((status = 200, description = "The contract", body = ContractBody), ReadRefusals))]
async fn get_contract(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ContractPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let found = api.app.contracts.get(&ctx, &path.id(), freshness).await?;
    let reply = Reply::json(StatusCode::OK, &contract_body(&found.item.0, Some(&found.item.1)))?;
    Ok(reply.seen(found.revision, freshness, found.stale_for_ms).done())
}

/// Register a contract
///
/// From then on, a change is refused if the consumer could not read the effective document. The present document and
/// its candidates must satisfy the schema; the config need not exist yet. Keywords that check nothing are listed in
/// `warnings`.
#[utoipa::path(put, path = "/api/v1/projects/{project}/environments/{environment}/configs/{key}/contracts/{consumer}", tag = "fleet",
    params(ContractPath), request_body = ContractPut,
    responses((status = 200, description = "The contract", body = ContractBody), PutRefusals))]
async fn put_contract(
    State(api): State<Api>,
    change: ChangeContext,
    path: ContractPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let converted = bytes.convert(|body: ContractPut| {
        Ok((compact("schema", body.schema.as_str(), CONTRACT_BYTES_MAX)?, body.permanent))
    });
    let (schema, permanent) = converted.await?;
    let ctx = change.with(&bytes);
    let changed =
        Box::pin(api.app.contracts.register(&ctx, path.id(), schema.clone(), permanent.unwrap_or(true)))
            .await?;
    let warnings = warnings_body(&api.app.contracts.warnings(&changed.item.id, &schema).await?);
    let answer = SchemaAnswer { body: contract_body(&changed.item, Some(&schema)), warnings };
    Ok(Reply::changed(StatusCode::OK, &answer, &changed)?.done())
}

/// Delete a contract
#[utoipa::path(delete, path = "/api/v1/projects/{project}/environments/{environment}/configs/{key}/contracts/{consumer}", tag = "fleet",
    params(ContractPath),
    responses((status = 204, description = "Deleted"), DeleteRefusals))]
async fn delete_contract(
    State(api): State<Api>,
    change: ChangeContext,
    path: ContractPath,
) -> Result<Response, Problem> {
    Ok(Reply::gone(&api.app.contracts.delete(&change.alone(), path.id()).await?)?.done())
}
