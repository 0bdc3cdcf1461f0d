//! A local provider with configurable responses.

pub use crate::signer::Signature;
use crate::signer::{Key, signed};
use axum::extract::{Form, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use domain::{Digest, Timestamp};
use parking_lot::{Mutex, MutexGuard};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::Arc;
use url::Url;

pub const NOW: Timestamp = Timestamp(1_800_000_000_000);
pub const CLIENT: &str = "guardian";
pub const SECRET: &str = "a client secret that is not short";

type Spoil = Box<dyn Fn(&mut Value) + Send>;

/// The behaviour of the provider. Tests change it at run time.
pub struct Behaviour {
    pub keys: Vec<Key>,
    pub published: usize,
    pub signature: Signature,
    /// Modifies the claims of subsequent tokens.
    pub claims: Spoil,
    /// Modifies the header of subsequent tokens.
    pub header: Spoil,
    /// Modifies the provider's metadata.
    pub document: Spoil,
    /// Modifies the published key set.
    pub key_set: Spoil,
    /// Modifies the response of the token endpoint.
    pub tokens: Spoil,
    /// The form fields of the last token request.
    pub token_form: BTreeMap<String, String>,
    pub userinfo: Value,
    /// Whether the userinfo response is a signed token.
    pub userinfo_signed: bool,
    /// How userinfo responses are signed; `None` to sign them like ID tokens.
    pub userinfo_signature: Option<Signature>,
    /// Replaces the userinfo response by this status.
    pub userinfo_status: Option<StatusCode>,
    /// Replaces every response by one of this many bytes.
    pub huge: Option<usize>,
    /// Replaces every response by this status.
    pub failure: Option<StatusCode>,
    /// Replaces every response by a redirect to the provider.
    pub redirects: bool,
    /// Codes are padded to this length.
    pub code_bytes: usize,
    codes: BTreeMap<String, BTreeMap<String, String>>,
    pub documents_asked: usize,
    pub keys_asked: usize,
    pub tokens_asked: usize,
}

impl std::fmt::Debug for Behaviour {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Behaviour")
    }
}

#[derive(Clone, Debug)]
pub struct Hostile {
    pub issuer: String,
    behaviour: Arc<Mutex<Behaviour>>,
}

impl Hostile {
    pub async fn start() -> Self {
        Self::start_at("").await
    }

    /// A provider whose issuer ends with `path`.
    pub async fn start_at(path: &str) -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let issuer = format!("http://{}{path}", listener.local_addr().expect("an address"));
        let behaviour = Behaviour {
            keys: vec![Key::new("first", "ES256")],
            published: 1,
            signature: Signature::Good,
            claims: Box::new(|_| ()),
            header: Box::new(|_| ()),
            document: Box::new(|_| ()),
            key_set: Box::new(|_| ()),
            tokens: Box::new(|_| ()),
            token_form: BTreeMap::new(),
            userinfo: json!({"sub": "248289761001"}),
            userinfo_signed: false,
            userinfo_signature: None,
            userinfo_status: None,
            huge: None,
            failure: None,
            redirects: false,
            code_bytes: 0,
            codes: BTreeMap::new(),
            documents_asked: 0,
            keys_asked: 0,
            tokens_asked: 0,
        };
        let hostile = Self { issuer, behaviour: Arc::new(Mutex::new(behaviour)) };
        let router = Router::new()
            .route("/.well-known/openid-configuration", get(document))
            .route("/keys", get(keys))
            .route("/token", post(token))
            .route("/me", get(userinfo))
            .route("/elsewhere", get(elsewhere))
            .with_state(hostile.clone());
        let router = if path.is_empty() { router } else { Router::new().nest(path, router) };
        tokio::spawn(async move { axum::serve(listener, router).await });
        hostile
    }

    pub fn set(&self) -> MutexGuard<'_, Behaviour> {
        self.behaviour.lock()
    }

    /// The number of requests for the metadata and for the keys.
    pub fn asked(&self) -> (usize, usize) {
        let set = self.set();
        (set.documents_asked, set.keys_asked)
    }

    /// Simulates the browser: the user consents; returns the code.
    pub fn agree(&self, url: &str) -> String {
        let url = Url::parse(url).expect("an address");
        assert!(url.as_str().starts_with(&format!("{}/authorize?", self.issuer)), "{url}");
        let query: BTreeMap<String, String> = url.query_pairs().into_owned().collect();
        let code = format!("code-{}", Digest::of(&[url.as_str().as_bytes()]));
        let code = format!("{code:x<0$}", self.set().code_bytes);
        self.set().codes.insert(code.clone(), query);
        code
    }

    /// Signs with a new key from now on.
    pub fn rotate(&self) {
        let mut set = self.set();
        let kid = format!("key-{}", set.keys.len());
        set.keys.push(Key::new(&kid, "ES256"));
        set.published = set.keys.len();
    }
}

/// The response that replaces all others, if configured.
fn instead(set: &Behaviour) -> Option<Response> {
    if let Some(bytes) = set.huge {
        return Some(
            (StatusCode::OK, [("content-type", "application/json")], " ".repeat(bytes)).into_response(),
        );
    }
    if set.redirects {
        return Some((StatusCode::FOUND, [("location", "/elsewhere")]).into_response());
    }
    set.failure.map(IntoResponse::into_response)
}

async fn document(State(hostile): State<Hostile>) -> Response {
    let mut set = hostile.set();
    set.documents_asked += 1;
    if let Some(answer) = instead(&set) {
        return answer;
    }
    let issuer = &hostile.issuer;
    let mut document = json!({
        "issuer": issuer,
        "authorization_endpoint": format!("{issuer}/authorize"),
        "token_endpoint": format!("{issuer}/token"),
        "userinfo_endpoint": format!("{issuer}/me"),
        "jwks_uri": format!("{issuer}/keys"),
        "response_types_supported": ["code"],
        "subject_types_supported": ["public"],
        "id_token_signing_alg_values_supported": ["RS256", "ES256", "HS256", "none"],
    });
    (set.document)(&mut document);
    Json(document).into_response()
}

/// The target of redirects; counts as a request for metadata.
async fn elsewhere(State(hostile): State<Hostile>) {
    hostile.set().documents_asked += 1;
}

/// Like Kubernetes, it refuses a client that does not accept the media type of key sets.
async fn keys(State(hostile): State<Hostile>, headers: HeaderMap) -> Response {
    if !headers["accept"].to_str().is_ok_and(|types| types.contains("application/jwk-set+json")) {
        return StatusCode::NOT_ACCEPTABLE.into_response();
    }
    let mut set = hostile.set();
    set.keys_asked += 1;
    if let Some(answer) = instead(&set) {
        return answer;
    }
    let newest: Vec<Value> = set.keys.iter().take(set.published).map(Key::jwk).collect();
    let mut key_set = json!({ "keys": newest });
    (set.key_set)(&mut key_set);
    Json(key_set).into_response()
}

async fn token(
    State(hostile): State<Hostile>,
    headers: HeaderMap,
    Form(form): Form<BTreeMap<String, String>>,
) -> Response {
    let mut set = hostile.set();
    set.tokens_asked += 1;
    if let Some(answer) = instead(&set) {
        return answer;
    }
    let error = |status, error: &str| (status, Json(json!({ "error": error }))).into_response();
    set.token_form.clone_from(&form);
    let secret: String = url::form_urlencoded::byte_serialize(SECRET.as_bytes()).collect();
    let basic = format!("Basic {}", STANDARD.encode(format!("{CLIENT}:{secret}")));
    let authenticated = match headers.get("authorization") {
        Some(value) => *value == basic && !form.contains_key("client_id"),
        // The credentials are in the form, or the client is public.
        None => {
            form.get("client_id").is_some_and(|id| id == CLIENT)
                && form.get("client_secret").is_none_or(|secret| secret == SECRET)
        }
    };
    if !authenticated {
        return error(StatusCode::UNAUTHORIZED, "invalid_client");
    }
    // A code can be used only once.
    let Some(asked) = form.get("code").and_then(|code| set.codes.remove(code)) else {
        return error(StatusCode::BAD_REQUEST, "invalid_grant");
    };
    let verifier = form.get("code_verifier").map_or_default(String::as_bytes);
    let challenge = URL_SAFE_NO_PAD.encode(Digest::of(&[verifier]).0);
    if asked["code_challenge"] != challenge
        || asked["code_challenge_method"] != "S256"
        || Some(&asked["redirect_uri"]) != form.get("redirect_uri")
    {
        return error(StatusCode::BAD_REQUEST, "invalid_grant");
    }
    let seconds = NOW.0 / 1000;
    let mut claims = json!({
        "iss": hostile.issuer, "sub": "248289761001", "aud": CLIENT, "nonce": asked["nonce"],
        "iat": seconds, "exp": seconds + 300,
        "email": "Ann@Example.org", "email_verified": true, "name": "Ann Lee", "groups": ["dev", "ops"],
    });
    (set.claims)(&mut claims);
    let token = signed(set.keys.last().expect("a key"), set.signature, &claims, &set.header);
    let mut tokens =
        json!({ "access_token": "at-1", "token_type": "Bearer", "expires_in": 300, "id_token": token });
    (set.tokens)(&mut tokens);
    Json(tokens).into_response()
}

async fn userinfo(State(hostile): State<Hostile>, headers: HeaderMap) -> Response {
    let set = hostile.set();
    if let Some(answer) = instead(&set) {
        return answer;
    }
    if headers.get("authorization").and_then(|value| value.to_str().ok()) != Some("Bearer at-1") {
        return StatusCode::UNAUTHORIZED.into_response();
    }
    if let Some(status) = set.userinfo_status {
        return status.into_response();
    }
    if set.userinfo_signed {
        let signature = set.userinfo_signature.unwrap_or(set.signature);
        let token = signed(set.keys.last().expect("a key"), signature, &set.userinfo, &set.header);
        return ([("content-type", "application/jwt; charset=utf-8")], token).into_response();
    }
    Json(set.userinfo.clone()).into_response()
}
