//! The conformance tests of [`SecurityKeyStore`](crate::ports::identity::SecurityKeyStore) and
//! [`PendingStepStore`](crate::ports::identity::PendingStepStore).

use super::{Stores, at, digest, refusal, together};
use crate::ports::identity::{KeyRemoval, PendingStep, SecurityKey, VerifiedKey};
use domain::KeyLabel;

/// Runs all checks of these ports.
pub async fn all(open: &impl AsyncFn() -> Stores) {
    check_keys_are_a_second_factor(&open().await).await;
    check_the_last_factor_stays(&open().await).await;
    check_a_step_is_taken_once(&open().await).await;
}

fn key(name: &str, ms: i64) -> SecurityKey {
    let id = digest(name);
    let credential = format!("{name} 0");
    SecurityKey {
        id,
        name: KeyLabel::parse(name).expect("a name"),
        credential,
        created_at: at(ms),
        last_used_at: None,
    }
}

async fn check_keys_are_a_second_factor(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    let bob = stores.new_user("bob").await;
    let keys = &stores.security_keys;
    stores.factors.begin(&ada, b"never confirmed", at(0)).await.expect("begun");
    assert!(keys.add(&ada, &key("b", 1), &[digest("r")], None).await.expect("added"), "the first");
    assert!(!keys.add(&ada, &key("a", 2), &[], None).await.expect("added"), "not the first");
    let factor = stores.factors.get(&ada).await.expect("a read").expect("a second factor");
    assert_eq!((factor.confirmed, factor.sealed.len(), factor.recovery_left), (true, 0, 1));
    assert_eq!(refusal(keys.add(&bob, &key("a", 3), &[], None).await), "taken second factor");
    assert!(stores.factors.get(&bob).await.expect("a read").is_none(), "the refusal changed nothing");

    let used = VerifiedKey { id: digest("a"), credential: "a 1".to_owned() };
    assert!(!keys.record_use(&bob, &used, at(8)).await.expect("a result"), "another's key");
    assert!(keys.record_use(&ada, &used, at(9)).await.expect("recorded"));
    let after = SecurityKey { credential: used.credential, last_used_at: Some(at(9)), ..key("a", 2) };
    assert_eq!(keys.list(&ada).await.expect("a read"), [key("b", 1), after]);
    assert!(stores.factors.remove(&ada).await.expect("removed"));
    assert_eq!(keys.list(&ada).await.expect("a read"), []);
}

async fn check_the_last_factor_stays(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    let bob = stores.new_user("bob").await;
    let keys = &stores.security_keys;
    for name in ["a", "b"] {
        keys.add(&ada, &key(name, 1), &[], None).await.expect("added");
    }
    let remove = async |user, name| keys.remove(user, &digest(name)).await.expect("a result");
    assert_eq!(remove(&bob, "a").await, KeyRemoval::Missing);
    assert_eq!(remove(&ada, "a").await, KeyRemoval::Removed);
    assert_eq!(remove(&ada, "b").await, KeyRemoval::LastFactor);
    assert!(!keys.add_totp(&bob, b"sealed", 7, &[]).await.expect("a result"), "no second factor");
    assert!(keys.add_totp(&ada, b"sealed", 7, &[digest("r")]).await.expect("added"));
    assert!(!keys.add_totp(&ada, b"other", 8, &[]).await.expect("a result"), "the secret is not replaced");
    assert!(!stores.factors.use_step(&ada, 7).await.expect("a result"), "the first code is used");
    assert_eq!(remove(&ada, "b").await, KeyRemoval::Removed);
}

async fn check_a_step_is_taken_once(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    let steps = &stores.pending_steps;
    let code = PendingStep::SignInCode;
    for content in ["old", "new"] {
        steps.put(&ada, code, content).await.expect("stored");
    }
    assert_eq!(steps.get(&ada, code).await.expect("a read").as_deref(), Some("new"));
    assert_eq!(steps.get(&ada, PendingStep::KeySignIn).await.expect("a read"), None);
    assert!(!steps.take(&ada, code, "old").await.expect("a result"));
    let taken = together((0..10).map(|_| steps.take(&ada, code, "new"))).await;
    assert_eq!(taken.into_iter().filter(|result| matches!(result, Ok(true))).count(), 1);
}
