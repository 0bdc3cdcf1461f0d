//! Signed userinfo responses (`OpenID` Connect Core section 5.3.2).

use crate::hostile::{CLIENT, Hostile, Signature};
use crate::{is_invalid, is_unavailable, pair, refusal, sign_in};
use adapter_oidc::OidcProviders;
use axum::http::StatusCode;
use serde_json::{Value, json};

/// A provider whose ID tokens have no name, and whose userinfo response is signed.
async fn signed_pair() -> (Hostile, OidcProviders) {
    let (hostile, providers) = pair().await;
    let userinfo =
        json!({ "iss": hostile.issuer, "aud": CLIENT, "sub": "248289761001", "name": "Ann Signed" });
    {
        let mut set = hostile.set();
        set.claims = Box::new(|claims| drop(claims.as_object_mut().expect("an object").remove("name")));
        set.userinfo = userinfo;
        set.userinfo_signed = true;
    }
    (hostile, providers)
}

async fn check(name: &str, value: Value, reason: &str) {
    let (hostile, providers) = signed_pair().await;
    hostile.set().userinfo[name] = value;
    assert_eq!(refusal(sign_in(&hostile, &providers).await), reason, "{name}");
}

#[tokio::test]
async fn a_signed_userinfo_response_is_verified() {
    let (hostile, providers) = signed_pair().await;
    let profile = sign_in(&hostile, &providers).await.expect("signed in");
    assert_eq!(profile.name.as_deref(), Some("Ann Signed"));
    check("iss", json!("https://evil.test"), "issuer").await;
    check("aud", json!("another-client"), "audience").await;
    check("sub", json!("another"), "subject").await;
}

/// The ID token is valid, but the userinfo response is not signed by the provider.
#[tokio::test]
async fn a_userinfo_response_with_another_signature_is_refused() {
    let (hostile, providers) = signed_pair().await;
    hostile.set().userinfo_signature = Some(Signature::Foreign);
    assert_eq!(refusal(sign_in(&hostile, &providers).await), "signature");
    hostile.set().userinfo_signature = Some(Signature::None);
    assert_eq!(refusal(sign_in(&hostile, &providers).await), "algorithm");
}

#[tokio::test]
async fn a_malformed_userinfo_response_is_refused() {
    let (hostile, providers) = signed_pair().await;
    hostile.set().claims =
        Box::new(|claims| drop(claims.as_object_mut().expect("an object").remove("groups")));
    hostile.set().userinfo = json!([]);
    assert!(is_invalid(&sign_in(&hostile, &providers).await));
    hostile.set().userinfo_status = Some(StatusCode::BAD_GATEWAY);
    assert!(is_unavailable(&sign_in(&hostile, &providers).await));
}
