//! Users in the simulation, which has no identity database. One more route of each node calls the use cases with the
//! rights that an access token would carry. Its responses have the members of the API's that the clients read.

use adapter_system::RandomIds;
use application::ports::IdGenerator as _;
use application::{
    Application, ChangeRoute, ChangeSummary, CreateApiKey, Error, RequestContext, Step, Transact,
    WriteOutcome,
};
use axum::Router;
use axum::body::Bytes;
use axum::http::StatusCode;
use domain::{
    Actor, BindingChange, BuiltInRole, ChangeKind, ChangeRequestId, ChangeWindow, ConfigId, ConfigKey,
    Content, Digest, EnvironmentName, Grant, Idempotency, KeyLabel, LayerMode, Message, Precondition,
    ProjectName, Reason, Rejection, RequestTerms, ReviewRefusal, RoleName, Timestamp, UserId, UserRights,
};
use proof::{REVIEW_ADMINS, REVIEW_PROJECT};
use serde_json::{Value, json};
use std::sync::Arc;

pub(super) const PATH: &str = "/simulated-users";
const VALID: &str = "the clients send valid requests";

/// Adds the route for users.
pub fn with_users(router: Router, app: Application) -> Router {
    let app = Arc::new(app);
    let handler = |bytes: Bytes| async move {
        let body: Value = serde_json::from_slice(&bytes).expect(VALID);
        let (status, answer) = match Box::pin(serve(&app, &context(&body, &bytes), &body)).await {
            Ok(answer) => answer,
            Err(error) => match code(&error) {
                Some(code) => (StatusCode::CONFLICT, json!({ "code": code })),
                None => (StatusCode::INTERNAL_SERVER_ERROR, json!({ "detail": error.to_string() })),
            },
        };
        (status, answer.to_string())
    };
    router.route(PATH, axum::routing::post(handler))
}

async fn serve(app: &Application, ctx: &RequestContext, body: &Value) -> Result<(StatusCode, Value), Error> {
    let id = ChangeRequestId { project: project(), number: body["id"].as_u64().unwrap_or_default() };
    let answer = match text(body, "action") {
        "write" => {
            let steps = body["operations"].as_array().expect(VALID).iter().map(step).collect();
            let message = Message::parse(text(body, "message")).expect(VALID);
            match app.transactions.transact(ctx, Transact { steps, message }).await? {
                WriteOutcome::Changed(_) => Value::Null,
                WriteOutcome::Proposed(request) => return Ok((StatusCode::ACCEPTED, summary(request.item))),
            }
        }
        "approvals" => {
            let digest = Digest::parse(text(body, "digest")).expect(VALID);
            summary(app.changes.approve(ctx, &id, digest).await?.item)
        }
        "apply" => summary(app.changes.apply(ctx, &id).await?.item),
        "reject" => summary(app.changes.reject(ctx, &id).await?.item),
        "api-keys" => {
            let key = CreateApiKey {
                project: project(),
                name: KeyLabel::parse("pipeline").expect(VALID),
                permissions: BuiltInRole::Admin.permissions(),
                environments: None,
                key_prefixes: None,
                expires_at: None,
                networks: None,
            };
            json!({ "secret": app.access.create(ctx, key).await?.item.secret })
        }
        other => unreachable!("{VALID}, not {other}"),
    };
    Ok((StatusCode::OK, answer))
}

fn context(body: &Value, bytes: &[u8]) -> RequestContext {
    let user = text(body, "user");
    let role = if REVIEW_ADMINS.contains(&user) { BuiltInRole::Admin } else { BuiltInRole::Editor };
    let grant = Grant {
        role: RoleName::parse(role.as_str()).expect(VALID),
        permissions: role.permissions(),
        project: Some(project()),
        environments: None,
        key_prefixes: None,
    };
    let time = |name: &str| body[name].as_i64().map(Timestamp);
    let route = if let Some(reason) = body["emergency"].as_str() {
        ChangeRoute::Emergency(Reason::parse(reason).expect(VALID))
    } else if body["propose"] == true {
        let window = ChangeWindow { not_before: time("not_before"), not_after: time("not_after") };
        ChangeRoute::Propose(Box::new(RequestTerms { window, ..RequestTerms::default() }))
    } else {
        ChangeRoute::Direct
    };
    let actor = Actor::User(UserId::parse(user).expect(VALID));
    RequestContext {
        route,
        user_rights: Some(Arc::new(UserRights { grants: vec![grant], ..UserRights::default() })),
        idempotency: body["idempotency_key"]
            .as_str()
            .map(|key| Idempotency::new(&actor, key, Digest::of(&[bytes]))),
        ..RequestContext::new(actor, RandomIds.request_id())
    }
}

/// An operation of a transaction, in the form of the API.
fn step(operation: &Value) -> Step {
    let id = ConfigId {
        project: project(),
        environment: EnvironmentName::parse(text(operation, "environment")).expect(VALID),
        key: ConfigKey::parse(text(operation, "key")).expect(VALID),
    };
    if operation["op"] == "delete" {
        return Step::Delete { id, expected: Precondition::Present };
    }
    Step::Put {
        id,
        content: Content::from_compact(&operation["content"].to_string()).expect(VALID),
        mode: Some(LayerMode::Replace),
        binding: BindingChange::Keep,
        expected: Precondition::Any,
        kind: ChangeKind::Update,
    }
}

fn summary(summary: ChangeSummary) -> Value {
    let ChangeSummary { request, impact, .. } = summary;
    json!({
        "id": request.id.number,
        "digest": request.digest,
        "applied_revision": request.end.map(|end| end.revision),
        "impact": { "approvals_needed": impact.approvals_needed },
    })
}

/// The code of a refusal; `None` for a failure, whose outcome may be unknown.
fn code(error: &Error) -> Option<&'static str> {
    Some(match error {
        Error::Rejected(Rejection::Review(refusal)) => match **refusal {
            ReviewRefusal::RequestRequired { .. } | ReviewRefusal::ApprovalsMissing { .. } => {
                "approval_required"
            }
            ReviewRefusal::Frozen { .. } => "frozen",
            ReviewRefusal::Closed { .. } => "change_closed",
            ReviewRefusal::Stale(_) => "change_stale",
            ReviewRefusal::NotDue(_) => "change_not_due",
            ReviewRefusal::OwnRequest => "self_approval",
            _ => "refused",
        },
        Error::Step { error, .. } => return code(error),
        Error::Rejected(_) | Error::Forbidden(_) | Error::NotFound { .. } => "refused",
        _ => return None,
    })
}

fn project() -> ProjectName {
    ProjectName::parse(REVIEW_PROJECT).expect(VALID)
}

fn text<'a>(body: &'a Value, name: &str) -> &'a str {
    body[name].as_str().expect(VALID)
}
