//! Second factors.

use crate::world::*;
use application::identity::*;
use application::ports::identity::{AuditOutcome, RoleScope, Subject};
use application::{Error, RequestContext};
use domain::ProviderName;
use secrecy::SecretString;

async fn challenged(world: &World, name: &str) -> SecretString {
    match world.identity().sign_in.login(&caller(), login(name, PASSWORD)).await.expect("the password") {
        SignInResult::Challenge(challenge) => challenge.challenge,
        SignInResult::Session(_) => panic!("{name} has a second factor"),
    }
}

async fn answer(
    world: &World,
    challenge: &SecretString,
    answer: FactorAnswer,
) -> Result<SessionTokens, Error> {
    let request = AnswerChallenge { challenge: challenge.clone(), answer };
    world.identity().sign_in.second_factor(&caller(), request).await
}

fn code(text: &str) -> FactorAnswer {
    FactorAnswer::Code(text.into())
}

async fn enrolled(world: &World, name: &str) -> (RecoveryCodes, RequestContext) {
    world.new_user(name).await;
    let signed = world.signed(name).await;
    let ctx = world.with_token(&signed).await.expect("valid");
    let confirmed = world.enrol(&ctx).await;
    let again = world
        .identity()
        .sign_in
        .refresh(&caller(), refresh(&signed.refresh))
        .await
        .expect("the session continues");
    world.test.clock.advance(60_000);
    (confirmed, world.with_token(&again).await.expect("valid"))
}

#[tokio::test]
async fn a_code_is_required_and_valid_once() {
    let world = World::new().await;
    let (_, ctx) = enrolled(&world, "ann").await;
    assert!(world.identity().account.me(&ctx).await.expect("known").second_factor);
    let challenge = challenged(&world, "ann").await;
    assert_eq!(refused(answer(&world, &challenge, code("1")).await), "SecondFactorFailed");
    let now = FactorAnswer::Code(world.code());
    let signed = answer(&world, &challenge, now.clone()).await.expect("the code");
    assert_eq!(signed.session.method, "password+totp");
    assert_eq!(refused(answer(&world, &challenge, now.clone()).await), "SecondFactorFailed", "used up");
    let other = challenged(&world, "ann").await;
    assert_eq!(refused(answer(&world, &other, now).await), "SecondFactorFailed", "the code was used");
    world.test.clock.advance(30_000);
    let next = FactorAnswer::Code(world.code());
    assert_eq!(refused(answer(&world, &challenge, next.clone()).await), "SecondFactorFailed", "used up");
    answer(&world, &other, next).await.expect("another code");
    let failures = world.audited("auth.second_factor").await;
    assert!(failures.iter().all(|failure| failure.record.outcome == AuditOutcome::Failure));
    assert_eq!(failures.len(), 4);
}

#[tokio::test]
async fn a_challenge_ends_by_expiry_attempts_or_a_new_password() {
    let world = World::new().await;
    let (_, ctx) = enrolled(&world, "ann").await;
    let late = challenged(&world, "ann").await;
    world.test.clock.advance(5 * 60 * 1000);
    let now = || FactorAnswer::Code(world.code());
    assert_eq!(refused(answer(&world, &late, now()).await), "SecondFactorFailed");

    let changed = challenged(&world, "ann").await;
    let current = PASSWORD.into();
    let new = "another password, just as long".into();
    world
        .identity()
        .account
        .change_password(&ctx, ChangePassword { current, new })
        .await
        .expect("the right password");
    assert_eq!(refused(answer(&world, &changed, now()).await), "SecondFactorFailed");
    assert_eq!(refused(answer(&world, &"nonsense".into(), now()).await), "SecondFactorFailed");

    let world = World::new().await;
    enrolled(&world, "ann").await;
    let guessed = challenged(&world, "ann").await;
    for _ in 0..5 {
        assert_eq!(refused(answer(&world, &guessed, code("1")).await), "SecondFactorFailed");
    }
    let right = answer(&world, &guessed, FactorAnswer::Code(world.code())).await;
    assert_eq!(refused(right), "TooManyAttempts");
    world.test.clock.advance(4 * 60 * 1000);
    let right = answer(&world, &guessed, FactorAnswer::Code(world.code())).await;
    assert_eq!(refused(right), "TooManyAttempts", "five wrong codes block the challenge until it expires");
    let fresh = challenged(&world, "ann").await;
    answer(&world, &fresh, FactorAnswer::Code(world.code())).await.expect("another challenge");
}

#[tokio::test]
async fn each_recovery_code_replaces_the_second_factor_once() {
    let world = World::new().await;
    let (confirmed, ctx) = enrolled(&world, "ann").await;
    assert_eq!(confirmed.recovery_codes.len(), RECOVERY_CODES);
    let recovery = |n: usize| FactorAnswer::Recovery(confirmed.recovery_codes[n].clone());
    let challenge = challenged(&world, "ann").await;
    let signed = answer(&world, &challenge, recovery(0)).await.expect("a recovery code");
    assert_eq!(signed.session.method, "password+recovery");
    let challenge = challenged(&world, "ann").await;
    assert_eq!(refused(answer(&world, &challenge, recovery(0)).await), "SecondFactorFailed");
    assert_eq!(world.identity().account.me(&ctx).await.expect("known").recovery_left, 9);
    let factors = &world.identity().factors;
    assert_eq!(refused(factors.regenerate(&ctx, &"wrong".into()).await), "Invalid");
    let others = factors.regenerate(&ctx, &PASSWORD.into()).await.expect("new recovery codes");
    let challenge = challenged(&world, "ann").await;
    assert_eq!(refused(answer(&world, &challenge, recovery(1)).await), "SecondFactorFailed", "replaced");
    let other = FactorAnswer::Recovery(others.recovery_codes[0].clone());
    answer(&world, &challenge, other).await.expect("another recovery code");
}

#[tokio::test]
async fn removing_a_second_factor_needs_the_password_or_an_administrator() {
    let world = World::new().await;
    let (_, ctx) = enrolled(&world, "ann").await;
    let factors = &world.identity().factors;
    assert_eq!(refused(factors.remove(&ctx, &"wrong".into()).await), "Invalid");
    challenged(&world, "ann").await;
    factors.remove(&ctx, &PASSWORD.into()).await.expect("the right password");
    assert_eq!(refused(world.identity().account.me(&ctx).await), "Unauthenticated", "the epoch was raised");
    world.signed("ann").await;

    let (_, bob) = enrolled(&world, "bob").await;
    let id = world.identity().account.me(&bob).await.expect("known").user.id;
    assert_eq!(refused(factors.remove_of(&bob, &id).await), "Forbidden");
    factors.remove_of(&world.test.admin, &id).await.expect("permitted");
    world.signed("bob").await;
}

#[tokio::test]
async fn enrolling_a_second_factor_needs_the_password() {
    let world = World::new().await;
    world.new_user("ann").await;
    let ctx = world.ctx("ann").await;
    let factors = &world.identity().factors;
    let error = factors.begin(&ctx, None).await.expect_err("enrolling without the password is refused");
    assert!(matches!(error, Error::Invalid { field: "password", .. }), "{error:?}");
    assert_eq!(refused(factors.begin(&ctx, Some(&"wrong".into())).await), "Invalid");
    for _ in 0..4 {
        assert_eq!(refused(factors.begin(&ctx, Some(&"wrong".into())).await), "Invalid");
    }
    let right = factors.begin(&ctx, Some(&PASSWORD.into())).await;
    assert_eq!(refused(right), "TooManyAttempts", "guesses are throttled");
    world.test.clock.advance(60_000);
    factors.begin(&ctx, Some(&PASSWORD.into())).await.expect("the right password");
}

#[tokio::test]
async fn removing_a_second_factor_needs_a_long_password() {
    let world = World::new().await;
    let (_, ctx) = enrolled(&world, "ann").await;
    let short = "eight ch";
    let change = ChangePassword { current: PASSWORD.into(), new: short.into() };
    world.identity().account.change_password(&ctx, change).await.expect("long enough with a second factor");
    let signed = match world
        .identity()
        .sign_in
        .login(&caller(), login("ann", short))
        .await
        .expect("the right password")
    {
        SignInResult::Challenge(challenge) => {
            answer(&world, &challenge.challenge, FactorAnswer::Code(world.code())).await.expect("the code")
        }
        SignInResult::Session(_) => panic!("the user has a second factor"),
    };
    let ctx = world.with_token(&signed).await.expect("valid");
    let error = world.identity().factors.remove(&ctx, &short.into()).await.expect_err("too short");
    assert!(error.to_string().contains("change the password first"), "{error}");
    let change = ChangePassword { current: short.into(), new: PASSWORD.into() };
    world.identity().account.change_password(&ctx, change).await.expect("a longer password");
    let refreshed = world
        .identity()
        .sign_in
        .refresh(&caller(), refresh(&signed.refresh))
        .await
        .expect("the session continues");
    let ctx = world.with_token(&refreshed).await.expect("valid");
    world.identity().factors.remove(&ctx, &PASSWORD.into()).await.expect("the right password");
}

#[tokio::test]
async fn administrators_cannot_reset_their_own_credentials() {
    let world = World::new().await;
    let (root, ctx) = world.member("ann", "platform-admin", RoleScope::Platform).await;
    for refusal in [
        world.identity().users.reset_password(&ctx, &root.id).await.map(drop),
        world.identity().factors.remove_of(&ctx, &root.id).await,
    ] {
        let error = refusal.expect_err("refused for one's own account");
        assert!(matches!(error, Error::Invalid { field: "user", .. }), "{error:?}");
    }
}

#[tokio::test]
async fn confirming_a_second_factor_ends_other_sessions() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let other = world.signed("ann").await;
    let mine = world.signed("ann").await;
    let ctx = world.with_token(&mine).await.expect("valid");
    let factors = &world.identity().factors;
    factors.begin(&ctx, Some(&PASSWORD.into())).await.expect("begun");
    assert_eq!(refused(factors.confirm(&ctx, &"1".into()).await), "Invalid");
    world.signed("ann").await;
    factors.confirm(&ctx, &world.code()).await.expect("the code");
    assert_eq!(
        refused(factors.begin(&ctx, Some(&PASSWORD.into())).await),
        "Unauthenticated",
        "the epoch was raised"
    );
    let ids: Vec<_> = world.sessions(&ann.id).await.into_iter().map(|session| session.id).collect();
    assert_eq!(ids, [mine.session.id]);
    let ended = world.identity().sign_in.refresh(&caller(), refresh(&other.refresh)).await;
    assert_eq!(refused(ended), "SessionOver");
}

#[tokio::test]
async fn failures_of_one_user_do_not_throttle_others() {
    let world = World::new().await;
    for n in 0..12 {
        let name = format!("clumsy-{n}");
        world.new_user(&name).await;
        let ctx = world.ctx(&name).await;
        world.identity().factors.begin(&ctx, Some(&PASSWORD.into())).await.expect("begun");
        let wrong = world.identity().factors.confirm(&ctx, &"1".into()).await;
        assert_eq!(refused(wrong), "Invalid", "{name}");
        let reset = ResetPassword { token: "nonsense".into(), new: PASSWORD.into() };
        for network in 0..4 {
            let from = from(&format!("10.{n}.{network}.1"));
            let wrong = world.identity().account.reset_password(&from, reset.clone()).await;
            assert_eq!(refused(wrong), "Invalid", "{name}");
            let request = FinishExternal {
                provider: ProviderName::parse("corp").expect("a name"),
                state: "nonsense".into(),
                code: "x".into(),
                device: String::new(),
            };
            let wrong = world.identity().external.finish(&from, request).await;
            assert_eq!(refused(wrong), "ProviderRefused", "{name}");
        }
    }
    enrolled(&world, "ann").await;
}

/// Checks that a user who lacks a required second factor can do nothing except enrol one.
async fn must_enrol(world: &World, name: &str) {
    let signed = world.signed(name).await;
    assert!(signed.must_enrol);
    let ctx = world.with_token(&signed).await.expect("valid");
    assert!(ctx.user_rights.as_ref().expect("a user").grants.is_empty(), "the token carries no rights");
    assert!(world.identity().account.me(&ctx).await.expect("known").must_enrol);
    let account = &world.identity().account;
    assert_eq!(refused(account.sessions(&ctx).await), "SecondFactorRequired");
    assert_eq!(refused(account.end_all(&ctx, true).await), "SecondFactorRequired");
    let members = world.identity().members.list(&ctx, &in_project("a"), None, 10).await;
    assert_eq!(refused(members), "Forbidden");
    // After the cached rights expire, a new lookup still finds no rights.
    world.test.clock.advance(11 * 60 * 1000);
    let ctx = world.with_token(&signed).await.expect("valid");
    assert!(ctx.user_rights.as_ref().expect("a user").grants.is_empty());
    let refreshed = world
        .identity()
        .sign_in
        .refresh(&caller(), refresh(&signed.refresh))
        .await
        .expect("the session continues");
    assert!(refreshed.must_enrol);
    let ctx = world.with_token(&refreshed).await.expect("valid");
    world.enrol(&ctx).await;
    let signed = world
        .identity()
        .sign_in
        .refresh(&caller(), refresh(&refreshed.refresh))
        .await
        .expect("the session continues");
    assert!(!signed.must_enrol);
    let ctx = world.with_token(&signed).await.expect("valid");
    world
        .identity()
        .members
        .list(&ctx, &in_project("a"), None, 10)
        .await
        .expect("an administrator of the project");
}

#[tokio::test]
async fn a_user_without_a_required_second_factor_can_only_enrol() {
    let world = World::new().await;
    let (ann, before) = world.member("ann", "admin", in_project("a")).await;
    let change =
        application::ports::identity::UserChange { second_factor_required: Some(true), ..Default::default() };
    world.identity().users.change(&world.test.admin, &ann.id, change, false).await.expect("permitted");
    let members = world.identity().members.list(&before, &in_project("a"), None, 10).await;
    assert_eq!(refused(members), "Unauthenticated", "the token from before is refused at once");
    must_enrol(&world, "ann").await;
}

#[tokio::test]
async fn an_organisation_can_require_a_second_factor() {
    let world = World::new().await;
    let (_, before) = world.member("ann", "admin", in_project("a")).await;
    let request = PutOrganisation {
        name: organisation("strict"),
        label: label("strict"),
        second_factor_required: true,
    };
    let organisations = &world.identity().organisations;
    organisations.put(&world.test.admin, request).await.expect("permitted");
    world.signed("ann").await;
    let strict = organisation("strict");
    organisations.own(&world.test.admin, &project("a"), &strict).await.expect("permitted");
    assert_eq!(refused(world.identity().account.me(&before).await), "Unauthenticated", "at once");
    must_enrol(&world, "ann").await;

    let bob = world.new_user("bob").await;
    let request = PutMember {
        scope: RoleScope::Organisation(strict),
        subject: Subject::User(bob.id),
        role: role("admin"),
        environments: None,
        key_prefixes: None,
        kept: KeptLimits::default(),
    };
    world.identity().members.put(&world.test.admin, request).await.expect("permitted");
    must_enrol(&world, "bob").await;
}
