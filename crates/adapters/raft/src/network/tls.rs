//! Mutual TLS between nodes: only TLS 1.3, only the cluster's own CAs, one DNS name for each member. The rustls crypto
//! provider is passed explicitly; the process-wide default is not used.

use std::sync::Arc;

use arc_swap::ArcSwap;
use rustls::client::WebPkiServerVerifier;
use rustls::crypto::aws_lc_rs;
use rustls::server::{NoServerSessionStorage, WebPkiClientVerifier};
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio_rustls::TlsConnector;

use super::verifier::MemberVerifier;
use crate::type_config::NodeId;
use domain::peer_dns_name;

/// The protocol for ALPN.
const ALPN_H2: &[u8] = b"h2";

/// The reason why peer TLS could not be set up.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// The input is not PEM or contains something unexpected.
    #[error("{what} is not valid PEM")]
    Pem {
        what: &'static str,
        #[source]
        cause: rustls_pki_types::pem::Error,
    },
    /// The file contains no certificate.
    #[error("{0} contains no certificate")]
    Empty(&'static str),
    /// The CA certificate cannot be used to verify peers.
    #[error("the cluster's CA cannot verify peers")]
    Verifier(#[from] rustls::server::VerifierBuilderError),
    /// The certificate or its key cannot be used.
    #[error("the peer certificate or key is not usable")]
    Rustls(#[from] rustls::Error),
    /// The certificate is for another member or cluster.
    #[error("the peer certificate is not valid for {0}")]
    WrongName(String),
    /// The cluster id or the name does not fit into a DNS name.
    #[error(
        "{0} is not a valid DNS name: are the cluster id and the name made of letters, digits and hyphens?"
    )]
    BadName(String),
}

/// The DNS name in older certificates, which name the node id instead of the member. Such certificates are still
/// accepted.
pub(super) fn node_dns_name(cluster_id: &str, node_id: NodeId) -> String {
    peer_dns_name(cluster_id, &node_label(node_id))
}

/// The part of the DNS name for the node id.
pub(super) fn node_label(node_id: NodeId) -> String {
    format!("node-{node_id}")
}

pub(super) fn server_name(name: String) -> Result<ServerName<'static>, TlsError> {
    ServerName::try_from(name.clone()).map_err(|_| TlsError::BadName(name))
}

/// Checks that a certificate has the given name. The caller must verify the certificate chain first.
pub(super) fn certificate_names(
    certificate: &CertificateDer<'_>,
    name: &ServerName<'_>,
) -> Result<(), webpki::Error> {
    webpki::EndEntityCert::try_from(certificate)?.verify_is_valid_for_subject_name(name)
}

/// The member to which a set of TLS credentials belongs.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PeerIdentity {
    pub cluster_id: String,
    /// The name of the member.
    pub name: String,
    /// The current node id of the member.
    pub node_id: NodeId,
}

/// The TLS credentials of a node for its peers. Clones share the credentials, so [`Self::replace`] affects all clones.
#[derive(Clone, Debug)]
pub struct PeerTls {
    own: PeerIdentity,
    credentials: Arc<ArcSwap<PeerCredentials>>,
}

#[derive(Debug)]
struct PeerCredentials {
    client: ClientConfig,
    verifier: Arc<WebPkiServerVerifier>,
    server: Arc<ServerConfig>,
}

impl PeerTls {
    /// Takes the CAs, the node's certificate chain and its key, all as PEM. Fails if the certificate is not for
    /// this member of this cluster.
    pub fn from_pem(own: PeerIdentity, ca: &[u8], chain: &[u8], key: &[u8]) -> Result<Self, TlsError> {
        let credentials = PeerCredentials::from_pem(&own, ca, chain, key)?;
        Ok(Self { own, credentials: Arc::new(ArcSwap::from_pointee(credentials)) })
    }

    /// Replaces the credentials for new connections. Takes the same files as [`Self::from_pem`]. On error, the current
    /// credentials stay in use.
    pub fn replace(&self, ca: &[u8], chain: &[u8], key: &[u8]) -> Result<(), TlsError> {
        self.credentials.store(Arc::new(PeerCredentials::from_pem(&self.own, ca, chain, key)?));
        Ok(())
    }

    pub fn cluster_id(&self) -> &str {
        &self.own.cluster_id
    }

    /// The name of the member.
    pub fn name(&self) -> &str {
        &self.own.name
    }

    /// The node id of the member.
    pub fn node_id(&self) -> NodeId {
        self.own.node_id
    }

    /// The same credentials with a false node id.
    #[cfg(test)]
    pub(crate) fn claiming(mut self, node_id: NodeId) -> Self {
        self.own.node_id = node_id;
        self
    }

    /// The client side of a connection to a node. The certificate of the server must name the member, or `node_id`.
    pub(super) fn connector(&self, node_id: NodeId) -> Result<TlsConnector, TlsError> {
        let credentials = self.credentials.load();
        let by_id = server_name(node_dns_name(self.cluster_id(), node_id))?;
        let verifier = MemberVerifier::new(credentials.verifier.clone(), by_id);
        let mut client = credentials.client.clone();
        client.dangerous().set_certificate_verifier(Arc::new(verifier));
        Ok(TlsConnector::from(Arc::new(client)))
    }

    pub(super) fn server_config(&self) -> Arc<ServerConfig> {
        self.credentials.load().server.clone()
    }
}

impl PeerCredentials {
    fn from_pem(own: &PeerIdentity, ca: &[u8], chain: &[u8], key: &[u8]) -> Result<Self, TlsError> {
        let ca = certificates("the CA file", ca)?;
        let chain = certificates("the peer certificate file", chain)?;
        let key = PrivateKeyDer::from_pem_slice(key)
            .map_err(|cause| TlsError::Pem { what: "the peer key file", cause })?;
        check_owner(own, &chain)?;

        let mut roots = RootCertStore::empty();
        for certificate in ca {
            roots.add(certificate)?;
        }
        let roots = Arc::new(roots);
        let provider = Arc::new(aws_lc_rs::default_provider());
        let versions = [&rustls::version::TLS13];

        let verifier =
            WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone()).build()?;
        let mut server = ServerConfig::builder_with_provider(provider.clone())
            .with_protocol_versions(&versions)?
            .with_client_cert_verifier(verifier)
            .with_single_cert(chain.clone(), key.clone_key())?;
        server.alpn_protocols = vec![ALPN_H2.to_vec()];
        // Resumed sessions are not verified again, and peers connect rarely, so resumption is disabled.
        server.session_storage = Arc::new(NoServerSessionStorage {});
        server.send_tls13_tickets = 0;

        let verifier =
            WebPkiServerVerifier::builder_with_provider(roots.clone(), provider.clone()).build()?;
        let mut client = ClientConfig::builder_with_provider(provider)
            .with_protocol_versions(&versions)?
            .with_root_certificates(roots)
            .with_client_auth_cert(chain, key)?;
        client.alpn_protocols = vec![ALPN_H2.to_vec()];
        client.resumption = rustls::client::Resumption::disabled();
        Ok(Self { client, verifier, server: Arc::new(server) })
    }
}

/// Checks that the certificate names the member, or its node id.
fn check_owner(own: &PeerIdentity, chain: &[CertificateDer<'_>]) -> Result<(), TlsError> {
    let name = peer_dns_name(&own.cluster_id, &own.name);
    // Checks that DNS names can be formed for all node ids.
    server_name(node_dns_name(&own.cluster_id, u64::MAX))?;
    let certificate = chain.first().ok_or(TlsError::Empty("the peer certificate file"))?;
    for accepted in [name.clone(), node_dns_name(&own.cluster_id, own.node_id)] {
        if certificate_names(certificate, &server_name(accepted)?).is_ok() {
            return Ok(());
        }
    }
    Err(TlsError::WrongName(name))
}

fn certificates(what: &'static str, pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let found: Vec<_> = CertificateDer::pem_slice_iter(pem)
        .collect::<Result<_, _>>()
        .map_err(|cause| TlsError::Pem { what, cause })?;
    if found.is_empty() {
        return Err(TlsError::Empty(what));
    }
    Ok(found)
}
