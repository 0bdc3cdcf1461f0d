//! TLS for clients. The certificate is replaced when its files change. Open connections keep the certificate that they
//! started with.

use crate::InstanceCa;
use crate::certificate::{self, Certificate, CertificateError};
use domain::{Digest, KeyRef, Timestamp};
use parking_lot::RwLock;
use rustls::crypto::aws_lc_rs;
use rustls::server::WebPkiClientVerifier;
use rustls::{RootCertStore, ServerConfig, SupportedProtocolVersion};
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// The protocols for ALPN, in the order of preference.
const ALPN: [&[u8]; 2] = [b"h2", b"http/1.1"];
/// Interval between checks of the files.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// The files and rules of TLS for clients.
#[derive(Clone, Debug)]
pub struct ClientTlsRules {
    /// The certificate chain, PEM.
    pub cert_file: PathBuf,
    /// The private key, PEM.
    pub key_file: PathBuf,
    /// The CA of client certificates, PEM; `None` to not request client certificates.
    pub client_ca_file: Option<PathBuf>,
    /// The accepted versions of TLS.
    pub versions: Vec<&'static SupportedProtocolVersion>,
    /// Maps a name in a client certificate to an API key.
    pub client_keys: BTreeMap<String, KeyRef>,
}

/// The files cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ClientTlsError {
    /// A file cannot be read.
    #[error("{file} cannot be read: {cause}")]
    Read {
        file: PathBuf,
        #[source]
        cause: io::Error,
    },
    /// A certificate cannot be used.
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    /// The private key is not PEM.
    #[error("{0} contains no PEM private key")]
    Key(PathBuf),
    /// The certificate and the key do not match, or use an unsupported algorithm.
    #[error("the certificate and the key cannot be used: {0}")]
    Pair(#[from] rustls::Error),
    /// The authority cannot verify clients.
    #[error("the authority of client certificates cannot be used: {0}")]
    Verifier(#[from] rustls::server::VerifierBuilderError),
}

/// The data loaded from the files.
#[derive(Clone, Debug)]
struct LoadedTls {
    config: Arc<ServerConfig>,
    not_after: Timestamp,
    /// The digest of all files.
    digest: Digest,
    /// The root at the end of the chain, if the file has it.
    root: Option<Arc<[u8]>>,
    instances: Option<Arc<InstanceCa>>,
}

/// TLS for clients, with the current certificate.
#[derive(Clone, Debug)]
pub struct ClientTls {
    rules: Arc<ClientTlsRules>,
    loaded: Arc<RwLock<LoadedTls>>,
}

impl ClientTlsRules {
    /// Reads the files.
    fn load(&self, instances: Option<Arc<InstanceCa>>) -> Result<LoadedTls, ClientTlsError> {
        let read = |file: &PathBuf| {
            user_files::fs::read_pem(file).map_err(|cause| ClientTlsError::Read { file: file.clone(), cause })
        };
        let chain = read(&self.cert_file)?;
        let key = read(&self.key_file)?;
        let authority = self.client_ca_file.as_ref().map(read).transpose()?;
        let digest = Digest::of(&[&chain, &key, authority.as_deref().unwrap_or_default()]);
        let certificates = certificate::chain(&self.cert_file, &chain)?;
        let not_after = Certificate::first(&certificates)?.not_after;
        let root = certificate::root(&certificates).map(Arc::from);
        let key =
            PrivateKeyDer::from_pem_slice(&key).map_err(|_| ClientTlsError::Key(self.key_file.clone()))?;
        let provider = Arc::new(aws_lc_rs::default_provider());
        let builder =
            ServerConfig::builder_with_provider(provider.clone()).with_protocol_versions(&self.versions)?;
        let mut trusted = instances.as_ref().map_or_default(|own| own.roots().to_vec());
        if let (Some(authority), Some(file)) = (authority, &self.client_ca_file) {
            trusted.extend(certificate::chain(file, &authority)?);
        }
        let builder = if trusted.is_empty() {
            builder.with_no_client_auth()
        } else {
            let mut roots = RootCertStore::empty();
            for certificate in trusted {
                roots.add(certificate)?;
            }
            // A client certificate is optional, because a client may also use an API key or sign in.
            let verifier = WebPkiClientVerifier::builder_with_provider(roots.into(), provider);
            builder.with_client_cert_verifier(verifier.allow_unauthenticated().build()?)
        };
        let mut config = builder.with_single_cert(certificates, key)?;
        config.alpn_protocols = ALPN.map(<[u8]>::to_vec).to_vec();
        Ok(LoadedTls { config: config.into(), not_after, digest, root, instances })
    }
}

impl ClientTls {
    /// Reads the files. Fails if the certificate and the key cannot be used.
    pub fn new(rules: ClientTlsRules) -> Result<Self, ClientTlsError> {
        let loaded = rules.load(None)?;
        Ok(Self { rules: rules.into(), loaded: Arc::new(RwLock::new(loaded)) })
    }

    /// The settings for a new connection.
    pub fn config(&self) -> Arc<ServerConfig> {
        self.loaded().config
    }

    /// The API key that a client's verified certificate is mapped to, if any.
    pub fn key_of(&self, chain: &[CertificateDer<'_>]) -> Option<KeyRef> {
        let names = Certificate::first(chain).ok()?.names;
        names.iter().find_map(|name| self.rules.client_keys.get(name)).cloned()
    }

    /// From now on, also accepts the client certificates of this authority.
    pub fn accept_instances(&self, authority: Arc<InstanceCa>) -> Result<(), ClientTlsError> {
        let loaded = self.rules.load(Some(authority))?;
        *self.loaded.write() = loaded;
        Ok(())
    }

    /// The subject and the expiry of a client's verified certificate, if it was issued to an instance.
    pub fn instance_of(&self, chain: &[CertificateDer<'_>]) -> Option<(String, Timestamp)> {
        self.loaded().instances?.holder(chain)
    }

    /// The certificate (DER) with which clients can verify this node, if the chain in the file ends with its root.
    pub fn root(&self) -> Option<Vec<u8>> {
        self.loaded().root.as_deref().map(<[u8]>::to_vec)
    }

    /// When the current certificate expires.
    pub fn not_after(&self) -> Timestamp {
        self.loaded().not_after
    }

    /// Reloads the certificate if the files changed. Keeps the current certificate if the new files are unusable.
    pub async fn reload(&self) -> Result<(), ClientTlsError> {
        let rules = self.rules.clone();
        let instances = self.loaded().instances;
        let read = tokio::task::spawn_blocking(move || rules.load(instances)).await;
        let new = read.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()))?;
        if new.digest != self.loaded().digest {
            tracing::info!(
                expires_at = certificate::format_time(new.not_after),
                "certificate for clients replaced"
            );
            *self.loaded.write() = new;
        }
        Ok(())
    }

    /// Calls [`Self::reload`] in a loop; logs each error once.
    pub async fn follow_files(self) {
        let mut last = None;
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            let error = self.reload().await.err().map(|error| error.to_string());
            if let Some(error) = error.as_ref().filter(|_| error != last) {
                tracing::error!(error, "new certificate for clients not usable: keeping the old one");
            }
            last = error;
        }
    }

    fn loaded(&self) -> LoadedTls {
        self.loaded.read().clone()
    }
}
