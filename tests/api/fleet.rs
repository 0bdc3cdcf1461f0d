//! The fleet: reports, what any node knows of them, and who may send and see them.

use crate::change_fixture::{Desk, READ, each};
use crate::fleet_fixture::{Farm, FarmHost, INSTANCES, REPORT, assert_mentions};
use crate::protection_paths::put;
use serde_json::{Value, json};
use testkit::{EVENTUALLY, until};

async fn listed(desk: &Desk, query: &str) -> Value {
    desk.get(&format!("{INSTANCES}{query}")).await.is(200).json()
}

async fn ids(desk: &Desk, query: &str) -> Value {
    each(&listed(desk, query).await["items"], "id")
}

async fn shown(farm: &Farm, host: &FarmHost) -> Value {
    farm.desk.get(&host.path()).await.is(200).json()
}

/// Waits until the list of every node satisfies the condition.
async fn everywhere(farm: &Farm, what: &str, holds: impl Fn(&Value) -> bool) {
    for desk in farm.desks() {
        until(what, EVENTUALLY, async || Some(listed(&desk, "").await).filter(&holds)).await;
    }
}

#[tokio::test]
async fn every_node_knows_what_any_node_was_told() {
    let farm = Farm::spread().await;
    let at = |node: usize, zone| farm.host(&format!("web-{node}"), zone).at(&farm.nodes[node]);
    let hosts = [at(0, "a"), at(1, "b"), at(2, "b")];
    farm.join(&hosts.each_ref()).await;
    for desk in farm.desks() {
        let list = listed(&desk, "").await;
        assert_eq!(
            each(&list["items"], "labels"),
            json!([{ "zone": "a" }, { "zone": "b" }, { "zone": "b" }])
        );
        assert_eq!(list["counts"], json!({ "current": 3, "behind": 0, "rejected": 0, "lost": 0 }));
        assert_eq!(ids(&desk, "?label=zone=b").await, json!(["web-1", "web-2"]));
    }
    let page = listed(&farm.desk, "?page_size=2").await;
    let next = format!("?page_size=2&page_token={}", page["next_page_token"].as_str().expect("a token"));
    assert_eq!(each(&page["items"], "id"), json!(["web-0", "web-1"]));
    assert_eq!(ids(&farm.desks()[2], &next).await, json!(["web-2"]));

    // An instance that fails over is still one instance, and may say goodbye to any node.
    hosts[0].at(&farm.nodes[1]).report(json!({ "labels": { "zone": "c" } })).await;
    hosts[1].at(&farm.nodes[2]).leaves().await;
    let watcher = farm.reporter.0.client.get(&farm.desk.0.path("/environments/prod/watch")).watch().await;
    everywhere(&farm, "the move, the goodbye and the watcher are known", |list| {
        each(&list["items"], "labels") == json!([{ "zone": "c" }, { "zone": "b" }])
            && list["silent_watchers"] == 1
    })
    .await;
    assert_eq!(each(&listed(&farm.desk, "").await["items"], "restarts"), json!([0, 0]));
    drop(watcher);
}

#[tokio::test]
async fn the_list_of_a_key_says_who_runs_which_version() {
    let farm = Farm::new().await;
    let [fresh, late, picky, unrelated] =
        ["fresh", "late", "picky", "unrelated"].map(|id| farm.host(id, "a"));
    late.report(json!({})).await;
    unrelated.report(json!({ "prefixes": ["sha"] })).await;
    let revision = farm.write(&[put("prod", "own", 2)], "").await.is(200).revision();
    fresh.report(json!({ "keys": ["own"] })).await;
    picky.report(json!({ "rejected": [{ "key": "own", "reason": "<b>2</b> is too much" }] })).await;

    let list = listed(&farm.desk, "").await;
    assert_eq!(each(&list["items"], "state"), json!(["current", "behind", "rejected", "current"]));
    assert_eq!(list["items"][2]["rejected"], json!([{ "key": "own", "reason": "<b>2</b> is too much" }]));
    let behind = listed(&farm.desk, "?state=behind").await;
    assert_eq!(each(&behind["items"], "id"), json!(["late"]));
    assert_eq!(behind["counts"], json!({ "current": 2, "behind": 1, "rejected": 1, "lost": 0 }));

    let readers = listed(&farm.desk, "?key=own").await["items"].take();
    assert_eq!(each(&readers, "id"), json!(["fresh", "late", "picky"]));
    assert_eq!(each(&each(&readers, "runs"), "version"), json!([2, 1, null]));
    assert_eq!(readers[0]["runs"]["revision"], revision);

    // A change in the base leaves the readers of that key behind, and only them. So does a deletion.
    farm.write(&[put("default", "shared", 2)], "").await.is(200);
    assert_eq!(ids(&farm.desk, "?state=behind").await, json!(["late", "unrelated"]));
    farm.desk.delete("/environments/prod/configs/own").if_any().send().await.is(204);
    assert_eq!(shown(&farm, &fresh).await["state"], "behind");
}

#[tokio::test]
async fn a_new_boot_id_is_a_restart_unless_a_goodbye_came_before() {
    let farm = Farm::new().await;
    let clean = farm.host("clean", "a");
    let host = farm.host("web", "a");
    clean.report(json!({})).await;
    clean.leaves().await;
    farm.desk.get(&clean.path()).await.refused(404, "instance_not_found");
    assert_eq!(ids(&farm.desk, "").await, json!([]));
    clean.booted("second").report(json!({})).await;
    for boot in ["first", "first", "second"] {
        host.booted(boot).report(json!({})).await;
    }
    let found = until("the restart is counted", EVENTUALLY, async || {
        Some(shown(&farm, &host).await).filter(|found| found["restarts"] != 0)
    })
    .await;
    assert_eq!(json!([found["boot_id"], found["restarts"], found["duplicate"]]), json!(["second", 1, false]));
    assert_eq!(shown(&farm, &clean).await["restarts"], 0);
}

#[tokio::test]
async fn two_hosts_with_one_id_are_flagged_and_two_credentials_are_kept_apart() {
    let farm = Farm::new().await;
    let host = farm.host("web", "a");
    for boot in ["left", "right", "left", "right"] {
        host.booted(boot).report(json!({})).await;
    }
    assert_eq!(shown(&farm, &host).await["duplicate"], true);

    let (key, desk) = farm.desk.key(&[READ, REPORT]).await;
    let namesake = FarmHost { desk, ..farm.host("web", "b") };
    namesake.report(json!({})).await;
    let items = listed(&farm.desk, "?label=zone=b").await["items"].take();
    assert_eq!((each(&items, "duplicate"), each(&items, "restarts")), (json!([false]), json!([0])));
    assert_mentions(&items[0]["credential"], &[&key]);
    assert_eq!(ids(&farm.desk, "").await, json!(["web", "web"]));
    // A goodbye is for the caller's own instance. An administrator removes the id of every credential.
    namesake.leaves().await;
    assert_eq!(each(&listed(&farm.desk, "").await["items"], "labels"), json!([{ "zone": "a" }]));
    namesake.booted("second").report(json!({})).await;
    farm.desk.delete(&host.path()).send().await.is(204);
    assert_eq!(ids(&farm.desk, "").await, json!([]));
}

#[tokio::test]
async fn instances_end_with_their_key_and_with_their_environment() {
    let farm = Farm::new().await;
    let (key, desk) = farm.desk.key(&[READ, REPORT]).await;
    let revoked = FarmHost { desk, ..farm.host("revoked", "a") };
    farm.join(&[&revoked, &farm.host("kept", "a")]).await;
    farm.desk.delete(&format!("/api-keys/{key}")).send().await.is(204);
    revoked.send(1, json!({})).await.refused(401, "unauthenticated");
    assert_eq!(ids(&farm.desk, "").await, json!(["kept"]));

    let host = FarmHost { environment: "brief", ..farm.host("web", "a") };
    farm.desk.environment(&json!({ "name": "brief" })).await;
    farm.join(&[&host]).await;
    farm.desk.delete("/environments/brief").send().await.is(204);
    host.send(1, json!({})).await.refused(404, "environment_not_found");
    farm.desk.environment(&json!({ "name": "brief" })).await;
    assert_eq!(farm.desk.list("/environments/brief/instances").await, json!([]));
}

#[tokio::test]
async fn reports_need_the_right_to_report_and_to_read() {
    let farm = Farm::new().await;
    let scoped = async |scope: Value| {
        let body = crate::fleet_fixture::with(json!({ "name": "k", "permissions": [READ, REPORT] }), scope);
        FarmHost { desk: farm.desk.by(&farm.desk.0.create_key(&body).await.1), ..farm.host("web", "a") }
    };
    for permission in [READ, REPORT] {
        let host = FarmHost { desk: farm.desk.key(&[permission]).await.1, ..farm.host("web", "a") };
        host.send(1, json!({ "keys": ["own"] })).await.refused(403, "forbidden");
    }
    scoped(json!({ "environments": ["default"] })).await.send(1, json!({})).await.refused(403, "forbidden");
    let narrow = scoped(json!({ "key_prefixes": ["sha"] })).await;
    for reads in [json!({ "keys": ["own"] }), json!({ "prefixes": ["s"] })] {
        narrow.send(1, reads).await.refused(403, "forbidden");
    }
    assert_eq!(ids(&farm.desk, "").await, json!([]));
    // Without keys, it reads what its credential may read.
    narrow.send(1, json!({})).await.is(204);
    assert_eq!(
        (ids(&farm.desk, "?key=shared").await, ids(&farm.desk, "?key=own").await),
        (json!(["web"]), json!([]))
    );

    // The reason of a rejection may quote the document.
    let picky = farm.host("picky", "a");
    picky.report(json!({ "rejected": [{ "key": "own", "reason": "only-for-readers" }] })).await;
    for rest in [INSTANCES.to_owned(), format!("{INSTANCES}?key=own"), picky.path()] {
        assert!(farm.reporter.get(&rest).await.is(200).text().contains("only-for-readers"));
        let answer = narrow.desk.get(&rest).await;
        assert!(!answer.text().contains("only-for-readers"), "{}", answer.text());
    }
    narrow.desk.delete(&picky.path()).send().await;
    assert_eq!(shown(&farm, &picky).await["state"], "rejected", "another key said its goodbye");
}

#[tokio::test]
async fn bad_reports_and_headers_are_refused_with_their_cause() {
    let farm = Farm::new().await;
    let host = farm.host("web", "a");
    let labels: serde_json::Map<_, _> = (0..17).map(|n| (format!("l{n}"), json!("x"))).collect();
    let rejection = |reason: String| json!({ "key": "own", "reason": reason });
    for (member, value) in [
        ("boot_id", json!("")),
        ("boot_id", json!("b".repeat(65))),
        ("labels", json!({ "Zone": "a" })),
        ("labels", json!({ "zone": "" })),
        ("labels", json!({ "zone": "a\nb" })),
        ("labels", labels.into()),
        ("applied_revision", json!(-1)),
        ("rejected", json!([rejection("x".repeat(501))])),
        ("rejected", vec![rejection("x".to_owned()); 17].into()),
        ("rejected", json!([{ "key": "no key", "reason": "x" }])),
        ("changes", json!([{ "id": 1, "state": "maybe" }])),
        ("keys", json!(["no key"])),
        ("prefixes", vec!["a"; 101].into()),
        ("consumers", json!(["No Name"])),
    ] {
        let problem = host.send(1, json!({ member: value })).await.refused(422, "invalid_body");
        assert!(problem.to_string().contains(member), "{member}: {problem}");
    }
    for id in ["-web", "a%20b", &"w".repeat(129)] {
        farm.host(id, "a").send(1, json!({})).await.is(400);
    }
    for query in ["state=asleep", "label=zone", "label=Zone=a", "key=no%20key"] {
        let problem = farm.desk.get(&format!("{INSTANCES}?{query}")).await.refused(400, "invalid_parameter");
        assert_eq!(problem["parameter"].as_str(), query.split('=').next());
    }
    assert_eq!(ids(&farm.desk, "").await, json!([]));

    for header in
        ["web", "\"\"", "\"web", "\"a b\"", "\"web\";Zone=\"a\"", "\"web\";zone", "\"web\", \"other\""]
    {
        for rest in ["configs", "configs/own", "configs/own/content", "watch"] {
            let call = farm.reporter.0.client.get(&farm.desk.0.path(&format!("/environments/prod/{rest}")));
            let answer = call.header("Guardian-Instance", header).send().await.is(400);
            assert!(answer.text().contains("Guardian-Instance"), "{header}: {}", answer.text());
        }
    }
}
