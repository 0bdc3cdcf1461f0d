//! Sign-in with addresses that the release of format 1 stored: in Unicode lower case, and not normalised.

use crate::world::*;
use application::identity::*;

/// The stored local part of the account that a sign-in reaches.
async fn reached(world: &World, entered: &str, password: &str) -> Result<String, String> {
    match world.identity().sign_in.login(&caller(), login(entered, password)).await {
        Ok(SignInResult::Session(signed)) => Ok(signed.user.email.as_str().replace("@example.org", "")),
        Ok(SignInResult::Challenge(_)) => panic!("no user has a second factor"),
        Err(error) => Err(word(&error)),
    }
}

async fn user_with_password(world: &World, name: &str, password: &str) {
    let password = Some(password.into());
    let request =
        CreateUser { email: email(name), name: label("x"), password, second_factor_required: false };
    world.identity().users.create(&world.test.admin, request).await.expect("a new user");
}

#[tokio::test]
async fn an_address_signs_in_as_it_was_entered_at_its_registration() {
    let world = World::new().await;
    for (entered, stored) in [
        ("\u{c4}RGER", "\u{e4}rger"),
        ("mi\u{212a}e", "mike"),
        ("Zero\u{200b}width", "zero\u{200b}width"),
        ("Jose\u{301}", "jose\u{301}"),
    ] {
        user_with_password(&world, stored, PASSWORD).await;
        assert_eq!(reached(&world, entered, PASSWORD).await.as_deref(), Ok(stored));
        assert_eq!(reached(&world, entered, "a wrong password").await, Err("SignInFailed".to_owned()));
    }
    assert!(SignInEmail::parse("two words@example.org").is_err());
}

#[tokio::test]
async fn an_address_selects_one_account_whatever_the_password() {
    const OTHER: &str = "the password of another user";
    let world = World::new().await;
    for (older, newer) in [("\u{e4}rger", "\u{c4}rger"), ("jose\u{301}", "jos\u{e9}")] {
        user_with_password(&world, older, PASSWORD).await;
        user_with_password(&world, newer, OTHER).await;
        assert_eq!(reached(&world, older, PASSWORD).await.as_deref(), Ok(older));
        assert_eq!(reached(&world, newer, OTHER).await.as_deref(), Ok(newer));
        assert_eq!(reached(&world, older, OTHER).await, Err("SignInFailed".to_owned()));
        assert_eq!(reached(&world, newer, PASSWORD).await, Err("SignInFailed".to_owned()));
    }
}

#[tokio::test]
async fn all_spellings_share_the_throttle_of_their_account() {
    let world = World::new().await;
    user_with_password(&world, "k\u{e4}the", PASSWORD).await;
    user_with_password(&world, "k\u{c4}the", PASSWORD).await;
    for _ in 0..20 {
        reached(&world, "\u{212a}\u{e4}the", "a wrong password").await.expect_err("refused");
    }
    let throttled = reached(&world, "\u{212a}\u{e4}the", PASSWORD).await.expect_err("throttled");
    assert_ne!(throttled, "SignInFailed");
    // The success of a similar account does not reset the throttle.
    assert_eq!(reached(&world, "k\u{c4}the", PASSWORD).await.as_deref(), Ok("k\u{c4}the"));
    assert_eq!(reached(&world, "k\u{e4}the", PASSWORD).await, Err(throttled));
}
