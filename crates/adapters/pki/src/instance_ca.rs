//! The authority of enrolled instances. Every node derives the same one from a secret of the cluster. It signs nothing
//! but client certificates, and members never trust it.

use crate::PkiError;
use crate::certificate::Certificate;
use domain::Timestamp;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyPair, KeyUsagePurpose, PublicKeyData, SanType, SerialNumber, SignatureAlgorithm,
};
use rustls::RootCertStore;
use rustls::crypto::aws_lc_rs;
use rustls::server::WebPkiClientVerifier;
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, SubjectPublicKeyInfoDer, UnixTime};
use time::{Duration, OffsetDateTime};
use x509_parser::prelude::{FromDer as _, SubjectPublicKeyInfo};

/// The start of the URI that names the holder of a certificate.
const URI_PREFIX: &str = "urn:guardian:instance:";
/// The start of an Ed25519 key in PKCS#8, after which the seed follows (RFC 8410).
const ED25519_HEAD: &[u8] = b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";
/// How far certificates are backdated, for nodes whose clock is behind.
const CLOCK_SKEW: Duration = Duration::hours(1);

/// The authorities of instances, one for each secret. The first issues, and all are trusted.
#[derive(Debug)]
pub struct InstanceCa {
    issuers: Vec<Issuer<'static, KeyPair>>,
    roots: Vec<CertificateDer<'static>>,
}

/// The public key of an instance.
struct HolderKey {
    raw: Vec<u8>,
    algorithm: &'static SignatureAlgorithm,
}

impl PublicKeyData for HolderKey {
    fn der_bytes(&self) -> &[u8] {
        &self.raw
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        self.algorithm
    }
}

impl InstanceCa {
    /// The authorities whose Ed25519 keys have these seeds.
    pub fn new(seeds: impl IntoIterator<Item = [u8; 32]>) -> Result<Self, PkiError> {
        let mut issuers = Vec::new();
        let mut roots = Vec::new();
        for seed in seeds {
            let key = KeyPair::try_from([ED25519_HEAD, &seed].concat())?;
            let mut mark = domain::Digest::of(&[key.der_bytes()]).to_string();
            mark.truncate(16);
            let mut params = named(format!("Guardian instances {mark}"));
            params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
            params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
            roots.push(params.self_signed(&key)?.der().clone());
            issuers.push(Issuer::new(params, key));
        }
        Ok(Self { issuers, roots })
    }

    pub(crate) fn roots(&self) -> &[CertificateDer<'static>] {
        &self.roots
    }

    /// A client certificate (PEM) for an Ed25519 or P-256 key, given as its `SubjectPublicKeyInfo` in base64.
    pub fn issue(
        &self,
        subject: &str,
        public_key: &str,
        now: Timestamp,
        until: Timestamp,
    ) -> Result<String, PkiError> {
        let pem = format!("-----BEGIN PUBLIC KEY-----\n{public_key}\n-----END PUBLIC KEY-----\n");
        let der = SubjectPublicKeyInfoDer::from_pem_slice(pem.as_bytes()).ok();
        let raw = der.and_then(|der| {
            Some(SubjectPublicKeyInfo::from_der(&der).ok()?.1.subject_public_key.data.to_vec())
        });
        let (raw, issuer) = raw.zip(self.issuers.first()).ok_or(rcgen::Error::CouldNotParseKeyPair)?;
        let algorithm = if raw.len() == 32 { &rcgen::PKCS_ED25519 } else { &rcgen::PKCS_ECDSA_P256_SHA256 };
        // The name of the instance stays out of the common name, which `client_keys` could map to an API key.
        let mut params = named("Guardian instance".to_owned());
        params.subject_alt_names = vec![SanType::URI(format!("{URI_PREFIX}{subject}").try_into()?)];
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        params.use_authority_key_identifier_extension = true;
        params.not_before = OffsetDateTime::from_unix_timestamp(now.0 / 1000)? - CLOCK_SKEW;
        params.not_after = OffsetDateTime::from_unix_timestamp(until.0 / 1000)?;
        let serial = domain::Digest::of(&[subject.as_bytes(), &now.0.to_be_bytes()]);
        params.serial_number = Some(SerialNumber::from_slice(&serial.0[..16]));
        Ok(params.signed_by(&HolderKey { raw, algorithm }, issuer)?.pem())
    }

    /// The subject and the expiry of a certificate from these authorities. Another authority that the node trusts for
    /// clients cannot name an instance.
    pub fn holder(&self, chain: &[CertificateDer<'_>]) -> Option<(String, Timestamp)> {
        let Certificate { names, not_after, .. } = Certificate::first(chain).ok()?;
        let subject = names.first()?.strip_prefix(URI_PREFIX)?;
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(self.roots.iter().cloned());
        let verifier =
            WebPkiClientVerifier::builder_with_provider(roots.into(), aws_lc_rs::default_provider().into());
        // The caller compares the expiry with its clock at each request.
        let at = UnixTime::since_unix_epoch(std::time::Duration::from_millis(not_after.0.unsigned_abs()));
        verifier.build().ok()?.verify_client_cert(chain.first()?, &[], at).ok()?;
        Some((subject.to_owned(), not_after))
    }
}

fn named(common_name: String) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, common_name);
    params
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;

    const NOW: Timestamp = Timestamp(1_795_000_000_000);
    const UNTIL: Timestamp = Timestamp(NOW.0 + 86_400_000);

    #[test]
    fn a_certificate_names_its_holder_only_where_its_secret_is_known() {
        let ca = |seeds: &[u8]| InstanceCa::new(seeds.iter().map(|byte| [*byte; 32])).expect("authorities");
        for algorithm in [&rcgen::PKCS_ED25519, &rcgen::PKCS_ECDSA_P256_SHA256] {
            let pem = KeyPair::generate_for(algorithm).expect("a key").public_key_pem();
            let public_key: String = pem.lines().filter(|line| !line.starts_with('-')).collect();
            let issued = ca(&[1]).issue("shop/k/web-1/7", &public_key, NOW, UNTIL).expect("a certificate");
            let chain = crate::certificate::chain(Path::new("issued"), issued.as_bytes()).expect("PEM");
            let holder = Some(("shop/k/web-1/7".to_owned(), UNTIL));
            assert_eq!(ca(&[1]).holder(&chain), holder, "another node");
            assert_eq!(ca(&[2, 1]).holder(&chain), holder, "after a new secret");
            assert_eq!(ca(&[2]).holder(&chain), None, "another authority");
        }
    }
}
