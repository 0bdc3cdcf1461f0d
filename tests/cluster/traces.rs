//! Traces and metrics reach an OTLP receiver over HTTP and gRPC. A change sent to a follower produces one trace that
//! covers all members.

use axum::body::Bytes;
use axum::routing::post;
use opentelemetry_proto::tonic::collector::metrics::v1::metrics_service_server::{
    MetricsService, MetricsServiceServer,
};
use opentelemetry_proto::tonic::collector::metrics::v1::{
    ExportMetricsServiceRequest, ExportMetricsServiceResponse,
};
use opentelemetry_proto::tonic::collector::trace::v1::trace_service_server::{
    TraceService, TraceServiceServer,
};
use opentelemetry_proto::tonic::collector::trace::v1::{
    ExportTraceServiceRequest, ExportTraceServiceResponse,
};
use opentelemetry_proto::tonic::common::v1::any_value::Value;
use opentelemetry_proto::tonic::metrics::v1::{ResourceMetrics, metric, number_data_point};
use opentelemetry_proto::tonic::resource::v1::Resource;
use parking_lot::Mutex;
use prost::Message as _;
use std::sync::Arc;
use std::time::Duration;
use testkit::{Options, Project, TestCluster, until, within};
use tokio::net::TcpListener;
use tonic::service::Routes;
use tonic::{Request, Response, Status};

/// The trace ids that the client sends.
const CHANGE: u128 = 0x0af7_6519_16cd_43dd_8448_eb21_1c80_319c;
const READ: u128 = 0x4bf9_2f35_77b3_4da6_a3ce_929d_0e0e_4736;
const EXPORTED_WITHIN: Duration = Duration::from_secs(30);
const STOPPED_WITHIN: Duration = Duration::from_secs(30);

#[derive(Clone, Debug)]
struct ExportedSpan {
    /// The name of the node.
    node: String,
    trace: Vec<u8>,
    name: String,
    id: Vec<u8>,
    parent: Vec<u8>,
}

/// An OTLP receiver that stores all spans.
#[derive(Clone, Debug, Default)]
struct Receiver(Arc<Mutex<Vec<ExportedSpan>>>);

impl Receiver {
    /// Serves both protocols, and returns the URL.
    async fn listen(&self) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        let http = self.clone();
        let receive = move |body: Bytes| async move {
            http.store(ExportTraceServiceRequest::decode(body).expect("an OTLP request"));
        };
        let grpc = Routes::new(TraceServiceServer::new(self.clone()));
        let routes = grpc.into_axum_router().route("/v1/traces", post(receive));
        tokio::spawn(async move { axum::serve(listener, routes).await });
        url
    }

    fn store(&self, request: ExportTraceServiceRequest) {
        let mut all = self.0.lock();
        for from in request.resource_spans {
            let node = node_name(from.resource);
            all.extend(from.scope_spans.into_iter().flat_map(|scope| scope.spans).map(|span| ExportedSpan {
                node: node.clone(),
                trace: span.trace_id,
                name: span.name,
                id: span.span_id,
                parent: span.parent_span_id,
            }));
        }
    }

    /// Waits until a trace has the expected spans, given as node and span name. Returns all spans of the trace.
    async fn trace(&self, id: u128, expected: &[(&str, &str)]) -> Vec<ExportedSpan> {
        let mut spans = Vec::new();
        let mut missing = Vec::new();
        let complete = within(EXPORTED_WITHIN, async || {
            spans.clone_from(&*self.0.lock());
            spans.retain(|span| span.trace == id.to_be_bytes());
            let has =
                |(node, name): (&str, &str)| spans.iter().any(|span| span.node == node && span.name == name);
            missing = expected.iter().copied().filter(|span| !has(*span)).collect();
            missing.is_empty().then_some(())
        });
        assert!(complete.await.is_some(), "missing: {missing:?}; exported: {spans:?}");
        spans
    }
}

#[tonic::async_trait]
impl TraceService for Receiver {
    async fn export(
        &self,
        request: Request<ExportTraceServiceRequest>,
    ) -> Result<Response<ExportTraceServiceResponse>, Status> {
        self.store(request.into_inner());
        Ok(Response::new(ExportTraceServiceResponse::default()))
    }
}

fn node_name(resource: Option<Resource>) -> String {
    let attributes = resource.expect("each export names its node").attributes;
    let instance = attributes.into_iter().find(|attribute| attribute.key == "service.instance.id");
    match instance.and_then(|attribute| attribute.value?.value) {
        Some(Value::StringValue(name)) => name,
        other => panic!("the name of a node is {other:?}"),
    }
}

/// The header that continues a trace.
fn traceparent(trace: u128) -> String {
    format!("00-{trace:032x}-b7ad6b7169203331-01")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_change_through_a_follower_is_one_trace() {
    let receiver = Receiver::default();
    let url = receiver.listen().await;
    let env = |protocol: &str| {
        vec![
            ("OTEL_EXPORTER_OTLP_ENDPOINT", url.clone()),
            ("OTEL_EXPORTER_OTLP_PROTOCOL", protocol.to_owned()),
            ("OTEL_BSP_SCHEDULE_DELAY", "200".to_owned()),
        ]
    };
    let users = ("identity.database".to_owned(), "sqlite:../identity.db".to_owned());
    let options = Options { env: env("http/protobuf"), settings: vec![users], ..Options::default() };
    let cluster = TestCluster::with(options).await;
    let leader = cluster.leader().await;
    let at = (leader + 1) % cluster.size();
    let leader = cluster.node(leader).name();
    let follower = cluster.node(at).name();
    let project = Project::create(cluster.client(at)).await;

    // Deletes the project from the replicated state, and its roles from the identity database.
    let change = project.client.delete(&project.path("")).header("traceparent", &traceparent(CHANGE));
    let answer = change.send().await.is(204);
    let recorded = answer.header("traceresponse").unwrap_or_default();
    assert!(
        recorded.starts_with(&format!("00-{CHANGE:032x}-")) && recorded != traceparent(CHANGE),
        "{recorded}"
    );
    let mut expected = vec![
        (follower, "DELETE /api/v1/projects/{project}"),
        (follower, "delete_project"),
        (follower, "propose"),
        (leader, "forwarded proposal"),
        (follower, "sql"),
    ];
    for node in 0..cluster.size() {
        expected.extend(["append", "flush", "apply"].map(|step| (cluster.node(node).name(), step)));
    }
    let spans = receiver.trace(CHANGE, &expected).await;
    for step in spans.iter().filter(|span| ["append", "flush", "apply"].contains(&span.name.as_str())) {
        let parent = spans.iter().find(|span| span.id == step.parent).expect("it was exported");
        assert_eq!(parent.name, "forwarded proposal", "{step:?}");
    }

    cluster.term(at);
    assert!(cluster.exited(at, STOPPED_WITHIN).await.success());
    cluster.node(at).spawn_under(&[], &env("grpc")).expect("the node can be started");
    cluster.ready(at).await;
    let read = project.client.get("/api/v1/projects").header("traceparent", &traceparent(READ));
    read.send().await.is(200);
    receiver.trace(READ, &[(follower, "GET /api/v1/projects"), (follower, "list_projects")]).await;
}

/// An OTLP receiver that stores the last export of metrics.
#[derive(Clone, Debug, Default)]
struct MetricsReceiver(Arc<Mutex<Vec<ResourceMetrics>>>);

#[tonic::async_trait]
impl MetricsService for MetricsReceiver {
    async fn export(
        &self,
        request: Request<ExportMetricsServiceRequest>,
    ) -> Result<Response<ExportMetricsServiceResponse>, Status> {
        assert_eq!(request.metadata().get("token").expect("the header"), "a b");
        *self.0.lock() = request.into_inner().resource_metrics;
        Ok(Response::new(ExportMetricsServiceResponse::default()))
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn metrics_are_exported_without_a_scrape() {
    for protocol in ["http/protobuf", "grpc"] {
        let receiver = MetricsReceiver::default();
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        let http = receiver.clone();
        let receive = move |headers: axum::http::HeaderMap, body: Bytes| async move {
            assert_eq!(headers["token"], "a b");
            *http.0.lock() = ExportMetricsServiceRequest::decode(body).expect("OTLP").resource_metrics;
        };
        let grpc = Routes::new(MetricsServiceServer::new(receiver.clone())).into_axum_router();
        tokio::spawn(axum::serve(listener, grpc.route("/v1/metrics", post(receive))).into_future());
        let env = [
            ("OTEL_METRICS_EXPORTER", "otlp"),
            ("OTEL_TRACES_EXPORTER", "none"),
            ("OTEL_EXPORTER_OTLP_ENDPOINT", &url),
            ("OTEL_EXPORTER_OTLP_PROTOCOL", protocol),
            ("OTEL_EXPORTER_OTLP_HEADERS", "token=a%20b"),
            ("OTEL_METRIC_EXPORT_INTERVAL", "200"),
        ];
        let env = env.map(|(name, value)| (name, value.to_owned())).into();
        let cluster = TestCluster::with(Options { nodes: 1, env, ..Options::default() }).await;
        until(protocol, EXPORTED_WITHIN, async || {
            let export = receiver.0.lock().pop()?;
            assert_eq!(node_name(export.resource), cluster.node(0).name());
            let found = export.scope_metrics[0]
                .metrics
                .iter()
                .find(|metric| metric.name == "guardian_raft_has_leader")?;
            let Some(metric::Data::Gauge(gauge)) = &found.data else { panic!("{found:?}") };
            (gauge.data_points[0].value == Some(number_data_point::Value::AsDouble(1.0))).then_some(())
        })
        .await;
    }
}
