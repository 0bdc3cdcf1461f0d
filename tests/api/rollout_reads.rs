//! Who gets a candidate, and in which form: reads, lists, waits and watches in and outside a cohort.

use crate::change_fixture::{READ, config_path, each};
use crate::fleet_fixture::{Farm, FarmHost, deletion, numbers, with, zone_first, zone_held};
use crate::protection_paths::put;
use serde_json::{Value, json};
use testkit::{Answer, EventStream};

const CHANGES: &str = "guardian-change-requests";

fn tag(answer: &Answer) -> String {
    answer.header("etag").expect("an ETag").to_owned()
}

fn own(n: u64) -> Value {
    json!({ "own": n, "shared": 1 })
}

/// Expects a `reset` with these [`numbers`] and requests as the next change. Returns its id.
async fn expect_reset(watch: &mut EventStream, configs: &Value, requests: Value) -> u64 {
    let event = watch.change().await;
    assert_eq!(event.event, "reset", "{}", event.text);
    let data = event.data();
    assert_eq!((&numbers(&data), &data["change_requests"]), (configs, &requests), "{data}");
    event.id.expect("a reset has an id")
}

/// The next change as its kind, key and number.
async fn next(watch: &mut EventStream) -> Value {
    let event = watch.change().await;
    json!([event.event, event.data()["key"], event.data()["content"]["n"]])
}

#[tokio::test]
async fn on_every_node_only_the_cohort_reads_the_candidate() {
    let farm = Farm::spread().await;
    let (canary, other) = farm.pair().await;
    let request = farm.roll_own().await;
    let reader = FarmHost { desk: farm.desk.key(&[READ]).await.1, ..canary.clone() };
    for (node, desk) in farm.nodes.iter().zip(farm.desks()) {
        let answer = canary.at(node).read("own").send().await.is(200);
        let found = answer.json();
        assert_eq!(
            json!([found["content"], found["version"], found["revision"], found["change_request"]]),
            json!([{ "n": 2 }, 1, request["rollout"]["revision"], 1])
        );
        let content = canary.at(node).read("own/content").send().await.is(200);
        let list = canary.at(node).list().await;
        assert_eq!((content.json(), numbers(&list.json())), (json!({ "n": 2 }), own(2)));
        assert_eq!(each(&list.json()["items"], "change_request"), json!([1, null]));
        for answer in [&answer, &content, &list] {
            assert_eq!(answer.header(CHANGES), Some("1"), "{}", answer.request);
        }
        // A caller who may not report is in no cohort, whatever it claims.
        for outsider in [other.at(node), reader.at(node)] {
            let stable = outsider.read("own").send().await.is(200);
            assert_eq!(
                (stable.json(), stable.header(CHANGES)),
                (desk.get(&config_path("prod/own")).await.json(), None)
            );
            assert_eq!(outsider.sees().await, own(1));
            let varies = stable.headers.get_all("vary").iter().filter_map(|value| value.to_str().ok());
            assert!(
                varies.collect::<String>().to_lowercase().contains("guardian-instance"),
                "{:?}",
                stable.headers
            );
        }
        assert_eq!(desk.content("prod/own").await["n"], 1);
        assert_eq!(desk.change(&request).await["rollout"]["stage"], 1);
    }
    let applied = farm.finish(&request, &canary.at(&farm.nodes[1]), &other.at(&farm.nodes[2])).await;
    for node in &farm.nodes {
        let answer = canary.at(node).read("own").send().await.is(200);
        let found = answer.json();
        assert_eq!(
            json!([found["content"], found["version"], found["revision"], found["change_request"]]),
            json!([{ "n": 2 }, 2, applied["applied_revision"], null])
        );
        assert_eq!(answer.header(CHANGES), None);
    }
}

#[tokio::test]
async fn the_past_exports_and_writes_know_no_candidate() {
    let farm = Farm::new().await;
    let (canary, _) = farm.pair().await;
    let request = farm.roll(&[put("prod", "own", 987_654_321)], zone_first()).await;
    let now = canary.list().await.revision();
    for rest in [
        "/environments/prod/configs/own?version=1".to_owned(),
        format!("/environments/prod/configs/own?revision={now}"),
        format!("/environments/prod/configs/own/content?revision={now}"),
        format!("/environments/prod/configs?include=content&revision={now}"),
        "/environments/prod/configs/own/history?layer=effective".to_owned(),
        "/environments/prod/configs/own/blame".to_owned(),
        "/environments/prod/export".to_owned(),
        "/export".to_owned(),
        "/compare?from=default&to=prod".to_owned(),
    ] {
        let admin = FarmHost { desk: farm.desk.clone(), ..canary.clone() };
        let answer = crate::change_fixture::in_turn(async || admin.get(&rest).send().await).await.is(200);
        assert!(!answer.text().contains("987654321"), "{rest}: {}", answer.text());
    }
    farm.desk.environment(&json!({ "name": "copy" })).await;
    let promotion = farm.desk.post("/promotions").header("Guardian-Instance", "\"canary\";zone=\"a\"");
    promotion.json(&json!({ "from": "prod", "to": "copy", "keys": ["own"] })).send().await.is(200);
    assert_eq!(farm.desk.content("copy/own").await["n"], 1);

    // An abort leaves no trace in the history.
    farm.abort(&request).await;
    assert_eq!(canary.sees().await, own(1));
    assert_eq!(each(&farm.desk.list("/environments/prod/configs/own/history").await, "version"), json!([1]));
}

#[tokio::test]
async fn the_etag_of_a_candidate_is_unique_and_no_precondition() {
    let farm = Farm::new().await;
    let (canary, _) = farm.pair().await;
    let known = async |tag: &str| canary.read("own").header("If-None-Match", tag).send().await;
    let stable = tag(&canary.read("own").send().await.is(200));
    let request = farm.roll_own().await;
    let first = tag(&known(&stable).await.is(200));
    assert_eq!(known(&first).await.is(304).header(CHANGES), Some("1"));
    farm.abort(&request).await;
    assert_eq!(tag(&known(&first).await.is(200)), stable);

    let request = farm.roll(&[put("prod", "own", 3)], zone_first()).await;
    let second = tag(&known(&first).await.is(200));
    assert!(second != first && second != stable, "{second}");
    farm.abort(&request).await;
    let write =
        |tag: &str| farm.desk.set(&config_path("prod/own"), &json!({ "content": 4 })).header("If-Match", tag);
    for candidate in [&first, &second] {
        write(candidate).send().await.refused(412, "version_conflict");
    }
    assert_eq!(write(&stable).send().await.is(200).json()["version"], 2);
}

#[tokio::test]
async fn a_waiting_read_returns_when_a_candidate_comes_or_goes() {
    let farm = Farm::spread().await;
    let (canary, other) = farm.pair().await;
    let canary = canary.at(&farm.nodes[1]);
    let other = other.at(&farm.nodes[2]);
    // The client gives up before the wait ends, so only a change can end it in time.
    let wait = async |host: &FarmHost, tag: &str| {
        host.read("own?wait=60s").header("If-None-Match", tag).send().await.is(200)
    };
    let stable = tag(&canary.read("own").send().await.is(200));
    let (candidate, request) = tokio::join!(wait(&canary, &stable), farm.roll_own());
    assert_eq!(candidate.json()["content"]["n"], 2);
    other.read("own?wait=100ms").header("If-None-Match", &stable).send().await.is(304);
    let known = tag(&candidate);
    let (back, ()) = tokio::join!(wait(&canary, &known), farm.abort(&request));
    assert_eq!((tag(&back), &back.json()["content"]["n"]), (stable.clone(), &json!(1)));

    let request = farm.roll(&[put("prod", "own", 3)], zone_first()).await;
    let (later, ()) = tokio::join!(wait(&other, &stable), canary.applies(&request));
    assert_eq!(later.json()["change_request"], request["id"]);
}

#[tokio::test]
async fn candidates_come_and_go_by_reset_and_other_watchers_see_only_the_end() {
    let farm = Farm::spread().await;
    let (canary, other) = farm.pair().await;
    let mut inside = canary.at(&farm.nodes[1]).watch("").watch().await;
    let mut outside = other.at(&farm.nodes[2]).watch("").watch().await;
    let mut elsewhere = canary.watch("&key=shared").watch().await;
    let mut plain =
        farm.desk.0.client.get(&farm.desk.0.path("/environments/prod/watch?snapshot=one")).watch().await;
    for watch in [&mut inside, &mut outside, &mut plain] {
        expect_reset(watch, &own(1), Value::Null).await;
    }
    expect_reset(&mut elsewhere, &json!({ "shared": 1 }), Value::Null).await;

    let aborted = farm.roll(&[put("prod", "own", 9)], zone_first()).await;
    expect_reset(&mut inside, &own(9), json!([1])).await;
    farm.abort(&aborted).await;
    expect_reset(&mut inside, &own(1), Value::Null).await;

    let request = farm.roll_own().await;
    expect_reset(&mut inside, &own(2), json!([2])).await;
    // The next change of each watcher proves that it was sent nothing before.
    farm.write(&[put("default", "shared", 5)], "").await.is(200);
    for watch in [&mut inside, &mut outside, &mut elsewhere, &mut plain] {
        assert_eq!(next(watch).await, json!(["put", "shared", 5]));
    }
    canary.applies(&request).await;
    let both = json!({ "own": 2, "shared": 5 });
    expect_reset(&mut outside, &both, json!([2])).await;
    other.applies(&request).await;
    for watch in [&mut inside, &mut outside] {
        expect_reset(watch, &both, Value::Null).await;
    }
    assert_eq!(next(&mut plain).await, json!(["put", "own", 2]));
}

#[tokio::test]
async fn a_resumed_watch_is_reset_if_it_may_have_missed_a_step() {
    let farm = Farm::spread().await;
    let (canary, other) = farm.pair().await;
    let resume = async |host: &FarmHost, node: usize, id: u64| {
        // The node may lag behind the one that the test has asked.
        testkit::wait_applied(&farm.nodes[node], canary.list().await.revision()).await;
        host.at(&farm.nodes[node]).watch("").header("Last-Event-ID", &id.to_string()).watch().await
    };
    let before = canary.list().await.revision();
    let request = farm.roll(&[put("prod", "own", 2), put("prod", "new", 2)], zone_first()).await;
    let candidates = with(own(2), json!({ "new": 2 }));
    let during = expect_reset(&mut resume(&canary, 1, before).await, &candidates, json!([1])).await;
    // The server cannot know what a client has, which may have had other labels.
    expect_reset(&mut resume(&canary, 2, during).await, &candidates, json!([1])).await;
    expect_reset(&mut resume(&other, 2, during).await, &own(1), Value::Null).await;

    farm.abort(&request).await;
    let after = expect_reset(&mut resume(&canary, 2, during).await, &own(1), Value::Null).await;
    let mut calm = resume(&canary, 1, after).await;
    farm.write(&[put("prod", "own", 3)], "").await.is(200);
    assert_eq!(next(&mut calm).await, json!(["put", "own", 3]));
}

#[tokio::test]
async fn a_deletion_a_new_key_and_a_layer_of_the_base_switch_together() {
    let farm = Farm::new().await;
    let layer = with(put("prod", "shared", 0), json!({ "content": { "host": "db" }, "mode": "merge" }));
    farm.write(&[layer], "").await.is(200);
    farm.desk.environment(&json!({ "name": "dev", "base": "default" })).await;
    let (canary, other) = farm.pair().await;
    let sibling = FarmHost { environment: "dev", ..farm.host("sibling", "a") };
    farm.join(&[&sibling]).await;
    let operations = [deletion("prod", "own"), put("prod", "new", 2), put("default", "shared", 2)];
    let mut together = zone_first();
    together["stages"][0]["environments"] = json!(["dev", "prod"]);
    let request = farm.roll(&operations, together).await;
    assert_eq!(request["rollout"]["stages"][0]["expected"], 2, "both environments count");

    let changed = json!({ "new": 2, "shared": 2 });
    assert_eq!((canary.sees().await, other.sees().await), (changed.clone(), own(1)));
    assert_eq!(sibling.sees().await, json!({ "shared": 2 }));
    expect_reset(&mut canary.watch("").watch().await, &changed, json!([1])).await;
    expect_reset(&mut canary.watch("&key=own").watch().await, &json!({}), json!([1])).await;
    assert_eq!(canary.read("shared/content").send().await.is(200).json(), json!({ "n": 2, "host": "db" }));
    assert_eq!(canary.read("new").send().await.is(200).json()["version"], 0);
    other.read("new").send().await.refused(404, "config_not_found");
    let gone = canary.read("own").send().await;
    assert_eq!((gone.code().as_str(), gone.header(CHANGES)), ("config_not_found", Some("1")));

    // Pages of one item have the new key and skip the deleted one.
    let mut token = String::new();
    let mut keys = Vec::new();
    while keys.is_empty() || !token.is_empty() {
        let rest = format!("/environments/prod/configs?page_size=1&page_token={token}");
        let page = canary.get(&rest).send().await.is(200).json();
        keys.extend(page["items"].as_array().expect("items").iter().map(|item| item["key"].clone()));
        page["next_page_token"].as_str().expect("a token").clone_into(&mut token);
    }
    assert_eq!(json!(keys), json!(["new", "shared"]));

    sibling.applies(&request).await;
    let applied = farm.finish(&request, &canary, &other).await;
    assert_eq!(numbers(&farm.desk.get("/environments/prod/configs?include=content").await.json()), changed);
    assert_eq!(
        each(&farm.desk.list("/environments/prod/configs").await, "revision"),
        json!([applied["applied_revision"], applied["applied_revision"]])
    );
}

#[tokio::test]
async fn two_rollouts_on_other_keys_have_their_own_cohorts_and_ends() {
    let farm = Farm::new().await;
    let (canary, other) = farm.pair().await;
    let first = farm.roll(&[put("prod", "own", 2)], zone_held()).await;
    let everyone = json!({ "stages": [{ "bake_seconds": 3600 }] });
    let second = farm.roll(&[put("default", "shared", 2)], everyone).await;
    let untouched = json!([canary.sees().await["shared"], other.sees().await["shared"]]);
    assert_eq!(untouched, json!([1, 1]), "the pace holds over both rollouts");
    farm.play(&second, &[&canary, &other], "both have it", |found| {
        found["rollout"]["counts"]["applied"] == 2
    })
    .await;
    let list = canary.list().await;
    assert_eq!(
        (numbers(&list.json()), list.header(CHANGES)),
        (json!({ "own": 2, "shared": 2 }), Some("1, 2"))
    );
    assert_eq!(other.sees().await, json!({ "own": 1, "shared": 2 }));
    let mut watch = canary.watch("").watch().await;
    expect_reset(&mut watch, &numbers(&list.json()), json!([1, 2])).await;

    canary.rejects(&second, "no").await;
    expect_reset(&mut watch, &own(2), json!([1])).await;
    farm.desk.act(&first, "advance").send().await.is(200);
    farm.finish(&first, &canary, &other).await;
    assert_eq!(other.sees().await, own(2));
}
