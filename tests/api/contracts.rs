//! Contracts: no path writes a document that a consumer cannot read, except a waiver and an emergency change.

use crate::change_fixture::{EMERGENCY, PROPOSE, READ, WRITE, config_path, each, in_turn};
use crate::fleet_fixture::{Farm, assert_mentions, deletion, with, zone_first};
use crate::import_export::NDJSON;
use crate::protection_paths::put;
use serde_json::{Value, json};
use testkit::Answer;

const CONTRACTS: &str = "/environments/prod/contracts";
const MAY_REGISTER: &str = "config:contract:write";

fn path(key: &str, consumer: &str) -> String {
    format!("/environments/prod/configs/{key}/contracts/{consumer}")
}

fn at_most(maximum: u32) -> Value {
    json!({ "schema": { "type": "object", "required": ["n"], "properties": { "n": { "maximum": maximum } } } })
}

async fn register(farm: &Farm, key: &str, consumer: &str, maximum: u32) -> Answer {
    farm.desk.set(&path(key, consumer), &at_most(maximum)).send().await
}

/// Asserts that the response names the contract of `proxy` for this config of `prod`.
#[track_caller]
fn assert_violates(answer: Answer, key: &str) -> Value {
    let request = answer.request.clone();
    let problem = answer.refused(422, "contract_violated");
    let named = json!([problem["consumer"], problem["environment"], problem["key"]]);
    assert_eq!(named, json!(["proxy", "prod", key]), "{request}");
    problem
}

#[tokio::test]
async fn a_contract_is_registered_replaced_and_deleted() {
    let farm = Farm::spread().await;
    let desk = &farm.desk;
    desk.get(&path("own", "proxy")).await.refused(404, "contract_not_found");
    let first = register(&farm, "own", "proxy", 5).await.is(200).json();
    assert_eq!(register(&farm, "own", "proxy", 5).await.is(200).json()["revision"], first["revision"]);
    desk.set(&path("later", "batch"), &with(at_most(5), json!({ "permanent": false }))).send().await.is(200);
    for desk in farm.desks() {
        assert_eq!(desk.get(&path("own", "proxy")).await.is(200).json()["schema"], at_most(5)["schema"]);
        let problem = assert_violates(desk.put("prod/own", &json!({ "n": 6 }), "").send().await, "own");
        assert_eq!(each(&problem["errors"], "pointer"), json!(["/n"]));
        desk.put("prod/later", &json!({ "n": 6 }), "").send().await.refused(422, "contract_violated");
    }
    let listed = desk.get(CONTRACTS).await.is(200).json()["items"].take();
    assert_eq!(
        (each(&listed, "key"), each(&listed, "permanent")),
        (json!(["later", "own"]), json!([false, true]))
    );
    assert_eq!(
        each(&desk.get(&format!("{CONTRACTS}?key=own")).await.json()["items"], "consumer"),
        json!(["proxy"])
    );

    // A refused replacement leaves the old contract, and every contract of a config counts.
    assert_violates(register(&farm, "own", "proxy", 0).await, "own");
    register(&farm, "own", "proxy", 9).await.is(200);
    register(&farm, "own", "older", 7).await.is(200);
    let write = async |n| farm.write(&[put("prod", "own", n)], "").await;
    write(7).await.is(200);
    assert_eq!(write(8).await.refused(422, "contract_violated")["consumer"], "older");
    desk.delete(&path("own", "older")).send().await.is(204);
    desk.delete(&path("own", "older")).send().await.refused(404, "contract_not_found");
    write(8).await.is(200);
}

#[tokio::test]
async fn no_path_breaks_a_contract() {
    let farm = Farm::new().await;
    let desk = &farm.desk;
    for name in ["bad", "empty"] {
        desk.environment(&json!({ "name": name })).await;
    }
    let all =
        |environments: [&str; 2], n| [put(environments[0], "shared", n), put(environments[1], "own", n)];
    farm.write(&all(["bad", "bad"], 9), "").await.is(200);
    let bad = farm.write(&all(["default", "prod"], 9), "").await.is(200).revision();
    farm.write(&all(["default", "prod"], 1), "").await.is(200);
    let earlier = desk.propose("prod/own", &json!({ "n": 9 })).await;
    for key in ["own", "shared"] {
        register(&farm, key, "proxy", 5).await.is(200);
    }
    let before = desk.list("/environments/prod/configs?include=content").await;

    for (environment, key) in [("prod", "own"), ("default", "shared")] {
        let name = format!("{environment}/{key}");
        let nine = json!({ "n": 9 });
        let config = config_path(&name);
        let post = |rest: &str, body: Value| desk.post(rest).json(&body);
        let promotion = json!({ "from": "bad", "to": environment, "keys": [key], "strategy": "from" });
        let patch = desk.0.client.patch(&desk.0.path(&config)).if_any();
        for call in [
            desk.put(&name, &nine, ""),
            desk.put(&name, &nine, "?dry_run=true"),
            desk.put(&name, &nine, PROPOSE),
            patch.text("application/merge-patch+json", nine.to_string()),
            desk.delete(&config).if_any(),
            post(&format!("{config}/rollback"), json!({ "to_version": 2 })).if_any(),
            post(
                &format!("/environments/{environment}/rollback"),
                json!({ "to_revision": bad, "prefix": key }),
            ),
            post(
                "/transactions",
                json!({ "operations": [put("empty", "new", 1), put(environment, key, 9)] }),
            ),
            post("/transactions", json!({ "operations": [deletion(environment, key)] })),
            post("/changes", json!({ "operations": [put(environment, key, 9)], "plan": zone_first() })),
            post("/promotions", promotion.clone()),
            post("/promotions?batch=true", promotion.clone()),
        ] {
            assert_violates(call.send().await, key);
        }
        let head = json!({ "export": { "format": 1, "project": desk.0.name } });
        let file = format!(
            "{head}\n{}\n",
            json!({ "config": { "environment": environment, "key": key, "content": nine } })
        );
        let answer =
            in_turn(async || desk.post("/import?mode=merge").text(NDJSON, file.clone()).send().await).await;
        assert!(answer.is(422).text().contains("proxy"));
    }
    for layer in [
        json!({ "content": { "n": 9 }, "mode": "merge" }),
        json!({ "content": { "n": null }, "mode": "merge" }),
        json!({ "content": null, "mode": "hide" }),
    ] {
        assert_violates(desk.put_body("prod/shared", &layer, "").send().await, "shared");
    }
    for base in [json!("bad"), json!("empty"), json!(null)] {
        assert_violates(desk.redefine("prod", &json!({ "base": base })).await, "shared");
    }
    assert_violates(desk.apply(&earlier).await, "own");
    assert_eq!(desk.list("/environments/prod/configs?include=content").await, before);
    assert_eq!(desk.list("/environments/empty/configs").await, json!([]));

    // Only the effective document counts: a layer may mend what the base breaks.
    let mended = with(put("prod", "shared", 4), json!({ "mode": "merge" }));
    farm.write(&[put("default", "shared", 9), mended], "").await.is(200);
    assert_violates(farm.write(&[deletion("prod", "shared")], "").await, "shared");
}

#[tokio::test]
async fn a_contract_is_checked_against_candidates() {
    let farm = Farm::new().await;
    let (canary, other) = farm.pair().await;
    let submit =
        async |n| farm.submit(&[put("prod", "own", n)], json!({ "plan": zone_first() })).await.is(201).json();
    let bold = submit(9).await;
    let modest = submit(5).await;
    let gone = farm.roll(&[deletion("default", "shared")], zone_first()).await;
    farm.start(&bold).await;
    assert_violates(register(&farm, "own", "proxy", 5).await, "own");
    assert_violates(register(&farm, "shared", "proxy", 5).await, "shared");
    farm.abort(&gone).await;
    farm.abort(&bold).await;

    let late = submit(8).await;
    farm.start(&modest).await;
    register(&farm, "own", "proxy", 5).await.is(200);
    farm.abort(&modest).await;
    assert_violates(farm.desk.apply(&late).await, "own");
    assert_eq!(canary.sees().await["own"], 1);

    // A contract that arrives during a rollout does not keep it from its end.
    let request = farm.roll_own().await;
    register(&farm, "own", "newer", 2).await.is(200);
    farm.finish(&request, &canary, &other).await;
}

#[tokio::test]
async fn a_waiver_or_an_emergency_suspends_a_contract_until_a_document_satisfies_it() {
    let farm = Farm::new().await;
    register(&farm, "own", "proxy", 5).await.is(200);
    register(&farm, "own", "roomy", 50).await.is(200);
    let write = async |n, query: &str| farm.write(&[put("prod", "own", n)], query).await;
    let suspended = async || each(&farm.desk.get(CONTRACTS).await.is(200).json()["items"], "suspended");
    assert_violates(write(9, "?propose=true&waive=roomy").await, "own");
    let request = write(9, "?propose=true&waive=proxy,roomy").await.is(202).json();
    assert_eq!((&request["waive"], suspended().await), (&json!(["proxy", "roomy"]), json!([false, false])));
    farm.desk.apply(&request).await.is(200);
    assert_eq!(suspended().await, json!([true, false]));
    let alert = farm.alerts("contract_suspended").await[0].take();
    assert_eq!(json!([alert["state"], alert["environment"]]), json!(["open", "prod"]));
    assert_mentions(&alert["message"], &["proxy"]);

    write(10, "").await.is(200);
    assert_eq!(write(51, "").await.refused(422, "contract_violated")["consumer"], "roomy");
    write(5, "").await.is(200);
    assert_eq!(suspended().await, json!([false, false]));
    assert_violates(write(6, "").await, "own");
    assert_eq!(farm.alerts("contract_suspended").await[0]["state"], "resolved");

    write(99, EMERGENCY).await.is(200);
    assert_eq!(suspended().await, json!([true, true]));
    write(50, "").await.is(200);
    assert_eq!(suspended().await, json!([true, false]));
    assert_eq!(farm.alerts("contract_suspended").await[0]["state"], "open");
    farm.write(&[deletion("prod", "own")], EMERGENCY).await.is(200);
    assert_eq!(suspended().await, json!([true, true]));
}

#[tokio::test]
async fn a_waived_contract_is_not_in_force_while_a_candidate_breaks_it() {
    let farm = Farm::new().await;
    let (canary, other) = farm.pair().await;
    register(&farm, "own", "proxy", 5).await.is(200);
    let terms = json!({ "plan": zone_first(), "waive": ["proxy"] });
    let roll = async |n| {
        farm.start(&farm.submit(&[put("prod", "own", n)], terms.clone()).await.is(201).json()).await
    };
    let is_suspended =
        async || farm.desk.get(&path("own", "proxy")).await.is(200).json()["suspended"] == true;
    let aborted = roll(9).await;
    assert!(is_suspended().await && canary.sees().await["own"] == 9);
    // The stable document satisfies it.
    farm.abort(&aborted).await;
    testkit::until("the contract is in force", testkit::EVENTUALLY, async || {
        (!is_suspended().await).then_some(())
    })
    .await;
    assert_violates(farm.write(&[put("prod", "own", 8)], "").await, "own");
    farm.finish(&roll(8).await, &canary, &other).await;
    assert!(is_suspended().await);
}

#[tokio::test]
async fn a_dry_run_shows_the_readers_and_their_contracts() {
    let farm = Farm::new().await;
    let (canary, _) = farm.pair().await;
    farm.host("unrelated", "a").report(json!({ "keys": ["own"] })).await;
    register(&farm, "shared", "proxy", 5).await.is(200);
    register(&farm, "own", "unrelated", 5).await.is(200);
    let _silent = farm.desk.0.client.get(&farm.desk.0.path("/environments/prod/watch")).watch().await;
    let _reporting = canary.watch("").watch().await;
    let readers = async |n, query: &str| {
        let tried = farm.write(&[put("default", "shared", n)], &format!("?dry_run=true{query}")).await;
        tried.is(200).json()["impact"]["readers"].take()
    };
    let result =
        |result| json!([{ "environment": "prod", "key": "shared", "consumer": "proxy", "result": result }]);
    assert_eq!(
        readers(2, "").await,
        json!({ "instances": 2, "silent_watchers": 1, "contracts": result("satisfied") })
    );
    assert_eq!(readers(2, &format!("&propose=true&plan={}", zone_first())).await["stages"], json!([1, 2]));
    for query in ["&propose=true&waive=proxy", "&emergency=outage"] {
        assert_eq!(readers(9, query).await["contracts"], result("suspended"), "{query}");
    }
    assert_eq!(each(&farm.desk.get(CONTRACTS).await.json()["items"], "suspended"), json!([false, false]));
}

#[tokio::test]
async fn contracts_need_their_own_permission_and_disclose_no_document() {
    let farm = Farm::new().await;
    for permissions in [&[READ, WRITE][..], &[MAY_REGISTER]] {
        let (_, desk) = farm.desk.key(permissions).await;
        desk.set(&path("own", "proxy"), &at_most(0)).send().await.refused(403, "forbidden");
    }
    let body = json!({ "name": "k", "permissions": [READ, MAY_REGISTER], "key_prefixes": ["sha"] });
    let narrow = farm.desk.by(&farm.desk.0.create_key(&body).await.1);
    register(&farm, "own", "hidden", 5).await.is(200);
    narrow.set(&path("shared", "proxy"), &at_most(5)).send().await.is(200);
    narrow.set(&path("own", "proxy"), &at_most(5)).send().await.refused(403, "forbidden");
    narrow.get(&path("own", "hidden")).await.refused(403, "forbidden");
    narrow.delete(&path("own", "hidden")).send().await.refused(403, "forbidden");
    assert!(!narrow.get(CONTRACTS).await.text().contains("hidden"));
    farm.desk
        .key(&[READ, WRITE])
        .await
        .1
        .delete(&path("own", "hidden"))
        .send()
        .await
        .refused(403, "forbidden");

    // The writer of a base learns nothing of a layer that it may not read.
    let layer =
        with(put("prod", "shared", 0), json!({ "content": { "host": "only-for-readers" }, "mode": "merge" }));
    farm.write(&[layer], "").await.is(200);
    let strict = json!({ "schema": { "not": { "required": ["bad"] } } });
    farm.desk.set(&path("shared", "proxy"), &strict).send().await.is(200);
    let body = json!({ "name": "k", "permissions": [READ, WRITE], "environments": ["default"] });
    let writer = farm.desk.by(&farm.desk.0.create_key(&body).await.1);
    let answer = writer.put("default/shared", &json!({ "bad": 1 }), "").send().await;
    assert!(answer.status >= 400 && !answer.text().contains("only-for-readers"), "{}", answer.text());
}

#[tokio::test]
async fn bad_contracts_are_refused_and_contracts_end_with_their_environment() {
    let farm = Farm::new().await;
    let desk = &farm.desk;
    desk.0.create_schema("other", &json!(true)).await;
    for schema in [json!({ "type": "nothing" }), json!(1), json!({ "$ref": "schema:other" })] {
        desk.set(&path("own", "proxy"), &json!({ "schema": schema }))
            .send()
            .await
            .refused(422, "invalid_schema");
    }
    let misspelt = json!({ "schema": { "properties": { "n": { "minimun": 0 } } } });
    let warned = desk.set(&path("shared", "proxy"), &misspelt).send().await.is(200).json();
    assert!(warned["warnings"].to_string().contains("minimun"), "{warned}");
    let large = json!({ "schema": { "description": "x".repeat(64 * 1024) } });
    desk.set(&path("own", "proxy"), &large).send().await.refused(413, "schema_too_large");
    register(&farm, "own", "No%20Name", 5).await.is(400);
    let elsewhere = "/environments/brief/configs/a/contracts/proxy";
    desk.set(elsewhere, &at_most(5)).send().await.refused(404, "environment_not_found");
    for n in 0..50 {
        register(&farm, "own", &format!("c{n}"), 5).await.is(200);
    }
    assert_eq!(register(&farm, "own", "more", 5).await.refused(403, "quota_exceeded")["max"], 50);
    register(&farm, "own", "c0", 6).await.is(200);

    desk.environment(&json!({ "name": "brief" })).await;
    desk.set(elsewhere, &at_most(5)).send().await.is(200);
    desk.delete("/environments/brief").send().await.is(204);
    desk.environment(&json!({ "name": "brief" })).await;
    desk.get(elsewhere).await.refused(404, "contract_not_found");
    farm.write(&[put("brief", "a", 9)], "").await.is(200);
}
