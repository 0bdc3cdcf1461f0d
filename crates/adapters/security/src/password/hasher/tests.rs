//! Tests of hashing and verifying passwords.

use super::*;
use crate::secrets::test_support::secrets_of;
use std::time::Duration;
use tokio::time::Instant;

fn peppers(ids: &[&str]) -> Peppers {
    secrets_of(ids).peppers
}

fn hasher(cost: u32, ids: &[&str]) -> BcryptHasher {
    BcryptHasher::new(cost, peppers(ids), 2)
}

async fn check(hasher: &BcryptHasher, password: &str, kept: Option<&PasswordHash>) -> PasswordVerdict {
    hasher.check(&password.into(), kept).await.expect("a free permit")
}

#[tokio::test]
async fn only_the_same_password_verifies() {
    let hasher = hasher(10, &["a"]);
    let kept = hasher.hash(&"correct horse".into()).await.expect("a free permit");
    assert!(kept.0.starts_with("bcrypt-hmac-sha384:a:$2b$10$"), "{}", kept.0);
    assert_eq!(check(&hasher, "correct horse", Some(&kept)).await, PasswordVerdict::Right);
    assert_eq!(check(&hasher, "correct horsf", Some(&kept)).await, PasswordVerdict::Wrong);
    assert_eq!(check(&hasher, "", Some(&kept)).await, PasswordVerdict::Wrong);
    assert_eq!(check(&hasher, "correct horse", None).await, PasswordVerdict::Wrong);
    let again = hasher.hash(&"correct horse".into()).await.expect("a free permit");
    assert_ne!(kept, again, "each hash has its own salt");
}

/// bcrypt alone would treat these passwords as equal: it stops after 72 bytes, and at a NUL.
#[tokio::test]
async fn the_whole_password_is_hashed() {
    let hasher = hasher(10, &["a"]);
    let long = "x".repeat(200);
    let kept = hasher.hash(&format!("{long}a").into()).await.expect("a free permit");
    assert_eq!(check(&hasher, &format!("{long}a"), Some(&kept)).await, PasswordVerdict::Right);
    assert_eq!(check(&hasher, &format!("{long}b"), Some(&kept)).await, PasswordVerdict::Wrong);
    let kept = hasher.hash(&"before\0after".into()).await.expect("a free permit");
    assert_eq!(check(&hasher, "before\0other", Some(&kept)).await, PasswordVerdict::Wrong);
}

#[tokio::test]
async fn equivalent_unicode_forms_of_a_password_verify() {
    let hasher = hasher(10, &["a"]);
    let kept = hasher.hash(&"Stra\u{df}e caf\u{e9} \u{fb01}".into()).await.expect("a free permit");
    let verdict = check(&hasher, "Stra\u{df}e cafe\u{301} fi", Some(&kept)).await;
    assert_eq!(verdict, PasswordVerdict::Right);
}

#[tokio::test]
async fn hashes_with_an_older_cost_or_pepper_verify_as_outdated() {
    let old = hasher(10, &["a"]);
    let kept = old.hash(&"correct horse".into()).await.expect("a free permit");
    let other_pepper = hasher(10, &["a", "b"]);
    assert_eq!(check(&other_pepper, "correct horse", Some(&kept)).await, PasswordVerdict::RightButOld);
    assert_eq!(check(&other_pepper, "wrong horse", Some(&kept)).await, PasswordVerdict::Wrong);
    let other_cost = hasher(11, &["a"]);
    assert_eq!(check(&other_cost, "correct horse", Some(&kept)).await, PasswordVerdict::RightButOld);
    let anew = other_pepper.hash(&"correct horse".into()).await.expect("a free permit");
    assert_eq!(check(&other_pepper, "correct horse", Some(&anew)).await, PasswordVerdict::Right);
    // Without the pepper of the stored hash, the correct password is refused.
    let without = hasher(10, &["b"]);
    assert_eq!(check(&without, "correct horse", Some(&kept)).await, PasswordVerdict::Wrong);
    let forged = PasswordHash(kept.0.replace(":a:", ":b:"));
    assert_eq!(check(&other_pepper, "correct horse", Some(&forged)).await, PasswordVerdict::Wrong);
}

#[tokio::test]
async fn malformed_hashes_never_verify() {
    let hasher = hasher(10, &["a"]);
    let kept = hasher.hash(&"correct horse".into()).await.expect("a free permit");
    let bcrypt = kept.0.rsplit(':').next().expect("a part").to_owned();
    let costly = kept.0.replace("$10$", "$31$");
    for text in ["", "x", "a:b:c", &bcrypt, &format!("bcrypt:a:{bcrypt}"), &costly] {
        let verdict = check(&hasher, "correct horse", Some(&PasswordHash(text.to_owned()))).await;
        assert_eq!(verdict, PasswordVerdict::Wrong, "{text}");
    }
}

#[tokio::test]
async fn an_unknown_user_takes_as_many_rounds_as_a_known_one() {
    let hasher = hasher(11, &["a"]);
    let kept = hasher.hash(&"correct horse".into()).await.expect("a free permit").0;
    let older = BcryptHasher::new(10, hasher.peppers.clone(), 1);
    let old = older.hash(&"correct horse".into()).await.expect("a free permit").0;
    let oldest = kept.replace("$11$", "$04$");
    let lost = kept.replace(":a:", ":lost:");
    for kept in [None, Some(&kept), Some(&old), Some(&oldest), Some(&lost), Some(&"?".to_owned())] {
        for password in ["correct horse", "wrong horse", &"x".repeat(10_000)] {
            let (_, rounds) = verdict(&hasher.peppers, 11, password, kept.map(String::as_str));
            assert_eq!(rounds, 1 << 11, "{kept:?} {password:.20}");
        }
    }
}

/// Measures wall time, which other load disturbs. The test passes if any one attempt shows equal times.
#[tokio::test]
#[ignore = "measures time; scripts/prove runs it"]
async fn an_unknown_user_takes_as_long_as_a_known_one() {
    let hasher = hasher(11, &["a"]);
    let kept = hasher.hash(&"correct horse".into()).await.expect("a free permit");
    let mut ratios = Vec::new();
    for _ in 0..20 {
        let begun = Instant::now();
        check(&hasher, "wrong horse", Some(&kept)).await;
        let somebody = begun.elapsed();
        check(&hasher, "wrong horse", None).await;
        let nobody = begun.elapsed().saturating_sub(somebody);
        let ratio = nobody.as_secs_f64() / somebody.as_secs_f64();
        if (0.9..1.1).contains(&ratio) {
            return;
        }
        ratios.push(ratio);
    }
    panic!("an unknown user took {ratios:?} of the time of a known one");
}

#[tokio::test]
async fn excess_requests_are_refused_at_once() {
    let hasher = BcryptHasher::new(10, peppers(&["a"]), 1);
    // No hash can end, and make room for another, before all requests have arrived.
    let held = hasher.running.acquire().await.expect("a free permit");
    let storm: Vec<_> = (0..100)
        .map(|_| {
            let hasher = hasher.clone();
            tokio::spawn(async move { hasher.check(&"x".into(), None).await })
        })
        .collect();
    let deadline = Instant::now() + Duration::from_mins(1);
    while storm.iter().filter(|task| task.is_finished()).count() < storm.len() - 1 - WAITING_MAX {
        assert!(Instant::now() < deadline, "{:?}", hasher.load());
        tokio::task::yield_now().await;
    }
    assert_eq!(hasher.load(), HashingLoad { running: 1, waiting: WAITING_MAX });
    drop(held);
    let mut answered = 0;
    for task in storm {
        answered += usize::from(task.await.expect("no panic").is_ok());
    }
    assert_eq!(answered, 1 + WAITING_MAX);
    assert!(hasher.check(&"x".into(), None).await.is_ok(), "there is room again");
    assert_eq!(hasher.load(), HashingLoad { running: 0, waiting: 0 });
}

/// A hash that is running keeps its permit, even if the client disconnects.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_disconnected_client_frees_no_permit_early() {
    let hasher = BcryptHasher::new(12, peppers(&["a"]), 1);
    let (release, released) = std::sync::mpsc::sync_channel(1);
    let (start, started) = tokio::sync::oneshot::channel();
    let begun = {
        let hasher = hasher.clone();
        let work = move || {
            start.send(()).expect("the test waits");
            released.recv().expect("the test ends the work");
        };
        tokio::spawn(async move { hasher.run(work).await })
    };
    started.await.expect("the work begins");
    begun.abort();
    assert!(begun.await.expect_err("aborted").is_cancelled());
    assert_eq!(hasher.running.available_permits(), 0);
    release.send(()).expect("the work still runs");
    let deadline = Instant::now() + Duration::from_secs(20);
    while hasher.running.available_permits() == 0 {
        assert!(Instant::now() < deadline, "the permit is released when the work is done");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}
