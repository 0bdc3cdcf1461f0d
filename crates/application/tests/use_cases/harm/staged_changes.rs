//! The alert about harm beside rollouts and guards, and in services that do not read the changed key.

use super::shop::{Conduct, Shop, is_billing};
use crate::world::{at, follow};
use domain::AlertKind::{ChangeUndone, GuardCrash, HarmAfterChange, RolloutAborted, SharedFailure};
use domain::AlertState::{Open, Resolved};
use domain::{Ending, GuardState, Measure, Permission, PlanStage, Precondition, RolloutPlan};

/// One of the four instances, then all.
fn stages(bake_seconds: u32) -> RolloutPlan {
    RolloutPlan {
        max_unavailable_percent: Some(100),
        ..RolloutPlan::new(vec![PlanStage::new(25, bake_seconds)])
    }
}

fn guarded(seconds: u32) -> RolloutPlan {
    RolloutPlan { guard_seconds: Some(seconds), ..stages(30) }
}

async fn applied(plan: RolloutPlan) -> Box<Shop> {
    let mut shop = Shop::new().await;
    shop.roll_out(&[("k", "2")], plan).await;
    shop.finish(1, Conduct::Works).await;
    shop
}

#[tokio::test]
async fn harm_after_a_rollout_opens_an_alert_that_leads_to_its_request() {
    for (bake_seconds, quiet_seconds, conduct) in [
        (30, 20, Conduct::FailsAFifth),
        (30, 290, Conduct::FailsAFifth),
        (30, 60, Conduct::Restarts),
        // The last stage is longer than the past that the watch keeps.
        (400, 0, Conduct::Hangs),
    ] {
        let mut shop = applied(stages(bake_seconds)).await;
        shop.pass(quiet_seconds, Conduct::Works).await;
        shop.pass(60, conduct).await;

        assert_eq!(shop.kinds().await, [HarmAfterChange], "{conduct:?} after {quiet_seconds} s");
        assert!(shop.message().await.ends_with(" after change request 1"));
        assert_eq!(shop.harm().await.only_request, Some(1));
        assert_eq!(shop.request_commands().await, ["guardian change undo 1 --project p"]);
    }
}

#[tokio::test]
async fn exits_that_were_usual_during_a_long_rollout_open_nothing() {
    let mut shop = Shop::new().await;
    shop.pass(300, Conduct::RecyclesOne).await;
    shop.roll_out(&[("k", "2")], RolloutPlan { stages: vec![PlanStage::new(100, 400)], ..stages(0) }).await;
    shop.finish(1, Conduct::RecyclesOne).await;
    shop.pass(300, Conduct::RecyclesOne).await;

    assert_eq!(shop.kinds().await, []);
}

#[tokio::test]
async fn the_watch_takes_over_when_a_guard_has_passed_or_ended_early() {
    let mut shop = applied(guarded(60)).await;
    shop.pass(100, Conduct::Works).await;
    assert_eq!(shop.guard(1), GuardState::Passed);
    shop.pass(40, Conduct::FailsAFifth).await;
    assert_eq!(shop.harm().await.only_request, Some(1));

    let mut shop = Shop::new().await;
    shop.roll_out(&[("k", "2"), ("k.other", "2")], guarded(600)).await;
    shop.finish(1, Conduct::Works).await;
    shop.world.put("k", "1").await;
    shop.pass(60, Conduct::Works).await;
    shop.pass(40, Conduct::FailsAFifth).await;

    assert!(shop.request_commands().await.is_empty(), "a part of the request was changed again");
    assert_eq!(shop.commands().await, ["guardian delete k.other --if-version 1 --project p --env default"]);
}

#[tokio::test]
async fn what_a_guard_undoes_has_no_second_alert_even_beside_an_earlier_change() {
    for conduct in [Conduct::FailsAFifth, Conduct::Hangs, Conduct::Restarts] {
        let mut shop = Shop::new().await;
        shop.world.put("k.earlier", "1").await;
        shop.roll_out(&[("k", "2")], guarded(300)).await;
        shop.finish(1, Conduct::Works).await;
        shop.pass(300, conduct).await;

        // Errors on all instances might be an outage, so the guard has an alert while it waits.
        let waited = matches!(conduct, Conduct::FailsAFifth).then_some(SharedFailure);
        assert_eq!(
            shop.kinds().await,
            [ChangeUndone].into_iter().chain(waited).collect::<Vec<_>>(),
            "{conduct:?}"
        );
    }
}

#[tokio::test]
async fn one_crash_during_a_guard_has_an_alert_until_the_guard_ends() {
    for (second, ending) in
        [(Conduct::Works, GuardState::Passed), (Conduct::ReportsCrash, GuardState::Undone)]
    {
        let mut shop = applied(guarded(300)).await;
        for (name, conduct) in [("web-1", Conduct::ReportsCrash), ("web-2", second)] {
            assert_eq!(shop.guard(1), GuardState::Watching);
            shop.pass_each(
                20,
                |one| if one.identity.name.as_str() == name { conduct } else { Conduct::Works },
            )
            .await;
            assert_eq!(shop.state_of(GuardCrash).await == Open, shop.guard(1) == GuardState::Watching);
        }

        shop.pass(300, Conduct::Works).await;
        assert_eq!((shop.guard(1), shop.state_of(GuardCrash).await), (ending, Resolved));
    }
}

#[tokio::test]
async fn a_change_during_the_guard_of_another_is_suspected_and_the_guarded_one_stays() {
    let mut shop = applied(guarded(300)).await;
    shop.pass(20, Conduct::Works).await;
    let revision = shop.world.put("k.urgent", "1").await;
    shop.pass(200, Conduct::FailsAFifth).await;

    assert_eq!(shop.guard(1), GuardState::Watching);
    assert_eq!(shop.harm().await.revisions, [revision].into());
}

#[tokio::test]
async fn the_victim_of_an_abort_is_not_blamed_on_an_earlier_change() {
    let mut shop = Shop::new().await;
    shop.world.put("k.earlier", "1").await;
    shop.roll_out(&[("k", "2")], stages(120)).await;
    shop.pass(20, Conduct::Works).await;
    let canary = shop.canary().expect("a member");
    shop.pass_each(280, |instance| Conduct::fails_if(instance.identity.name == canary)).await;

    assert_eq!(shop.kinds().await, [RolloutAborted]);
}

#[tokio::test]
async fn a_hang_that_outlasts_the_abort_by_a_person_is_not_blamed_on_an_earlier_change() {
    let mut shop = Shop::new().await;
    shop.world.put("k.earlier", "1").await;
    shop.roll_out(&[("k", "2")], RolloutPlan { stages: vec![PlanStage::new(100, 400)], ..stages(0) }).await;
    shop.pass(20, Conduct::Works).await;
    shop.pass(20, Conduct::Hangs).await;
    shop.abort(1).await;
    shop.pass(200, Conduct::Hangs).await;

    assert_eq!(shop.states().await, []);
}

#[tokio::test]
async fn a_shared_failure_is_not_blamed_on_an_earlier_change() {
    let mut shop = Shop::new().await;
    shop.world.put("k.earlier", "1").await;
    shop.roll_out(&[("k", "2")], stages(300)).await;
    shop.pass(20, Conduct::Works).await;
    shop.pass(360, Conduct::FailsAFifth).await;

    assert_eq!(shop.kinds().await, [RolloutAborted, SharedFailure]);
}

#[tokio::test]
async fn instances_that_have_recovered_from_an_undo_are_watched_again() {
    let mut shop = applied(guarded(300)).await;
    shop.pass(190, Conduct::FailsAFifth).await;
    assert_eq!(shop.guard(1), GuardState::Undone);
    shop.pass(200, Conduct::Works).await;

    shop.world.put("k", "3").await;
    shop.pass(10, Conduct::Works).await;
    shop.pass(60, Conduct::Hangs).await;
    assert_eq!(shop.kinds().await, [HarmAfterChange, ChangeUndone, SharedFailure]);
}

#[tokio::test]
async fn what_a_request_ignored_is_blamed_on_no_change() {
    let ignoring = |measure| RolloutPlan { ignore: Some([measure].into()), ..stages(30) };
    for (plan, conduct, expected) in [
        (ignoring(Measure::ClientErrors), Conduct::Refuses, vec![]),
        (ignoring(Measure::Errors), Conduct::FailsAFifth, vec![]),
        (RolloutPlan { signals: Some(false), ..stages(30) }, Conduct::Hangs, vec![]),
        (ignoring(Measure::ClientErrors), Conduct::FailsAFifth, vec![Open]),
    ] {
        let mut shop = Shop::new().await;
        shop.world.put("k.earlier", "1").await;
        shop.roll_out(&[("k", "2")], plan).await;
        shop.finish(1, Conduct::Works).await;
        shop.pass(10, conduct).await;
        shop.world.put("k.later", "1").await;
        shop.pass(400, conduct).await;

        assert_eq!(shop.states().await, expected, "{conduct:?}");
    }
}

#[tokio::test]
async fn a_kill_or_a_rollback_may_turn_callers_away_but_not_fail_them() {
    let flag = |targeting: &str| {
        format!(
            r#"{{"state":"ENABLED","variants":{{"on":true,"off":false}},"defaultVariant":"on","targeting":{targeting}}}"#
        )
    };
    for (conduct, expected) in [(Conduct::Refuses, vec![]), (Conduct::FailsAFifth, vec![Open])] {
        for is_kill in [true, false] {
            let mut shop = Shop::new().await;
            let binding = follow("guardian.flag");
            shop.world.put_with("k.flag", &flag("{}"), binding, Precondition::Any).await.expect("a flag");
            shop.world.put("k", "2").await;
            shop.pass(400, Conduct::Works).await;

            if is_kill {
                shop.world.put("k.flag", &flag(r#"{"if":["killed","off",null]}"#)).await;
            } else {
                shop.world.rollback("k", 1, at(2)).await.expect("rolled back");
            }
            shop.pass(60, conduct).await;
            assert_eq!(shop.states().await, expected, "{conduct:?}, kill: {is_kill}");
        }
    }
}

#[tokio::test]
async fn a_harmless_rollback_does_not_excuse_a_later_change() {
    let mut shop = Shop::new().await;
    shop.world.put("k", "2").await;
    shop.world.rollback("k", 1, at(2)).await.expect("rolled back");
    shop.pass(60, Conduct::Works).await;
    shop.world.put("k.later", "1").await;
    shop.pass(60, Conduct::Refuses).await;

    assert_eq!(shop.states().await, [Open]);
}

#[tokio::test]
async fn a_neighbour_counts_only_if_it_fails_within_a_minute() {
    for conduct in [Conduct::FailsAFifth, Conduct::Hangs, Conduct::Restarts] {
        for (quiet_seconds, expected) in [(0, vec![Open]), (50, vec![Open]), (90, vec![])] {
            let mut shop = Shop::new().await;
            shop.world.put("k", "2").await;
            shop.pass(quiet_seconds, Conduct::Works).await;
            shop.pass_in_billing(250, conduct).await;

            assert_eq!(shop.states().await, expected, "{conduct:?} after {quiet_seconds} s");
        }
    }
}

#[tokio::test]
async fn a_neighbour_makes_a_rollout_a_suspect_and_does_not_stop_it() {
    let mut shop = Shop::new().await;
    shop.roll_out(&[("k", "2")], RolloutPlan { guard_seconds: Some(300), ..stages(120) }).await;
    shop.pass_in_billing(40, Conduct::FailsAFifth).await;

    assert_eq!(
        shop.message().await,
        "the requests error rate of billing rose from 0.0% to 20.0%; change request 1 reached another service just \
         before, and is a suspect"
    );
    assert_eq!(shop.request_commands().await, ["guardian change undo 1 --project p"]);
    let observer = shop.world.key(&[Permission::EnvironmentRead]).await;
    let shown = shop.alerts_for(&observer).await.remove(0).harm.expect("an alert about harm");
    assert_eq!(shown.requests[0].command(), None);

    // Silence is no recovery while the request is in force.
    shop.pass_in_billing(400, Conduct::Idles).await;
    assert_eq!(shop.ending(1), Some(Ending::Applied));
    assert_eq!(shop.states().await, [Open]);
    assert_eq!(shop.request_commands().await, ["guardian change undo 1 --project p"]);

    shop.pass(60, Conduct::Works).await;
    assert_eq!(shop.states().await, [Resolved]);
}

#[tokio::test]
async fn a_neighbour_is_watched_after_each_wave_and_during_the_guard_but_not_during_a_long_bake() {
    let mut shop = Shop::new().await;
    shop.roll_out(&[("k", "2")], RolloutPlan { guard_seconds: Some(300), ..stages(400) }).await;
    shop.pass(120, Conduct::Works).await;
    shop.pass_in_billing(60, Conduct::FailsAFifth).await;
    shop.pass(270, Conduct::Works).await;
    assert_eq!(shop.states().await, []);

    shop.pass_in_billing(40, Conduct::FailsAFifth).await;
    assert_eq!(shop.states().await, [Open]);

    shop.finish(1, Conduct::Works).await;
    shop.pass_in_billing(40, Conduct::FailsAFifth).await;
    assert_eq!(shop.states().await, [Open, Resolved]);
    assert_eq!(shop.guard(1), GuardState::Watching);
}

#[tokio::test]
async fn an_aborted_rollout_is_no_suspect() {
    let mut shop = Shop::new().await;
    shop.roll_out(&[("k", "2")], stages(120)).await;
    shop.pass_in_billing(20, Conduct::FailsAFifth).await;
    shop.abort(1).await;
    shop.pass_each(100, |instance| Conduct::fails_if(is_billing(instance))).await;

    assert_eq!(shop.states().await, []);
}

#[tokio::test]
async fn the_undo_of_a_request_is_not_offered_if_an_earlier_change_began_the_harm() {
    let mut shop = Shop::new().await;
    shop.pass(200, Conduct::Works).await;
    shop.world.put("k", "2").await;
    shop.request(&[("k", "3")], None).await;
    shop.pass(40, Conduct::FailsAFifth).await;

    assert_eq!(shop.harm().await.only_request, Some(1));
    assert!(shop.request_commands().await.is_empty());
    assert_eq!(shop.commands().await, ["guardian rollback k 1 --if-version 3 --project p --env default"]);
}
