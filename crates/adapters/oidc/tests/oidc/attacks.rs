//! Attacks by a provider, the network or a user: each is refused for the expected reason.

use crate::hostile::{CLIENT, Hostile, NOW, Signature};
use crate::{named, pair, providers, refusal, settings, sign_in};
use application::ports::identity::IdentityProviders as _;
use serde_json::{Value, json};

async fn check_claim(name: &'static str, value: Value, reason: &str) {
    let (hostile, providers) = pair().await;
    let shown = format!("{name} is {value}");
    hostile.set().claims = Box::new(move |claims| claims[name] = value.clone());
    assert_eq!(refusal(sign_in(&hostile, &providers).await), reason, "{shown}");
}

#[tokio::test]
async fn tokens_with_unexpected_claims_are_refused() {
    let seconds = NOW.0 / 1000;
    check_claim("nonce", json!("another"), "nonce").await;
    check_claim("nonce", Value::Null, "nonce").await;
    check_claim("iss", json!("https://evil.test"), "issuer").await;
    check_claim("aud", json!("another-client"), "audience").await;
    check_claim("aud", json!([]), "audience").await;
    check_claim("aud", json!([CLIENT, "another-client"]), "audience").await;
    check_claim("azp", json!("another-client"), "audience").await;
    check_claim("exp", json!(seconds), "time").await;
    check_claim("exp", json!(seconds - 3600), "time").await;
    check_claim("iat", json!(seconds + 61), "time").await;
    check_claim("sub", json!(""), "subject").await;
    check_claim("sub", json!("s".repeat(256)), "subject").await;
    check_claim("at_hash", json!("77QmUPtjPfzWtF2AnpK9RQ"), "form").await;
}

#[tokio::test]
async fn optional_claims_with_expected_values_are_accepted() {
    for (name, value) in [
        ("azp", json!(CLIENT)),
        ("aud", json!([CLIENT])),
        ("iat", json!(NOW.0 / 1000 + 59)),
        ("exp", json!(NOW.0 / 1000 + 1)),
    ] {
        let (hostile, providers) = pair().await;
        hostile.set().claims = Box::new(move |claims| claims[name] = value.clone());
        sign_in(&hostile, &providers).await.expect("signed in");
    }
}

#[tokio::test]
async fn forged_signatures_are_refused() {
    for (signature, reason) in [
        (Signature::None, "algorithm"),
        (Signature::HmacSecret, "algorithm"),
        (Signature::HmacPublic, "algorithm"),
        (Signature::Foreign, "signature"),
    ] {
        let (hostile, providers) = pair().await;
        hostile.set().signature = signature;
        assert_eq!(refusal(sign_in(&hostile, &providers).await), reason, "{signature:?}");
    }
}

#[tokio::test]
async fn tokens_with_unexpected_headers_are_refused() {
    let (hostile, providers) = pair().await;
    hostile.set().header = Box::new(|header| header["crit"] = json!(["x"]));
    assert_eq!(refusal(sign_in(&hostile, &providers).await), "form");
    hostile.set().header = Box::new(|header| header["kid"] = json!("../../../dev/null"));
    assert_eq!(refusal(sign_in(&hostile, &providers).await), "unknown key");
    // The URL of a key set in the token's header (`jku`) is ignored.
    hostile.set().signature = Signature::Foreign;
    hostile.set().header = Box::new(|header| header["jku"] = json!("http://127.0.0.1:1/keys"));
    assert_eq!(refusal(sign_in(&hostile, &providers).await), "signature");
}

#[tokio::test]
async fn a_code_is_valid_once() {
    let (hostile, providers) = pair().await;
    let (url, pending) = providers.begin(&named("idp"), "s", NOW).await.expect("an address");
    let code = hostile.agree(&url);
    providers.finish(&pending, &code, NOW).await.expect("signed in");
    assert_eq!(refusal(providers.finish(&pending, &code, NOW).await), "the code");
}

/// An authorization code from one sign-in is refused in another, because the code verifier differs.
#[tokio::test]
async fn a_stolen_code_is_refused() {
    let (hostile, providers) = pair().await;
    let (victims, _) = providers.begin(&named("idp"), "victim", NOW).await.expect("an address");
    let (_, thiefs) = providers.begin(&named("idp"), "thief", NOW).await.expect("an address");
    let code = hostile.agree(&victims);
    assert_eq!(refusal(providers.finish(&thiefs, &code, NOW).await), "the code");
    for code in ["", "made-up", &"x".repeat(9000)] {
        assert_eq!(refusal(providers.finish(&thiefs, code, NOW).await), "the code");
    }
}

/// Mix-up attack: the response of one provider is used for a sign-in at another.
#[tokio::test]
async fn a_response_of_another_provider_is_refused() {
    let honest = Hostile::start().await;
    let evil = Hostile::start().await;
    let providers = providers(vec![settings("honest", &honest.issuer), settings("evil", &evil.issuer)]);
    // The hostile provider claims the issuer of the honest one.
    let issuer = honest.issuer.clone();
    evil.set().claims = Box::new(move |claims| claims["iss"] = json!(issuer));
    let (url, pending) = providers.begin(&named("evil"), "s", NOW).await.expect("an address");
    assert_eq!(refusal(providers.finish(&pending, &evil.agree(&url), NOW).await), "issuer");
    // The honest provider does not accept a code from the hostile one.
    let (_, expected) = providers.begin(&named("honest"), "s", NOW).await.expect("an address");
    let (url, _) = providers.begin(&named("evil"), "s", NOW).await.expect("an address");
    assert_eq!(refusal(providers.finish(&expected, &evil.agree(&url), NOW).await), "the code");
    assert_eq!(
        evil.set().tokens_asked,
        1,
        "the sign-in at the honest provider also sent a request to the hostile one"
    );
}

/// Metadata that names another issuer, or endpoints that are not permitted.
#[tokio::test]
async fn metadata_with_foreign_endpoints_is_refused() {
    let other = Hostile::start().await;
    for (name, value) in [
        ("issuer", other.issuer.clone()),
        ("token_endpoint", format!("{}/token", other.issuer)),
        ("jwks_uri", format!("{}/keys", other.issuer)),
        ("userinfo_endpoint", format!("{}/me", other.issuer)),
        ("jwks_uri", "http://169.254.169.254/latest/meta-data".to_owned()),
        ("jwks_uri", "https://169.254.169.254/latest/meta-data".to_owned()),
        ("jwks_uri", "file:///etc/passwd".to_owned()),
        ("authorization_endpoint", "http://evil.test/authorize".to_owned()),
        ("authorization_endpoint", "javascript:alert(1)".to_owned()),
    ] {
        let (hostile, providers) = pair().await;
        let shown = format!("{name} is {value}");
        hostile.set().document = Box::new(move |document| document[name] = json!(value));
        assert!(crate::is_invalid(&sign_in(&hostile, &providers).await), "{shown}");
        assert_eq!(hostile.set().keys_asked, 0, "{shown}");
    }
    assert_eq!(other.asked(), (0, 0));
    assert_eq!(other.set().tokens_asked, 0);
}
