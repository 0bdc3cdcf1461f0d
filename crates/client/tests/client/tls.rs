//! TLS: the client trusts the configured certificate authority instead of those of the system, and presents a
//! client certificate.

use guardian_client::{Client, Error, Method};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use rustls::RootCertStore;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

const ANSWER: &[u8] = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\n{}";

struct Authority(CertifiedIssuer<'static, KeyPair>);

impl Authority {
    fn new() -> Self {
        let mut params = CertificateParams::new(Vec::new()).expect("no names");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().expect("a key");
        Self(CertifiedIssuer::self_signed(params, key).expect("a certificate"))
    }

    /// A certificate for this name, and its key, in PEM.
    fn issue(&self, name: &str) -> (String, String) {
        let key = KeyPair::generate().expect("a key");
        let params = CertificateParams::new([name.to_owned()]).expect("a name");
        (params.signed_by(&key, &self.0).expect("a certificate").pem(), key.serialize_pem())
    }
}

/// A server at `localhost` that requires a client certificate. Returns its URL.
async fn server(authority: &Authority) -> String {
    let (certificate, key) = authority.issue("localhost");
    let mut roots = RootCertStore::empty();
    roots.add(authority.0.der().clone()).expect("an authority");
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let verifier = WebPkiClientVerifier::builder_with_provider(roots.into(), provider.clone()).build();
    let builder = rustls::ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let builder = builder.expect("versions").with_client_cert_verifier(verifier.expect("a verifier"));
    let chain = vec![CertificateDer::from_pem_slice(certificate.as_bytes()).expect("PEM")];
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).expect("PEM");
    let acceptor =
        TlsAcceptor::from(Arc::new(builder.with_single_cert(chain, key).expect("a configuration")));
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let port = listener.local_addr().expect("an address").port();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            // A client that trusts another authority aborts the handshake.
            let Ok(mut stream) = acceptor.accept(stream).await else { continue };
            let mut request = [0; 4096];
            if stream.read(&mut request).await.is_ok() {
                stream.write_all(ANSWER).await.expect("the response is read");
                stream.shutdown().await.expect("a clean end");
            }
        }
    });
    format!("https://localhost:{port}")
}

async fn call(url: &str, ca: Option<String>, identity: Option<(String, String)>) -> Result<Value, Error> {
    let mut client = Client::builder().endpoints([url]).timeout(Duration::from_secs(2));
    if let Some(ca) = ca {
        client = client.ca(ca);
    }
    if let Some((certificate, key)) = identity {
        client = client.client_certificate(certificate + &key);
    }
    client.build()?.call(Method::GET, &["projects"]).json().await
}

#[tokio::test]
async fn only_the_configured_authority_is_trusted() {
    let own = Authority::new();
    let other = Authority::new();
    let url = server(&own).await;
    let identity = own.issue("client");
    call(&url, Some(own.0.pem()), Some(identity.clone())).await.expect("both certificates are trusted");
    call(&url, Some(other.0.pem()), Some(identity.clone())).await.expect_err("another authority");
    call(&url, None, Some(identity)).await.expect_err("the system does not trust the authority");
    call(&url, Some(own.0.pem()), None).await.expect_err("the client certificate is missing");
    call(&url, Some(own.0.pem()), Some(other.issue("client")))
        .await
        .expect_err("the client certificate is from another authority");
}
