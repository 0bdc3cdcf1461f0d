//! Refresh and revocation of sessions, and password changes.

use crate::world::*;
use application::identity::*;
use application::ports::identity::Observation;
use secrecy::ExposeSecret;

#[tokio::test]
async fn a_refresh_token_is_valid_once_and_extends_the_session() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let first = world.signed("ann").await;
    world.test.clock.advance(20 * 60 * 1000);
    let second = world.identity().sign_in.refresh(&caller(), refresh(&first.refresh)).await.expect("fresh");
    assert_ne!(first.refresh.expose_secret(), second.refresh.expose_secret());
    assert_eq!((&second.session.id, &second.user.id), (&first.session.id, &ann.id));
    world.test.clock.advance(29 * 60 * 1000);
    let third = world.identity().sign_in.refresh(&caller(), refresh(&second.refresh)).await.expect("in time");
    world.test.clock.advance(30 * 60 * 1000);
    let late = world.identity().sign_in.refresh(&caller(), refresh(&third.refresh)).await;
    assert_eq!(refused(late), "SessionOver", "idle for too long");
    let nonsense = world.identity().sign_in.refresh(&caller(), refresh(&"nonsense".into())).await;
    assert_eq!(refused(nonsense), "SessionOver");
}

#[tokio::test]
async fn a_session_ends_after_its_maximum_lifetime() {
    let world = World::new().await;
    world.new_user("ann").await;
    let mut token = world.signed("ann").await.refresh;
    for _ in 0..71 {
        world.test.clock.advance(20 * 60 * 1000);
        token = world
            .identity()
            .sign_in
            .refresh(&caller(), refresh(&token))
            .await
            .expect("the session continues")
            .refresh;
    }
    world.test.clock.advance(20 * 60 * 1000);
    let over = world.identity().sign_in.refresh(&caller(), refresh(&token)).await;
    assert_eq!(refused(over), "SessionOver");
}

#[tokio::test]
async fn reuse_of_a_refresh_token_ends_the_session_and_is_audited() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let first = world.signed("ann").await;
    let second = world.identity().sign_in.refresh(&caller(), refresh(&first.refresh)).await.expect("fresh");
    let ctx = world.with_token(&second).await.expect("valid");
    world.identity().account.sessions(&ctx).await.expect("valid");
    world.test.clock.advance(10_000);
    let stolen = world.identity().sign_in.refresh(&from("198.51.100.66"), refresh(&first.refresh)).await;
    assert_eq!(refused(stolen), "SessionOver");
    assert_eq!(world.epoch(&ann.id), 1);
    assert!(world.sessions(&ann.id).await.is_empty());
    let newest = world.identity().sign_in.refresh(&caller(), refresh(&second.refresh)).await;
    assert_eq!(refused(newest), "SessionOver", "the newest token ended with the session");
    assert_eq!(refused(world.identity().account.sessions(&ctx).await), "Unauthenticated");
    assert_eq!(world.id.observed.count(Observation::RefreshReused), 1);
    let forged = world.identity().sign_in.refresh(&caller(), refresh(&"nonsense".into())).await;
    assert_eq!(refused(forged), "SessionOver");
    let audited = world.audited("auth.refresh").await;
    let recorded: Vec<_> =
        audited.iter().map(|stored| (&*stored.record.address, &*stored.record.resource)).collect();
    assert_eq!(
        recorded,
        [("192.0.2.7", "unknown"), ("192.0.2.7", "unknown"), ("198.51.100.66", ann.id.as_str())],
        "every refusal, the newest first"
    );
}

#[tokio::test]
async fn only_the_same_client_can_repeat_a_refresh_within_the_grace_period() {
    let world = World::new().await;
    world.new_user("ann").await;
    let first = world.signed("ann").await;
    let second = world.identity().sign_in.refresh(&caller(), refresh(&first.refresh)).await.expect("fresh");
    world.test.clock.advance(9_999);
    let again = world.identity().sign_in.refresh(&caller(), refresh(&first.refresh)).await.expect("grace");
    assert_eq!(again.refresh.expose_secret(), second.refresh.expose_secret());
    let other = world.identity().sign_in.refresh(&from("192.0.2.8"), refresh(&first.refresh)).await;
    assert_eq!(refused(other), "SessionOver");
}

#[tokio::test]
async fn concurrent_refreshes_of_one_client_return_the_same_token() {
    let world = std::sync::Arc::new(World::new().await);
    world.new_user("ann").await;
    let first = world.signed("ann").await;
    let mut tasks = tokio::task::JoinSet::new();
    for _ in 0..50 {
        let world = world.clone();
        let token = first.refresh.clone();
        tasks.spawn(async move { world.identity().sign_in.refresh(&caller(), refresh(&token)).await });
    }
    let mut given: Vec<String> = tasks
        .join_all()
        .await
        .into_iter()
        .map(|outcome| outcome.expect("grace").refresh.expose_secret().to_owned())
        .collect();
    given.sort();
    given.dedup();
    assert_eq!(given.len(), 1, "one survivor");
    let next = world.identity().sign_in.refresh(&caller(), refresh(&given[0].as_str().into())).await;
    next.expect("the chain continues");

    let stolen = world.signed("ann").await;
    let mut tasks = tokio::task::JoinSet::new();
    for n in 0..50 {
        let world = world.clone();
        let token = stolen.refresh.clone();
        tasks.spawn(async move {
            let from = from(&format!("10.0.{n}.1"));
            world.identity().sign_in.refresh(&from, refresh(&token)).await.is_ok()
        });
    }
    let done = tasks.join_all().await.into_iter().filter(|ok| *ok).count();
    assert_eq!(done, 1, "one of fifty clients uses the token first");
    let live = world.sessions(&stolen.user.id).await;
    assert!(live.iter().all(|session| session.id != stolen.session.id), "its session has ended");
}

#[tokio::test]
async fn the_least_recently_used_session_ends_to_make_room() {
    let world = World::with(IdentityRules { sessions_max: 3, ..rules() }).await;
    let ann = world.new_user("ann").await;
    let mut signed = Vec::new();
    for _ in 0..3 {
        signed.push(world.signed("ann").await);
        world.test.clock.advance(1000);
    }
    world.identity().sign_in.refresh(&caller(), refresh(&signed[0].refresh)).await.expect("fresh");
    world.test.clock.advance(1000);
    let fourth = world.signed("ann").await;
    let mut left: Vec<_> = world.sessions(&ann.id).await.into_iter().map(|session| session.id).collect();
    left.sort();
    let mut expected =
        vec![signed[0].session.id.clone(), signed[2].session.id.clone(), fourth.session.id.clone()];
    expected.sort();
    assert_eq!(left, expected);
    assert_eq!(world.epoch(&ann.id), 1, "the tokens of the ended session are refused");
    let ctx = world.with_token(&fourth).await.expect("valid");
    world.identity().account.me(&ctx).await.expect("the token was issued after the epoch was raised");
}

#[tokio::test]
async fn logout_ends_the_session_at_once() {
    let world = World::new().await;
    world.new_user("ann").await;
    let signed = world.signed("ann").await;
    let ctx = world.with_token(&signed).await.expect("valid");
    world.identity().sign_in.logout(&ctx).await.expect("signed out");
    assert_eq!(refused(world.identity().account.me(&ctx).await), "Unauthenticated");
    let after = world.identity().sign_in.refresh(&caller(), refresh(&signed.refresh)).await;
    assert_eq!(refused(after), "SessionOver");
    let signed = world.signed("ann").await;
    let sign_in = &world.identity().sign_in;
    sign_in.logout_by_refresh(&caller(), &signed.refresh).await.expect("signed out");
    sign_in.logout_by_refresh(&caller(), &"nonsense".into()).await.expect("an unknown token is ignored");
    assert!(world.sessions(&signed.user.id).await.is_empty());
    assert_eq!(world.audited("auth.logout").await.len(), 2);
}

#[tokio::test]
async fn users_can_end_only_their_own_sessions() {
    let world = World::new().await;
    world.new_user("ann").await;
    world.new_user("bob").await;
    let one = world.signed("ann").await;
    let two = world.signed("ann").await;
    let bobs = world.signed("bob").await;
    let ctx = world.with_token(&two).await.expect("valid");
    let account = &world.identity().account;
    assert_eq!(account.sessions(&ctx).await.expect("the right password").len(), 2);
    assert_eq!(refused(account.revoke_session(&ctx, &bobs.session.id).await), "NotFound");
    account.revoke_session(&ctx, &one.session.id).await.expect("the right password");
    assert_eq!(refused(account.sessions(&ctx).await), "Unauthenticated", "every older token is refused");
    let two = world
        .identity()
        .sign_in
        .refresh(&caller(), refresh(&two.refresh))
        .await
        .expect("the session continues");
    world.signed("ann").await;
    let ctx = world.with_token(&two).await.expect("valid");
    assert_eq!(account.end_all(&ctx, true).await.expect("the other session"), 1);
    let two = world
        .identity()
        .sign_in
        .refresh(&caller(), refresh(&two.refresh))
        .await
        .expect("the session continues");
    let ctx = world.with_token(&two).await.expect("valid");
    assert_eq!(account.end_all(&ctx, false).await.expect("ended"), 1);
    let over = world.identity().sign_in.refresh(&caller(), refresh(&two.refresh)).await;
    assert_eq!(refused(over), "SessionOver");
    assert_eq!(world.sessions(&bobs.user.id).await.len(), 1);
}

#[tokio::test]
async fn a_password_change_needs_the_current_one_and_ends_other_sessions() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let other = world.signed("ann").await;
    let mine = world.signed("ann").await;
    let ctx = world.with_token(&mine).await.expect("valid");
    let new = "another password, just as long";
    let request = |current: &str, new: &str| ChangePassword { current: current.into(), new: new.into() };
    let account = &world.identity().account;
    assert_eq!(refused(account.change_password(&ctx, request("wrong", new)).await), "Invalid");
    assert_eq!(refused(account.change_password(&ctx, request(PASSWORD, "short")).await), "Invalid");
    assert_eq!(world.sessions(&ann.id).await.len(), 2, "nothing happened");
    account.change_password(&ctx, request(PASSWORD, new)).await.expect("changed");
    let ids: Vec<_> = world.sessions(&ann.id).await.into_iter().map(|session| session.id).collect();
    assert_eq!(ids, [mine.session.id]);
    let ended = world.identity().sign_in.refresh(&caller(), refresh(&other.refresh)).await;
    assert_eq!(refused(ended), "SessionOver");
    let old = world.identity().sign_in.login(&caller(), login("ann", PASSWORD)).await;
    assert_eq!(refused(old), "SignInFailed");
    world.identity().sign_in.login(&caller(), login("ann", new)).await.expect("the new password");
    for _ in 0..5 {
        let again = world.identity().sign_in.refresh(&caller(), refresh(&mine.refresh)).await;
        let ctx = world.with_token(&again.expect("the session continues")).await.expect("valid");
        assert_eq!(refused(account.change_password(&ctx, request("guess", PASSWORD)).await), "Invalid");
    }
    let again = world
        .identity()
        .sign_in
        .refresh(&caller(), refresh(&mine.refresh))
        .await
        .expect("the session continues");
    let ctx = world.with_token(&again).await.expect("valid");
    assert_eq!(refused(account.change_password(&ctx, request(new, PASSWORD)).await), "TooManyAttempts");
}

#[tokio::test]
async fn a_reset_token_sets_a_password_once() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let before = world.signed("ann").await;
    let reset = world.identity().users.reset_password(&world.test.admin, &ann.id).await.expect("permitted");
    world.signed("ann").await;
    let new = "another password, just as long";
    let request = || ResetPassword { token: reset.token.clone(), new: new.into() };
    let account = &world.identity().account;
    let weak = ResetPassword { new: "short".into(), ..request() };
    assert_eq!(refused(account.reset_password(&caller(), weak).await), "Invalid");
    account.reset_password(&caller(), request()).await.expect("the first use");
    assert_eq!(refused(account.reset_password(&caller(), request()).await), "Invalid", "only once");
    let ended = world.identity().sign_in.refresh(&caller(), refresh(&before.refresh)).await;
    assert_eq!(refused(ended), "SessionOver");
    world.identity().sign_in.login(&caller(), login("ann", new)).await.expect("the new password");

    let late = world.identity().users.reset_password(&world.test.admin, &ann.id).await.expect("permitted");
    world.test.clock.advance(24 * 60 * 60 * 1000);
    let request = ResetPassword { token: late.token, new: PASSWORD.into() };
    assert_eq!(refused(account.reset_password(&caller(), request).await), "Invalid", "too late");
}
