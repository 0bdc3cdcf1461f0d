//! A real Vault on loopback, with TLS and its data in memory.

use reqwest::Method;
use serde_json::{Value, json};
use std::fs::{self, File};
use std::path::Path;
use std::process::{Child, Command};
use testkit::{EVENTUALLY, free_ports, skip_without, until, workspace};

/// A running server. It ends on drop.
pub struct RealVault {
    process: Child,
    http: reqwest::Client,
    pub url: String,
    /// The response to its initialisation.
    keys: Value,
}

impl RealVault {
    /// Starts an unsealed server, whose certificate is `vault.pem` in the folder. Without the program, reports a skip.
    pub async fn start(folder: &Path) -> Option<Self> {
        let program = workspace().join("target/vault/bin/vault");
        if !program.exists() {
            skip_without("root keys in a transit engine", "vault");
            return None;
        }
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).expect("a certificate");
        let address = format!("127.0.0.1:{}", free_ports(1)[0]);
        let listener =
            json!({ "address": address, "tls_cert_file": "vault.pem", "tls_key_file": "vault.key" });
        let settings =
            json!({ "storage": { "inmem": {} }, "listener": { "tcp": listener }, "disable_mlock": true });
        fs::write(folder.join("vault.json"), settings.to_string()).expect("written");
        fs::write(folder.join("vault.pem"), made.cert.pem()).expect("written");
        fs::write(folder.join("vault.key"), made.signing_key.serialize_pem()).expect("written");
        let trusted = reqwest::Certificate::from_der(made.cert.der()).expect("a certificate");
        let http = reqwest::Client::builder().no_proxy().tls_certs_only([trusted]).timeout(EVENTUALLY);
        let log = File::create(folder.join("vault.log")).expect("a log");
        let mut command = Command::new(program);
        command.args(["server", "-config=vault.json"]).current_dir(folder).env_clear().env("HOME", folder);
        command.stdout(log.try_clone().expect("a log")).stderr(log);
        let mut vault = Self {
            http: http.build().expect("a client"),
            process: command.spawn().expect("vault runs"),
            url: format!("https://{address}"),
            keys: Value::Null,
        };
        let health = format!("{}/v1/sys/health", vault.url);
        until("Vault listens", EVENTUALLY, async || vault.http.get(&health).send().await.ok()).await;
        vault.keys = vault.write("sys/init", json!({ "secret_shares": 1, "secret_threshold": 1 })).await;
        vault.unseal().await;
        Some(vault)
    }

    pub async fn unseal(&self) {
        self.write("sys/unseal", json!({ "key": self.keys["keys"][0] })).await;
    }

    pub async fn write(&self, path: &str, body: Value) -> Value {
        self.call(Method::POST, path, body).await
    }

    /// A request with the root token.
    pub async fn call(&self, method: Method, path: &str, body: Value) -> Value {
        let request = self.http.request(method, format!("{}/v1/{path}", self.url)).json(&body);
        let request = request.header("x-vault-token", self.keys["root_token"].as_str().unwrap_or_default());
        let response = request.send().await.expect("a response");
        let status = response.status();
        let body = response.json().await.unwrap_or_default();
        assert!(status.is_success(), "{path}: {body}");
        body
    }

    pub fn stop(&mut self) {
        // It may have been stopped before.
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}

impl Drop for RealVault {
    fn drop(&mut self) {
        self.stop();
    }
}
