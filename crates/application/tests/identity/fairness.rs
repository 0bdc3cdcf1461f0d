//! Failed sign-ins by other clients do not delay a user who has the right credentials.

use crate::world::*;
use application::Error;
use application::identity::*;
use secrecy::ExposeSecret as _;

/// A client in the same network as [`caller`].
fn neighbour(n: usize) -> AnonymousCaller {
    from(&format!("192.0.2.{}", 100 + n % 100))
}

#[tokio::test]
async fn guesses_at_many_accounts_do_not_delay_known_users_of_the_network() {
    let world = World::new().await;
    world.new_user("ann").await;
    world.new_user("new").await;
    world.signed("ann").await;
    let sign_in = &world.identity().sign_in;
    let mut throttled = 0;
    for n in 0..300 {
        let guess = sign_in.login(&neighbour(n), login(&format!("random-{n}"), "wrong")).await;
        throttled += usize::from(refused(guess) == "TooManyAttempts");
    }
    assert!(throttled > 200, "guesses at unknown accounts are throttled: {throttled}");
    world.signed("ann").await;
    sign_in
        .login(&neighbour(0), login("ann", PASSWORD))
        .await
        .expect("another address in the user's network");
    let never_here = sign_in.login(&caller(), login("new", PASSWORD)).await;
    assert_eq!(
        refused(never_here),
        "TooManyAttempts",
        "a user who never signed in here is counted with the network"
    );
    sign_in.login(&from("203.0.113.4"), login("new", PASSWORD)).await.expect("another network");
}

#[tokio::test]
async fn guesses_from_the_network_do_not_delay_a_known_address() {
    let world = World::new().await;
    world.new_user("ann").await;
    world.signed("ann").await;
    let sign_in = &world.identity().sign_in;
    for n in 0..5 {
        assert_eq!(refused(sign_in.login(&neighbour(n), login("ann", "wrong")).await), "SignInFailed");
    }
    let guess = sign_in.login(&neighbour(9), login("ann", "wrong")).await;
    assert_eq!(refused(guess), "TooManyAttempts", "other addresses of the network are throttled");
    world.signed("ann").await;
    for _ in 0..5 {
        assert_eq!(refused(sign_in.login(&caller(), login("ann", "wrong")).await), "SignInFailed");
    }
    let guess = sign_in.login(&caller(), login("ann", "wrong")).await;
    assert_eq!(refused(guess), "TooManyAttempts", "guesses from the known address are throttled too");
}

#[tokio::test]
async fn a_network_is_recent_for_thirty_days() {
    const DAY_MS: i64 = 24 * 60 * 60 * 1000;
    let world = World::new().await;
    world.new_user("ann").await;
    world.signed("ann").await;
    let sign_in = &world.identity().sign_in;
    let is_recent = async |name: &str, caller| {
        sign_in.look_up(&caller, login(name, "unused")).await.expect("a result").is_from_recent_network()
    };
    let known = async || is_recent("ann", caller()).await;
    assert!(known().await);
    assert!(!is_recent("nobody", caller()).await);
    assert!(!is_recent("ann", from("198.51.100.1")).await);
    world.test.clock.advance(30 * DAY_MS);
    assert!(known().await);
    world.test.clock.advance(1);
    assert!(!known().await);
}

#[tokio::test]
async fn twelve_concurrent_sign_ins_with_the_right_password_succeed() {
    let world = World::with(IdentityRules { sessions_max: 100, ..rules() }).await;
    let ann = world.new_user("ann").await;
    for here in ["192.0.2.7", "192.0.2.7", "198.51.100.1"] {
        let caller = from(here);
        let gate = world.id.passwords.hold().await;
        let sign_ins = (0..12).map(|_| world.identity().sign_in.login(&caller, login("ann", PASSWORD)));
        let (all, ()) = futures::join!(futures::future::join_all(sign_ins), async { drop(gate) });
        for outcome in all {
            outcome.expect("the password is right");
        }
    }
    assert_eq!(world.sessions(&ann.id).await.len(), 36);
}

#[tokio::test]
async fn sixty_concurrent_first_sign_ins_of_one_network_succeed() {
    let world = World::new().await;
    let names: Vec<String> = (0..60).map(|n| format!("user-{n}")).collect();
    for name in &names {
        world.new_user(name).await;
    }
    let caller = caller();
    let sign_ins = names.iter().map(|name| world.identity().sign_in.login(&caller, login(name, PASSWORD)));
    for outcome in futures::future::join_all(sign_ins).await {
        outcome.expect("60 concurrent first sign-ins of one network");
    }
}

#[tokio::test]
async fn concurrent_guesses_are_throttled_like_sequential_ones() {
    let world = World::new().await;
    world.new_user("ann").await;
    world.signed("ann").await;
    let caller = caller();
    let before = world.id.passwords.checks();
    let guesses = (0..50).map(|_| world.identity().sign_in.login(&caller, login("ann", "wrong")));
    let all = futures::future::join_all(guesses).await;
    let looked_at = all.into_iter().filter(|outcome| matches!(outcome, Err(Error::SignInFailed))).count();
    assert_eq!((looked_at, world.id.passwords.checks() - before), (5, 5));
}

#[tokio::test]
async fn invalid_refresh_tokens_do_not_delay_valid_ones() {
    let world = World::new().await;
    world.new_user("ann").await;
    let mut signed = world.signed("ann").await;
    let sign_in = &world.identity().sign_in;
    let mut throttled = 0;
    for n in 0..400 {
        let made_up = if n % 2 == 0 { format!("refresh-x{n}") } else { format!("junk {n}") };
        let answer = sign_in.refresh(&caller(), refresh(&made_up.as_str().into())).await;
        throttled += usize::from(refused(answer) == "TooManyAttempts");
    }
    assert!(throttled > 50, "invalid tokens are throttled: {throttled}");
    for _ in 0..5 {
        signed = sign_in.refresh(&caller(), refresh(&signed.refresh)).await.expect("a valid token");
    }
    sign_in.logout_by_refresh(&caller(), &signed.refresh).await.expect("a valid token also ends its session");
}

#[tokio::test]
async fn invalid_tokens_of_any_kind_do_not_delay_valid_ones() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let account = &world.identity().account;
    let sign_in = &world.identity().sign_in;
    let invite = CreateInvitation { email: email("eve"), role: None };
    let invitation = world.identity().invitations.create(&world.test.admin, invite).await.expect("permitted");
    let reset = world.identity().users.reset_password(&world.test.admin, &ann.id).await.expect("permitted");
    let register = |name: &str, token: &str| Register {
        email: email(name),
        name: label(name),
        password: PASSWORD.into(),
        invitation: Some(token.into()),
    };
    let set = |token: &str| ResetPassword { token: token.into(), new: "another password, as long".into() };
    let challenge = AnswerChallenge { challenge: "junk".into(), answer: FactorAnswer::Code("123456".into()) };
    let mut throttled = [0; 3];
    for n in 0..400 {
        let count_of = |error: &str| usize::from(error == "TooManyAttempts");
        throttled[0] += count_of(&refused(account.reset_password(&caller(), set("junk")).await));
        let junk = format!("invitation-x{n}");
        throttled[1] += count_of(&refused(sign_in.register(&caller(), register("eve", &junk)).await));
        throttled[2] += count_of(&refused(sign_in.second_factor(&caller(), challenge.clone()).await));
    }
    assert!(throttled.iter().all(|count| *count > 50), "{throttled:?}");
    account.reset_password(&caller(), set(reset.token.expose_secret())).await.expect("a valid token");
    let good = register("eve", invitation.token.expose_secret());
    sign_in.register(&caller(), good).await.expect("a valid invitation");
}

#[tokio::test]
async fn guesses_of_codes_elsewhere_do_not_delay_a_known_network() {
    let world = World::new().await;
    world.new_user("ann").await;
    let ctx = world.ctx("ann").await;
    world.enrol(&ctx).await;
    let challenged = async |caller: &AnonymousCaller| match world
        .identity()
        .sign_in
        .login(caller, login("ann", PASSWORD))
        .await
        .expect("the password")
    {
        SignInResult::Challenge(challenge) => challenge.challenge,
        SignInResult::Session(_) => panic!("a second factor is needed"),
    };
    let answer = async |caller: &AnonymousCaller, code: secrecy::SecretString| {
        let challenge = challenged(caller).await;
        let answer = AnswerChallenge { challenge, answer: FactorAnswer::Code(code) };
        world.identity().sign_in.second_factor(caller, answer).await
    };
    let mut guesses = 0;
    for n in 0..20 {
        let thief = from(&format!("198.51.{n}.1"));
        guesses += usize::from(refused(answer(&thief, "1".into()).await) == "SecondFactorFailed");
    }
    assert_eq!(guesses, 6, "attempts from all networks count together");
    world.test.clock.advance(30_000);
    answer(&caller(), world.code()).await.expect("the right code from a known network");
}

#[tokio::test]
async fn failures_in_a_stolen_session_do_not_delay_other_sessions() {
    let world = World::new().await;
    world.new_user("ann").await;
    let stolen = world.ctx("ann").await;
    let own = world.ctx("ann").await;
    let change = |current: &str| ChangePassword {
        current: current.into(),
        new: "another password, just as long".into(),
    };
    let account = &world.identity().account;
    for _ in 0..5 {
        assert_eq!(refused(account.change_password(&stolen, change("guess")).await), "Invalid");
    }
    assert_eq!(refused(account.change_password(&stolen, change("guess")).await), "TooManyAttempts");
    world.signed("ann").await;
    account.change_password(&own, change(PASSWORD)).await.expect("the right password");
}
