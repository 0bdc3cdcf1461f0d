//! An administrator sees and lifts the sign-in delay of one account.

use crate::world::*;
use application::identity::*;
use application::ports::identity::RoleScope;

#[tokio::test]
async fn a_lift_covers_unknown_networks_and_no_other_account() {
    let world = World::new().await;
    let Identity { sign_in, delays, .. } = world.identity();
    let (ann, own) = world.member("ann", "platform-admin", RoleScope::Platform).await;
    world.new_user("bob").await;
    let hotel = from("203.0.113.9");
    for name in ["ann", "bob"].repeat(5) {
        assert_eq!(refused(sign_in.login(&hotel, login(name, "wrong")).await), "SignInFailed");
    }
    assert_eq!(refused(delays.lift(&own, &ann.id).await), "Invalid");
    let status = delays.get(&world.test.admin, &ann.id).await.expect("permitted");
    assert_eq!((status.failures, status.delay_ms), (5, 1000));
    delays.lift(&world.test.admin, &ann.id).await.expect("permitted");
    sign_in.login(&hotel, login("ann", PASSWORD)).await.expect("no delay");
    assert_eq!(refused(sign_in.login(&hotel, login("bob", PASSWORD)).await), "TooManyAttempts");
    assert_eq!(world.audited("user.lift_delay").await.len(), 1);
}

#[tokio::test]
async fn a_lift_covers_the_second_factor() {
    let world = World::new().await;
    let Identity { sign_in, delays, .. } = world.identity();
    let (ann, ctx) = world.member("ann", "viewer", in_project("a")).await;
    world.enrol(&ctx).await;
    for place in [caller(), from("203.0.113.9")] {
        let guess = async || {
            let Ok(SignInResult::Challenge(first)) = sign_in.login(&place, login("ann", PASSWORD)).await
            else {
                panic!("ann has a second factor")
            };
            let request = AnswerChallenge {
                challenge: first.challenge,
                answer: FactorAnswer::Recovery("wrong".into()),
            };
            refused(sign_in.second_factor(&place, request).await)
        };
        for _ in 0..6 {
            guess().await;
        }
        assert_eq!(guess().await, "TooManyAttempts");
        assert_eq!(delays.get(&world.test.admin, &ann.id).await.expect("permitted").delay_ms, 1000);
        delays.lift(&world.test.admin, &ann.id).await.expect("permitted");
        assert_ne!(guess().await, "TooManyAttempts");
    }
}
