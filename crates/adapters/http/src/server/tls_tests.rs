//! Tests of TLS for clients with real connections, in process.

use super::tests::rules;
use super::*;
use crate::TlsConnection;
use adapter_pki::{ClientTls, ClientTlsRules};
use axum::Extension;
use axum::routing::get;
use domain::{ApiKeyId, KeyRef, ProjectName};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use rustls::crypto::aws_lc_rs;
use rustls::version::{TLS12, TLS13};
use rustls::{ClientConfig, RootCertStore, SupportedProtocolVersion};
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use std::path::Path;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

/// Maximum time until changed files are used.
const REPLACED_WITHIN: Duration = Duration::from_secs(20);

struct ClientCertificates(ClientTls);

impl TlsSource for ClientCertificates {
    fn config(&self) -> Arc<rustls::ServerConfig> {
        self.0.config()
    }

    fn key_of(&self, chain: &[CertificateDer<'_>]) -> Option<KeyRef> {
        self.0.key_of(chain)
    }
}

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

    /// Connects to the server with this authority as the only trusted one.
    async fn connect(
        &self,
        server: &HttpServer,
        identity: Option<(String, String)>,
    ) -> io::Result<TlsStream<TcpStream>> {
        let mut config = self.client(&[&TLS13, &TLS12], identity);
        config.alpn_protocols = vec![b"http/1.1".to_vec()];
        connect_with(server, config).await
    }

    /// A client that offers these TLS versions and no ALPN protocol.
    fn client(
        &self,
        versions: &[&'static SupportedProtocolVersion],
        identity: Option<(String, String)>,
    ) -> ClientConfig {
        let mut roots = RootCertStore::empty();
        roots.add(self.0.der().clone()).expect("an authority");
        let provider = Arc::new(aws_lc_rs::default_provider());
        let builder = ClientConfig::builder_with_provider(provider);
        let builder = builder.with_protocol_versions(versions).expect("versions");
        let builder = builder.with_root_certificates(roots);
        match identity {
            Some((certificate, key)) => {
                let chain = vec![CertificateDer::from_pem_slice(certificate.as_bytes()).expect("PEM")];
                let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).expect("PEM");
                builder.with_client_auth_cert(chain, key).expect("a pair")
            }
            None => builder.with_no_client_auth(),
        }
    }
}

async fn connect_with(server: &HttpServer, config: ClientConfig) -> io::Result<TlsStream<TcpStream>> {
    let tcp = TcpStream::connect(server.addr()).await?;
    let name = ServerName::try_from("localhost").expect("a name");
    TlsConnector::from(Arc::new(config)).connect(name, tcp).await
}

/// Writes the certificate and its key into a new folder and points the symlink `tls` to it, as Kubernetes does.
fn place(dir: &Path, folder: &str, (certificate, key): &(String, String)) {
    let new = dir.join(folder);
    std::fs::create_dir(&new).expect("a folder");
    std::fs::write(new.join("tls.crt"), certificate).expect("written");
    std::fs::write(new.join("tls.key"), key).expect("written");
    let link = dir.join("next");
    std::os::unix::fs::symlink(&new, &link).expect("a link");
    std::fs::rename(&link, dir.join("tls")).expect("switched");
}

fn rules_in(dir: &Path) -> ClientTlsRules {
    ClientTlsRules {
        cert_file: dir.join("tls/tls.crt"),
        key_file: dir.join("tls/tls.key"),
        client_ca_file: None,
        versions: vec![&TLS13, &TLS12],
        client_keys: [].into(),
    }
}

/// A server that answers with the API key of the client certificate.
async fn serve(tls: ClientTls) -> HttpServer {
    let key = async |Extension(tls): Extension<TlsConnection>| match tls.key {
        Some(key) => key.id.to_string(),
        None => "no key".to_owned(),
    };
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let router = Router::new().route("/", get(key));
    HttpServer::start(
        listener,
        router,
        Some(Arc::new(ClientCertificates(tls))),
        rules(),
        AccessLog::new(0, String::new()),
    )
    .expect("a server")
}

/// Sends a request and reads the response; the connection stays open.
async fn ask(stream: &mut TlsStream<TcpStream>) -> io::Result<String> {
    stream.write_all(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n").await?;
    let mut buffer = [0; 4096];
    let read = tokio::time::timeout(Duration::from_secs(30), stream.read(&mut buffer)).await??;
    Ok(String::from_utf8_lossy(&buffer[..read]).into_owned())
}

#[tokio::test]
async fn a_changed_certificate_is_used_for_new_connections() {
    let dir = TempDir::new().expect("a folder");
    let first = Authority::new();
    let second = Authority::new();
    place(dir.path(), "first", &first.issue("localhost"));
    let tls = ClientTls::new(rules_in(dir.path())).expect("a certificate");
    let following = tokio::spawn(tls.clone().follow_files());
    let server = serve(tls.clone()).await;
    let mut open = first.connect(&server, None).await.expect("the first authority");
    assert!(ask(&mut open).await.expect("a response").ends_with("no key"));

    // A mismatched key is refused, and the current pair stays in use.
    let unmatched = (second.issue("localhost").0, second.issue("localhost").1);
    place(dir.path(), "unmatched", &unmatched);
    tls.reload().await.expect_err("the key is that of another certificate");
    first.connect(&server, None).await.expect("still the first one");

    place(dir.path(), "second", &second.issue("localhost"));
    let replaced = async {
        while second.connect(&server, None).await.is_err() {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(REPLACED_WITHIN, replaced).await.expect("replaced in time");
    first.connect(&server, None).await.expect_err("the first certificate is gone");
    assert!(ask(&mut open).await.expect("an open connection stays").ends_with("no key"));
    following.abort();
}

#[tokio::test]
async fn a_client_certificate_stands_for_an_api_key() {
    let dir = TempDir::new().expect("a folder");
    let authority = Authority::new();
    let clients = Authority::new();
    place(dir.path(), "only", &authority.issue("localhost"));
    std::fs::write(dir.path().join("clients.pem"), clients.0.pem()).expect("written");
    let key = KeyRef {
        project: Some(ProjectName::parse("demo").expect("a name")),
        id: ApiKeyId::parse("checkout").expect("an id"),
    };
    let rules = ClientTlsRules {
        client_ca_file: Some(dir.path().join("clients.pem")),
        client_keys: [("checkout.example.com".to_owned(), key)].into(),
        ..rules_in(dir.path())
    };
    let server = serve(ClientTls::new(rules).expect("a certificate")).await;
    let asked = async |identity| {
        let mut stream = authority.connect(&server, identity).await?;
        ask(&mut stream).await
    };
    let known = asked(Some(clients.issue("checkout.example.com"))).await.expect("a response");
    assert!(known.ends_with("\r\n\r\ncheckout"), "{known}");
    let other = asked(Some(clients.issue("other.example.com"))).await.expect("a response");
    assert!(other.ends_with("no key"), "{other}");
    assert!(asked(None).await.expect("a response").ends_with("no key"), "a certificate is optional");
    let foreign = asked(Some(authority.issue("checkout.example.com"))).await;
    assert!(foreign.is_err() || foreign.is_ok_and(|text| text.is_empty()), "another authority");
}

#[tokio::test]
async fn http_2_is_preferred_and_a_version_below_the_minimum_is_refused() {
    let dir = TempDir::new().expect("a folder");
    let authority = Authority::new();
    place(dir.path(), "only", &authority.issue("localhost"));
    let both = serve(ClientTls::new(rules_in(dir.path())).expect("a certificate")).await;
    let mut client = authority.client(&[&TLS12], None);
    client.alpn_protocols = vec![b"http/1.1".to_vec(), b"h2".to_vec()];
    let stream = connect_with(&both, client.clone()).await.expect("TLS 1.2 is accepted");
    assert_eq!(stream.get_ref().1.alpn_protocol(), Some(&b"h2"[..]));

    let newest = ClientTlsRules { versions: vec![&TLS13], ..rules_in(dir.path()) };
    let newest = serve(ClientTls::new(newest).expect("a certificate")).await;
    connect_with(&newest, client).await.expect_err("TLS 1.2 is below the minimum");
    authority.connect(&newest, None).await.expect("TLS 1.3 is accepted");
}

#[tokio::test]
async fn a_client_without_tls_is_refused() {
    let dir = TempDir::new().expect("a folder");
    place(dir.path(), "only", &Authority::new().issue("localhost"));
    let server = serve(ClientTls::new(rules_in(dir.path())).expect("a certificate")).await;
    let mut client = TcpStream::connect(server.addr()).await.expect("a connection");
    client.write_all(b"GET / HTTP/1.1\r\nHost: h\r\n\r\n").await.expect("sent");
    let mut answer = Vec::new();
    let _ = client.read_to_end(&mut answer).await;
    assert!(!answer.starts_with(b"HTTP"), "{answer:?}");
}
