//! Users continue with a security key and with a sign-in code, and a locked user stays locked until confirmed.

use crate::keys::{P256, key_pair};
use crate::node::UpgradedNode;
use crate::users::{post, sign_in};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use domain::Digest;
use rcgen::SigningKey as _;
use serde_json::json;
use testkit::Answer;

pub async fn use_sign_in_code(node: &UpgradedNode) {
    let code = json!({ "code": node.archive.manifest.handles["users"]["sign_in_code"] });
    assert_eq!(post(node, "/codes/login", &code).await.is(200).json()["user"]["email"], "pia@example.org");
    post(node, "/codes/login", &code).await.refused(422, "invalid_body");
}

/// The flags of authenticator data.
const PRESENT: u8 = 0x01;
const BACKUP_ELIGIBLE: u8 = 0x08;
const BACKED_UP: u8 = 0x10;

/// The key was not eligible for backup when it was registered. A passkey becomes so when it is first synchronised.
pub async fn use_security_key(node: &UpgradedNode) {
    let synchronised = PRESENT | BACKUP_ELIGIBLE | BACKED_UP;
    for (counter, flags) in (1..).zip([PRESENT, synchronised, synchronised, PRESENT]) {
        assert_eq!(
            present_key(node, flags, counter).await.is(200).json()["user"]["email"],
            "kim@example.org"
        );
    }
    present_key(node, PRESENT | BACKED_UP, 9).await.is(401);
}

async fn present_key(node: &UpgradedNode, flags: u8, counter: u8) -> Answer {
    let begun = sign_in(node, "kim@example.org", &node.archive.manifest.credentials.password).await;
    let mut body = json!({ "challenge": begun["challenge"] });
    let options = &post(node, "/second-factor/key-options", &body).await.is(200).json()["options"];
    let client =
        json!({ "type": "webauthn.get", "challenge": options["challenge"], "origin": "http://localhost" });
    let client = client.to_string();
    let data = [&Digest::of(&[b"localhost"]).0[..], &[flags, 0, 0, 0, counter]].concat();
    let signed = [&data[..], &Digest::of(&[client.as_bytes()]).0].concat();
    let signature = key_pair("security key", P256).sign(&signed).expect("a signature");
    let id = &options["allowCredentials"][0]["id"];
    body["credential"] = json!({ "id": id, "rawId": id, "type": "public-key", "response": {
        "authenticatorData": URL_SAFE_NO_PAD.encode(data),
        "clientDataJSON": URL_SAFE_NO_PAD.encode(client),
        "signature": URL_SAFE_NO_PAD.encode(signature),
    } });
    post(node, "/second-factor/key", &body).await
}

pub async fn confirm_locked_user(node: &UpgradedNode) {
    let manifest = &node.archive.manifest;
    let login = json!({ "email": "lena@example.org", "password": manifest.credentials.password });
    post(node, "/login", &login).await.refused(403, "user_locked");
    let id = manifest.handles["users"]["locked"].as_str().expect("an id");
    node.admin().post(&format!("/api/v1/users/{id}/confirm")).send().await.is(204);
    post(node, "/login", &login).await.is(200);
}
