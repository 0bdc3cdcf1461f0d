//! Connects the HTTP server to the certificate for clients, and to the export of traces.

use adapter_http::server::{RequestSpans, TlsSource};
use adapter_pki::ClientTls;
use adapter_telemetry::{exports_traces, request_answered, request_span, traceparent};
use application::enrolment::Pass;
use domain::KeyRef;
use rustls_pki_types::CertificateDer;
use std::sync::Arc;

/// `None` if traces are not exported.
pub(crate) fn spans() -> Option<RequestSpans> {
    exports_traces().then_some(RequestSpans { begin: request_span, answered: request_answered, traceparent })
}

pub(crate) fn tls_source(tls: ClientTls) -> Arc<dyn TlsSource> {
    Arc::new(ClientCertificates(tls))
}

struct ClientCertificates(ClientTls);

impl TlsSource for ClientCertificates {
    fn config(&self) -> Arc<rustls::ServerConfig> {
        self.0.config()
    }

    fn key_of(&self, chain: &[CertificateDer<'_>]) -> Option<KeyRef> {
        self.0.key_of(chain)
    }

    fn pass_of(&self, chain: &[CertificateDer<'_>]) -> Option<Pass> {
        let (subject, expires_at) = self.0.instance_of(chain)?;
        Pass::parse(&subject, expires_at)
    }
}
