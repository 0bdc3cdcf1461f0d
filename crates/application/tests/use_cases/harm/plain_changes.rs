//! The alert about harm after a change without stages.

use super::shop::{Conduct, Shop};
use domain::AlertState::{Open, Resolved};
use domain::{LayerMode, Permission};

fn command(action: &str) -> String {
    format!("guardian {action} --project p --env default")
}

async fn harmed() -> Box<Shop> {
    let mut shop = Shop::new().await;
    shop.world.put("k", "2").await;
    shop.pass(40, Conduct::FailsAFifth).await;
    assert_eq!(shop.states().await, [Open]);
    shop
}

#[tokio::test]
async fn each_harm_opens_one_alert_that_outlasts_the_watch_and_the_leader() {
    for (conduct, symptom) in [
        (Conduct::FailsAFifth, "error_rate"),
        (Conduct::Hangs, "hang"),
        (Conduct::Refuses, "client_errors"),
        (Conduct::Restarts, "crashed"),
        (Conduct::ReportsCrash, "crashed"),
        (Conduct::Silent, "crashed"),
        (Conduct::Leaves, "repeated_exits"),
    ] {
        let mut shop = Shop::new().await;
        shop.world.put("k", "2").await;
        shop.pass(60, conduct).await;
        assert_eq!(shop.states().await, [Open], "{conduct:?}");
        assert_eq!(shop.harm().await.symptoms, [symptom].into());
        assert_eq!(shop.commands().await, [command("rollback k 1 --if-version 2")]);

        shop.term += 1;
        shop.pass(400, conduct).await;
        assert_eq!(shop.states().await, [Open], "{conduct:?}");

        shop.world.put("k", "1").await;
        shop.pass(140, Conduct::Works).await;
        assert_eq!(shop.states().await, [Resolved], "{conduct:?}");
    }
}

#[tokio::test]
async fn the_signals_of_older_clients_are_enough() {
    let mut shop = Shop::new().await;
    shop.has_measures = false;
    shop.pass(300, Conduct::Works).await;
    let revision = shop.world.put("k", "2").await;
    shop.pass(40, Conduct::FailsAFifth).await;

    assert_eq!(
        shop.alerts_for(&shop.world.test.admin).await[0].alert.cause.message,
        format!(
            "the requests error rate of checkout rose from 0.0% to 20.0% after the change at revision {revision}"
        )
    );
}

#[tokio::test]
async fn an_outage_that_began_before_the_change_is_not_blamed_on_it() {
    for conduct in
        [Conduct::FailsAFifth, Conduct::Hangs, Conduct::Refuses, Conduct::Restarts, Conduct::Leaves]
    {
        let mut shop = Shop::new().await;
        shop.pass(30, conduct).await;
        shop.world.put("k", "2").await;
        shop.pass(60, conduct).await;
        shop.pass(240, Conduct::Works).await;
        assert_eq!(shop.states().await, [], "{conduct:?}");
    }
}

#[tokio::test]
async fn deploys_a_burst_a_scanner_and_the_end_of_traffic_open_nothing() {
    for (conduct, seconds) in [
        (Conduct::Leaves, 20),
        (Conduct::IsKilled, 10),
        (Conduct::FailsAFifth, 10),
        (Conduct::IsScanned, 200),
        (Conduct::Idles, 200),
    ] {
        let mut shop = Shop::new().await;
        shop.world.put("k", "2").await;
        shop.pass(seconds, conduct).await;
        shop.pass(300 - seconds, Conduct::Works).await;
        assert_eq!(shop.states().await, [], "{conduct:?}");
    }
}

#[tokio::test]
async fn changes_that_are_old_unread_or_overridden_open_nothing() {
    let mut shop = Shop::new().await;
    shop.world.layer("prod", "k", LayerMode::Replace, "5").await.expect("accepted");
    shop.pass(310, Conduct::Works).await;
    shop.world.put("k", "2").await;
    shop.world.put("unread", "2").await;
    shop.pass(60, Conduct::FailsAFifth).await;

    assert_eq!(shop.states().await, []);
}

#[tokio::test]
async fn a_quick_rollback_is_not_blamed_for_a_hang_that_stays() {
    let mut shop = Shop::new().await;
    shop.world.put("k", "2").await;
    shop.pass(10, Conduct::Hangs).await;
    shop.world.put("k", "1").await;
    shop.pass(100, Conduct::Hangs).await;

    assert_eq!(shop.states().await, []);
}

#[tokio::test]
async fn an_earlier_change_is_not_blamed_for_the_harm_of_one_that_was_taken_back() {
    for conduct in [Conduct::FailsAFifth, Conduct::Hangs, Conduct::Restarts] {
        let mut shop = Shop::new().await;
        shop.world.put("k.innocent", "1").await;
        shop.pass(150, Conduct::Works).await;
        shop.world.put("k", "2").await;
        shop.pass(10, conduct).await;
        shop.world.put("k", "1").await;
        shop.pass(30, conduct).await;
        shop.pass(100, Conduct::Works).await;

        assert_eq!(shop.states().await, [], "{conduct:?}");
    }
}

#[tokio::test]
async fn the_commands_return_to_the_last_versions_that_ran_well() {
    let mut shop = Shop::new().await;
    shop.world.put("k.old", "1").await;
    shop.pass(320, Conduct::Works).await;
    shop.world.put("k", "2").await;
    shop.pass(100, Conduct::Works).await;

    shop.world.put("k", "3").await;
    shop.pass(10, Conduct::FailsAFifth).await;
    shop.world.put("k", "4").await;
    shop.world.put("k.new", "1").await;
    shop.world.delete("k.old").await;
    shop.pass(40, Conduct::FailsAFifth).await;

    let expected =
        ["undelete k.old --version 1", "delete k.new --if-version 1", "rollback k 2 --if-version 4"];
    assert_eq!(shop.commands().await, expected.map(command));
}

#[tokio::test]
async fn a_command_is_offered_only_while_the_harmful_content_is_in_force() {
    let shop = harmed().await;
    shop.world.put("k", "3").await;
    assert!(shop.commands().await.is_empty());

    shop.world.put("k", "2").await;
    assert_eq!(shop.commands().await, [command("rollback k 1 --if-version 4")]);
}

#[tokio::test]
async fn without_work_the_alert_lasts_until_the_change_is_replaced() {
    let mut shop = harmed().await;
    shop.pass(400, Conduct::Idles).await;
    assert_eq!(shop.states().await, [Open]);

    shop.world.put("k", "1").await;
    shop.pass(10, Conduct::Idles).await;
    assert_eq!(shop.states().await, [Resolved]);
}

#[tokio::test]
async fn a_harm_that_is_over_does_not_excuse_the_next_one() {
    let mut shop = harmed().await;
    shop.pass(100, Conduct::FailsAFifth).await;
    shop.world.put("k", "1").await;
    shop.pass(40, Conduct::Works).await;

    shop.world.put("k", "2").await;
    shop.pass(40, Conduct::FailsAFifth).await;
    assert_eq!(shop.states().await, [Open, Resolved]);
}

#[tokio::test]
async fn keys_are_shown_only_to_their_readers() {
    let shop = harmed().await;
    let observer = shop.world.key(&[Permission::EnvironmentRead]).await;
    let shown = shop.alerts_for(&observer).await.remove(0);

    assert_eq!(shown.alert.cause.harm, None);
    let harm = shown.harm.expect("an alert about harm");
    assert!(harm.changes.is_empty());
    assert_eq!(harm.revisions.len(), 1);
}
