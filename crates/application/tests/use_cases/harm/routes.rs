//! One small route breaks, and the service as a whole looks well.

use super::shop::{Conduct, Shop};
use domain::AlertState::{Open, Resolved};
use domain::{AlertKind, Ending, GuardState, Permission, PlanStage, RolloutPlan, RouteName};

fn plan(ignores_route: bool, guard_seconds: u32) -> RolloutPlan {
    RolloutPlan {
        ignore_routes: ignores_route.then(|| [RouteName::parse("POST /checkout").expect("a name")].into()),
        guard_seconds: Some(guard_seconds),
        max_unavailable_percent: Some(100),
        ..RolloutPlan::new(vec![PlanStage::new(100, 60)])
    }
}

#[tokio::test]
async fn an_alert_names_the_route_until_it_works_again() {
    let mut shop = Shop::new().await;
    let revision = shop.world.put("k", "2").await;
    shop.pass(280, Conduct::Works).await;
    shop.pass(60, Conduct::BreaksRoute).await;
    assert_eq!(shop.states().await, [], "a minute may be an outage");

    shop.pass(50, Conduct::BreaksRoute).await;
    assert_eq!(shop.harm().await.symptoms, ["failed_route"].into());
    assert_eq!(
        shop.message().await,
        format!(
            "a route of checkout broke after the change at revision {revision}: POST /checkout failed 44 times in a row. \
             Before, 4 of 2,000 calls failed"
        )
    );

    shop.term += 1;
    shop.pass(400, Conduct::BreaksRoute).await;
    assert_eq!(shop.states().await, [Open]);
    shop.pass(20, Conduct::Works).await;
    assert_eq!(shop.states().await, [Resolved]);
}

#[tokio::test]
async fn an_alert_about_a_rate_outlasts_the_rate_while_a_route_is_broken() {
    let mut shop = Shop::new().await;
    shop.world.put("k", "2").await;
    shop.pass(40, Conduct::FailsAFifth).await;
    shop.pass(200, Conduct::BreaksRoute).await;
    assert_eq!(shop.states().await, [Open]);
    assert_eq!(shop.harm().await.symptoms, ["error_rate"].into());

    shop.pass(60, Conduct::Works).await;
    assert_eq!(shop.states().await, [Resolved]);
}

#[tokio::test]
async fn only_readers_of_configs_see_the_route_in_an_alert() {
    let mut shop = Shop::new().await;
    shop.world.put("k", "2").await;
    shop.pass(120, Conduct::BreaksRoute).await;

    let observer = shop.world.key(&[Permission::EnvironmentRead]).await;
    let message = shop.alerts_for(&observer).await.remove(0).alert.cause.message;
    assert!(message.starts_with("a route of checkout broke") && !message.contains("/checkout"), "{message}");
}

#[tokio::test]
async fn a_route_that_broke_before_the_change_opens_no_alert() {
    let mut shop = Shop::new().await;
    shop.pass(400, Conduct::Works).await;
    shop.pass(40, Conduct::BreaksRoute).await;
    shop.world.put("k", "2").await;
    shop.pass(200, Conduct::BreaksRoute).await;
    assert_eq!(shop.states().await, []);
}

#[tokio::test]
async fn a_rollout_aborts_and_says_how_to_ignore_the_route() {
    let mut shop = Shop::new().await;
    shop.roll_out(&[("k", "2")], plan(false, 0)).await;
    shop.pass(200, Conduct::BreaksRouteWithCandidate).await;

    assert_eq!(shop.ending(1), Some(Ending::Aborted));
    assert_eq!(shop.kinds().await, [AlertKind::RolloutAborted, AlertKind::SharedFailure]);
    let message = shop.alerts_for(&shop.world.test.admin).await.remove(0).alert.cause.message;
    let told = " without it. That was in group checkout; \
                if that is intended, use --ignore-route 'POST /checkout'";
    assert!(message.contains(": POST /checkout failed ") && message.ends_with(told), "{message}");
}

#[tokio::test]
async fn an_ignored_route_stops_neither_its_change_nor_an_older_one() {
    let mut shop = Shop::new().await;
    shop.roll_out(&[("k", "2")], plan(false, 600)).await;
    shop.finish(1, Conduct::Works).await;

    shop.request(&[("k2", "1")], Some(plan(true, 0))).await;
    shop.finish(2, Conduct::BreaksRoute).await;
    shop.pass(700, Conduct::BreaksRoute).await;
    assert_eq!((shop.guard(1), shop.kinds().await), (GuardState::Passed, vec![]));
}
