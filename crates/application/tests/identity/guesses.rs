//! Password sign-in: no disclosure of existing accounts, and throttling of guesses.

use crate::world::*;
use application::identity::*;
use application::ports::identity::SessionsOnPassword;
use application::ports::identity::{AuditOutcome, Observation, PasswordHash};

#[tokio::test]
async fn failed_sign_ins_do_not_reveal_the_reason() {
    let world = World::new().await;
    world.new_user("ann").await;
    let gone = world.new_user("gone").await;
    world.identity().users.deactivate(&world.test.admin, &gone.id, false).await.expect("permitted");
    let without = CreateUser {
        email: email("external"),
        name: label("external"),
        password: None,
        second_factor_required: false,
    };
    world.identity().users.create(&world.test.admin, without).await.expect("permitted");
    let before = world.id.passwords.checks();
    let mut answers = Vec::new();
    for (name, password) in [
        ("nobody", PASSWORD),
        ("ann", "a wrong password, really"),
        ("gone", PASSWORD),
        ("gone", "a wrong password, really"),
        ("external", PASSWORD),
    ] {
        let answer = world.identity().sign_in.login(&caller(), login(name, password)).await;
        answers.push(format!("{:?}", answer.expect_err("refused")));
    }
    answers.dedup();
    assert_eq!(answers, ["SignInFailed"], "all get the same error");
    assert_eq!(world.id.passwords.checks() - before, 5, "each checks a password");
    assert_eq!(world.audited("auth.login").await.len(), 5);
}

#[tokio::test]
async fn a_sign_in_opens_a_session_and_is_audited() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let signed = world.signed("ann").await;
    assert_eq!((signed.expires_in_s, signed.must_enrol), (900, false));
    let listed = world.sessions(&ann.id).await;
    assert_eq!(listed, [signed.session]);
    assert_eq!(listed[0].client.address, "192.0.2.7");
    assert_eq!((listed[0].client.device.as_str(), listed[0].method.as_str()), ("laptop", "password"));
    let record = &world.audited("auth.login").await[0].record;
    assert_eq!(
        (record.actor.to_string(), record.outcome),
        (format!("user:{}", ann.id), AuditOutcome::Success)
    );
    assert_eq!((record.address.as_str(), record.user_agent.as_str()), ("192.0.2.7", "curl/8"));
    assert_eq!(record.trace_id, *caller().origin.trace_id);
    assert!(!format!("{:?}", world.id.store.audited()).contains(PASSWORD));
}

#[tokio::test]
async fn long_client_texts_are_truncated() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let mut caller = caller();
    caller.origin.user_agent = "ü".repeat(1000).into();
    let request = Login { device: "ö".repeat(1000), ..login("ann", PASSWORD) };
    world.identity().sign_in.login(&caller, request).await.expect("signed in");
    let client = &world.sessions(&ann.id).await[0].client;
    assert_eq!((client.user_agent.len(), client.device.len()), (256, 256));
}

#[tokio::test]
async fn failures_delay_attempts_until_a_success_resets_them() {
    let world = World::new().await;
    world.new_user("ann").await;
    let sign_in = &world.identity().sign_in;
    for _ in 0..4 {
        assert_eq!(refused(sign_in.login(&caller(), login("ann", "wrong")).await), "SignInFailed");
    }
    world.signed("ann").await;
    for _ in 0..5 {
        assert_eq!(refused(sign_in.login(&caller(), login("ann", "wrong")).await), "SignInFailed");
    }
    let before = world.id.passwords.checks();
    let mut waits = Vec::new();
    for _ in 0..3 {
        let error = sign_in.login(&caller(), login("ann", PASSWORD)).await.expect_err("must wait");
        let application::Error::TooManyAttempts { retry_after_ms } = error else { panic!("{error:?}") };
        waits.push(retry_after_ms);
        world.test.clock.advance(retry_after_ms);
        assert_eq!(refused(sign_in.login(&caller(), login("ann", "wrong")).await), "SignInFailed");
    }
    assert_eq!(waits, [1000, 2000, 4000], "each further failure doubles the wait");
    assert_eq!(world.id.passwords.checks() - before, 3, "a delayed attempt computes no hash");
    // Other networks are not throttled by these failures.
    sign_in.login(&from("198.51.100.1"), login("ann", PASSWORD)).await.expect("no lock-out");
    world.test.clock.advance(8000);
    world.signed("ann").await;
}

#[tokio::test]
async fn guesses_elsewhere_do_not_delay_users_in_their_recent_networks() {
    let world = World::new().await;
    world.new_user("ann").await;
    world.signed("ann").await;
    let sign_in = &world.identity().sign_in;
    // An attacker guesses from many networks, and tries again as soon as each delay ends.
    let mut kept_up = 0;
    for n in 0..200 {
        match sign_in.login(&from(&format!("198.51.{n}.1")), login("ann", "wrong")).await {
            Err(application::Error::TooManyAttempts { retry_after_ms }) => {
                world.test.clock.advance(retry_after_ms);
                kept_up += 1;
            }
            wrong => assert_eq!(refused(wrong), "SignInFailed"),
        }
    }
    assert!(kept_up > 20, "{kept_up}");
    let last = sign_in.login(&from("198.51.250.1"), login("ann", "wrong")).await;
    assert!(last.is_err(), "others must wait now");
    let elsewhere = sign_in.login(&from("203.0.113.7"), login("ann", PASSWORD)).await;
    assert_eq!(refused(elsewhere), "TooManyAttempts", "from an unknown network");
    world.signed("ann").await;
    for _ in 0..5 {
        assert_eq!(refused(sign_in.login(&caller(), login("ann", "wrong")).await), "SignInFailed");
    }
    let here = sign_in.login(&caller(), login("ann", PASSWORD)).await;
    assert_eq!(refused(here), "TooManyAttempts", "guesses are counted for their network");
}

#[tokio::test]
async fn addresses_of_a_network_share_their_failures() {
    let world = World::new().await;
    for (network, addresses) in
        [("v4", ["203.0.113.1", "203.0.113.2"]), ("v6", ["2001:db8::1", "2001:db8::2:3:4:5"])]
    {
        world.new_user(network).await;
        for n in 0..5 {
            let from = from(addresses[n % 2]);
            let wrong = world.identity().sign_in.login(&from, login(network, "wrong")).await;
            assert_eq!(refused(wrong), "SignInFailed");
        }
        for address in addresses {
            let answer = world.identity().sign_in.login(&from(address), login(network, PASSWORD)).await;
            assert_eq!(refused(answer), "TooManyAttempts", "{address}");
        }
    }
}

#[tokio::test]
async fn guesses_at_one_account_from_many_networks_are_delayed_briefly() {
    let world = World::new().await;
    world.new_user("ann").await;
    for n in 0..21 {
        let from = from(&format!("10.0.{n}.1"));
        let wrong = world.identity().sign_in.login(&from, login("ann", "wrong")).await;
        assert_eq!(refused(wrong), "SignInFailed");
    }
    let mut longest = 0;
    for n in 0..20 {
        let from = from(&format!("10.1.{n}.1"));
        let error =
            world.identity().sign_in.login(&from, login("ann", "wrong")).await.expect_err("must wait");
        let application::Error::TooManyAttempts { retry_after_ms } = error else { panic!("{error:?}") };
        longest = longest.max(retry_after_ms);
        world.test.clock.advance(retry_after_ms);
        let wrong = world.identity().sign_in.login(&from, login("ann", "wrong")).await;
        assert_eq!(refused(wrong), "SignInFailed");
    }
    assert_eq!(longest, 30_000, "the longest delay");
}

#[tokio::test]
async fn an_attempt_that_was_not_checked_does_not_count() {
    let world = World::new().await;
    world.new_user("ann").await;
    world.id.passwords.set_busy(true);
    for _ in 0..20 {
        let busy = world.identity().sign_in.login(&caller(), login("ann", PASSWORD)).await;
        assert_eq!(refused(busy), "Overloaded");
    }
    world.id.passwords.set_busy(false);
    world.signed("ann").await;
}

#[tokio::test]
async fn a_sign_in_updates_an_outdated_password_hash() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let old = PasswordHash(format!("old:{PASSWORD}"));
    let users = &world.id.ports.users;
    let today = PasswordHash(format!("new:{PASSWORD}"));
    users
        .set_password(&ann.id, Some(&today), &old, SessionsOnPassword::Stay, world.now())
        .await
        .expect("stored");
    let wrong = world.identity().sign_in.login(&caller(), login("ann", "wrong")).await;
    assert_eq!(refused(wrong), "SignInFailed");
    assert_eq!(users.password(&ann.id).await.expect("exists"), Some(old));
    let first = world.signed("ann").await;
    let kept = users.password(&ann.id).await.expect("exists");
    assert_eq!(kept, Some(PasswordHash(format!("new:{PASSWORD}"))));
    assert!(world.with_token(&first).await.is_ok());
    assert_eq!(world.epoch(&ann.id), 0, "no rights were revoked");
}

/// Changes the password while a sign-in with the old password is being checked. `kept` is the stored hash of the old
/// password.
async fn changed_meanwhile(kept: &str) {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let users = &world.id.ports.users;
    let set = async |before: &str, new: &str, sessions| {
        let before = PasswordHash(before.to_owned());
        let new = PasswordHash(new.to_owned());
        users.set_password(&ann.id, Some(&before), &new, sessions, world.now()).await.expect("a result")
    };
    assert!(set(&format!("new:{PASSWORD}"), kept, SessionsOnPassword::Stay).await);
    let gate = world.id.passwords.hold().await;
    let caller = caller();
    let (signed, ()) =
        futures::join!(world.identity().sign_in.login(&caller, login("ann", PASSWORD)), async {
            assert!(set(kept, "new:another password, just as long", SessionsOnPassword::End).await);
            drop(gate);
        });
    assert_eq!(refused(signed), "SignInFailed");
    assert!(world.sessions(&ann.id).await.is_empty());
    let now = users.password(&ann.id).await.expect("exists");
    assert_eq!(now, Some(PasswordHash("new:another password, just as long".to_owned())), "{kept}");
    assert_eq!(world.audited("auth.login").await[0].record.outcome, AuditOutcome::Failure);
}

#[tokio::test]
async fn a_concurrent_sign_in_does_not_undo_a_password_change() {
    changed_meanwhile(&format!("new:{PASSWORD}")).await;
    changed_meanwhile(&format!("old:{PASSWORD}")).await;
}

#[tokio::test]
async fn concurrent_sign_ins_that_update_the_hash_both_succeed() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let [old, new] = ["old", "new"].map(|rule| PasswordHash(format!("{rule}:{PASSWORD}")));
    world
        .id
        .ports
        .users
        .set_password(&ann.id, Some(&new), &old, SessionsOnPassword::Stay, world.now())
        .await
        .expect("stored");
    let gate = world.id.passwords.hold().await;
    let caller = caller();
    let sign_in = || world.identity().sign_in.login(&caller, login("ann", PASSWORD));
    let (one, two, ()) = futures::join!(sign_in(), sign_in(), async { drop(gate) });
    one.expect("signed in");
    two.expect("signed in");
    assert_eq!(world.sessions(&ann.id).await.len(), 2);
}

#[tokio::test]
async fn an_ipv6_network_counts_as_one_suspicious_address() {
    let world = World::new().await;
    for n in 0..10 {
        let caller = from(&format!("2001:db8:1:2::{n}"));
        let answer = world.identity().sign_in.login(&caller, login(&format!("nobody-{n}"), "wrong")).await;
        assert_eq!(refused(answer), "SignInFailed");
    }
    assert_eq!(world.id.observed.count(Observation::Suspicious), 1);
}

#[tokio::test]
async fn a_suspicious_address_raises_one_alert_an_hour() {
    let world = World::new().await;
    let fail = async |n: usize| {
        let request = login(&format!("nobody-{n}"), "wrong");
        let answer = world.identity().sign_in.login(&from("203.0.113.9"), request).await;
        assert_eq!(refused(answer), "SignInFailed");
    };
    for n in 0..9 {
        fail(n).await;
    }
    assert_eq!(world.id.observed.count(Observation::Suspicious), 0);
    for n in 9..15 {
        fail(n).await;
    }
    assert_eq!(world.id.observed.count(Observation::Suspicious), 1);
    let records = world.audited("security.suspicious").await;
    assert_eq!(records.len(), 1);
    assert_eq!(records[0].record.resource, "203.0.113.9");
    assert_eq!(records[0].record.detail, "{\"failures\":\"10\"}");
    world.test.clock.advance(61 * 60 * 1000);
    for n in 15..25 {
        fail(n).await;
    }
    assert_eq!(world.audited("security.suspicious").await.len(), 2);
}

#[tokio::test]
async fn without_the_database_sign_ins_fail_and_sessions_survive() {
    let world = World::new().await;
    world.new_user("ann").await;
    let signed = world.signed("ann").await;
    world.id.store.set_unavailable(true);
    let answer = world.identity().sign_in.login(&caller(), login("ann", PASSWORD)).await;
    assert_eq!(refused(answer), "IdentityUnavailable");
    let answer = world.identity().sign_in.refresh(&caller(), refresh(&signed.refresh)).await;
    assert_eq!(refused(answer), "IdentityUnavailable");
    world.with_token(&signed).await.expect("a valid token works without the database");
    world.id.store.set_unavailable(false);
    world
        .identity()
        .sign_in
        .refresh(&caller(), refresh(&signed.refresh))
        .await
        .expect("the session continues");
}

#[tokio::test]
async fn pruning_keeps_failures_within_the_longest_window() {
    const MINUTE_MS: i64 = 60 * 1000;
    let world = World::new().await;
    world.new_user("ann").await;
    let ctx = world.ctx("ann").await;
    world.identity().factors.begin(&ctx, Some(&PASSWORD.into())).await.expect("begun");
    let confirm = async || refused(world.identity().factors.confirm(&ctx, &"1".into()).await);
    let tidy = async || world.identity().pruner.prune().await.expect("prunes").attempts;
    for _ in 0..5 {
        assert_eq!(confirm().await, "Invalid");
    }
    world.test.clock.advance(10 * MINUTE_MS);
    for _ in 0..5 {
        let wrong = world.identity().sign_in.login(&caller(), login("ann", "wrong")).await;
        assert_eq!(refused(wrong), "SignInFailed");
    }
    world.test.clock.advance(1);
    assert_eq!(tidy().await, 0, "every failure is younger than the longest window");
    let sixth = world.identity().sign_in.login(&caller(), login("ann", PASSWORD)).await;
    assert_eq!(refused(sixth), "TooManyAttempts");
    assert_eq!(confirm().await, "Invalid");
    assert_eq!(confirm().await, "TooManyAttempts", "second-factor failures still count after ten minutes");
    world.test.clock.advance(24 * 60 * MINUTE_MS);
    tidy().await;
    world.test.clock.advance(1);
    tidy().await;
    assert_eq!(tidy().await, 0, "after the longest window nothing is left");
    world.signed("ann").await;
}
