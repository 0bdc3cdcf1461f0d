//! Connects enrolment to the secrets of the cluster, to TLS for clients, and to the guarded way out to issuers.

use adapter_egress::GuardedEgress;
use adapter_oidc::{ANSWER_BYTES_MAX, IssuerFetcher, WorkloadIssuers};
use adapter_pki::{ClientTls, InstanceCa};
use adapter_security::ClusterPassMint;
use adapter_system::SystemClock;
use anyhow::Context as _;
use application::enrolment::{CertificateIssuer, EnrolmentPorts, Pass};
use application::ports::Clock as _;
use async_trait::async_trait;
use guardian_settings::ServerSettings;
use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

/// The deadline of each of the two requests to an issuer. Both fit into the time of one request to the node.
const ISSUER_TIMEOUT: Duration = Duration::from_secs(4);

/// The ports of enrolment; `None` on a node without the secrets of its cluster. With `http.tls.instance_certificates`,
/// also makes TLS accept the certificates of instances.
pub(crate) fn ports(settings: &ServerSettings) -> anyhow::Result<Option<EnrolmentPorts>> {
    let tls = settings.client_tls.clone();
    let mut certificates: Option<Arc<dyn CertificateIssuer>> = None;
    if let Some(tls) = tls.as_ref().filter(|_| settings.values.http.tls.instance_certificates) {
        let keys = settings.cluster_keys.as_ref();
        let keys =
            keys.context("http.tls.instance_certificates needs the secrets in identity.secrets_dir")?;
        let authority = Arc::new(InstanceCa::new(keys.authority_seeds())?);
        tls.accept_instances(authority.clone())?;
        certificates = Some(Arc::new(InstanceCertificates(authority)));
    }
    let Some(keys) = settings.cluster_keys.clone() else { return Ok(None) };
    let fetcher = GuardedIssuers(GuardedEgress::new(settings.values.egress.allowed()));
    Ok(Some(EnrolmentPorts {
        mint: Arc::new(ClusterPassMint::new(keys, Box::new(move || tls.as_ref().and_then(ClientTls::root)))),
        foreign: Arc::new(WorkloadIssuers::new(Box::new(fetcher))),
        certificates,
    }))
}

struct GuardedIssuers(GuardedEgress);

#[async_trait]
impl IssuerFetcher for GuardedIssuers {
    async fn get(&self, url: &str) -> Result<Vec<u8>, String> {
        self.0.get(url, ANSWER_BYTES_MAX, ISSUER_TIMEOUT).await.map_err(|error| error.to_string())
    }
}

struct InstanceCertificates(Arc<InstanceCa>);

impl CertificateIssuer for InstanceCertificates {
    fn issue(&self, pass: &Pass, public_key: &str) -> Result<String, Box<dyn Error + Send + Sync>> {
        Ok(self.0.issue(&pass.subject(), public_key, SystemClock.now(), pass.expires_at)?)
    }
}
