//! Security keys and sign-in codes.

use crate::world::*;
use application::identity::*;
use application::{Error, RequestContext};
use secrecy::SecretString;

/// A session that survives changes of the user's epoch.
struct Browser(SessionTokens);

impl Browser {
    async fn ctx(&mut self, world: &World) -> RequestContext {
        let again = world.identity().sign_in.refresh(&caller(), refresh(&self.0.refresh)).await;
        self.0 = again.expect("the session continues");
        world.with_token(&self.0).await.expect("valid")
    }

    async fn add_key(&mut self, world: &World, name: &str) -> AddedKey {
        let ctx = self.ctx(world).await;
        let factors = &world.identity().factors;
        let options = factors.begin_key(&ctx, Some(&PASSWORD.into())).await.expect("begun");
        factors.add_key(&ctx, label(name), &format!("{options} {name}")).await.expect("added")
    }
}

async fn ann(world: &World) -> Browser {
    world.new_user("ann").await;
    Browser(world.signed("ann").await)
}

/// The challenge of a sign-in, and the options for a key.
async fn challenged(world: &World) -> (SecretString, KeyChallenge) {
    let sign_in = &world.identity().sign_in;
    let Ok(SignInResult::Challenge(first)) = sign_in.login(&caller(), login("ann", PASSWORD)).await else {
        panic!("ann has a second factor")
    };
    let ways = sign_in.key_challenge(&caller(), &first.challenge).await.expect("a challenge");
    (first.challenge, ways)
}

async fn answer(
    world: &World,
    challenge: &SecretString,
    answer: FactorAnswer,
) -> Result<SessionTokens, Error> {
    world
        .identity()
        .sign_in
        .second_factor(&caller(), AnswerChallenge { challenge: challenge.clone(), answer })
        .await
}

fn touch(ways: &KeyChallenge, key: &str) -> FactorAnswer {
    FactorAnswer::Key(format!("{} {key}", ways.options.as_deref().expect("options")))
}

#[tokio::test]
async fn a_key_is_a_second_factor_and_each_response_works_once() {
    let world = World::new().await;
    let mut browser = ann(&world).await;
    let earlier = world.signed("ann").await;
    assert_eq!(browser.add_key(&world, "laptop").await.recovery_codes.len(), RECOVERY_CODES);
    assert!(browser.add_key(&world, "phone").await.recovery_codes.is_empty());
    assert_eq!(
        refused(world.identity().sign_in.refresh(&caller(), refresh(&earlier.refresh)).await),
        "SessionOver"
    );

    let (challenge, ways) = challenged(&world).await;
    assert!(!ways.has_totp);
    assert_eq!(refused(answer(&world, &challenge, touch(&ways, "stolen")).await), "SecondFactorFailed");
    assert_eq!(
        refused(answer(&world, &challenge, touch(&ways, "phone")).await),
        "SecondFactorFailed",
        "used up"
    );
    let (first, _) = challenged(&world).await;
    let (second, ways) = challenged(&world).await;
    assert_eq!(
        refused(answer(&world, &first, touch(&ways, "phone")).await),
        "SecondFactorFailed",
        "another sign-in"
    );
    let signed = answer(&world, &second, touch(&ways, "phone")).await.expect("the key");
    assert_eq!(signed.session.method, "password+webauthn");
    assert_eq!(
        refused(answer(&world, &second, touch(&ways, "phone")).await),
        "SecondFactorFailed",
        "a replay"
    );
    assert_eq!(world.audited("factor.key_add").await.len(), 2);
}

#[tokio::test]
async fn a_registration_needs_the_password_its_session_and_ten_minutes() {
    let world = World::new().await;
    let ctx = ann(&world).await.ctx(&world).await;
    let factors = &world.identity().factors;
    assert!(factors.begin_key(&ctx, None).await.is_err());
    assert!(factors.begin_key(&ctx, Some(&"another password".into())).await.is_err());
    let response = factors.begin_key(&ctx, Some(&PASSWORD.into())).await.expect("begun") + " laptop";
    assert_eq!(refused(factors.add_key(&world.ctx("ann").await, label("k"), &response).await), "Invalid");
    world.test.clock.advance(10 * 60_000);
    assert_eq!(refused(factors.add_key(&ctx, label("k"), &response).await), "Invalid");
}

#[tokio::test]
async fn the_last_key_goes_only_after_one_time_passwords_are_added() {
    let world = World::new().await;
    let password = SecretString::from(PASSWORD);
    let mut browser = ann(&world).await;
    let factors = &world.identity().factors;
    let id = browser.add_key(&world, "laptop").await.key.id;
    let ctx = browser.ctx(&world).await;
    assert_eq!(refused(factors.remove_key(&ctx, &id, Some(&password)).await), "Invalid");
    world.enrol(&ctx).await;
    factors.remove_key(&browser.ctx(&world).await, &id, Some(&password)).await.expect("removed");
    world.test.clock.advance(60_000);
    let (challenge, ways) = challenged(&world).await;
    assert!(ways.has_totp && ways.options.is_none());
    answer(&world, &challenge, FactorAnswer::Code(world.code())).await.expect("the code");
}

#[tokio::test]
async fn a_sign_in_code_works_once_and_cannot_extend_a_session() {
    let world = World::new().await;
    let mut browser = ann(&world).await;
    let sign_in = &world.identity().sign_in;
    browser.add_key(&world, "laptop").await;
    let ctx = browser.ctx(&world).await;
    let make = async |ctx: &RequestContext| sign_in.create_code(ctx).await.map(|made| made.code);
    let redeem = async |code: &SecretString| sign_in.redeem_code(&caller(), code, "terminal").await;
    let replaced = make(&ctx).await.expect("a code");
    let code = make(&ctx).await.expect("a code");
    assert_eq!(refused(redeem(&replaced).await), "Invalid");
    let second = redeem(&code).await.expect("a session");
    assert_eq!((second.session.method.as_str(), refused(redeem(&code).await).as_str()), ("code", "Invalid"));
    assert_eq!(refused(make(&world.with_token(&second).await.expect("valid")).await), "Unauthenticated");

    let late = make(&ctx).await.expect("a code");
    world.test.clock.advance(10 * 60_000);
    assert_eq!(refused(redeem(&late).await), "Invalid");
    assert_eq!(refused(make(&ctx).await), "Unauthenticated");
}

#[tokio::test]
async fn a_sign_in_code_ends_with_its_session() {
    let world = World::new().await;
    let ctx = ann(&world).await.ctx(&world).await;
    let sign_in = &world.identity().sign_in;
    let made = sign_in.create_code(&ctx).await.expect("a code");
    sign_in.logout(&ctx).await.expect("signed out");
    assert_eq!(refused(sign_in.redeem_code(&caller(), &made.code, "").await), "Invalid");
}
