//! Reloads the peer certificate when its files change, without a restart. Existing connections stay open.

use adapter_pki::certificate;
use adapter_raft::network::PeerTls;
use adapter_system::SystemClock;
use adapter_telemetry::Metrics;
use anyhow::{Context as _, bail};
use application::ports::{Clock as _, HeldKey, HeldKeyKind, KeyStage};
use domain::Digest;
use parking_lot::Mutex;
use rustls::pki_types::CertificateDer;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// Interval between checks of the files.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// The number of hexadecimal digits of a certificate's SHA-256 that serve as its fingerprint.
const FINGERPRINT_DIGITS: usize = 16;

/// The files of `[peer]`.
#[derive(Clone, Debug)]
pub struct PeerFiles {
    /// The trusted authorities of peers, PEM; the newest first.
    pub authorities: PathBuf,
    /// The certificate chain of this member, PEM.
    pub certificate: PathBuf,
    /// The private key, PEM.
    pub key: PathBuf,
    /// The authorities that the node trusts. They differ from the file while that is not usable.
    pub(crate) loaded: Arc<Mutex<Vec<HeldKey>>>,
}

impl PeerFiles {
    /// Checks the files in a loop, and replaces the credentials if the files changed. If the new files are not usable,
    /// logs the error once and keeps the current credentials.
    pub async fn follow(self, tls: PeerTls, metrics: Arc<Metrics>) {
        self.report(&metrics, false);
        let mut known = None;
        let mut last_error = None;
        loop {
            let files = self.clone();
            let current = tls.clone();
            let read = tokio::task::spawn_blocking(move || files.replace(&current, known)).await;
            match read.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic())) {
                Ok(digest) => {
                    if known.is_some_and(|known| known != digest) {
                        self.report(&metrics, true);
                    }
                    known = Some(digest);
                    last_error = None;
                }
                Err(error) => {
                    let error = format!("{error:#}");
                    if last_error.as_ref() != Some(&error) {
                        tracing::error!(error, "new certificate for peers not usable: keeping the old one");
                    }
                    last_error = Some(error);
                }
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    /// Empty until [`Self::follow`] has read the files.
    pub(crate) fn loaded_authorities(&self) -> Vec<HeldKey> {
        self.loaded.lock().clone()
    }

    /// Loads the files if their digest differs from `known`. Returns the new digest.
    fn replace(&self, tls: &PeerTls, known: Option<Digest>) -> anyhow::Result<Digest> {
        let read = |file: &PathBuf| {
            user_files::fs::read_pem(file).with_context(|| format!("{} cannot be read", file.display()))
        };
        let ca = read(&self.authorities)?;
        let chain = read(&self.certificate)?;
        let key = read(&self.key)?;
        let digest = Digest::of(&[&ca, &chain, &key]);
        if known != Some(digest) {
            let own = certificate::chain(&self.certificate, &chain)?;
            let authorities = certificate::chain(&self.authorities, &ca)?;
            // The other members would refuse this certificate.
            if !certificate::is_trusted(&own, &authorities, SystemClock.now()) {
                bail!("{} has expired or is not signed by a trusted CA", self.certificate.display());
            }
            tls.replace(&ca, &chain, &key)?;
            *self.loaded.lock() = describe(&authorities, &own);
        }
        Ok(digest)
    }

    /// Reports certificate expiry times as metrics, and also logs them for new certificates.
    fn report(&self, metrics: &Metrics, is_new: bool) {
        for (name, file) in [("peer", &self.certificate), ("authority", &self.authorities)] {
            let Some(at) = certificate::expiry(file) else { continue };
            metrics.certificate_expires(name, at.0 / 1000);
            if is_new {
                tracing::info!(
                    certificate = name,
                    expires_at = certificate::format_time(at),
                    "certificate replaced"
                );
            }
        }
    }
}

/// The authorities, the newest first. The current one has signed the chain `own`.
fn describe(authorities: &[CertificateDer<'_>], own: &[CertificateDer<'_>]) -> Vec<HeldKey> {
    let mut held = Vec::new();
    let mut unused = KeyStage::Next;
    for authority in authorities {
        let stage = if certificate::is_trusted(own, std::slice::from_ref(authority), SystemClock.now()) {
            unused = KeyStage::Old;
            KeyStage::Current
        } else {
            unused
        };
        held.push(authority_key(HeldKeyKind::PeerCa, authority, stage));
    }
    held
}

/// Describes the certificate of an authority. Its age counts from the start of its validity.
pub(crate) fn authority_key(kind: HeldKeyKind, der: &[u8], stage: KeyStage) -> HeldKey {
    let fingerprint: String = Digest::of(&[der]).to_string().chars().take(FINGERPRINT_DIGITS).collect();
    let parsed = certificate::Certificate::first(&[CertificateDer::from(der)]).ok();
    HeldKey {
        created_at: parsed.map(|parsed| parsed.not_before),
        ..HeldKey::unnamed(kind, &fingerprint, stage)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use adapter_pki::ClusterCa;
    use adapter_raft::network::PeerIdentity;
    use domain::ClusterId;
    use std::fs;

    #[test]
    fn unusable_files_are_refused_and_changed_ones_replace_the_credentials() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = |name: &str| folder.path().join(name);
        let files = PeerFiles {
            authorities: file("ca"),
            certificate: file("cert"),
            key: file("key"),
            loaded: Arc::default(),
        };
        let cluster = ClusterId::parse("test").expect("an id");
        let ca = ClusterCa::new(&cluster, SystemClock.now()).expect("an authority");
        let write = |member: &str| {
            let own = ca.issue(member).expect("a certificate");
            fs::write(&files.authorities, ca.credentials().cert_pem).expect("written");
            fs::write(&files.certificate, own.cert_pem).expect("written");
            fs::write(&files.key, own.key_pem).expect("written");
        };
        write("a");
        let read = |file: &PathBuf| fs::read(file).expect("readable");
        let own = PeerIdentity { cluster_id: cluster.to_string(), name: "a".to_owned(), node_id: 1 };
        let tls =
            PeerTls::from_pem(own, &read(&files.authorities), &read(&files.certificate), &read(&files.key))
                .expect("credentials");
        let first = files.replace(&tls, None).expect("usable");
        assert_eq!(files.replace(&tls, Some(first)).expect("unchanged"), first);
        write("b");
        assert!(files.replace(&tls, Some(first)).is_err(), "the certificate of another member");
        let other = ClusterCa::new(&cluster, SystemClock.now()).expect("an authority");
        fs::write(&files.authorities, other.credentials().cert_pem).expect("written");
        assert!(files.replace(&tls, Some(first)).is_err(), "another authority");
        write("*");
        assert_ne!(files.replace(&tls, Some(first)).expect("usable"), first);
    }
}
