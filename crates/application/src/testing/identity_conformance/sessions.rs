//! The conformance tests of [`SessionStore`](crate::ports::identity::SessionStore) except for rotation.

use super::{Stores, at, digest, hash, refusal, session_id, together, user_id};
use crate::ports::identity::SessionsOnPassword;
use crate::ports::identity::{ClientInfo, NETWORKS_MAX, NewSession, PresentedCredentials, Session};
use domain::SessionId;

/// The idle and absolute expiry of sessions in these checks, in milliseconds after they were opened.
pub(super) const IDLE_MS: i64 = 30_000;
pub(super) const LIFE_MS: i64 = 100_000;

/// Runs all checks of this port except those of [`super::rotation`].
pub async fn all(open: &impl AsyncFn() -> Stores) {
    check_opened_and_listed(&open().await).await;
    check_networks(&open().await).await;
    check_the_least_recently_used_session_ends(&open().await).await;
    check_concurrent_sign_ins_stay_within_the_limit(&open().await).await;
    check_presented_credentials_must_be_current(&open().await).await;
    check_concurrent_changes_of_credentials(open).await;
    check_ending(&open().await).await;
    check_pruning(&open().await).await;
}

pub(super) fn client() -> ClientInfo {
    ClientInfo { address: "192.0.2.1".into(), user_agent: "test".into(), device: "laptop".into() }
}

/// A session that is opened at `ms`, with the refresh token `<name>-0`. A user may have at most three sessions.
pub(super) fn new_session(name: &str, user: &str, ms: i64) -> NewSession {
    NewSession {
        session: Session {
            id: session_id(name),
            user: user_id(user),
            client: client(),
            method: "password".into(),
            created_at: at(ms),
            last_used_at: at(ms),
            idle_at: at(ms + IDLE_MS),
            ends_at: at(ms + LIFE_MS),
        },
        credentials: PresentedCredentials::default(),
        refresh: digest(&format!("{name}-0")),
        sessions_max: 3,
        networks: Vec::new(),
    }
}

async fn ids(stores: &Stores, ms: i64) -> Vec<SessionId> {
    let live = stores.sessions.list(&user_id("ada"), at(ms)).await.expect("a list");
    live.into_iter().map(|session| session.id).collect()
}

async fn check_networks(stores: &Stores) {
    stores.new_user("ada").await;
    stores.new_user("bob").await;
    let open = async |name: &str, user: &str, networks: &[&str], ms: i64| {
        let networks = networks.iter().map(|network| (*network).to_owned()).collect();
        let new = NewSession { networks, sessions_max: 100, ..new_session(name, user, ms) };
        stores.sessions.open(&new).await.expect("opened");
    };
    let known = async |user: &str, since: i64| {
        let mut known = stores.sessions.networks(&user_id(user), at(since)).await.expect("a list");
        known.sort();
        known
    };
    open("s1", "ada", &["a", "b"], 0).await;
    open("s2", "ada", &["b", "c"], 5).await;
    assert_eq!(known("ada", 0).await, ["a", "b", "c"]);
    assert_eq!(known("ada", 1).await, ["b", "c"], "the last sign-in counts");
    assert!(known("bob", 0).await.is_empty());
    stores.sessions.end(&user_id("ada"), &session_id("s2")).await.expect("ended");
    assert_eq!(known("ada", 1).await, ["b", "c"], "even after the session has ended");
    for n in 0..NETWORKS_MAX {
        open(&format!("t{n}"), "ada", &[&format!("n{n:02}")], 10).await;
    }
    let all = known("ada", 0).await;
    assert_eq!(all.len(), NETWORKS_MAX as usize);
    assert!(!all.contains(&"c".to_owned()), "the oldest session ended to make room");
}

async fn check_opened_and_listed(stores: &Stores) {
    stores.new_user("ada").await;
    let first = new_session("s1", "ada", 0);
    assert!(stores.sessions.open(&first).await.expect("opened").is_empty(), "no session had to end");
    stores.sessions.open(&new_session("s2", "ada", 5)).await.expect("opened");
    stores.expect_raised("opening", &[]).await;
    assert_eq!(ids(stores, 6).await, ["s2", "s1"].map(session_id), "the newest first");
    assert_eq!(stores.sessions.list(&user_id("ada"), at(6)).await.expect("a list")[1], first.session);
    assert_eq!(ids(stores, IDLE_MS).await, [session_id("s2")], "the first was not refreshed in time");
    assert!(stores.sessions.is_live(&session_id("s1"), at(IDLE_MS - 1)).await.expect("a read"));
    assert!(!stores.sessions.is_live(&session_id("s1"), at(IDLE_MS)).await.expect("a read"));
    assert!(!stores.sessions.is_live(&session_id("none"), at(0)).await.expect("a read"));
    assert_eq!(refusal(stores.sessions.open(&new_session("s3", "nobody", 0)).await), "missing user");
}

async fn check_the_least_recently_used_session_ends(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    for (name, ms) in [("s1", 0), ("s2", 1), ("s3", 2)] {
        stores.sessions.open(&new_session(name, "ada", ms)).await.expect("opened");
    }
    // The first session is refreshed, so the second is the least recently used.
    super::rotation::use_token(stores, "s1", 0, 3).await;
    let ended = stores.sessions.open(&new_session("s4", "ada", 4)).await.expect("opened");
    assert_eq!(ended, [session_id("s2")]);
    stores.expect_raised("making room", &[&ada]).await;
    assert_eq!(ids(stores, 5).await, ["s4", "s3", "s1"].map(session_id));
    let fewer = NewSession { sessions_max: 1, ..new_session("s5", "ada", 6) };
    let mut ended = stores.sessions.open(&fewer).await.expect("opened");
    ended.sort();
    assert_eq!(ended, ["s1", "s3", "s4"].map(session_id), "a smaller limit ends more sessions");
    // Ended sessions do not count.
    stores.drain().await;
    let later = NewSession { sessions_max: 1, ..new_session("s6", "ada", 2 * LIFE_MS) };
    assert!(stores.sessions.open(&later).await.expect("opened").is_empty());
    stores.expect_raised("no session had to end", &[]).await;
}

async fn check_concurrent_sign_ins_stay_within_the_limit(stores: &Stores) {
    stores.new_user("ada").await;
    let all = together((0..10).map(|n| {
        let new = new_session(&format!("s{n}"), "ada", n);
        async move { stores.sessions.open(&new).await }
    }));
    assert!(all.await.iter().all(Result::is_ok));
    assert_eq!(ids(stores, 20).await.len(), 3, "concurrent sign-ins stay within the limit");
}

/// A session `name` for the user `ada`, whose sign-in was checked against the hash of `password`.
fn session_with(name: &str, password: &str, second_factor: bool) -> NewSession {
    let credentials = PresentedCredentials { password: Some(hash(password)), second_factor };
    NewSession { credentials, ..new_session(name, "ada", 0) }
}

async fn check_presented_credentials_must_be_current(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    stores.sessions.open(&session_with("s1", "ada", false)).await.expect("the stored password");
    let other = stores.sessions.open(&session_with("s2", "other", false)).await;
    assert_eq!(refusal(other), "stale credentials", "another password is stored");
    stores.factors.begin(&ada, b"sealed", at(0)).await.expect("begun");
    stores
        .sessions
        .open(&session_with("s3", "ada", false))
        .await
        .expect("the second factor is not confirmed yet");
    assert!(stores.factors.confirm(&ada, 1, &[], None).await.expect("confirmed"));
    let without = stores.sessions.open(&session_with("s4", "ada", false)).await;
    assert_eq!(refusal(without), "stale credentials", "the second factor was not presented");
    let external = stores.sessions.open(&new_session("s5", "ada", 0)).await;
    assert_eq!(refusal(external), "stale credentials", "also after a sign-in without a password");
    let other = stores.sessions.open(&session_with("s6", "other", true)).await;
    assert_eq!(refusal(other), "stale credentials", "the second factor does not replace the password");
    assert!(ids(stores, 1).await.is_empty(), "nothing was opened");
    stores.sessions.open(&session_with("s7", "ada", true)).await.expect("both were presented");
}

async fn check_concurrent_changes_of_credentials(open: &impl AsyncFn() -> Stores) {
    for round in 0..5 {
        let stores = &open().await;
        let ada = stores.new_user("ada").await;
        stores.factors.begin(&ada, b"sealed", at(0)).await.expect("begun");
        let old = hash("ada");
        let new = hash("new");
        let opened = together((0..3).map(|n| {
            let new = session_with(&format!("s{n}"), "ada", false);
            async move { stores.sessions.open(&new).await }
        }));
        let changed = async {
            if round % 2 == 0 {
                stores.users.set_password(&ada, Some(&old), &new, SessionsOnPassword::End, at(1)).await
            } else {
                stores.factors.confirm(&ada, 1, &[], None).await
            }
        };
        let (changed, _) = futures::join!(changed, opened);
        assert!(changed.expect("changed"));
        assert!(ids(stores, 2).await.is_empty(), "the session was either ended or never opened");
    }
}

async fn check_ending(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    stores.new_user("eve").await;
    for name in ["s1", "s2", "s3"] {
        stores.sessions.open(&new_session(name, "ada", 0)).await.expect("opened");
    }
    let others =
        stores.sessions.end(&user_id("eve"), &session_id("s1")).await.expect("another user's session");
    assert!(!others, "a session of another user is not ended");
    assert!(stores.sessions.end(&ada, &session_id("s1")).await.expect("ended"));
    stores.expect_raised("ending one", &[&ada]).await;
    assert!(!stores.sessions.end(&ada, &session_id("s1")).await.expect("nothing to remove"));
    assert!(!stores.sessions.is_live(&session_id("s1"), at(1)).await.expect("a read"));
    assert_eq!(stores.sessions.end_all(&ada, Some(&session_id("s2"))).await.expect("ended"), 1);
    stores.expect_raised("ending all other sessions", &[&ada]).await;
    assert_eq!(ids(stores, 1).await, [session_id("s2")]);
    assert_eq!(stores.sessions.end_all(&ada, None).await.expect("ended"), 1);
    stores.drain().await;
    assert_eq!(stores.sessions.end_all(&ada, None).await.expect("nothing left"), 0);
    stores.expect_raised("ending nothing", &[]).await;
}

async fn check_pruning(stores: &Stores) {
    stores.new_user("ada").await;
    for (name, ms) in [("s1", 0), ("s2", 1), ("s3", 2)] {
        stores.sessions.open(&new_session(name, "ada", ms)).await.expect("opened");
    }
    assert_eq!(
        stores.sessions.prune(at(IDLE_MS), 10).await.expect("pruned"),
        0,
        "no session had expired before"
    );
    assert_eq!(
        stores.sessions.prune(at(IDLE_MS + 2), 1).await.expect("pruned"),
        1,
        "at most the requested number"
    );
    assert_eq!(stores.sessions.prune(at(IDLE_MS + 2), 10).await.expect("pruned"), 1);
    assert_eq!(ids(stores, 3).await, [session_id("s3")]);
    stores.expect_raised("deleting expired sessions", &[]).await;
}
