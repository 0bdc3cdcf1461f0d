//! Trust rules: CI jobs and pods that exchange the tokens of their own systems.

use super::issuer::{JoseIssuer, key, now};
use super::protocol::check_refused;
use super::{Site, agent};
use crate::supervision::supervisor::wrote;
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::{Json, Router};
use serde_json::{Value, json};
use testkit::{Answer, EVENTUALLY, ProcessClock, until};

impl Site {
    /// Creates the rule `deploy`, with which the jobs of `acme/shop` may write.
    fn trust(&self, issuer: &str) {
        let rights = "--permission config:document:read --permission config:document:write";
        let line =
            format!("trust-rule create deploy --issuer {issuer} --claim sub=repo:acme/shop:* {rights}");
        self.admin().run_line(&line).ok();
    }

    async fn exchange(&self, token: &str) -> Answer {
        self.auth("exchange", &json!({"project": self.project.name, "rule": "deploy", "token": token})).await
    }
}

#[tokio::test]
async fn a_job_writes_with_its_own_token_if_every_claim_fits() {
    let Some(issuer) = JoseIssuer::start() else { return };
    let site = Site::start(1, None).await;
    site.trust(&issuer.url);
    issuer.publish("RS256").await;
    let good = issuer.sign("RS256", &issuer.job()).await;
    let job = site.host().with("GUARDIAN_TRUST_RULE", "deploy").with("GUARDIAN_OIDC_TOKEN", &good);
    job.run_line("set web 2").ok();
    assert_eq!(job.run_line("get web").ok(), "2");
    job.run_line("delete web").fails(6);

    for (claim, value, reason) in [
        ("iss", json!("https://other.test"), "another issuer"),
        ("aud", json!(["other", "guardians"]), "audience"),
        (
            "sub",
            json!("repo:acme/shopping:ref:main"),
            r#"claim sub of the token is "repo:acme/shopping:ref:main""#,
        ),
        ("sub", Value::Null, "claim sub"),
        ("exp", json!(now() - 120), "has expired"),
        ("exp", Value::Null, "claim exp"),
        ("nbf", json!(now() + 3600), "not valid yet"),
    ] {
        let mut claims = issuer.job();
        claims[claim] = value;
        claims.as_object_mut().expect("an object").retain(|_, value| !value.is_null());
        check_refused(site.exchange(&issuer.sign("RS256", &claims).await).await, reason);
    }
    let other_key = json!({"key": key("RS256-other"), "header": key("RS256"), "claims": issuer.job()});
    check_refused(
        site.exchange(issuer.ask("/sign", &other_key).await.as_str().expect("text")).await,
        "signature",
    );
    check_refused(site.exchange("not a JWT").await, "not a signed JWT");
    assert_eq!(issuer.ask("/fetches", &Value::Null).await, 1, "the node retains the keys");

    let next = issuer.sign("ES256", &issuer.job()).await;
    check_refused(site.exchange(&next).await, "names no key");
    issuer.publish("ES256").await;
    let accepted = async || Some(site.exchange(&next).await).filter(|answer| answer.code().is_empty());
    let holder = site.holder(until("the node learns the new key", EVENTUALLY, accepted).await);

    let mut watch = holder.get(&site.project.watched("")).watch().await;
    while watch.next().await.id.is_none() {}
    site.admin().run_line("trust-rule delete deploy").ok();
    watch.ended().await;
    check_refused(site.exchange(&good).await, "no trust rule deploy");
    site.trust(&issuer.url);
    check_refused(holder.get(&site.project.config("web")).send().await, "trust rule was deleted");
}

#[tokio::test]
async fn an_agent_in_a_pod_goes_on_after_its_token_has_expired() {
    let (Some(issuer), Some(clock)) = (JoseIssuer::start(), ProcessClock::new("expired tokens")) else {
        return;
    };
    let site = Site::start(1, Some(&clock)).await;
    let admin = site.admin();
    let pod = site.host();
    issuer.publish("RS256").await;
    admin.write("keys.json", issuer.ask("/keys", &Value::Null).await.to_string());
    let rule = "--issuer kubernetes --keys keys.json --claim /kubernetes.io/namespace=shop --label tier=web";
    admin.run_line(&format!("trust-rule create pods {rule}")).ok();
    let mount = async |expiry: u64| {
        let claims = json!({"iss": "kubernetes", "aud": ["guardian"], "exp": expiry, "kubernetes.io": {"namespace": "shop"}});
        pod.write("token", issuer.sign("RS256", &claims).await);
    };
    mount(now() + 600).await;
    let _running =
        agent(&pod, "[enrolment]\ntrust_rule = 'pods'\ntoken_file = 'token'\n[instance]\nid = 'pod-1'");
    wrote(&pod, "web.json", "1").await;
    let first = async || site.list("/environments/default/instances").await.pop();
    let instance = until("the agent reports", EVENTUALLY, first).await;
    assert_eq!(
        (&instance["enrolled"], &instance["labels"]),
        (&json!(true), &json!({"tier": "web"})),
        "{instance}"
    );

    mount(now() + 7200).await;
    clock.set("+16m");
    site.project.write("web", &json!(2)).await;
    wrote(&pod, "web.json", "2").await;
}

#[tokio::test]
async fn a_rule_that_would_admit_too_much_is_refused_and_an_absent_issuer_is_named() {
    let Some(issuer) = JoseIssuer::start() else { return };
    let site = Site::start(1, None).await;
    let rule = json!({"name": "deploy", "issuer": issuer.url, "audience": "guardian", "claims": {"sub": "a"},
        "permissions": ["config:document:read"]});
    let create =
        |body: &Value| site.cluster.client(0).post(&site.project.path("/trust-rules")).json(body).send();
    for (field, value) in [
        ("claims", json!({})),
        ("claims", json!({"sub": "*", "aud": "guardian"})),
        ("claims", json!({"sub": "repo:*:main"})),
        ("issuer", json!("http://ci.test")),
        ("keys", json!({"keys": []})),
        ("keys", json!({"keys": [{"kty": "oct", "k": "AQAB"}]})),
        ("keys", json!({"keys": [{"kty": "OKP", "crv": "Ed25519", "x": "AQAB", "d": "AQAB"}]})),
        ("permissions", json!(["project:key:write"])),
    ] {
        let mut body = rule.clone();
        body[field] = value;
        assert_eq!(create(&body).await.refused(422, "invalid_body")["field"], field, "{body}");
    }
    site.trust(&format!("{}/elsewhere", issuer.url));
    create(&rule).await.refused(409, "trust_rule_exists");
    let problem =
        site.exchange(&issuer.sign("ES256", &issuer.job()).await).await.refused(503, "provider_unavailable");
    assert!(problem["detail"].as_str().is_some_and(|detail| detail.contains("404")), "{problem}");
}

#[tokio::test]
async fn a_rule_that_names_no_owner_needs_its_own_option() {
    let site = Site::start(1, None).await;
    let admin = site.admin();
    let create = "trust-rule create wide --issuer https://ci.test --claim sub=repo:acme*";
    assert!(admin.run_line(create).fails(2).contains("--any-owner"));
    admin.run_line(&format!("{create} --any-owner")).ok();
    for line in ["trust-rule list", "trust-rule get wide"] {
        let output = admin.run_line(line);
        assert!(output.status == 0 && output.err.contains("do not name one owner"), "{output:?}");
    }
    assert!(site.list("/trust-rules").await[0]["warning"].is_string());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_of_github_fetches_its_own_tokens() {
    let Some(issuer) = JoseIssuer::start() else { return };
    let site = Site::start(1, None).await;
    site.trust(&issuer.url);
    issuer.publish("ES256").await;
    let mut claims = issuer.job();
    let fresh = issuer.sign("ES256", &claims).await;
    let github = async move |uri: Uri, headers: HeaderMap| {
        let is_job = uri == "/?api-version=2.0&audience=guardian" && headers["authorization"] == "Bearer job";
        is_job.then(|| Json(json!({"value": fresh}))).ok_or(StatusCode::UNAUTHORIZED)
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://{}/?api-version=2.0", listener.local_addr().expect("an address"));
    tokio::spawn(async { axum::serve(listener, Router::new().fallback(github)).await });
    let job = |bearer| {
        site.host()
            .with("GUARDIAN_TRUST_RULE", "deploy")
            .with("ACTIONS_ID_TOKEN_REQUEST_URL", &url)
            .with("ACTIONS_ID_TOKEN_REQUEST_TOKEN", bearer)
    };
    assert_eq!(job("job").run_line("get web").ok(), "1");
    let refused = job("other").run_line("get web").fails(6);
    assert!(refused.contains("no ID token") && refused.contains("401"), "{refused}");

    claims["exp"] = json!(now() - 600);
    claims["run_id"] = json!("7");
    let expired = issuer.sign("ES256", &claims).await;
    let in_run =
        |id| job("job").with("GUARDIAN_OIDC_TOKEN", &expired).with("GITHUB_RUN_ID", id).run_line("get web");
    assert_eq!(in_run("7").ok(), "1");
    assert!(
        in_run("8").fails(6).contains("give the job a `timeout`"),
        "the token of another system is not replaced"
    );
}
