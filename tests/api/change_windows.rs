//! Scheduled requests, freezes, expiry and retention on a node whose clock the test moves.

use crate::change_fixture::{Desk, EMERGENCY, PROPOSE, each, freeze, in_hours, start};
use serde_json::{Value, json};
use testkit::{EVENTUALLY, ProcessClock, until};

async fn schedule(desk: &Desk, config: &str, body: &Value, hours: i64) -> Value {
    desk.put_body(config, body, &format!("{PROPOSE}&not_before={}", in_hours(hours)))
        .send()
        .await
        .is(202)
        .json()
}

async fn once(desk: &Desk, request: &Value, what: &str, holds: impl Fn(&Value) -> bool) -> Value {
    until(what, EVENTUALLY, async || Some(desk.change(request).await).filter(&holds)).await
}

async fn applied(desk: &Desk, request: &Value) -> Value {
    once(desk, request, "the request is applied", |found| found["state"] == "applied").await
}

#[tokio::test]
async fn the_leader_applies_a_request_when_its_time_and_its_approvals_have_come() {
    let Some(clock) = ProcessClock::new("scheduled change requests") else { return };
    let node = start(Some(&clock)).await;
    let desk = Desk::on(node.client(0)).await;
    let (ed, author) = desk.user("editor").await;
    let (ann, approver) = desk.user("admin").await;
    desk.0.create_schema("s", &json!({ "maximum": 100 })).await;
    let two = json!({ "content": 2 });
    let unapproved = schedule(&author, "prod/late", &two, 1).await;
    let invalid =
        schedule(&author, "prod/max", &json!({ "content": 50, "schema": { "name": "s" } }), 1).await;
    let stale = schedule(&author, "default/shared", &two, 1).await;
    let manual = author.propose("prod/manual", &json!(2)).await;
    let due = schedule(&author, "prod/own", &two, 2).await;
    let distant = schedule(&author, "prod/far", &two, 9).await;
    for request in [&invalid, &stale, &manual, &due, &distant] {
        approver.approve(request).await.is(200);
    }
    assert_eq!(author.apply(&due).await.refused(409, "change_not_due")["not_before"], due["not_before"]);
    assert_eq!(author.failed_checks(&due).await, json!(["window"]));
    desk.set("/schemas/s", &json!({ "schema": { "maximum": 10 } })).send().await.is(200);
    desk.put("default/shared", &json!(3), EMERGENCY).send().await.is(200);

    clock.set("+3h");
    assert_eq!(applied(&desk, &due).await["closed_by"], "system");
    let newest = desk.list("/environments/prod/configs/own/history").await[0].take();
    assert_eq!(
        (&newest["created_by"], &newest["review"]["approved_by"]),
        (&json!(ed.actor()), &json!([ann.actor()]))
    );
    for (request, cause) in [(&invalid, "validation"), (&stale, "stale")] {
        let found = once(&desk, request, "the system comments", |found| found["comment_count"] != 0).await;
        assert_eq!(each(&found["comments"], "created_by"), json!(["system"]));
        assert!(found["comments"][0]["text"].as_str().is_some_and(|text| text.contains(cause)), "{found}");
    }
    let open = [&distant, &manual, &stale, &invalid, &unapproved].map(|request| &request["id"]);
    assert_eq!(each(&desk.list("/changes?state=open").await, "id"), json!(open));
    assert_eq!(each(&desk.list("/environments/prod/configs").await, "key"), json!(["own", "shared"]));

    desk.by(&ann.signed_in().await.client).approve(&unapproved).await.is(200);
    applied(&desk, &unapproved).await;
    assert_eq!(desk.content("prod/late").await, 2);
}

#[tokio::test]
async fn a_freeze_begins_and_ends_by_the_clock_and_delays_a_scheduled_request() {
    let Some(clock) = ProcessClock::new("the start and the end of a freeze") else { return };
    let node = start(Some(&clock)).await;
    let desk = Desk::on(node.client(0)).await;
    for name in ["shop", "dev"] {
        desk.environment(&json!({ "name": name })).await;
    }
    desk.policy("shop", &json!({ "approvals": 0, "freezes": [freeze(1, 5)] }), "").await.is(200);
    desk.put("shop/a", &json!(1), "").send().await.is(201);
    let delayed = schedule(&desk, "shop/b", &json!({ "content": 1 }), 2).await;
    let later = schedule(&desk, "dev/b", &json!({ "content": 1 }), 3).await;

    clock.set("+4h");
    desk.put("shop/a", &json!(2), "").send().await.refused(409, "frozen");
    desk.delete("/environments/shop/policy").send().await.refused(409, "frozen");
    applied(&desk, &later).await;
    assert_eq!(desk.failed_checks(&delayed).await, json!(["freeze"]));

    clock.set("+6h");
    desk.put("shop/a", &json!(2), "").send().await.is(200);
    applied(&desk, &delayed).await;
}

#[tokio::test]
async fn requests_expire_and_are_removed_after_ninety_days() {
    let Some(clock) = ProcessClock::new("the expiry and the retention of change requests") else { return };
    let node = start(Some(&clock)).await;
    let desk = Desk::on(node.client(0)).await;
    let (ann, approver) = desk.user("admin").await;
    let until_hour = async |config: &str, hours: i64| {
        let query = format!("{PROPOSE}&not_after={}", in_hours(hours));
        desk.put(config, &json!(2), &query).send().await.is(202).json()
    };
    let done = desk.propose("prod/own", &json!(2)).await;
    let short = until_hour("prod/a", 1).await;
    let usual = desk.propose("prod/b", &json!(2)).await;
    for request in [&done, &short, &usual] {
        approver.approve(request).await.is(200);
    }
    desk.apply(&done).await.is(200);
    let recorded = async |count: usize| {
        until("the expiries are in the audit", EVENTUALLY, async || {
            (desk.0.all(&desk.0.path("/audit?action=change.expire")).await.len() == count).then_some(())
        })
        .await;
    };

    clock.set("+167h");
    assert_eq!(desk.apply(&short).await.refused(409, "change_closed")["state"], "expired");
    assert_eq!(desk.change(&usual).await["ready"], true);
    clock.set("+169h");
    assert_eq!(desk.apply(&usual).await.refused(409, "change_closed")["state"], "expired");
    desk.by(&ann.signed_in().await.client).approve(&usual).await.refused(409, "change_closed");
    recorded(2).await;
    assert_eq!(each(&desk.list("/changes?state=expired").await, "id"), json!([3, 2]));

    // The search for old requests runs every hour of uptime, which the test cannot move, and with every expiry.
    let before = until_hour("prod/c", 88 * 24).await;
    let after = until_hour("prod/d", 91 * 24).await;
    clock.set("+89d");
    once(&desk, &before, "the request expires", |found| found["state"] == "expired").await;
    assert_eq!(desk.change(&done).await["state"], "applied");
    clock.set("+100d");
    let kept = json!([after["id"], before["id"]]);
    until("the old requests are removed", EVENTUALLY, async || {
        (each(&desk.list("/changes").await, "id") == kept).then_some(())
    })
    .await;
    desk.get("/changes/1").await.refused(404, "change_not_found");
    let history = desk.list("/environments/prod/configs/own/history").await;
    assert_eq!(history[0]["review"], json!({ "change_request": 1, "approved_by": [ann.actor()] }));
    assert_eq!(desk.propose("prod/e", &json!(1)).await["id"], 6, "no id is used twice");
}

#[tokio::test]
async fn a_weekly_freeze_follows_the_clocks_into_summer_time() {
    /// Saturday, 26 March 2050, 12:00 UTC, in seconds. Berlin changes its clocks that night.
    const SATURDAY: u64 = 2_531_908_800;
    let Some(clock) = ProcessClock::new("weekly freezes") else { return };
    let node = start(Some(&clock)).await;
    let desk = Desk::on(node.client(0)).await;
    let weekend = json!({ "from": "fri 16:00", "until": "mon 08:00", "time_zone": "Europe/Berlin", "reason": "weekend" });
    desk.policy("prod", &json!({ "approvals": 0, "weekly_freezes": [weekend] }), EMERGENCY).await.is(200);
    let ahead = SATURDAY - std::time::UNIX_EPOCH.elapsed().expect("a time after 1970").as_secs();
    clock.set(&format!("+{ahead}"));
    let end = "2050-03-28T06:00:00.000Z";
    assert_eq!(desk.put("prod/own", &json!(2), "").send().await.refused(409, "frozen")["until"], end);
    let period = desk.get("/environments/prod/policy").await.json()["next_weekly_freeze"].take();
    assert_eq!(period, json!({ "from": "2050-03-25T15:00:00.000Z", "until": end, "reason": "weekend" }));
    let query = format!("{PROPOSE}&not_before=2050-03-27T12:00:00Z");
    let request = desk.put("prod/own", &json!(2), &query).send().await.is(202).json();
    clock.set(&format!("+{}", ahead + 41 * 3600));
    desk.apply(&request).await.refused(409, "frozen");
    clock.set(&format!("+{}", ahead + 42 * 3600));
    applied(&desk, &request).await;
}
