//! The protocol of join tokens, spoken by a client that shares no code with Guardian's.

use super::Site;
use super::issuer::{JoseIssuer, now};
use serde_json::{Value, json};
use testkit::{Answer, ProcessClock, TestClient};

impl Site {
    async fn join_token(&self, body: &Value) -> Value {
        self.cluster.client(0).post(&self.project.path("/join-tokens")).json(body).send().await.is(201).json()
    }

    pub(super) async fn auth(&self, operation: &str, body: &Value) -> Answer {
        self.cluster.client(0).anonymous().post(&format!("/api/v1/auth/{operation}")).json(body).send().await
    }

    async fn enrol(&self, created: &Value, id: &str, public_key: &str) -> Answer {
        self.auth("enrol", &json!({"token": created["token"], "instance": id, "public_key": public_key}))
            .await
    }

    /// A client with the short-lived token in a response.
    pub(super) fn holder(&self, issued: Answer) -> TestClient {
        let issued = issued.is(200).json();
        assert_eq!(issued["expires_in"], 900);
        self.cluster.client(0).with_key(issued["access_token"].as_str().expect("a token"))
    }
}

/// Checks that the response is a 401 that gives this reason.
#[track_caller]
pub(super) fn check_refused(answer: Answer, reason: &str) {
    let problem = answer.refused(401, "unauthenticated");
    assert!(problem["detail"].as_str().is_some_and(|detail| detail.contains(reason)), "{reason}: {problem}");
}

#[tokio::test]
async fn a_key_of_either_type_gets_tokens_until_it_is_deregistered() {
    let Some(jose) = JoseIssuer::start() else { return };
    let site = Site::start(1, None).await;
    let admin = site.cluster.client(0);
    let web = site.project.config("web");
    let created = site.join_token(&json!({"name": "hosts", "uses": 3, "key_prefixes": ["web"]})).await;
    check_refused(admin.with_key(created["token"].as_str().expect("text")).get(&web).send().await, "unknown");
    assert_eq!(site.list("/api-keys").await, Vec::<Value>::new());
    for key in ["EdDSA", "ES256"] {
        let public_key = jose.publish(key).await;
        let subject = site.enrol(&created, "web-1", &public_key).await.is(200).json()["subject"].clone();
        let prove = async |key: &str, made: u64| {
            let assertion = jose.sign(key, &json!({"sub": subject, "iat": made})).await;
            site.auth("instance-token", &json!({ "assertion": assertion })).await
        };
        check_refused(prove(&format!("{key}-other"), now()).await, "not enrolled with this key");
        check_refused(prove(key, now() - 3600).await, "check the clock");
        let before = admin.get(&web).send().await.revision();
        let holder = site.holder(prove(key, now()).await);
        assert_eq!(holder.get(&web).send().await.is(200).revision(), before, "a token costs no write");
        holder.get(&site.project.config("other")).send().await.refused(403, "forbidden");
        let report = json!({"boot_id": "1", "applied_revision": before});
        let instance = |id: &str| site.project.path(&format!("/environments/default/instances/{id}"));
        holder.put(&instance("web-1")).json(&report).send().await.is(204);
        holder.put(&instance("web-2")).json(&report).send().await.refused(422, "invalid_body");
        let (text, tag) = holder.key().and_then(|token| token.split_once('.')).expect("two parts");
        let altered = format!("{text}.{}{}", if tag.starts_with('A') { 'B' } else { 'A' }, &tag[1..]);
        check_refused(holder.with_key(&altered).get(&web).send().await, "not from this cluster");

        let mut watch = holder.get(&site.project.watched("?prefix=web")).watch().await;
        while watch.next().await.id.is_none() {}
        admin.delete(&site.project.path("/enrolled-instances/web-1")).send().await.is(204);
        watch.ended().await;
        check_refused(holder.get(&web).send().await, "deregistered");
        check_refused(prove(key, now()).await, "deregistered");
        if key == "ES256" {
            site.enrol(&created, "web-1", &public_key).await.is(200);
            check_refused(holder.get(&web).send().await, "deregistered");
        }
    }
}

#[tokio::test]
async fn an_expired_or_deleted_token_enrols_nobody_and_keeps_its_instances() {
    let (Some(jose), Some(clock)) = (JoseIssuer::start(), ProcessClock::new("expired join tokens")) else {
        return;
    };
    let site = Site::start(1, Some(&clock)).await;
    let admin = site.cluster.client(0);
    let public_key = jose.publish("EdDSA").await;
    let created = site.join_token(&json!({"name": "hosts", "uses": 2})).await;
    site.enrol(&created, "web-1", &jose.publish("RS256").await).await.refused(422, "invalid_body");
    let subject = site.enrol(&created, "web-1", &public_key).await.is(200).json()["subject"].clone();
    let token = async |made: u64| {
        let assertion = jose.sign("EdDSA", &json!({"sub": subject, "iat": made})).await;
        site.holder(site.auth("instance-token", &json!({ "assertion": assertion })).await)
    };
    // A suspension stops only new hosts.
    let suspension = site.project.path("/suspension");
    admin.put(&suspension).json(&json!({"reason": "incident"})).send().await.is(200);
    let report = token(now()).await.put(&site.project.path("/environments/default/instances/web-1"));
    report.json(&json!({"boot_id": "1", "applied_revision": 1})).send().await.is(204);
    site.enrol(&created, "web-2", &public_key).await.refused(409, "project_suspended");
    admin.delete(&suspension).send().await.is(200);

    let early = token(now()).await;
    let web = site.project.config("web");
    clock.set("+61m");
    check_refused(early.get(&web).send().await, "has expired");
    check_refused(site.enrol(&created, "web-2", &public_key).await, "join token expired at");
    site.enrol(&created, "web-1", &public_key).await.is(200);

    let path = site.project.path(&format!("/join-tokens/{}", created["id"].as_str().expect("an id")));
    admin.delete(&path).send().await.is(204);
    admin.get(&path).send().await.refused(404, "join_token_not_found");
    let late = token(now() + 61 * 60).await;
    late.get(&web).send().await.is(200);
    admin.delete(&format!("{path}?deregister=true")).send().await.is(204);
    check_refused(late.get(&web).send().await, "deregistered");
}

#[tokio::test]
async fn a_token_has_only_rights_that_suit_a_host_and_that_its_creator_has() {
    let site = Site::start(1, None).await;
    let admin = site.cluster.client(0);
    let path = site.project.path("/join-tokens");
    for (field, value) in [
        ("permissions", json!(["config:document:write"])),
        ("uses", json!(0)),
        ("expires_at", json!("2020-01-01T00:00:00Z")),
        ("expires_at", json!("2999-01-01T00:00:00Z")),
        ("access_ends_at", json!("2020-01-01T00:00:00Z")),
    ] {
        let problem = admin.post(&path).json(&json!({"name": "hosts", field: value})).send().await;
        assert_eq!(problem.refused(422, "invalid_body")["field"], field);
    }
    let misspelt = json!({"name": "hosts", "environments": ["pord"]});
    admin.post(&path).json(&misspelt).send().await.refused(404, "environment_not_found");
    for (permission, code) in
        [("config:document:read", "forbidden"), ("project:enrolment:write", "grant_exceeds_own")]
    {
        let (_, client) =
            site.project.create_key(&json!({"name": "weak", "permissions": [permission]})).await;
        client.post(&path).json(&json!({"name": "hosts"})).send().await.refused(403, code);
    }
    assert_eq!(site.list("/join-tokens").await, Vec::<Value>::new());
}
