//! The conformance tests of [`ExternalIdentityStore`](crate::ports::identity::ExternalIdentityStore).

use super::{Stores, at, digest, new_user, refusal, together, user_id};
use crate::ports::identity::{ExternalIdentity, NewUser, PendingSignIn, RegisterBy};
use domain::ProviderName;
use secrecy::ExposeSecret;

/// Runs all checks of this port.
pub async fn all(open: &impl AsyncFn() -> Stores) {
    check_identities_are_created_with_their_user(&open().await).await;
    check_pending_sign_ins_are_taken_once(&open().await).await;
    check_pending_sign_ins_expire(&open().await).await;
}

fn identity(issuer: &str, subject: &str) -> ExternalIdentity {
    ExternalIdentity { issuer: issuer.into(), subject: subject.into() }
}

fn pending(state: &str) -> PendingSignIn {
    PendingSignIn {
        state: digest(state),
        provider: ProviderName::parse("corporate").expect("a name"),
        nonce: format!("nonce-{state}").into(),
        verifier: format!("verifier-{state}").into(),
        expires_at: at(1000),
    }
}

async fn check_identities_are_created_with_their_user(stores: &Stores) {
    let come = async |name: &str, issuer: &str, subject: &str| {
        let new = NewUser { identity: Some(identity(issuer, subject)), ..new_user(name) };
        stores.admissions.register(&new, &RegisterBy::Open).await.map(|user| user.id)
    };
    let find = async |issuer: &str, subject: &str| {
        stores.external.find(&identity(issuer, subject)).await.expect("a read")
    };

    assert_eq!(find("urn:example:id", "7").await, None);
    let ada = come("ada", "urn:example:id", "7").await.expect("the identity is new");
    assert_eq!(find("urn:example:id", "7").await, Some(ada));
    assert_eq!(find("urn:example:other", "7").await, None, "another issuer is another identity");

    assert_eq!(refusal(come("bob", "urn:example:id", "7").await), "taken account of the identity provider");
    assert!(
        stores.users.get(&user_id("bob")).await.expect("a read").is_none(),
        "the user and the identity are created together"
    );
    assert_eq!(refusal(come("ada", "urn:example:id", "8").await), "taken e-mail address");
    assert_eq!(find("urn:example:id", "8").await, None, "the user and the identity are created together");
    let bob = come("bob", "urn:example:other", "7").await.expect("the identity is new");
    assert_eq!(find("urn:example:other", "7").await, Some(bob));

    let many = together((0..10).map(|n| {
        let new = NewUser { identity: Some(identity("urn:example:id", "9")), ..new_user(&format!("cy-{n}")) };
        async move { stores.admissions.register(&new, &RegisterBy::Open).await }
    }))
    .await;
    assert_eq!(
        many.iter().filter(|result| result.is_ok()).count(),
        1,
        "one of the concurrent calls succeeds"
    );
}

async fn check_pending_sign_ins_are_taken_once(stores: &Stores) {
    stores.external.keep(&pending("a")).await.expect("stored");
    stores.external.keep(&pending("b")).await.expect("stored");
    let state = digest("a");
    let many = together((0..20).map(|_| stores.external.take(&state, at(5)))).await;
    let taken: Vec<_> = many.into_iter().filter_map(|result| result.expect("a result")).collect();
    assert_eq!(taken.len(), 1, "one of the concurrent calls succeeds");
    let sign_in = &taken[0];
    assert_eq!(
        (sign_in.state, sign_in.provider.as_str(), sign_in.expires_at),
        (state, "corporate", at(1000))
    );
    assert_eq!((sign_in.nonce.expose_secret(), sign_in.verifier.expose_secret()), ("nonce-a", "verifier-a"));
    assert!(stores.external.take(&digest("b"), at(5)).await.expect("a result").is_some());
    assert!(stores.external.take(&digest("c"), at(5)).await.expect("a result").is_none());
}

async fn check_pending_sign_ins_expire(stores: &Stores) {
    stores.external.keep(&pending("a")).await.expect("stored");
    assert!(stores.external.take(&digest("a"), at(1000)).await.expect("a result").is_none());
    stores.external.keep(&pending("b")).await.expect("stored");
    assert!(stores.external.take(&digest("b"), at(999)).await.expect("a result").is_some());
}
