//! Sends the metrics of the registry over OTLP. The exporter of the OpenTelemetry SDK takes only the SDK's own
//! instruments, which would be a second registry. Values are cumulative, so a failed export is not repeated.

mod points;
pub(crate) mod variables;

use crate::metrics::Metrics;
use crate::traces;
use opentelemetry_proto::tonic::collector::metrics::v1::metrics_service_client::MetricsServiceClient;
use opentelemetry_proto::tonic::collector::metrics::v1::{
    ExportMetricsServiceRequest, ExportMetricsServiceResponse,
};
use opentelemetry_proto::tonic::metrics::v1::{ResourceMetrics, ScopeMetrics};
use opentelemetry_proto::tonic::resource::v1::Resource;
use prost::Message as _;
use reqwest::header::CONTENT_TYPE;
use std::fmt;
use std::time::{Duration, UNIX_EPOCH};
use tonic::metadata::MetadataMap;
use tonic::transport::{ClientTlsConfig, Endpoint};
use variables::OtlpTarget;

/// Why metrics are not exported. The texts quote neither the URL nor a header.
#[derive(Debug, thiserror::Error)]
pub enum OtlpError {
    #[error(transparent)]
    Http(reqwest::Error),
    #[error(transparent)]
    Grpc(#[from] tonic::transport::Error),
    #[error("the receiver refused metrics: {0}")]
    Refused(String),
    #[error("the receiver did not respond in time")]
    Timeout,
}

impl From<reqwest::Error> for OtlpError {
    fn from(error: reqwest::Error) -> Self {
        Self::Http(error.without_url())
    }
}

/// Sends each export on a new connection.
pub struct OtlpExporter {
    target: OtlpTarget,
    resource: Resource,
    /// When the counters were zero, in nanoseconds since 1970.
    started_ns: u64,
}

impl fmt::Debug for OtlpExporter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("OtlpExporter")
    }
}

impl OtlpExporter {
    /// `None` unless the environment variables ask for metrics, and name a usable endpoint.
    pub fn from_environment(node: &str) -> Option<Self> {
        let target = OtlpTarget::read(&traces::variable)?;
        let attributes = traces::resource(node)
            .iter()
            .map(|(key, value)| points::attribute(key.as_str(), &value.as_str()))
            .collect();
        Some(Self { target, resource: Resource { attributes, ..Resource::default() }, started_ns: now_ns() })
    }

    /// The time between two exports.
    pub fn interval(&self) -> Duration {
        self.target.interval
    }

    pub async fn export(&self, metrics: &Metrics) -> Result<(), OtlpError> {
        let time = self.started_ns..now_ns();
        let metrics =
            metrics.registry.gather().iter().filter_map(|family| points::metric(family, &time)).collect();
        let request = ExportMetricsServiceRequest {
            resource_metrics: vec![ResourceMetrics {
                resource: Some(self.resource.clone()),
                scope_metrics: vec![ScopeMetrics { metrics, ..ScopeMetrics::default() }],
                ..ResourceMetrics::default()
            }],
        };
        let sent =
            async { if self.target.is_grpc { self.call(request).await } else { self.post(request).await } };
        let response =
            tokio::time::timeout(self.target.timeout, sent).await.map_err(|_| OtlpError::Timeout)??;
        match response.partial_success {
            Some(partial) if partial.rejected_data_points > 0 => {
                Err(OtlpError::Refused(partial.error_message))
            }
            _ => Ok(()),
        }
    }

    async fn post(
        &self,
        request: ExportMetricsServiceRequest,
    ) -> Result<ExportMetricsServiceResponse, OtlpError> {
        let OtlpTarget { url, headers, .. } = &self.target;
        let mut client = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none());
        if url.scheme() == "http" {
            // The machine may have no CA certificates.
            client = client.tls_certs_only([]);
        }
        let call = client.build()?.post(url.clone()).headers(headers.clone());
        let mut response =
            call.header(CONTENT_TYPE, "application/x-protobuf").body(request.encode_to_vec()).send().await?;
        if !response.status().is_success() {
            return Err(OtlpError::Refused(format!("status {}", response.status())));
        }
        // The body is empty or a short report, so its first chunk is enough.
        Ok(ExportMetricsServiceResponse::decode(response.chunk().await?.unwrap_or_default())
            .unwrap_or_default())
    }

    async fn call(
        &self,
        request: ExportMetricsServiceRequest,
    ) -> Result<ExportMetricsServiceResponse, OtlpError> {
        let mut endpoint = Endpoint::from_shared(self.target.url.to_string())?;
        if self.target.url.scheme() == "https" {
            endpoint = endpoint.tls_config(ClientTlsConfig::new().with_enabled_roots())?;
        }
        let mut request = tonic::Request::new(request);
        *request.metadata_mut() = MetadataMap::from_headers(self.target.headers.clone());
        match MetricsServiceClient::new(endpoint.connect().await?).export(request).await {
            Ok(response) => Ok(response.into_inner()),
            Err(status) => Err(OtlpError::Refused(format!("{:?}: {}", status.code(), status.message()))),
        }
    }
}

fn now_ns() -> u64 {
    traces::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos().try_into().unwrap_or_default()
}
