//! What the real Vault of `tests/cluster` cannot show: namespaces, and servers that misbehave.

use super::*;
use crate::{TransitEngine, TransitKey};
use application::ports::{KeyService as _, RootKeyFault};

fn engine(response: &str) -> (TransitEngine, Arc<MemoryDialer>) {
    let dialer = Arc::new(MemoryDialer::new(&[&["10.0.0.7"], &["10.0.0.7"]], response));
    let key = TransitKey {
        url: "http://vault.test:8200/".to_owned(),
        namespace: Some("acme/shop".to_owned()),
        mount: "keys".to_owned(),
        key: "main".to_owned(),
        token_file: concat!(env!("CARGO_MANIFEST_DIR"), "/src/tests/token.txt").into(),
        ca_file: None,
        timeout: Duration::from_secs(3),
    };
    (TransitEngine::on(dialer.clone(), key), dialer)
}

#[tokio::test(start_paused = true)]
async fn a_request_has_the_namespace_and_a_bad_response_is_no_lost_key() {
    for (response, why) in [
        ("", "no response within 3 s"),
        ("HTTP/1.1 307 X\r\nlocation: http://other.test/\r\n\r\n", "redirects are not followed"),
        ("HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nswordfish", "not a result"),
        ("HTTP/1.1 429 X\r\ncontent-length: 9\r\n\r\nswordfish", "status 429"),
    ] {
        let (engine, dialer) = engine(response);
        let Err(RootKeyFault::Outage(text)) = engine.decrypt("vault:v1:AA").await else { panic!("{why}") };
        assert!(text.contains(why) && !text.contains("swordfish"), "{text}");
        assert_eq!(dialer.dialled(), ["10.0.0.7:8200"]);
        let request = dialer.requests.lock().concat();
        for part in
            ["POST /v1/keys/decrypt/main ", "x-vault-namespace: acme/shop\r", "x-vault-token: swordfish\r"]
        {
            assert!(request.contains(part), "{request}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_server_that_refuses_everything_has_lost_no_key() {
    let fault = engine("HTTP/1.0 400 Bad Request\r\n\r\n").0.decrypt("vault:v1:AA").await;
    assert!(matches!(&fault, Err(RootKeyFault::Outage(text)) if text.contains("expects https")), "{fault:?}");
}
