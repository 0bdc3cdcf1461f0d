//! Who may do what.

use crate::extract::{AccessQuery, ActionsQuery, Caller, Query};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::overview::{AccessGrant, AccessQuestion, AccessSource};
use application::ports::identity::RoleScope;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{AccessGrantBody, AccessReportBody, BaseAccessBody, WithheldAccessBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![list_access]
}

async fn list_access(
    State(api): State<Api>,
    Caller(ctx): Caller,
    Query(resource): Query<ActionsQuery>,
    Query(filter): Query<AccessQuery>,
) -> Result<Response, Problem> {
    let AccessQuery { permission, principal } = filter;
    let question = AccessQuestion { target: resource.target()?, permission, principal };
    let report = api.app.access_reports.report(&ctx, question).await?;
    let withheld = report.withheld.into_iter().map(|(hidden, principals)| WithheldAccessBody {
        source: hidden.source,
        principals: principals as u64,
        needs: hidden.needs,
    });
    let body = AccessReportBody {
        items: report.grants.into_iter().map(grant_body).collect(),
        withheld: withheld.collect(),
        includes_users: report.includes_users,
    };
    Ok(Reply::json(StatusCode::OK, &body)?.compressible().done())
}

fn grant_body(grant: AccessGrant) -> AccessGrantBody {
    let (kind, holder) = match &grant.source {
        AccessSource::Role(holder) => ("user", Some(holder)),
        AccessSource::ApiKey(_) => ("api_key", None),
        AccessSource::JoinToken(_) => ("join_token", None),
        AccessSource::TrustRule(_) => ("trust_rule", None),
    };
    let scope = grant.source.scope();
    let through_bases = grant.through_bases.iter().map(|access| BaseAccessBody {
        permission: access.permission.as_str().to_owned(),
        environment: access.environment.to_string(),
        base: access.base.to_string(),
    });

    AccessGrantBody {
        principal: grant.source.actor().to_string(),
        kind: kind.to_owned(),
        name: grant.name,
        role: holder.map(|holder| holder.grant.role.to_string()),
        group: holder.and_then(|holder| holder.group.as_ref()).map(ToString::to_string),
        organisation: holder.and_then(|holder| match &holder.scope {
            RoleScope::Organisation(name) => Some(name.to_string()),
            RoleScope::Platform | RoleScope::Project(_) => None,
        }),
        project: scope.project.map(ToString::to_string),
        environments: scope.environments.map(|all| all.iter().map(ToString::to_string).collect()),
        key_prefixes: scope.key_prefixes.map(|all| all.iter().cloned().collect()),
        permissions: grant.permissions.iter().map(|permission| permission.as_str().to_owned()).collect(),
        through_bases: through_bases.collect(),
    }
}
