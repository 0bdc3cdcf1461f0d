//! The rules for ID tokens (`OpenID` Connect Core section 3.1.3.7), one by one.

use crate::hostile::{CLIENT, Hostile, NOW, SECRET, Signature};
use crate::signer::{Key, at_hash};
use crate::{is_invalid, pair, providers, refusal, settings, sign_in};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};

/// A sign-in whose claims, header or token response are modified. Its outcome is the reason of the refusal, `invalid`
/// for a response that cannot be parsed, or an empty string on success.
#[derive(Default)]
struct Case {
    claims: Option<fn(&mut Value)>,
    header: Option<fn(&mut Value)>,
    tokens: Option<fn(&mut Value)>,
    key_set: Option<fn(&mut Value)>,
    keys: Vec<Key>,
    signature: Option<Signature>,
}

impl Case {
    async fn outcome(self) -> String {
        let (hostile, providers) = pair().await;
        {
            let mut set = hostile.set();
            if !self.keys.is_empty() {
                set.published = self.keys.len();
                set.keys = self.keys;
            }
            set.claims = Box::new(self.claims.unwrap_or(|_| ()));
            set.header = Box::new(self.header.unwrap_or(|_| ()));
            set.tokens = Box::new(self.tokens.unwrap_or(|_| ()));
            set.key_set = Box::new(self.key_set.unwrap_or(|_| ()));
            set.signature = self.signature.unwrap_or(Signature::Good);
        }
        let end = sign_in(&hostile, &providers).await;
        match end {
            Ok(_) => String::new(),
            end if is_invalid(&end) => "invalid".to_owned(),
            end => refusal(end),
        }
    }
}

async fn claims(change: fn(&mut Value)) -> String {
    Case { claims: Some(change), ..Case::default() }.outcome().await
}

async fn header(change: fn(&mut Value)) -> String {
    Case { header: Some(change), ..Case::default() }.outcome().await
}

async fn tokens(change: fn(&mut Value)) -> String {
    Case { tokens: Some(change), ..Case::default() }.outcome().await
}

fn remove(value: &mut Value, name: &str) {
    value.as_object_mut().expect("an object").remove(name).expect("the member existed");
}

#[tokio::test]
async fn asymmetric_algorithms_are_accepted() {
    for algorithm in ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "EdDSA"] {
        let (hostile, providers) = pair().await;
        hostile.set().keys = vec![Key::new("only", algorithm)];
        hostile.set().claims = Box::new(move |claims| claims["at_hash"] = json!(at_hash(algorithm, "at-1")));
        sign_in(&hostile, &providers).await.expect(algorithm);
        // The hash of another access token.
        hostile.set().claims = Box::new(move |claims| claims["at_hash"] = json!(at_hash(algorithm, "at-2")));
        assert_eq!(refusal(sign_in(&hostile, &providers).await), "form", "{algorithm}");
        hostile.set().signature = Signature::Foreign;
        assert_eq!(refusal(sign_in(&hostile, &providers).await), "signature", "{algorithm}");
    }
}

#[tokio::test]
async fn other_algorithms_are_refused() {
    for algorithm in ["none", "None", "HS256", "HS384", "HS512", "ES512", "ES256K", "es256", ""] {
        let (hostile, providers) = pair().await;
        hostile.set().header = Box::new(move |header| header["alg"] = json!(algorithm));
        assert_eq!(refusal(sign_in(&hostile, &providers).await), "algorithm", "{algorithm}");
    }
    assert_eq!(header(|header| header["alg"] = json!(["ES256"])).await, "invalid");
    assert_eq!(header(|header| remove(header, "alg")).await, "invalid");
    // The algorithm is accepted, but the key has another type or is meant for another algorithm.
    assert_eq!(header(|header| header["alg"] = json!("RS256")).await, "unknown key");
    let keys = vec![Key::new("rsa", "RS256")];
    let header: fn(&mut Value) = |header| header["alg"] = json!("PS256");
    assert_eq!(Case { header: Some(header), keys, ..Case::default() }.outcome().await, "unknown key");
}

/// A token signed with the client secret is refused, even if the provider publishes the secret as a symmetric key.
#[tokio::test]
async fn published_symmetric_keys_are_not_used() {
    let key_set: fn(&mut Value) = |set| {
        let key = json!({ "kty": "oct", "kid": "first", "k": URL_SAFE_NO_PAD.encode(SECRET) });
        set["keys"].as_array_mut().expect("keys").insert(0, key);
    };
    let case = Case { key_set: Some(key_set), signature: Some(Signature::HmacSecret), ..Case::default() };
    assert_eq!(case.outcome().await, "algorithm");
    assert_eq!(Case { key_set: Some(key_set), ..Case::default() }.outcome().await, "");
}

#[tokio::test]
async fn the_key_is_selected_by_id_and_type() {
    let two = || vec![Key::new("a", "RS256"), Key::new("a", "ES256")];
    assert_eq!(Case { keys: two(), ..Case::default() }.outcome().await, "", "one id, two types");
    let same = vec![Key::new("a", "ES256"), Key::new("a", "ES256")];
    assert_eq!(Case { keys: same, ..Case::default() }.outcome().await, "ambiguous key");
    let no_id: fn(&mut Value) = |header| remove(header, "kid");
    assert_eq!(header(no_id).await, "", "one key, no id");
    let case = Case { keys: two(), header: Some(no_id), ..Case::default() };
    assert_eq!(case.outcome().await, "", "one key of the type, no id");
    let several = vec![Key::new("a", "ES256"), Key::new("b", "ES256")];
    let case = Case { keys: several, header: Some(no_id), ..Case::default() };
    assert_eq!(case.outcome().await, "ambiguous key");
    assert_eq!(header(|header| header["kid"] = json!(7)).await, "invalid");
    let encryption: fn(&mut Value) = |set| set["keys"][0]["use"] = json!("enc");
    assert_eq!(Case { key_set: Some(encryption), ..Case::default() }.outcome().await, "unknown key");
    // Malformed keys do not affect the valid keys.
    let strange: fn(&mut Value) = |set| {
        let keys = set["keys"].as_array_mut().expect("keys");
        keys.extend([json!(7), json!({ "kty": "AKP" }), json!({ "kty": "EC", "crv": "secp256k1" })]);
    };
    assert_eq!(Case { key_set: Some(strange), ..Case::default() }.outcome().await, "");
    assert_eq!(Case { key_set: Some(|set| *set = json!([])), ..Case::default() }.outcome().await, "invalid");
}

#[tokio::test]
async fn headers_other_than_those_of_a_plain_token_are_refused() {
    assert_eq!(header(|header| remove(header, "typ")).await, "");
    assert_eq!(header(|header| header["typ"] = json!("application/JWT")).await, "");
    assert_eq!(header(|header| header["typ"] = json!("at+jwt")).await, "form");
    assert_eq!(header(|header| header["cty"] = json!("JWT")).await, "form");
    assert_eq!(header(|header| header["crit"] = json!(["b64"])).await, "form");
    assert_eq!(header(|header| header["crit"] = json!([])).await, "form");
    let list: fn(&mut Value) = |header| *header = json!(["ES256", "first", null, null, null]);
    assert_eq!(header(list).await, "invalid");
}

#[tokio::test]
async fn tokens_for_other_clients_are_refused() {
    assert_eq!(claims(|claims| claims["aud"] = json!([CLIENT, CLIENT])).await, "");
    assert_eq!(claims(|claims| claims["aud"] = json!("")).await, "audience");
    assert_eq!(claims(|claims| claims["aud"] = json!("Guardian")).await, "audience");
    assert_eq!(claims(|claims| claims["aud"] = json!(["other", CLIENT])).await, "audience");
    let several: fn(&mut Value) = |claims| {
        claims["aud"] = json!([CLIENT, "other"]);
        claims["azp"] = json!(CLIENT);
    };
    assert_eq!(claims(several).await, "audience", "a second audience is refused even with azp");
    assert_eq!(claims(|claims| claims["azp"] = json!("")).await, "audience");
}

#[tokio::test]
async fn tokens_without_a_required_claim_are_refused() {
    assert_eq!(claims(|claims| remove(claims, "nonce")).await, "nonce");
    assert_eq!(claims(|claims| claims["nonce"] = json!("")).await, "nonce");
    for name in ["iss", "sub", "aud", "exp", "iat"] {
        let (hostile, providers) = pair().await;
        hostile.set().claims = Box::new(move |claims| remove(claims, name));
        assert!(is_invalid(&sign_in(&hostile, &providers).await), "{name}");
    }
    assert_eq!(claims(|claims| claims["exp"] = json!("2100-01-01T00:00:00Z")).await, "invalid");
    assert_eq!(claims(|claims| claims["sub"] = json!(7)).await, "invalid");
    assert_eq!(claims(|claims| claims["iss"] = json!([claims["iss"]])).await, "invalid");
    assert_eq!(claims(|claims| *claims = json!([])).await, "invalid");
}

#[tokio::test]
async fn the_times_of_a_token_are_checked() {
    assert_eq!(claims(|claims| claims["exp"] = json!(NOW.0 / 1000)).await, "time");
    assert_eq!(claims(|claims| claims["exp"] = json!(NOW.0 / 1000 - 1)).await, "time");
    assert_eq!(claims(|claims| claims["exp"] = json!(1_800_000_000.5)).await, "");
    assert_eq!(claims(|claims| claims["exp"] = json!(-1e300)).await, "time");
    assert_eq!(claims(|claims| claims["exp"] = json!(u64::MAX)).await, "");
    assert_eq!(claims(|claims| claims["iat"] = json!(NOW.0 / 1000 + 61)).await, "time");
    assert_eq!(claims(|claims| claims["iat"] = json!(1e300)).await, "time");
    assert_eq!(claims(|claims| claims["nbf"] = json!(NOW.0 / 1000 + 61)).await, "time");
    assert_eq!(claims(|claims| claims["nbf"] = json!(NOW.0 / 1000 + 60)).await, "");
}

#[tokio::test]
async fn the_issuer_is_compared_exactly() {
    let slash: fn(&mut Value) =
        |claims| claims["iss"] = json!(format!("{}/", claims["iss"].as_str().expect("text")));
    assert_eq!(claims(slash).await, "issuer");
    assert_eq!(claims(|claims| claims["iss"] = json!("")).await, "issuer");
    let (hostile, providers) = pair().await;
    hostile.set().document = Box::new(slash_of);
    assert!(is_invalid(&sign_in(&hostile, &providers).await));
    assert_eq!(hostile.set().keys_asked, 0);
}

fn slash_of(document: &mut Value) {
    document["issuer"] = json!(format!("{}/", document["issuer"].as_str().expect("text")));
}

#[tokio::test]
async fn responses_without_a_complete_token_are_refused() {
    assert_eq!(tokens(|tokens| remove(tokens, "id_token")).await, "form");
    assert_eq!(tokens(|tokens| remove(tokens, "access_token")).await, "invalid");
    for token in ["", "..", "a.b", "a.b.c", "e30.e30.", "e30.e30.e30.e30", "[].e30.e30"] {
        let (hostile, providers) = pair().await;
        hostile.set().tokens = Box::new(move |tokens| tokens["id_token"] = json!(token));
        assert!(is_invalid(&sign_in(&hostile, &providers).await), "{token}");
    }
    let parts = |tokens: &Value| -> Vec<String> {
        tokens["id_token"].as_str().expect("text").split('.').map(str::to_owned).collect()
    };
    let (hostile, providers) = pair().await;
    for (changed, reason) in [(1, "signature"), (2, "signature")] {
        hostile.set().tokens = Box::new(move |tokens| {
            let mut parts = parts(tokens);
            parts[changed] = URL_SAFE_NO_PAD.encode("{}");
            tokens["id_token"] = json!(parts.join("."));
        });
        assert_eq!(refusal(sign_in(&hostile, &providers).await), reason);
    }
}

#[tokio::test]
async fn the_client_authenticates_by_a_supported_method() {
    async fn form(hostile: &Hostile, secret: bool) -> (Option<String>, Option<String>) {
        let mut settings = settings("idp", &hostile.issuer);
        settings.client_secret = settings.client_secret.filter(|_| secret);
        sign_in(hostile, &providers(vec![settings])).await.expect("signed in");
        let form = hostile.set().token_form.clone();
        (form.get("client_id").cloned(), form.get("client_secret").cloned())
    }
    let hostile = Hostile::start().await;
    let id = Some(CLIENT.to_owned());
    let secret = Some(SECRET.to_owned());
    assert_eq!(form(&hostile, true).await, (None, None), "Basic is the default");
    assert_eq!(form(&hostile, false).await, (id.clone(), None), "a public client");
    let methods = |methods: Value| {
        Box::new(move |document: &mut Value| {
            document["token_endpoint_auth_methods_supported"] = methods.clone();
        })
    };
    hostile.set().document = methods(json!(["client_secret_post", "client_secret_basic"]));
    assert_eq!(form(&hostile, true).await, (None, None));
    hostile.set().document = methods(json!(["client_secret_post", "private_key_jwt"]));
    assert_eq!(form(&hostile, true).await, (id, secret));
}
