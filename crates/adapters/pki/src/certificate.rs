//! Reading X.509 certificates: their names and their expiry.

use domain::Timestamp;
use rustls::RootCertStore;
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::crypto::aws_lc_rs;
use rustls::server::ParsedCertificate;
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, UnixTime};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use x509_parser::extensions::GeneralName;
use x509_parser::parse_x509_certificate;
use x509_parser::time::ASN1Time;

const PEM_BEGIN: &str = "-----BEGIN CERTIFICATE-----";
const PEM_END: &str = "-----END CERTIFICATE-----";

/// A file does not contain usable certificates.
#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    /// The file is not PEM, or contains no certificate.
    #[error("{0} contains no PEM certificate")]
    Pem(PathBuf),
    /// A certificate is not X.509.
    #[error("the certificate is not valid X.509")]
    X509,
}

/// The parts of a certificate that Guardian uses.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Certificate {
    /// The subject alternative names (DNS names, URIs, email addresses), then the common name.
    pub names: Vec<String>,
    /// The start of the validity period.
    pub not_before: Timestamp,
    /// The end of the validity period, inclusive.
    pub not_after: Timestamp,
}

/// The certificates of a PEM file, in their order.
pub fn chain(file: &Path, pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, CertificateError> {
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    found.ok().filter(|found| !found.is_empty()).ok_or_else(|| CertificateError::Pem(file.to_owned()))
}

/// The text of each certificate in a PEM file, with Unix line ends.
pub fn pem_blocks(pem: &str) -> Vec<String> {
    let bodies = pem.split(PEM_BEGIN).skip(1).filter_map(|rest| rest.split_once(PEM_END));
    bodies.map(|(body, _)| format!("{PEM_BEGIN}{}{PEM_END}\n", body.replace('\r', ""))).collect()
}

/// The DNS names and IP addresses for which the first certificate of the chain is valid.
pub fn hosts(chain: &[CertificateDer<'_>]) -> Result<Vec<String>, CertificateError> {
    let der = chain.first().ok_or(CertificateError::X509)?;
    let (_, certificate) = parse_x509_certificate(der).map_err(|_| CertificateError::X509)?;
    let alternative = certificate.subject_alternative_name().map_err(|_| CertificateError::X509)?;
    let general = alternative.into_iter().flat_map(|extension| &extension.value.general_names);
    let hosts = general.filter_map(|name| match name {
        GeneralName::DNSName(name) => Some((*name).to_owned()),
        GeneralName::IPAddress(bytes) => {
            let short = <[u8; 4]>::try_from(*bytes).map(IpAddr::from);
            let address = short.or_else(|_| <[u8; 16]>::try_from(*bytes).map(IpAddr::from));
            address.ok().map(|address| address.to_string())
        }
        _ => None,
    });
    Ok(hosts.collect())
}

impl Certificate {
    /// Reads the first (leaf) certificate of the chain.
    pub fn first(chain: &[CertificateDer<'_>]) -> Result<Self, CertificateError> {
        let der = chain.first().ok_or(CertificateError::X509)?;
        let (_, certificate) = parse_x509_certificate(der).map_err(|_| CertificateError::X509)?;
        let alternative = certificate.subject_alternative_name().map_err(|_| CertificateError::X509)?;
        let general = alternative.into_iter().flat_map(|extension| &extension.value.general_names);
        let names = general.filter_map(|name| match name {
            GeneralName::DNSName(name) | GeneralName::URI(name) | GeneralName::RFC822Name(name) => {
                Some(*name)
            }
            _ => None,
        });
        let common = certificate.subject().iter_common_name().filter_map(|name| name.as_str().ok());
        let names = names.chain(common).map(str::to_owned).collect();
        let at = |time: ASN1Time| Timestamp(time.timestamp().saturating_mul(1000));
        let validity = certificate.validity();
        Ok(Self { names, not_before: at(validity.not_before), not_after: at(validity.not_after) })
    }
}

/// Whether the chain leads to one of the authorities and is valid at this time.
pub fn is_trusted(chain: &[CertificateDer<'_>], authorities: &[CertificateDer<'_>], now: Timestamp) -> bool {
    let Some((first, intermediates)) = chain.split_first() else { return false };
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(authorities.iter().cloned());
    let algorithms = aws_lc_rs::default_provider().signature_verification_algorithms.all;
    let now = UnixTime::since_unix_epoch(Duration::from_millis(now.0.unsigned_abs()));
    ParsedCertificate::try_from(first).is_ok_and(|first| {
        verify_server_cert_signed_by_trust_anchor(&first, &roots, intermediates, now, algorithms).is_ok()
    })
}

/// The last certificate of a chain, if it is an authority that has signed itself.
pub(crate) fn root<'a>(chain: &'a [CertificateDer<'_>]) -> Option<&'a [u8]> {
    let last = chain.get(1..)?.last()?;
    let (_, parsed) = parse_x509_certificate(last).ok()?;
    (parsed.is_ca() && parsed.subject() == parsed.issuer()).then_some(last.as_ref())
}

/// When the certificate in a PEM file expires; `None` if the file has none.
pub fn expiry(file: &Path) -> Option<Timestamp> {
    let chain = chain(file, &user_files::fs::read_pem(file).ok()?).ok()?;
    Certificate::first(&chain).ok().map(|certificate| certificate.not_after)
}

/// The inverse of [`format_time`].
pub fn parse_time(text: &str) -> Option<Timestamp> {
    OffsetDateTime::parse(text, &Rfc3339).ok().map(|time| Timestamp(time.unix_timestamp() * 1000))
}

/// The time in RFC 3339, for log messages.
pub fn format_time(at: Timestamp) -> String {
    let time = OffsetDateTime::from_unix_timestamp(at.0 / 1000).ok();
    time.and_then(|time| time.format(&Rfc3339).ok()).unwrap_or_else(|| at.0.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use rcgen::{CertificateParams, DnType, KeyPair, SanType};

    #[test]
    fn names_and_expiry_are_read() {
        let mut params = CertificateParams::new(["api.example.com".to_owned()]).expect("a name");
        let uri = "spiffe://prod/checkout".try_into().expect("a URI");
        params.subject_alt_names.push(SanType::URI(uri));
        params.distinguished_name = rcgen::DistinguishedName::new();
        params.distinguished_name.push(DnType::CommonName, "checkout");
        params.not_after = time::macros::datetime!(2027-01-31 12:00 UTC);
        let key = KeyPair::generate().expect("a key");
        let pem = params.self_signed(&key).expect("a certificate").pem();
        let chain = chain(Path::new("cert.pem"), pem.as_bytes()).expect("a chain");
        let certificate = Certificate::first(&chain).expect("X.509");
        assert_eq!(certificate.names, ["api.example.com", "spiffe://prod/checkout", "checkout"]);
        assert_eq!(format_time(certificate.not_after), "2027-01-31T12:00:00Z");
    }

    #[test]
    fn other_files_are_refused() {
        for text in ["", "-----BEGIN CERTIFICATE-----\n!\n-----END CERTIFICATE-----\n", "certificate"] {
            let refused = chain(Path::new("cert.pem"), text.as_bytes()).expect_err(text);
            assert_eq!(refused.to_string(), "cert.pem contains no PEM certificate");
        }
    }
}
