//! Certificates for peers: one certificate authority per cluster, one certificate per member.
//!
//! Private keys leave this module only as PEM text, for files readable by their owner only.

use crate::certificate;
use domain::peer_dns_name;
use domain::{ClusterId, Timestamp};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose,
};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;
use time::{Duration, OffsetDateTime};
use x509_parser::parse_x509_certificate;

/// Validity of the cluster's CA.
const CA_VALIDITY: Duration = Duration::days(3650);
/// Validity of a node's certificate.
const NODE_VALIDITY: Duration = Duration::days(1826);
/// Validity of the client-facing server certificate: the longest that all browsers accept.
const SERVER_VALIDITY: Duration = Duration::days(825);
/// How far certificates are backdated, for nodes whose clock is behind.
const CLOCK_SKEW: Duration = Duration::hours(1);

/// A certificate could not be created.
#[derive(Debug, thiserror::Error)]
pub enum PkiError {
    /// The generator failed.
    #[error("the certificate could not be created")]
    Rcgen(#[from] rcgen::Error),
    /// The clock is out of range.
    #[error("the system time is outside the range that certificates support")]
    Clock(#[from] time::error::ComponentRange),
}

/// A certificate and its private key, both PEM.
pub struct Credentials {
    pub cert_pem: String,
    /// The private key: a secret.
    pub key_pem: String,
}

impl std::fmt::Debug for Credentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Credentials").finish_non_exhaustive()
    }
}

/// The certificate authority of one cluster.
#[derive(Debug)]
pub struct ClusterCa {
    cluster_id: ClusterId,
    issuer: Issuer<'static, KeyPair>,
    cert_pem: String,
    now: OffsetDateTime,
}

impl ClusterCa {
    /// Creates a new authority (ECDSA on P-256), valid for ten years from `now`.
    pub fn new(cluster_id: &ClusterId, now: Timestamp) -> Result<Self, PkiError> {
        let now = OffsetDateTime::from_unix_timestamp(now.0 / 1000)?;
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
        let mut params = authority(cluster_id)?;
        params.not_before = now - CLOCK_SKEW;
        params.not_after = now + CA_VALIDITY;
        let cert_pem = params.self_signed(&key)?.pem();
        Ok(Self { cluster_id: cluster_id.clone(), issuer: Issuer::new(params, key), cert_pem, now })
    }

    /// Loads an existing authority from the output of [`Self::credentials`], to issue more certificates. They
    /// are valid from `now`.
    pub fn load(
        cluster_id: &ClusterId,
        cert_pem: &str,
        key_pem: &str,
        now: Timestamp,
    ) -> Result<Self, PkiError> {
        let now = OffsetDateTime::from_unix_timestamp(now.0 / 1000)?;
        let key = KeyPair::from_pem(key_pem)?;
        let params = authority(cluster_id)?;
        let issuer = Issuer::new(params, key);
        Ok(Self { cluster_id: cluster_id.clone(), issuer, cert_pem: cert_pem.to_owned(), now })
    }

    /// A new authority that replaces those with the certificates `former_pem`, without their keys. Its PEM text also
    /// contains those certificates, once each, so that the old and the new authorities are trusted.
    pub fn replacing(cluster_id: &ClusterId, former_pem: &str, now: Timestamp) -> Result<Self, PkiError> {
        let mut next = Self::new(cluster_id, now)?;
        for former in certificate::pem_blocks(former_pem) {
            if !next.cert_pem.contains(&former) {
                next.cert_pem.push_str(&former);
            }
        }
        Ok(next)
    }

    /// Whether the private key is that of the first certificate. Otherwise nobody would trust what it issues.
    pub fn has_matching_key(&self) -> bool {
        CertificateDer::from_pem_slice(self.cert_pem.as_bytes()).is_ok_and(|der| {
            parse_x509_certificate(&der).is_ok_and(|(_, first)| {
                *first.public_key().subject_public_key.data == *self.issuer.key().public_key_raw()
            })
        })
    }

    /// Removes the certificates of former authorities.
    pub fn drop_former(&mut self) {
        self.cert_pem = certificate::pem_blocks(&self.cert_pem).into_iter().next().unwrap_or_default();
    }

    /// The authority's certificate and private key.
    pub fn credentials(&self) -> Credentials {
        Credentials { cert_pem: self.cert_pem.clone(), key_pem: self.issuer.key().serialize_pem() }
    }

    /// Issues the credentials of a member, valid for both TLS server and TLS client. The name `*` gives a wildcard
    /// certificate for every member.
    pub fn issue(&self, member: &str) -> Result<Credentials, PkiError> {
        let name = peer_dns_name(self.cluster_id.as_str(), member);
        self.sign(format!("Guardian member {member}"), vec![name], NODE_VALIDITY)
    }

    /// Issues the credentials of a client-facing server. The names are DNS names or IP addresses.
    pub fn issue_server(&self, names: &[&str]) -> Result<Credentials, PkiError> {
        let names = names.iter().map(|name| (*name).to_owned()).collect();
        // With the subject of its authority, OpenSSL would take the certificate for self-signed.
        self.sign(format!("Guardian server {}", self.cluster_id), names, SERVER_VALIDITY)
    }

    fn sign(&self, subject: String, names: Vec<String>, validity: Duration) -> Result<Credentials, PkiError> {
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
        let mut params = CertificateParams::new(names)?;
        params.distinguished_name.push(DnType::CommonName, subject);
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.use_authority_key_identifier_extension = true;
        params.not_before = self.now - CLOCK_SKEW;
        params.not_after = self.now + validity;
        let cert_pem = params.signed_by(&key, &self.issuer)?.pem();
        Ok(Credentials { cert_pem, key_pem: key.serialize_pem() })
    }
}

fn authority(cluster_id: &ClusterId) -> Result<CertificateParams, PkiError> {
    let mut params = CertificateParams::new([])?;
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params.distinguished_name.push(DnType::CommonName, format!("Guardian cluster {cluster_id}"));
    Ok(params)
}

#[cfg(test)]
mod tests {
    use super::*;
    use adapter_raft::network::{PeerIdentity, PeerTls};

    const NOW: Timestamp = Timestamp(1_795_000_000_000);

    fn accepted(ca: &ClusterCa, cluster: &str, member: &str, credentials: &Credentials) -> bool {
        let cert = credentials.cert_pem.as_bytes();
        let key = credentials.key_pem.as_bytes();
        let own = PeerIdentity { cluster_id: cluster.to_owned(), name: member.to_owned(), node_id: 1 };
        PeerTls::from_pem(own, ca.credentials().cert_pem.as_bytes(), cert, key).is_ok()
    }

    #[test]
    fn a_certificate_is_valid_for_the_members_that_it_names_in_one_cluster() {
        let ca = ClusterCa::new(&ClusterId::parse("test").expect("an id"), NOW).expect("a CA");
        let credentials = ca.issue("a").expect("credentials");
        assert!(accepted(&ca, "test", "a", &credentials));
        assert!(!accepted(&ca, "test", "b", &credentials), "another member");
        assert!(!accepted(&ca, "other", "a", &credentials), "another cluster");
        let all = ca.issue("*").expect("credentials");
        assert!(accepted(&ca, "test", "a", &all) && accepted(&ca, "test", "b", &all));
        assert!(!accepted(&ca, "other", "a", &all), "another cluster");
    }

    #[test]
    fn a_loaded_authority_issues_further_certificates() {
        let id = ClusterId::parse("test").expect("an id");
        let made = ClusterCa::new(&id, NOW).expect("a CA");
        let Credentials { cert_pem, key_pem } = made.credentials();
        let kept = ClusterCa::load(&id, &cert_pem, &key_pem, NOW).expect("the same CA");
        assert!(accepted(&made, "test", "a", &kept.issue("a").expect("credentials")));
    }

    #[test]
    fn private_keys_are_hidden_in_debug_output() {
        let ca = ClusterCa::new(&ClusterId::parse("test").expect("an id"), NOW).expect("a CA");
        assert!(!format!("{:?}", ca.credentials()).contains("PRIVATE"));
    }
}
