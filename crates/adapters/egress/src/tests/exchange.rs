//! What is sent, and what is made of a response.

use super::*;
use base64::Engine as _;
use rustls::pki_types::PrivateKeyDer;
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio::net::TcpListener;

const PUBLIC: &[&[&str]] = &[&["11.0.0.1"]];

/// The result of one delivery, with an error as text.
async fn post(dialer: MemoryDialer) -> Result<u16, String> {
    let (egress, _) = dialer.egress(&[]);
    egress
        .post("http://hooks.test/s3cret", &message())
        .await
        .map(|reply| reply.status)
        .map_err(|error| error.to_string())
}

#[tokio::test(start_paused = true)]
async fn a_request_has_one_signature_for_each_secret() {
    let (egress, dialer) = MemoryDialer::new(PUBLIC, NO_CONTENT).egress(&[]);
    assert_eq!(
        egress.post("http://Hooks.test:81/a/ü?b=c#d", &message()).await.map(|reply| reply.status),
        Ok(204)
    );
    // The Python package `standardwebhooks` 1.4.2 made these signatures.
    let expected = [
        "POST /a/%C3%BC?b=c HTTP/1.1",
        "host: hooks.test:81",
        concat!("user-agent: guardian/", env!("CARGO_PKG_VERSION")),
        "connection: close",
        "content-type: application/json",
        "webhook-id: msg_7_0",
        "webhook-timestamp: 1780000000",
        "webhook-signature: v1,znXO/4wQgTs/SKBH1cXqc/6AhJN23pCK99R1+pYLUbM= v1,TvhadQgnHlcIK/VyCcY5dSP7H/uk8RqgTRXCAnnEagE=",
        "content-length: 17",
        "",
        BODY,
    ];
    assert_eq!(*dialer.requests.lock(), [expected.join("\r\n")]);
}

#[test]
fn secrets_are_32_random_bytes() {
    let (egress, _) = MemoryDialer::default().egress(&[]);
    let secret = egress.secret();
    let other = egress.secret();
    let key = base64::engine::general_purpose::STANDARD
        .decode(secret.expose().strip_prefix("whsec_").expect("a prefix"));
    assert_eq!(key.expect("Base64").len(), 32);
    assert_ne!(secret.expose(), other.expose());
}

#[tokio::test(start_paused = true)]
async fn a_redirect_is_a_status_and_a_body_is_not_awaited() {
    let redirect = "HTTP/1.1 307 Elsewhere\r\nlocation: http://11.0.0.2/\r\ncontent-length: 0\r\n\r\n";
    let (egress, dialer) = MemoryDialer::new(PUBLIC, redirect).egress(&[]);
    assert_eq!(egress.post("http://hooks.test", &message()).await.map(|reply| reply.status), Ok(307));
    assert_eq!(dialer.dialled(), ["11.0.0.1:80"]);
    let endless = "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\ncontent-length: 999999999999\r\n\r\nab";
    assert_eq!(post(MemoryDialer::new(PUBLIC, endless)).await, Ok(200));
    let closing = MemoryDialer { closes: true, ..MemoryDialer::new(PUBLIC, "HTTP/1.0 410 Gone\r\n\r\n") };
    assert_eq!(post(closing).await, Ok(410));
}

#[tokio::test(start_paused = true)]
async fn an_error_names_the_step_and_quotes_nothing() {
    let not_http = "the response is not valid HTTP/1.1, or its headers are too large";
    let huge = format!("HTTP/1.1 200 OK\r\nx: {}\r\n\r\n", "y".repeat(1 << 20));
    for (dialer, expected) in [
        (MemoryDialer::new(&[], ""), "no answer from the name server within 15 s"),
        (MemoryDialer::new(&[&[]], ""), "the name hooks.test cannot be resolved"),
        (MemoryDialer::new(&[&[SILENT]], ""), "no connection within 15 s"),
        (MemoryDialer::new(&[&[CLOSED]], ""), "cannot connect to hooks.test: connection refused"),
        (MemoryDialer::new(PUBLIC, "HTTP/1.1 200 OK\r\n"), "no response within 15 s"),
        (MemoryDialer::new(PUBLIC, "SSH-2.0-banner\r\n"), not_http),
        (MemoryDialer::new(PUBLIC, &huge), not_http),
        (
            MemoryDialer { closes: true, ..MemoryDialer::new(PUBLIC, "") },
            "the endpoint closed the connection without a response",
        ),
    ] {
        assert_eq!(post(dialer).await, Err(expected.to_owned()));
    }
}

#[tokio::test(start_paused = true)]
async fn dead_addresses_of_a_name_are_passed_over() {
    let (egress, dialer) =
        MemoryDialer::new(&[&[SILENT, CLOSED, "11.0.0.1", "11.0.0.2"]], NO_CONTENT).egress(&[]);
    assert_eq!(egress.post("http://hooks.test", &message()).await.map(|reply| reply.status), Ok(204));
    assert_eq!(dialer.dialled(), ["11.0.0.98:80", "11.0.0.99:80", "11.0.0.1:80"]);
}

/// Posts to an endpoint whose certificate is for `hooks.test`. Returns the result and the number of requests that arrived.
async fn post_with_tls(url: &str, is_trusted: bool) -> (Result<u16, String>, usize) {
    let own = rcgen::generate_simple_self_signed(["hooks.test".to_owned()]).expect("a certificate");
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let server = ServerConfig::builder_with_provider(provider.clone()).with_safe_default_protocol_versions();
    let key = PrivateKeyDer::Pkcs8(own.signing_key.serialize_der().into());
    let server =
        server.expect("versions").with_no_client_auth().with_single_cert(vec![own.cert.der().clone()], key);
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(is_trusted.then(|| own.cert.der().clone()));
    let client = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let client = Arc::new(client.expect("versions").with_root_certificates(roots).with_no_client_auth());
    let tls = Some(Arc::new(server.expect("a matching key")).into());
    let dialer = Arc::new(MemoryDialer { tls, ..MemoryDialer::new(PUBLIC, NO_CONTENT) });
    let result = GuardedEgress::on(dialer.clone(), Vec::new(), Some(client.into()))
        .post(url, &message())
        .await
        .map(|reply| reply.status);
    assert_eq!(dialer.dialled(), ["11.0.0.1:443"]);
    (result.map_err(|error| error.to_string()), dialer.requests.lock().len())
}

#[tokio::test(start_paused = true)]
async fn tls_needs_a_trusted_certificate_for_the_host() {
    assert_eq!(post_with_tls("https://hooks.test/", true).await, (Ok(204), 1));
    for (host, is_trusted, why) in [
        ("hooks.test", false, "the certificate is not from a CA that the node trusts"),
        ("other.test", true, "the certificate is for another name"),
        ("11.0.0.1", true, "the certificate is for another name"),
    ] {
        let expected = Err(format!("TLS with {host} failed: {why}"));
        assert_eq!(post_with_tls(&format!("https://{host}/"), is_trusted).await, (expected, 0));
    }
}

#[tokio::test]
async fn the_system_dialer_reaches_a_listener_of_this_test() {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://localhost:{}/", listener.local_addr().expect("an address").port());
    let endpoint = tokio::spawn(async move {
        let (mut stream, _) = listener.accept().await?;
        read_request(&mut stream).await?;
        stream.write_all(NO_CONTENT.as_bytes()).await
    });
    let egress = GuardedEgress::new(IpRange::parse("127.0.0.1").into_iter().collect());
    assert_eq!(egress.post(&url, &message()).await.map(|reply| reply.status), Ok(204));
    endpoint.await.expect("no panic").expect("a request");
}

#[tokio::test(start_paused = true)]
async fn retry_after_is_seconds_or_a_date() {
    for (value, seconds) in [
        ("10", Some(10)),
        ("Thu, 28 May 2026 20:27:00 GMT", Some(20)),
        ("Sun, 06 Nov 1994 08:49:37 GMT\r\ndate: Sun, 06 Nov 1994 08:49:07 GMT", Some(30)),
        ("Sun, 06 Nov 1994 08:49:37 GMT", None),
        ("-1", None),
        ("soon", None),
    ] {
        let response = format!("HTTP/1.1 429 X\r\nretry-after: {value}\r\n\r\n");
        let (egress, _) = MemoryDialer::new(&[&["11.0.0.1"]], &response).egress(&[]);
        let reply = egress.post("http://hooks.test", &message()).await.expect("a response");
        assert_eq!(reply.retry_after, seconds.map(Duration::from_secs), "{value}");
    }
}
