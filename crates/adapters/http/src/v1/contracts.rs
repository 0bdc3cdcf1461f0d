//! The contracts of consumers.

use crate::convert::schema::warnings_body;
use crate::extract::{
    Caller, ChangeContext, ContractListQuery, ContractPath, EnvironmentPath, JsonBody, Query, ReadQuery,
};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::compact;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use domain::limits::CONTRACT_BYTES_MAX;
use domain::{Content, Contract};
use guardian_api::{ContractBody, ContractPut, List, SchemaAnswer};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![list_contracts, get_contract, put_contract, delete_contract]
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

async fn delete_contract(
    State(api): State<Api>,
    change: ChangeContext,
    path: ContractPath,
) -> Result<Response, Problem> {
    Ok(Reply::gone(&api.app.contracts.delete(&change.alone(), path.id()).await?)?.done())
}
