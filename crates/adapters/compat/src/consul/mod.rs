//! Consul KV: reads and blocking queries. There are no writes, sessions, locks or catalogue.
//!
//! Consul's clients take the status 404 for "no such key", so only a read that succeeded and found nothing has it.

mod address;
mod blocking;
mod duration;
mod entries;
mod key_name;
mod query;

use crate::wire::{JSON, TEXT, parameter, response};
use address::{ConsulAddress, ConsulEndpoint};
use application::ports::Consistency;
use async_trait::async_trait;
use axum::response::Response;
use drop_in::{Code, DropInCall, DropInDialect, DropInError, DropInHead, DropInPlan, DropInRefusal};
use http::header::{ALLOW, HOST};
use http::{HeaderValue, Method, StatusCode};
use query::KvQuery;
use serde_json::json;

/// The name under which the fleet lists the readers.
const DIALECT: &str = "consul";
const READ_ONLY: &str = "Guardian's Consul endpoint only reads: it has no writes, transactions, sessions or \
                         locks. Change a config with `guardian set` or the native API";
const KV_ONLY: &str = "Guardian serves only /v1/kv/ of Consul's API: it has no catalogue, health checks, \
                       sessions or locks";

/// The dialect.
#[derive(Debug)]
pub(crate) struct ConsulKv;

#[async_trait]
impl DropInDialect for ConsulKv {
    /// All paths below the two bases, so that a mistake in an address is not a missing key.
    fn routes(&self) -> &'static [&'static str] {
        &["/compat/consul/{*path}", "/v1/{*path}"]
    }

    fn plan(&self, head: DropInHead<'_>) -> DropInPlan {
        let header = head.headers.get("x-consul-token");
        let header = header.map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned());
        let query = KvQuery::parse(head.uri).unwrap_or_default();
        DropInPlan {
            credential: parameter(head.uri, "token").into_iter().chain(header).find(|text| !text.is_empty()),
            project: ConsulAddress::parse(head.uri.path()).ok().and_then(|address| address.project),
            consistency: query.consistency,
            wait: query.wait,
            is_stream: false,
        }
    }

    async fn respond(&self, call: DropInCall<'_>) -> Result<Response, DropInError> {
        if call.head.method != Method::GET {
            return Err(DropInError::Refused(Code::MethodNotAllowed, READ_ONLY.to_owned()));
        }
        let address = ConsulAddress::parse(call.head.uri.path())?;
        let project = address.project_for(&call.ctx.actor)?;

        let body = match address.endpoint {
            ConsulEndpoint::Kv(name) => {
                let query = KvQuery::parse(call.head.uri)?;
                let mut name = key_name::KvName::new(address.environment, name, &query.form)?;
                if parameter(call.head.uri, "exact").is_some() {
                    name.forbid_change();
                }
                return blocking::KvRead { call: &call, project: &project, name, query }.respond().await;
            }
            // Every node serves every read, so the address that the client used is as good as the leader's.
            ConsulEndpoint::Leader => {
                let reading = call.reads.open(call.ctx, DIALECT, &project, Consistency::LinearizableOrStale);
                let is_led = reading.await?.stale_for_ms().is_none();
                let host = call.head.headers.get(HOST).and_then(|host| host.to_str().ok());
                let host = call.head.uri.authority().map(http::uri::Authority::as_str).or(host);
                json!(host.filter(|_| is_led).unwrap_or_default())
            }
            // `consul watch` asks for the node's name before it starts.
            ConsulEndpoint::Agent => {
                call.reads.open(call.ctx, DIALECT, &project, Consistency::Stale).await?;
                json!({"Config": {"Datacenter": "dc1", "NodeName": "guardian"}})
            }
            ConsulEndpoint::Other => {
                return Err(DropInError::Refused(Code::RouteNotFound, KV_ONLY.to_owned()));
            }
        };

        Ok(response(StatusCode::OK, JSON, body.to_string()))
    }

    /// Always has a text: Spring Cloud Consul ignores the status, and fails only on a body that it cannot parse.
    fn refusal(&self, refusal: &DropInRefusal<'_>) -> Response {
        let (status, summary) = match refusal.code {
            Code::Unauthenticated => (StatusCode::FORBIDDEN, "ACL not found: "),
            Code::Forbidden | Code::NetworkNotAllowed | Code::SecretNotInherited => {
                (StatusCode::FORBIDDEN, "Permission denied: ")
            }
            // Not 400, after which a watch of the npm client ends. The environment may be created later.
            Code::EnvironmentNotFound | Code::ProjectNotFound => (StatusCode::FORBIDDEN, ""),
            Code::SecretLost => (StatusCode::FORBIDDEN, "Secret lost: "),
            // Not 500, as in Consul: Spring Cloud Consul 5 takes every 5xx for an empty prefix, and starts without its
            // configuration. The other clients retry after 429 as they do after 500.
            Code::NoLeader => (StatusCode::TOO_MANY_REQUESTS, "No cluster leader: "),
            _ if refusal.status.is_server_error() => (StatusCode::TOO_MANY_REQUESTS, ""),
            _ if matches!(refusal.status.as_u16(), 404 | 422) => (StatusCode::BAD_REQUEST, ""),
            _ => (refusal.status, ""),
        };

        let is_at_root = refusal.path.starts_with("/v1/");
        let advice = match refusal.code {
            Code::Unauthenticated => "; the Consul token must be an API key of Guardian",
            Code::EnvironmentNotFound if is_at_root => "; the first segment of a key names the environment",
            _ => "",
        };

        let detail = refusal.detail;
        let code = refusal.code.as_str();
        let id = refusal.request_id;
        let mut response =
            response(status, TEXT, format!("{summary}{detail}{advice} ({code}, request {id})"));
        if status == StatusCode::METHOD_NOT_ALLOWED {
            response.headers_mut().insert(ALLOW, HeaderValue::from_static("GET"));
        }
        response
    }
}
