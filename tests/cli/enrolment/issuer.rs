//! An issuer on loopback whose keys and signatures are from the npm package `jose`.

use serde_json::{Value, json};
use std::io::{BufRead as _, BufReader};
use std::process::{Child, Command, Stdio};
use std::time::{SystemTime, UNIX_EPOCH};
use testkit::{skip_without, workspace};

/// A running issuer. It ends on drop.
pub struct JoseIssuer {
    process: Child,
    pub url: String,
}

/// The time in seconds since 1970.
pub fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).expect("a later time").as_secs()
}

/// The key with this id, which begins with its algorithm.
pub fn key(id: &str) -> Value {
    json!({"kid": id, "alg": id.split('-').next()})
}

impl JoseIssuer {
    /// Without the package, reports a skip and returns `None`.
    pub fn start() -> Option<Self> {
        let folder = workspace().join("target/oidc-provider");
        if !folder.join("node_modules/jose").exists() {
            skip_without("tokens of another issuer", "the npm package jose, which comes with oidc-provider,");
            return None;
        }
        let mut node = Command::new("node");
        node.arg(workspace().join("tests/cli/enrolment/issuer.mjs")).arg(folder);
        let process = node.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("node runs");
        let mut issuer = Self { process, url: String::new() };
        let output = issuer.process.stdout.as_mut().expect("piped");
        issuer.url = BufReader::new(output).lines().next().expect("its address").expect("text");
        Some(issuer)
    }

    pub async fn ask(&self, path: &str, body: &Value) -> Value {
        let client = reqwest::Client::builder().no_proxy().build().expect("a client");
        let answer = client.post(format!("{}{path}", self.url)).json(body).send().await.expect("a response");
        answer.json().await.expect("JSON")
    }

    /// Adds a key to the issuer's set, and returns it in PEM.
    pub async fn publish(&self, id: &str) -> String {
        self.ask("/publish", &key(id)).await.as_str().expect("PEM").to_owned()
    }

    /// A token with exactly these claims.
    pub async fn sign(&self, id: &str, claims: &Value) -> String {
        self.ask("/sign", &json!({"key": key(id), "claims": claims}))
            .await
            .as_str()
            .expect("a token")
            .to_owned()
    }

    /// The claims of a job of the repository `acme/shop`, valid for two hours.
    pub fn job(&self) -> Value {
        json!({"iss": self.url, "aud": "guardian", "sub": "repo:acme/shop:ref:main", "exp": now() + 7200})
    }
}

impl Drop for JoseIssuer {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}
