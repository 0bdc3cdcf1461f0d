//! The port `MetricSource`: instant queries of the Prometheus HTTP API.
//!
//! The operator names the servers, so they may have any address. Users write only the query, which is sent in the body.

use crate::dialer::{Dialer, SystemDialer};
use crate::endpoint::ParsedEndpoint;
use crate::exchange::{self, EndpointReply};
use crate::{GuardedEgress, IpRange, PrometheusAccess};
use application::ports::{DetachedTask, EgressError, MetricSource};
use async_trait::async_trait;
use domain::ProjectName;
use hyper::Method;
use hyper::header::{ACCEPT, CONTENT_TYPE};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use url::form_urlencoded;

/// Maximum size of a response, in bytes: a few thousand series.
const RESPONSE_BYTES_MAX: usize = 1024 * 1024;
/// The longest query that `VictoriaMetrics` accepts by default, in bytes.
const LONG_QUERY_BYTES: usize = 16 * 1024;
const NOT_A_RESULT: &str = "the response is not the result of a Prometheus query";

/// A server with the query API of Prometheus.
#[derive(Clone, Debug)]
pub struct PrometheusServer {
    /// The name in rollout plans.
    pub name: String,
    /// The URL before `/api/v1/query`.
    pub url: String,
    /// The projects that may query it; `None` for all.
    pub projects: Option<BTreeSet<ProjectName>>,
    pub access: PrometheusAccess,
}

/// Queries the Prometheus servers of a node's settings. Follows no redirect.
#[derive(Debug)]
pub struct PrometheusSource {
    servers: Vec<PrometheusServer>,
    egress: GuardedEgress,
}

impl PrometheusSource {
    pub fn new(servers: Vec<PrometheusServer>) -> Self {
        Self::on(Arc::new(SystemDialer::default()), servers)
    }

    /// As [`Self::new`], on another network.
    pub(crate) fn on(dialer: Arc<dyn Dialer>, servers: Vec<PrometheusServer>) -> Self {
        Self { servers, egress: GuardedEgress::on(dialer, IpRange::ALL.into(), None) }
    }

    fn server(&self, name: &str) -> Option<&PrometheusServer> {
        self.servers.iter().find(|server| server.name == name)
    }

    async fn send(
        &self,
        server: &PrometheusServer,
        query: &str,
        timeout: Duration,
    ) -> Result<EndpointReply, EgressError> {
        let endpoint = ParsedEndpoint::parse(&format!("{}/api/v1/query", server.url.trim_end_matches('/')))?;
        let mut request = exchange::head(Method::POST, &endpoint)
            .header(ACCEPT, "application/json")
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded");
        let access = server.access.clone();
        let files = tokio::task::spawn_blocking(move || Ok((access.headers()?, access.tls()?)));
        let Ok(Ok(files)) = tokio::time::timeout(timeout, files).await else {
            return Err(EgressError::Unreachable("the credential was not read in time".to_owned()));
        };
        let (headers, tls) = files.map_err(EgressError::Unreachable)?;
        for (name, value) in &headers {
            request = request.header(name, value);
        }
        // With `timeout`, the server stops working on a query whose result nobody awaits.
        let form = form_urlencoded::Serializer::new(String::new())
            .append_pair("query", query)
            .append_pair("timeout", &format!("{}ms", timeout.as_millis()))
            // By default, Thanos and VictoriaMetrics answer with the remaining data while a store is away.
            .append_pair("partial_response", "false")
            .append_pair("deny_partial_response", "1")
            // By default, VictoriaMetrics hides the last 30 s, which is half of the default bake.
            .append_pair("latency_offset", "5s")
            .finish();
        let request = request.body(form).map_err(exchange::malformed_header)?;
        let with_ca = tls.map(|tls| self.egress.trusting(tls));
        with_ca
            .as_ref()
            .unwrap_or(&self.egress)
            .send(&endpoint, request, Some(RESPONSE_BYTES_MAX), timeout)
            .await
    }
}

#[async_trait]
impl MetricSource for PrometheusSource {
    fn serves(&self, server: &str, project: &ProjectName) -> bool {
        self.server(server)
            .is_some_and(|server| server.projects.as_ref().is_none_or(|all| all.contains(project)))
    }

    async fn query(&self, server: &str, query: &str, timeout: Duration) -> Result<Vec<f64>, String> {
        let Some(server) = self.server(server) else {
            return Err(format!("the setting egress.prometheus of the leader has no server {server}"));
        };
        let reply = self.send(server, query, timeout).await.map_err(|error| error.to_string())?;
        let why = match reply.status {
            200 => return samples(&reply.body).map_err(str::to_owned),
            300..=399 => "the server redirects, and redirects are not followed",
            400 | 413 | 422 if query.len() > LONG_QUERY_BYTES => &format!(
                "the query has {} bytes, which may be too long: in VictoriaMetrics, raise -search.maxQueryLen",
                query.len()
            ),
            400 => "the query is not valid PromQL",
            401 | 403 => "the server refuses the node's credential",
            404 | 405 => "the server has no query API at its URL",
            422 => "the query cannot be evaluated",
            503 => "the server is not ready, or the query took too long",
            _ => "the server failed",
        };
        Err(format!("{why} (status {})", reply.status))
    }

    fn detach(&self, task: DetachedTask) {
        tokio::spawn(task);
    }
}

#[derive(Deserialize)]
struct QueryResponse<'a> {
    status: &'a str,
    #[serde(borrow)]
    data: QueryData<'a>,
    warnings: Option<Vec<String>>,
    #[serde(rename = "isPartial")]
    is_partial: Option<bool>,
}

#[derive(Deserialize)]
struct QueryData<'a> {
    #[serde(rename = "resultType")]
    kind: &'a str,
    #[serde(borrow)]
    result: &'a RawValue,
}

/// A time, and a number as text.
type TimedSample = (IgnoredAny, String);

#[derive(Deserialize)]
struct VectorElement {
    /// A native histogram has none.
    value: Option<TimedSample>,
}

/// The samples of a response. The errors of the JSON parser are dropped, because they quote the response.
fn samples(body: &[u8]) -> Result<Vec<f64>, &'static str> {
    let QueryResponse { status, data, warnings, is_partial } =
        serde_json::from_slice(body).map_err(|_| NOT_A_RESULT)?;
    if is_partial == Some(true) {
        return Err("the result is partial: the server cannot reach all its data");
    }
    // Some versions of Prometheus list mere hints among the warnings, such as one about the name of a counter.
    if warnings.iter().flatten().any(|warning| !warning.starts_with("PromQL info:")) {
        return Err("the server warns that the result may be incomplete: run the query there to see why");
    }
    // `NaN`, `+Inf` and `-Inf` are parsed as such.
    let number = |(_, text): TimedSample| text.parse().map_err(|_| NOT_A_RESULT);
    match (status, data.kind) {
        ("success", "scalar") => {
            Ok(vec![number(serde_json::from_str(data.result.get()).map_err(|_| NOT_A_RESULT)?)?])
        }
        ("success", "vector") => {
            let elements: Vec<VectorElement> =
                serde_json::from_str(data.result.get()).map_err(|_| NOT_A_RESULT)?;
            let histogram = "the result has a histogram: use a function such as histogram_quantile";
            elements.into_iter().map(|element| number(element.value.ok_or(histogram)?)).collect()
        }
        ("success", "matrix") => Err("the result is a range vector: use a function such as rate"),
        ("success", "string") => Err("the result is a string, not a number"),
        _ => Err(NOT_A_RESULT),
    }
}
