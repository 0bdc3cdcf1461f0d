//! Stored hosts, join tokens and trust rules give the access that they gave before.

use crate::area::ArchivedArea;
use crate::keys::{ED25519, jwt, key_pair};
use crate::users::post;
use serde_json::{Value, json};
use testkit::Answer;

pub async fn admit_hosts(area: &ArchivedArea<'_>) {
    let prove = async |host: &str, subject: &Value| {
        let assertion = jwt(host, &json!({ "sub": subject, "iat": area.node.time_s() }));
        post(area.node, "/instance-token", &json!({ "assertion": assertion })).await
    };
    check_access(area, prove("enrolled", &area.handles["enrolled"]).await).await;
    prove("deregistered", &area.handles["deregistered"]).await.is(401);

    let enrol = async |host: &str| {
        let public_key = key_pair(host, ED25519).public_key_pem();
        let body = json!({ "token": area.handles["join_token"], "instance": host, "public_key": public_key });
        post(area.node, "/enrol", &body).await
    };
    // The token has one use left, so a restore deletes it.
    let enrolled = enrol("new").await;
    if area.node.is_restored {
        enrolled.is(401);
    } else {
        check_access(area, prove("new", &enrolled.is(200).json()["subject"]).await).await;
        assert_eq!(enrol("late").await.code(), "join_token_spent");
    }
}

pub async fn admit_job(area: &ArchivedArea<'_>) {
    let exchange = async |subject: &str| {
        let issuer = "https://issuer.invalid";
        let now = area.node.time_s();
        let claims =
            json!({ "iss": issuer, "aud": "guardian", "sub": subject, "iat": now, "exp": now + 600 });
        let body = json!({ "project": area.project.name, "rule": "jobs", "token": jwt("issuer", &claims) });
        post(area.node, "/exchange", &body).await
    };
    check_access(area, exchange("job:2").await).await;
    exchange("other").await.is(401);
}

async fn check_access(area: &ArchivedArea<'_>, issued: Answer) {
    let project = area.with_token(&issued.is(200).json()["access_token"]).project;
    assert_eq!(project.read("web").await["content"], 1);
    project.client.get(&project.config("other")).send().await.is(403);
}
