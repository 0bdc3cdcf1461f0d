//! Rollouts in fleets whose instances die, hang, leave and multiply. Whom a change reached is taken from their reads.

use crate::fleet_fixture::{Farm, FarmHost, assert_mentions, with, zone_first};
use crate::protection_paths::put;
use crate::rollout_clock::TimedFarm;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

fn first(percent: u32, bake_seconds: u32) -> Value {
    json!({ "stages": [{ "percent": percent, "bake_seconds": bake_seconds }] })
}

async fn pods(farm: &Farm, count: usize) -> Vec<FarmHost> {
    let pods: Vec<_> = (0..count).map(|n| farm.host(&format!("pod-{n}"), "a")).collect();
    farm.join(&pods.iter().collect::<Vec<_>>()).await;
    pods
}

#[tokio::test]
async fn pods_that_a_probe_replaces_under_new_names_stop_a_change() {
    let Some(timed) = TimedFarm::new().await else { return };
    let mut pods = pods(&timed.farm, 4).await;
    let request = timed.farm.roll(&[put("prod", "own", 2)], first(25, 20)).await;
    let mut hung = BTreeSet::new();
    let turn = async || {
        for pod in pods.iter_mut().filter(|pod| hung.contains(&pod.id)) {
            pod.leaves().await;
            pod.id.push('x');
        }
        let before = hung.len();
        for pod in &pods {
            if pod.follows_with(json!({ "sdk": "test/1" })).await {
                hung.insert(pod.id.clone());
            }
        }
        assert!(hung.len() <= before + 1, "more than the share at one time: {hung:?}");
    };
    let aborted = timed.run(&request, "aborted", turn).await;
    assert_mentions(&aborted["reason"], &["shut down with the change, and so did a replacement"]);
    assert_eq!((hung.len(), &aborted["stage"]), (2, &json!(1)), "{hung:?}");
}

/// Each of four pods dies without a word, this long after it got the change.
async fn check_late_death(bake_seconds: u32, life_seconds: u64) {
    let Some(timed) = TimedFarm::new().await else { return };
    let pods = pods(&timed.farm, 4).await;
    let request = timed.farm.roll(&[put("prod", "own", 2)], first(25, bake_seconds)).await;
    let mut deaths = BTreeMap::new();
    let turn = async || {
        for pod in &pods {
            let now = timed.seconds();
            if deaths.get(&pod.id).is_none_or(|death| now < *death) && pod.follows().await {
                deaths.entry(pod.id.clone()).or_insert(now + life_seconds);
            }
        }
    };
    let aborted = timed.run(&request, "aborted", turn).await;
    assert_mentions(&aborted["reason"], &["1 instance went silent"]);
    assert_eq!((deaths.len(), &aborted["stage"]), (1, &json!(1)), "{deaths:?}");
}

#[tokio::test]
async fn a_death_in_a_short_bake_stops_a_change() {
    check_late_death(8, 3).await;
}

#[tokio::test]
async fn a_death_at_the_end_of_a_bake_stops_a_change() {
    check_late_death(60, 52).await;
}

#[tokio::test]
async fn newcomers_stay_within_the_share() {
    let farm = Farm::new().await;
    pods(&farm, 2).await;
    let request = farm.roll(&[put("prod", "own", 2)], first(5, 3600)).await;
    let pods = pods(&farm, 40).await;
    farm.once(&request, "the share has grown", |found| found["rollout"]["stages"][0]["expected"] == 2).await;
    let mut members = 0;
    for pod in &pods {
        members += usize::from(pod.follows().await);
    }
    assert_eq!(members, 2);
}

#[tokio::test]
async fn an_instance_that_died_just_before_the_start_stops_no_change() {
    for client in [json!({}), json!({ "sdk": "test/1" })] {
        let Some(timed) = TimedFarm::new().await else { return };
        let (canary, other) = timed.farm.pair().await;
        timed.farm.host("dead", "a").report(client).await;
        timed.skip(5).await;
        let request = timed.farm.roll_own().await;
        let turn = async || {
            canary.follows().await;
            other.follows().await;
        };
        timed.run(&request, "applied", turn).await;
    }
}

#[tokio::test]
async fn an_instance_that_never_answers_counts_as_one_failure() {
    let Some(timed) = TimedFarm::new().await else { return };
    let (canary, other) = timed.farm.pair().await;
    let stuck = timed.farm.host("stuck", "b");
    for (failures, state) in [(1, "aborted"), (2, "applied")] {
        timed.farm.join(&[&canary, &other, &stuck]).await;
        let revision = stuck.list().await.revision();
        let plan = with(zone_first(), json!({ "abort_after_failures": failures, "timeout_seconds": 40 }));
        let request = timed.farm.roll(&[put("prod", "own", 2)], plan).await;
        let turn = async || {
            canary.follows().await;
            other.follows().await;
            stuck.send(revision, json!({})).await.is(204);
        };
        let ended = timed.run(&request, state, turn).await;
        assert_eq!(ended["reason"].to_string().contains("stuck"), state == "aborted", "{ended}");
    }
}

/// One of two canaries leaves a paused rollout, and the leader forgets its goodbye.
async fn check_scale_in(forget: impl AsyncFnOnce(&TimedFarm, &FarmHost)) {
    let Some(timed) = TimedFarm::new().await else { return };
    let farm = &timed.farm;
    let pods = pods(farm, 2).await;
    let stages = json!([{ "selector": { "zone": "a" }, "bake_seconds": 8 }]);
    let plan = json!({ "stages": stages, "timeout_seconds": 60, "max_unavailable_percent": 100 });
    let request = farm.roll(&[put("prod", "own", 2)], plan).await;
    farm.desk.act(&request, "pause").send().await.is(200);
    assert!(pods[0].follows().await && pods[1].follows().await);
    pods[1].leaves().await;
    forget(&timed, &pods[0]).await;
    timed.idle(180, &[&pods[0]]).await;
    farm.in_phase(&request, "paused").await;
    farm.desk.act(&request, "resume").send().await.is(200);
    timed.run(&request, "applied", async || _ = pods[0].follows().await).await;
}

#[tokio::test]
async fn a_paused_rollout_outlasts_a_scale_in_by_more_than_an_hour() {
    check_scale_in(async |timed, pod| timed.idle(3600, &[pod]).await).await;
}

#[tokio::test]
async fn a_paused_rollout_outlasts_a_scale_in_and_a_restart_of_the_cluster() {
    check_scale_in(async |timed, _| {
        timed.node.kill(0);
        timed.node.restart(0).await;
    })
    .await;
}
