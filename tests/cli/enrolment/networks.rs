//! Allow-lists of addresses on a follower behind nginx. The clients use different loopback addresses.

use super::Site;
use super::issuer::{JoseIssuer, now};
use crate::nginx::Nginx;
use reqwest::{Method, Response};
use serde_json::{Value, json};
use std::net::IpAddr;
use testkit::{EVENTUALLY, Options, Project, TestCluster, until};

const INSIDE: &str = "127.0.1.5";
const OUTSIDE: &str = "127.0.2.5";

struct ProxyClients {
    url: String,
}

impl ProxyClients {
    /// Every client claims to be inside.
    async fn send(&self, from: &str, method: Method, path: &str, secret: &str, body: &Value) -> Response {
        let from: IpAddr = from.parse().expect("an address");
        let client = reqwest::Client::builder().no_proxy().tls_certs_only([]).local_address(from);
        let client = client.timeout(EVENTUALLY).build().expect("a client");
        let mut request =
            client.request(method, format!("{}{path}", self.url)).header("x-forwarded-for", INSIDE);
        if !secret.is_empty() {
            request = request.bearer_auth(secret);
        }
        if !body.is_null() {
            request = request.header("content-type", "application/json").body(body.to_string());
        }
        request.send().await.expect("a response")
    }

    async fn check_refused(&self, method: Method, path: &str, secret: &str, body: &Value) {
        let refused = self.send(OUTSIDE, method, path, secret, body).await;
        assert_eq!(refused.status(), 403, "{path}");
        let text = refused.text().await.expect("a body");
        assert!(text.contains(&format!("from the address {OUTSIDE}")), "{path}: {text}");
    }

    /// Checks that the request succeeds only from inside.
    async fn check(&self, method: Method, path: &str, secret: &str, body: &Value) -> Response {
        self.check_refused(method.clone(), path, secret, body).await;
        self.send(INSIDE, method, path, secret, body).await.error_for_status().expect("it is allowed")
    }

    async fn check_auth(&self, operation: &str, body: &Value) -> Value {
        let response = self.check(Method::POST, &format!("/api/v1/auth/{operation}"), "", body).await;
        serde_json::from_str(&response.text().await.expect("a body")).expect("JSON")
    }
}

async fn start() -> Site {
    let settings = [
        ("http.trusted_proxies", "1"),
        ("http.admin_networks", "127.0.0.1,127.0.1.0/24"),
        ("egress.allow", "127.0.0.1"),
    ];
    let settings = settings.map(|(key, value)| (key.to_owned(), value.to_owned())).to_vec();
    let database = Some("sqlite:../identity.db".to_owned());
    let cluster = TestCluster::with(Options { settings, database, ..Options::default() }).await;
    let project = Project::create(cluster.client(0)).await;
    Site { cluster, project }
}

#[tokio::test]
async fn credentials_and_platform_operations_work_only_from_their_networks() {
    let Some(jose) = JoseIssuer::start() else { return };
    let site = start().await;
    let Site { cluster, project } = &site;
    let follower = cluster.node((cluster.leader().await + 1) % 3).url();
    let location = format!(
        "proxy_pass {follower}; proxy_http_version 1.1; proxy_buffering off; \
         proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;"
    );
    let Some(nginx) = Nginx::with_location(&location).await else { return };
    let clients = ProxyClients { url: nginx.url() };
    let create = |line: &str| site.admin().run_line(&format!("{line} --only-network 127.0.1.0/24")).ok();
    let web = project.config("web");

    let key = create("api-key create k -o raw --for-instance --permission config:document:write");
    clients.check(Method::PUT, &format!("{web}?overwrite=true"), &key, &json!({"content": 1})).await;
    for path in [project.watched(""), format!("/compat/consul/{}/default/v1/kv/web", project.name)] {
        clients.check(Method::GET, &path, &key, &Value::Null).await;
    }
    clients.check(Method::GET, "/api/v1/cluster", cluster.admin_key(), &Value::Null).await;
    clients.check(Method::POST, "/api/v1/projects", cluster.admin_key(), &json!({"name": "new"})).await;

    let token = create("join-token create hosts -o raw");
    let enrol = json!({"token": token, "instance": "web-1", "public_key": jose.publish("ES256").await});
    let subject = clients.check_auth("enrol", &enrol).await["subject"].take();
    let proof = json!({"assertion": jose.sign("ES256", &json!({"sub": subject, "iat": now()})).await});
    clients.check_refused(Method::POST, "/api/v1/auth/instance-certificate", "", &proof).await;
    create(&format!("trust-rule create deploy --issuer {} --claim sub=repo:acme/shop:*", jose.url));
    let job =
        json!({"project": project.name, "rule": "deploy", "token": jose.sign("ES256", &jose.job()).await});
    for (operation, body) in [("instance-token", proof), ("exchange", job)] {
        let issued = clients.check_auth(operation, &body).await;
        clients
            .check(Method::GET, &web, issued["access_token"].as_str().expect("a token"), &Value::Null)
            .await;
    }

    for noun in ["api-key", "join-token", "trust-rule"] {
        assert!(site.admin().run(&[noun, "list"]).ok().contains("127.0.1.0/24"), "{noun}");
    }
    let mut expected = Vec::new();
    for kind in ["/trust-rules", "/join-tokens", "/api-keys"] {
        let id = site.list(kind).await[0]["id"].take();
        expected.push(json!(format!("api-key:{}", id.as_str().expect("an id"))));
    }
    let actors = until("the last refusal is in the audit", EVENTUALLY, async || {
        let records = site.list("/audit").await;
        let refusals = records.iter().filter(|record| record["address"] == OUTSIDE);
        let actors: Vec<Value> = refusals.map(|record| record["actor"].clone()).collect();
        actors.contains(&expected[0]).then_some(actors)
    });
    assert_eq!(actors.await, expected, "each credential has one record");
}
