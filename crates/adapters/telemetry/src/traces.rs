//! Exports traces of requests over OTLP, if an endpoint is configured. Uses the standard OpenTelemetry environment
//! variables, such as `OTEL_EXPORTER_OTLP_ENDPOINT`.
//!
//! Only spans with the target [`SPANS`] are exported, and only as parts of a sampled request. All other spans are
//! disabled and cost almost nothing.

use crate::new_traces::RequestTraces;
use crate::otlp::variables::{export_timeout, uses_grpc};
use opentelemetry::propagation::{Extractor, TextMapPropagator as _};
use opentelemetry::trace::{Span as _, TraceContextExt as _, Tracer as _, TracerProvider as _};
use opentelemetry::{Context, KeyValue};
use opentelemetry_otlp::{ExporterBuildError, Protocol, SpanExporter, WithExportConfig as _};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::propagation::TraceContextPropagator;
use opentelemetry_sdk::trace::{SdkTracer, SdkTracerProvider};
use std::sync::OnceLock;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tracing::field::Empty;
use tracing::{Level, Metadata, Span, Subscriber, trace_span};
use tracing_opentelemetry::OpenTelemetrySpanExt as _;
use tracing_subscriber::Layer;
use tracing_subscriber::filter::{FilterExt as _, Targets, dynamic_filter_fn};
use tracing_subscriber::layer::Context as LayerContext;
use tracing_subscriber::registry::LookupSpan;

/// The target of exported spans.
pub const SPANS: &str = "spans";
/// The name of the span of a request, before its route is known.
const REQUEST: &str = "request";
/// The name of the span of a proposal from another node.
const FORWARDED: &str = "forwarded proposal";
/// The default name of this program in traces.
const SERVICE: &str = "guardian";
/// The header of W3C Trace Context.
const TRACEPARENT: &str = "traceparent";
/// Maximum time for the export of the last spans.
const FINISHED_WITHIN: Duration = Duration::from_secs(2);

/// The tracer of this process; not set if nothing is exported.
static TRACER: OnceLock<SdkTracer> = OnceLock::new();
/// The limits for traces; not set if an environment variable selects a sampler.
static LIMITS: OnceLock<RequestTraces> = OnceLock::new();

/// The export of traces, if environment variables enable it.
#[derive(Debug)]
#[must_use]
pub struct Traces(Option<SdkTracerProvider>);

impl Traces {
    /// Starts the export if an OTLP endpoint is configured. For gRPC, this must be called inside a Tokio runtime.
    /// Unusable variables cause a warning.
    pub(crate) fn from_environment(node: &str) -> Self {
        if !is_wanted(variable) {
            return Self(None);
        }
        // The error is not logged, because it quotes the endpoint, which may hold credentials.
        let Ok(exporter) = exporter() else {
            tracing::warn!(
                "traces are not exported: check the variables OTEL_EXPORTER_OTLP_* and the CA certificates"
            );
            return Self(None);
        };
        if variable("OTEL_TRACES_SAMPLER").is_none() {
            LIMITS.get_or_init(RequestTraces::default);
        }
        let provider =
            SdkTracerProvider::builder().with_batch_exporter(exporter).with_resource(resource(node)).build();
        Self(Some(provider))
    }

    /// The tracer of this process; `None` if nothing is exported.
    pub(crate) fn tracer(&self) -> Option<&'static SdkTracer> {
        let provider = self.0.as_ref()?;
        Some(TRACER.get_or_init(|| provider.tracer(SERVICE)))
    }

    /// Exports the last spans. Blocks for at most two seconds; must not be called inside a Tokio runtime.
    pub fn finish(self) {
        let finished = self.0.map(|provider| provider.shutdown_with_timeout(FINISHED_WITHIN));
        if let Some(Err(error)) = finished {
            tracing::warn!(%error, "last traces not exported");
        }
    }
}

fn exporter() -> Result<SpanExporter, ExporterBuildError> {
    let timeout = export_timeout(&variable, "TRACES");
    let builder = SpanExporter::builder();
    if uses_grpc(&variable, "TRACES") {
        builder.with_tonic().with_protocol(Protocol::Grpc).with_timeout(timeout).build()
    } else {
        builder.with_http().with_protocol(Protocol::HttpBinary).with_timeout(timeout).build()
    }
}

/// Warns of each standard variable for certificates that is set, since no export reads them.
pub(crate) fn warn_of_certificate_variables() {
    for signal in ["", "TRACES_", "METRICS_"] {
        for ending in ["CERTIFICATE", "CLIENT_CERTIFICATE", "CLIENT_KEY"] {
            let name = format!("OTEL_EXPORTER_OTLP_{signal}{ending}");
            if variable(&name).is_some() {
                tracing::warn!("{name} is ignored: name CAs in SSL_CERT_FILE; no client certificate is sent");
            }
        }
    }
}

/// An environment variable, unless it is empty.
pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Describes this node in traces and metrics.
pub(crate) fn resource(node: &str) -> Resource {
    Resource::builder().with_attributes(default_attributes(node, variable)).build()
}

/// The attributes of this node that the environment variables do not give.
fn default_attributes(node: &str, variable: impl Fn(&str) -> Option<String>) -> Vec<KeyValue> {
    let mut attributes = vec![
        KeyValue::new("service.instance.id", node.to_owned()),
        KeyValue::new("service.version", env!("CARGO_PKG_VERSION")),
    ];
    if variable("OTEL_SERVICE_NAME").is_none() {
        attributes.push(KeyValue::new("service.name", SERVICE));
    }

    let given = variable("OTEL_RESOURCE_ATTRIBUTES").unwrap_or_default();
    for (name, _) in given.split(',').filter_map(|pair| pair.split_once('=')) {
        attributes.retain(|attribute| attribute.key.as_str() != name.trim());
    }
    attributes
}

/// Whether the environment variables enable trace export.
fn is_wanted(variable: impl Fn(&str) -> Option<String>) -> bool {
    let is = |name, value| variable(name).is_some_and(|set| set.eq_ignore_ascii_case(value));
    let endpoints = ["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "OTEL_EXPORTER_OTLP_ENDPOINT"];
    endpoints.into_iter().any(|name| variable(name).is_some())
        && !is("OTEL_SDK_DISABLED", "true")
        && !is("OTEL_TRACES_EXPORTER", "none")
}

/// The layer that passes spans to the tracer.
pub(crate) fn layer<S>(tracer: SdkTracer) -> impl Layer<S>
where
    S: Subscriber + for<'a> LookupSpan<'a>,
{
    tracing_opentelemetry::layer()
        .with_tracer(tracer)
        .with_context_activation(false)
        .with_location(false)
        .with_target(false)
        .with_threads(false)
        .with_tracked_inactivity(false)
        .with_filter(Targets::new().with_target(SPANS, Level::TRACE).and(dynamic_filter_fn(is_in_trace::<S>)))
}

/// Whether a span is the first of its trace on this node, or a child of an exported span. Background work is not
/// traced.
fn is_in_trace<S>(span: &Metadata<'_>, context: &LayerContext<'_, S>) -> bool
where
    S: Subscriber + for<'a> LookupSpan<'a>,
{
    [REQUEST, FORWARDED].contains(&span.name()) || context.lookup_current().is_some()
}

/// Whether this process exports traces.
pub fn exports_traces() -> bool {
    TRACER.get().is_some()
}

/// Begins the span of a request, in the client's trace if the request has a `traceparent`. If the trace is
/// not sampled, neither this span nor those inside it are exported.
pub fn request_span(method: &str, traceparent: Option<&str>) -> Span {
    if LIMITS.get().is_some_and(|limits| !limits.admit(traceparent, milliseconds(now()))) {
        return Span::none();
    }
    let span = trace_span!(
        target: SPANS,
        REQUEST,
        otel.kind = "server",
        otel.status_code = Empty,
        http.request.method = method,
        http.route = Empty,
        http.response.status_code = Empty,
        request_id = Empty,
    );
    if let Some(parent) = traceparent {
        continue_trace(&span, parent);
    }
    if span.context().span().span_context().is_sampled() { span } else { Span::none() }
}

/// Completes the span of a request. `route` is the matched template.
pub fn request_answered(span: &Span, method: &str, route: &str, request_id: &str, status: u16) {
    if span.is_disabled() {
        return;
    }
    span.record("http.route", route);
    span.record("http.response.status_code", status);
    span.record("request_id", request_id);
    if status >= 500 {
        span.record("otel.status_code", "ERROR");
    }
    span.context().span().update_name(format!("{method} {route}"));
}

/// Begins the span of a forwarded proposal, in the trace of the forwarding node.
pub fn forwarded_span(traceparent: &str) -> Span {
    if traceparent.is_empty() {
        return Span::none();
    }
    let span = trace_span!(target: SPANS, FORWARDED, otel.kind = "server");
    continue_trace(&span, traceparent);
    span
}

/// The `traceparent` that continues the trace of a span elsewhere; `None` if the span is not exported.
pub fn traceparent(span: &Span) -> Option<String> {
    if span.is_disabled() {
        return None;
    }
    let context = span.context();
    let exported = context.span();
    let ids = exported.span_context();
    ids.is_sampled().then(|| format!("00-{}-{}-01", ids.trace_id(), ids.span_id()))
}

/// Exports a proposal step that has just ended, as part of the trace of `traceparent`. `entries` is the number of log
/// entries that shared the step.
pub fn proposal_step(traceparent: &str, name: &'static str, took: Duration, entries: usize) {
    if let Some(tracer) = TRACER.get() {
        export_step(tracer, traceparent, name, took, entries);
    }
}

fn export_step(tracer: &SdkTracer, traceparent: &str, name: &'static str, took: Duration, entries: usize) {
    let ended = now();
    let entries = i64::try_from(entries).unwrap_or(i64::MAX);
    let step = tracer
        .span_builder(name)
        .with_start_time(ended.checked_sub(took).unwrap_or(ended))
        .with_attributes([KeyValue::new("guardian.log_entries", entries)]);
    tracer.build_with_context(step, &remote_context(traceparent)).end_with_timestamp(ended);
}

#[expect(clippy::disallowed_methods, reason = "spans contain the time of day")]
pub(crate) fn now() -> SystemTime {
    SystemTime::now()
}

/// Converts a time to milliseconds since 1970.
fn milliseconds(time: SystemTime) -> u64 {
    let since = time.duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or_default()
}

fn continue_trace(span: &Span, traceparent: &str) {
    if !span.is_disabled() {
        // This fails if trace export is off and the span exists only because the log filter enables it. Then there is
        // no trace to continue, so the error is ignored.
        let _ = span.set_parent(remote_context(traceparent));
    }
}

fn remote_context(traceparent: &str) -> Context {
    TraceContextPropagator::new().extract(&TraceparentHeader(traceparent))
}

/// The only header that is read.
struct TraceparentHeader<'a>(&'a str);

impl Extractor for TraceparentHeader<'_> {
    fn get(&self, header: &str) -> Option<&str> {
        (header == TRACEPARENT).then_some(self.0)
    }

    fn keys(&self) -> Vec<&str> {
        vec![TRACEPARENT]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use opentelemetry_sdk::error::OTelSdkResult;
    use opentelemetry_sdk::trace::{Sampler, SpanData};
    use parking_lot::Mutex;
    use std::sync::Arc;
    use tracing_subscriber::layer::SubscriberExt as _;

    /// An exporter that stores the spans in memory.
    #[derive(Clone, Debug, Default)]
    struct MemoryExporter(Arc<Mutex<Vec<SpanData>>>);

    impl opentelemetry_sdk::trace::SpanExporter for MemoryExporter {
        async fn export(&self, mut batch: Vec<SpanData>) -> OTelSdkResult {
            self.0.lock().append(&mut batch);
            Ok(())
        }
    }

    /// The exported spans of `work`, in the order in which they ended.
    fn exported(sampler: Sampler, work: impl FnOnce(&SdkTracer)) -> Vec<SpanData> {
        let kept = MemoryExporter::default();
        let provider =
            SdkTracerProvider::builder().with_sampler(sampler).with_simple_exporter(kept.clone()).build();
        let tracer = provider.tracer("test");
        let subscriber = tracing_subscriber::registry().with(layer(tracer.clone()));
        tracing::subscriber::with_default(subscriber, || work(&tracer));
        std::mem::take(&mut *kept.0.lock())
    }

    const CLIENT: &str = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

    #[test]
    fn a_trace_continues_on_another_node() {
        let spans = exported(Sampler::AlwaysOn, |tracer| {
            let request = request_span("PUT", Some(CLIENT));
            let own = request.in_scope(|| traceparent(&Span::current())).expect("spans are exported");
            assert!(own.starts_with("00-0af7651916cd43dd8448eb211c80319c-") && own != CLIENT, "{own}");
            export_step(tracer, &own, "flush", Duration::from_millis(5), 3);
            drop(forwarded_span(&own));
            request_answered(&request, "PUT", "/api/v1/projects", "r-1", 503);
            tracing::info_span!("other").in_scope(|| tracing::error!("not exported"));
        });
        let [flush, forwarded, request] = spans.as_slice() else { panic!("{spans:?}") };
        assert_eq!(request.name, "PUT /api/v1/projects");
        assert_eq!(request.parent_span_id.to_string(), "b7ad6b7169203331");
        for inner in [flush, forwarded] {
            assert_eq!(inner.parent_span_id, request.span_context.span_id());
            assert_eq!(inner.span_context.trace_id(), request.span_context.trace_id());
        }
        assert_eq!(flush.attributes, [KeyValue::new("guardian.log_entries", 3_i64)]);
        let took = flush.end_time.duration_since(flush.start_time).expect("start is before end");
        assert_eq!(took, Duration::from_millis(5));
    }

    #[test]
    fn only_parts_of_sampled_requests_are_exported() {
        let work = |_: &SdkTracer| {
            request_span("PUT", None).in_scope(|| drop(trace_span!(target: SPANS, "sql")));
            // Work in the background.
            drop(trace_span!(target: SPANS, "sql"));
        };
        let names = |spans: Vec<SpanData>| spans.into_iter().map(|span| span.name).collect::<Vec<_>>();
        assert_eq!(names(exported(Sampler::AlwaysOn, work)), ["sql", REQUEST]);
        assert_eq!(names(exported(Sampler::AlwaysOff, work)), [""; 0]);
    }

    #[test]
    fn without_the_layer_no_trace_is_continued() {
        assert_eq!(traceparent(&request_span("GET", None)), None);
    }

    #[test]
    fn given_attributes_are_not_replaced() {
        let given = "peer.service.name=a, service.instance.id = pod-7,service.version=9";
        let variable = |name: &str| (name == "OTEL_RESOURCE_ATTRIBUTES").then(|| given.to_owned());
        assert_eq!(default_attributes("node1", variable), [KeyValue::new("service.name", SERVICE)]);
        assert!(
            default_attributes("node1", |_| None)
                .contains(&KeyValue::new("service.instance.id", "node1".to_owned()))
        );
    }

    #[test]
    fn the_environment_decides() {
        let check = |set: &[(&str, &str)], wanted: bool| {
            let variable = |name: &str| {
                set.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).to_owned())
            };
            assert_eq!(is_wanted(variable), wanted, "{set:?}");
        };
        let endpoint = ("OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:4317");
        check(&[], false);
        check(&[endpoint], true);
        check(&[("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "http://127.0.0.1:4318/v1/traces")], true);
        check(&[endpoint, ("OTEL_SDK_DISABLED", "true")], false);
        check(&[endpoint, ("OTEL_TRACES_EXPORTER", "none")], false);
    }
}
