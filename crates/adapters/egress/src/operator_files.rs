//! Credentials and CAs in files that the operator names. They are read for each request, because other programs renew
//! them. Everything here blocks on disk I/O.

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::{ClientConfig, RootCertStore};
use secrecy::zeroize::Zeroizing;
use secrecy::{ExposeSecret as _, SecretString};
use std::error::Error;
use std::path::Path;
use std::sync::Arc;
use tokio_rustls::TlsConnector;

/// The text of a file, without the whitespace around it.
pub(crate) fn password(file: &Path) -> Result<SecretString, Box<dyn Error>> {
    Ok(Zeroizing::new(std::fs::read_to_string(file)?).trim().into())
}

pub(crate) fn token(file: &Path) -> Result<SecretString, Box<dyn Error>> {
    let token = password(file)?;
    let text = token.expose_secret();
    if text.is_empty() || !text.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err("it must contain one token of ASCII characters".into());
    }
    Ok(token)
}

/// The TLS client that trusts only the CAs in a file.
pub(crate) fn trusting(file: &Path) -> Result<TlsConnector, Box<dyn Error>> {
    let mut roots = RootCertStore::empty();
    for certificate in CertificateDer::pem_slice_iter(&std::fs::read(file)?) {
        roots.add(certificate?)?;
    }
    if roots.is_empty() {
        return Err("it has no certificate in PEM".into());
    }
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    Ok(Arc::new(builder.with_root_certificates(roots).with_no_client_auth()).into())
}
