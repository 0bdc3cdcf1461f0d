//! Users continue with the credentials that the released program gave them.

use crate::node::UpgradedNode;
use crate::writes::edited;
use serde_json::{Value, json};
use testkit::{Answer, TestClient};
use totp_rs::Totp;

pub async fn post(node: &UpgradedNode, path: &str, body: &Value) -> Answer {
    node.admin().anonymous().post(&format!("/api/v1/auth{path}")).json(body).send().await
}

pub async fn sign_in(node: &UpgradedNode, email: &str, password: &str) -> Value {
    post(node, "/login", &json!({ "email": email, "password": password })).await.is(200).json()
}

pub fn client(node: &UpgradedNode, session: &Value) -> TestClient {
    node.admin().with_key(session["access_token"].as_str().expect("a token"))
}

/// Each address, as its user enters it, leads to that user's account.
pub async fn check_passwords(node: &UpgradedNode) {
    let credentials = &node.archive.manifest.credentials;
    for (email, id) in &credentials.sign_ins {
        assert_eq!(sign_in(node, email, &credentials.password).await["user"]["id"], *id, "{email}");
    }
    let deactivated = json!({ "email": "left@example.org", "password": credentials.password });
    post(node, "/login", &deactivated).await.is(401);
}

/// Uses each credential that is valid only once.
pub async fn use_single_use_credentials(node: &UpgradedNode) {
    let credentials = &node.archive.manifest.credentials;
    let password = &credentials.password;

    if let Some(token) = &credentials.access_token {
        edited(node.admin().with_key(token)).create_config("old-token", &json!(1)).await;
    }
    let session =
        post(node, "/refresh", &json!({ "refresh_token": credentials.refresh_token })).await.is(200).json();
    edited(client(node, &session)).create_config("new-token", &json!(1)).await;

    let code = Totp::from_url(&credentials.totp_uri).expect("a second factor").generate(node.time_s());
    for (field, answer) in [("code", code.to_string()), ("recovery_code", credentials.recovery_code.clone())]
    {
        let challenge = &sign_in(node, "tess@example.org", password).await["challenge"];
        post(node, "/second-factor", &json!({ "challenge": challenge, field: answer })).await.is(200);
    }

    for (email, token) in &credentials.invitations {
        let body = json!({ "email": email, "name": "Invited", "password": password, "invitation": token });
        post(node, "/register", &body).await.is(201);
        edited(client(node, &sign_in(node, email, password).await)).read("web").await;
    }

    let new_password = "nine loud herons over the lake";
    let reset = json!({ "token": credentials.reset_token, "new_password": new_password });
    post(node, "/password/reset", &reset).await.is(204);
    sign_in(node, "rita@example.org", new_password).await;
}
