//! Authentication: identifies the caller by API key, token, certificate or browser session, once per request.
//! Secrets are never logged or shown.

use super::precondition::check_preconditions;
use super::{asked_wait, check_parameters};
use crate::client_address::TlsConnection;
use crate::cookie;
use crate::limit::Class;
use crate::operation::Handling;
use crate::problem::{Code, Problem};
use crate::request_info::RequestInfo;
use crate::state::Api;
use crate::tenant_limits::{SlotPool, Tenant};
use application::enrolment::{Enrolments, Pass};
use application::identity;
use application::{Error, RequestContext};
use axum::extract::FromRequestParts;
use domain::{Actor, Digest, KeyRef, ProjectName};
use guardian_api::SHORT_LIVED_TOKEN_PREFIX;
use http::header::AUTHORIZATION;
use http::request::Parts;
use http::{Extensions, HeaderMap, HeaderName, Uri};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

const API_KEY: HeaderName = HeaderName::from_static("x-api-key");

/// Extractor: the authenticated caller and the request id.
pub(crate) struct Caller(pub(crate) RequestContext);

impl FromRequestParts<Api> for Caller {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let info = RequestInfo::of(&parts.extensions)?;
        let mut ctx = match identify(api, info, parts).await {
            Ok(ctx) => ctx,
            // The middleware has already applied the rate limit to requests without a credential.
            Err(problem) if !has_credential(&parts.headers, &parts.extensions) => return Err(problem),
            Err(problem) => return Err(count_as_anonymous(api, info, problem)),
        };

        // The rate limit comes before the slot, so that a caller over its limit takes no place in its tenant's queue.
        admit(api, info, &ctx)?;
        let tenant = info.tenant.get_or_init(|| match &info.drop_in {
            Some(route) => Tenant::in_project(&ctx, route.plan.project.as_ref()),
            None => Tenant::of(&ctx, parts.uri.path()),
        });
        // A drop-in endpoint takes its own slot, and has its own rules for parameters.
        if info.drop_in.is_none() {
            occupy(api, info, &parts.uri).await?;
            if let Some(operation) = info.operation {
                check_parameters(operation, &parts.uri)?;
                check_preconditions(operation, parts)?;
            }
        }

        ctx.is_outside_admin_networks = info.client.is_outside_admin_networks(&api.ports.edge);
        ctx.threads = Some(Arc::new(api.document_threads.of(tenant)));
        Ok(Self(ctx))
    }
}

/// Extractor: the context of a request that needs no authentication.
pub(crate) struct Anonymous(pub(crate) identity::AnonymousCaller);

impl FromRequestParts<Api> for Anonymous {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &Api) -> Result<Self, Problem> {
        Ok(Self(RequestInfo::of(&parts.extensions)?.anonymous_caller()))
    }
}

/// Authenticates the caller. Applies no rate limit.
async fn identify(api: &Api, info: &RequestInfo, parts: &Parts) -> Result<RequestContext, Problem> {
    // A credential in a header wins over the session cookie, and the cookie over a client certificate.
    let identified = match credential(&parts.headers)? {
        Some(secret) if secret.starts_with(SHORT_LIVED_TOKEN_PREFIX) => {
            let unknown = |problem: Problem| Problem::new(Code::Unauthenticated, problem.detail());
            let pass = enrolments(api).map_err(unknown)?.open(secret)?;
            return Box::pin(pass_context(api, info, &pass)).await;
        }
        Some(secret) if is_token(api, secret) => user_context(api, info, secret).await,
        Some(secret) => api_key_context(api, info, secret).await,
        None => {
            let Some(token) = cookie::get(&parts.headers, cookie::ACCESS) else {
                // Prevent CSRF: a browser sends its client certificate even with requests from another site.
                if let Some(pass) = certificate_pass(&parts.extensions) {
                    cookie::check_origin(&parts.headers, &parts.uri, true)?;
                    return Box::pin(pass_context(api, info, pass)).await;
                }
                if let Some(key) = certificate_key(&parts.extensions) {
                    cookie::check_origin(&parts.headers, &parts.uri, true)?;
                    let identified = api.app.access.identify_key(key, info.client.address).await;
                    let actor = identified.map_err(|error| info.credential_refused(error))?;
                    return Ok(key_context(api, info, actor, None));
                }

                let detail = "send an API key or an access token as 'Authorization: Bearer <…>', or an API \
                              key as 'X-API-Key: <key>'";
                return Err(Problem::new(Code::Unauthenticated, detail));
            };

            // A browser also sends its cookie by itself, so a change must pass the CSRF check.
            if !parts.method.is_safe() {
                cookie::check_change(&parts.headers, &parts.uri)?;
            }
            user_context(api, info, token).await
        }
    };

    identified.map_err(|error| info.credential_refused(error))
}

fn is_token(api: &Api, secret: &str) -> bool {
    api.app.identity.as_ref().is_some_and(|identity| identity.sign_in.is_token(secret))
}

async fn api_key_context(api: &Api, info: &RequestInfo, secret: &str) -> Result<RequestContext, Error> {
    let (actor, credential) = api.app.access.identify(secret, info.client.address).await?;
    Ok(key_context(api, info, actor, Some(credential)))
}

/// The context of an API key. Includes the digest of the secret, unless a client certificate authenticated the key.
fn key_context(api: &Api, info: &RequestInfo, actor: Actor, credential: Option<Digest>) -> RequestContext {
    if let (Actor::ApiKey(key), Some(identity)) = (&actor, &api.app.identity)
        && identity.key_uses.record(key)
    {
        identity.audit.record_key_use(&info.anonymous_caller(), key);
    }
    let ctx = RequestContext::new(actor, info.id.clone());
    RequestContext { credential, origin: info.origin(), ..ctx }
}

/// The API key that the client certificate maps to.
fn certificate_key(extensions: &Extensions) -> Option<&KeyRef> {
    extensions.get::<TlsConnection>().and_then(|tls| tls.key.as_ref())
}

/// The enrolled instance that the client certificate was issued to.
fn certificate_pass(extensions: &Extensions) -> Option<&Pass> {
    extensions.get::<TlsConnection>().and_then(|tls| tls.pass.as_deref())
}

/// The use cases of enrolment. Fails on a node without the secrets of its cluster.
pub(crate) fn enrolments(api: &Api) -> Result<&Enrolments, Problem> {
    let detail = "enrolment needs the secrets of the cluster on every node: check identity.secrets_dir";
    api.app.enrolments.as_deref().ok_or_else(|| Problem::new(Code::EnrolmentUnavailable, detail))
}

/// The context of a short-lived credential, which acts as the API key of its join token or trust rule.
async fn pass_context(api: &Api, info: &RequestInfo, pass: &Pass) -> Result<RequestContext, Problem> {
    let identified = enrolments(api)?.identify(pass, info.client.address).await;
    let enrolled = Some(Arc::new(identified.map_err(|error| info.credential_refused(error))?));
    let ctx = RequestContext::new(Actor::ApiKey(pass.key.clone()), info.id.clone());
    Ok(RequestContext { enrolled, expires_at: Some(pass.expires_at), origin: info.origin(), ..ctx })
}

async fn user_context(api: &Api, info: &RequestInfo, token: &str) -> Result<RequestContext, Error> {
    let identified = api.app.identity()?.sign_in.authenticate(token).await?;
    Ok(identified.context(info.id.clone(), info.origin()))
}

/// Counts a failed authentication towards the anonymous rate limit. A 5xx does not count.
fn count_as_anonymous(api: &Api, info: &RequestInfo, problem: Problem) -> Problem {
    if !problem.status().is_client_error() {
        return problem;
    }
    match api.limits.address(Class::Anonymous, info.client.address) {
        Ok(_) => problem,
        Err(exceeded) => info.rate_limited(exceeded),
    }
}

/// Applies the caller's rate limit.
fn admit(api: &Api, info: &RequestInfo, ctx: &RequestContext) -> Result<(), Problem> {
    // Ignore the error: if a value is already set, it stays.
    let _ = info.actor.set(ctx.actor.clone());
    let counted = match info.class {
        Class::SignIn => Ok(None), // the middleware limits sign-ins by address
        class => api.limits.principal(class, &ActorKey(ctx)),
    };
    if let Some(limit_state) = counted.map_err(|exceeded| info.rate_limited(exceeded))? {
        let _ = info.limit_state.set(limit_state);
    }
    Ok(())
}

/// Holds a request slot until the request is answered. Skips watches and imports: they have other limits. Reads with
/// `wait` manage their own slot.
async fn occupy(api: &Api, info: &RequestInfo, uri: &Uri) -> Result<(), Problem> {
    // A report needs no leader, so it must not queue behind requests that wait for one.
    let pool = match info.class {
        Class::Report => SlotPool::Reports,
        _ => SlotPool::of_query(uri.query().unwrap_or_default()),
    };
    if info.handling() == Handling::Standard
        && asked_wait(uri).is_zero()
        && let Some(slot) = api.request_slots.take(info.tenant(), pool).await?
    {
        info.keep_slot(slot);
    }
    Ok(())
}

/// A caller as a key of the rate limiters. Each instance that a join token has enrolled has its own limits.
struct ActorKey<'a>(&'a RequestContext);

impl Hash for ActorKey<'_> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match &self.0.actor {
            Actor::System => state.write_u8(0),
            Actor::ApiKey(key) => {
                state.write_u8(1);
                key.project.as_ref().map(ProjectName::as_str).hash(state);
                key.id.as_str().hash(state);
                if let Some(name) = self.0.enrolled.as_ref().and_then(|enrolled| enrolled.name.as_ref()) {
                    name.as_str().hash(state);
                }
            }
            Actor::User(user) => {
                state.write_u8(2);
                user.as_str().hash(state);
            }
        }
    }
}

/// Whether the request has a credential, valid or not.
pub(crate) fn has_credential(headers: &HeaderMap, extensions: &Extensions) -> bool {
    !by_cookie(headers)
        || cookie::get(headers, cookie::ACCESS).is_some()
        || certificate_key(extensions).is_some()
        || certificate_pass(extensions).is_some()
}

/// Whether the only credential is a cookie, which a browser sends automatically.
pub(crate) fn by_cookie(headers: &HeaderMap) -> bool {
    !headers.contains_key(AUTHORIZATION) && !headers.contains_key(API_KEY)
}

/// The credential in the headers, if any; more than one is refused.
fn credential(headers: &HeaderMap) -> Result<Option<&str>, Problem> {
    let bearer = single(headers, &AUTHORIZATION)?.map(bearer_token).transpose()?;
    match (bearer, single(headers, &API_KEY)?) {
        (Some(bearer), Some(key)) if bearer != key => Err(conflicting()),
        (bearer, key) => Ok(bearer.or(key)),
    }
}

fn single<'a>(headers: &'a HeaderMap, name: &HeaderName) -> Result<Option<&'a str>, Problem> {
    let mut values = headers.get_all(name).iter();
    let first = values.next();
    if values.any(|value| Some(value) != first) {
        return Err(conflicting());
    }
    let text = |value: &'a http::HeaderValue| value.to_str().map(str::trim).map_err(|_| malformed());
    first.map(text).transpose()
}

fn bearer_token(value: &str) -> Result<&str, Problem> {
    match value.split_once(' ') {
        Some((scheme, token)) if scheme.eq_ignore_ascii_case("bearer") => Ok(token.trim()),
        _ => Err(malformed()),
    }
}

fn malformed() -> Problem {
    Problem::new(Code::Unauthenticated, "the credential does not have the form 'Bearer <key>'")
}

fn conflicting() -> Problem {
    Problem::new(Code::ConflictingCredentials, "the request has different credentials; send only one")
}
