//! Passwords and second factors by their keys, on both databases.

use crate::databases::{DatabaseKind, TestDatabases};
use adapter_sql::Database;
use application::ports::KeyedCredential::{Password, SecondFactor};
use application::ports::identity::{NewUser, PasswordHash, SecondFactorStore, UserStore};
use application::ports::{CountsByKey, KeyedCredentialStore};
use domain::{Email, KeyLabel, Timestamp, UserId};

const OLD: &[u8] = &[1, 0x00, 0xab, 0x00, 0xff, 7];
const NEW: &[u8] = &[1, 0x11, 0x22, 0x33, 0x44, 8];

async fn add_user(database: &Database, name: &str, pepper: Option<&str>, sealed: &[u8]) -> UserId {
    let new = NewUser {
        id: UserId::parse(&format!("u-{name}")).expect("an id"),
        email: Email::parse(&format!("{name}@example.org")).expect("an address"),
        name: KeyLabel::parse(name).expect("a name"),
        password: pepper
            .map(|pepper| PasswordHash(format!("bcrypt-hmac-sha384:{pepper}:{}", "x".repeat(60)))),
        identity: None,
        second_factor_required: false,
        at: Timestamp(1),
    };
    UserStore::create(database, &new).await.expect("a user");
    SecondFactorStore::begin(database, &new.id, sealed, new.at).await.expect("a factor");
    new.id
}

fn counts(pairs: &[(&str, u64)]) -> CountsByKey {
    pairs.iter().map(|(key, count)| ((*key).to_owned(), *count)).collect()
}

async fn check(kind: DatabaseKind<'_>) {
    let databases = TestDatabases::new(kind);
    let database = Database::open(&databases.migrated().await, false).await.expect("opened");
    let store: &dyn KeyedCredentialStore = &database;
    let ann = add_user(&database, "ann", Some("pepper-1"), OLD).await;
    let unconfirmed = add_user(&database, "bob", Some("pepper-12"), OLD).await;
    let only_security_keys = add_user(&database, "cy", None, &[]).await;
    for user in [&ann, &only_security_keys] {
        assert!(SecondFactorStore::confirm(&database, user, 5, &[], None).await.expect("written"));
    }

    assert_eq!(
        store.count_by_key(Password).await.expect("read"),
        counts(&[("pepper-1", 1), ("pepper-12", 1)])
    );
    assert_eq!(store.count_by_key(SecondFactor).await.expect("read"), counts(&[("00ab00ff", 1)]));
    assert_eq!(store.users_of_key(Password, "pepper-1", 9).await.expect("read"), ["ann@example.org"]);
    assert_eq!(store.users_of_key(SecondFactor, "00ab00ff", 9).await.expect("read"), ["ann@example.org"]);

    let all = store.factors_of_key("00ab00ff", None, 9).await.expect("read");
    assert_eq!(all.iter().map(|factor| &factor.user).collect::<Vec<_>>(), [&ann, &unconfirmed]);
    assert_eq!(store.factors_of_key("00ab00ff", None, 1).await.expect("read"), all[..1]);
    assert_eq!(store.factors_of_key("00ab00ff", Some(&ann), 9).await.expect("read"), all[1..]);

    assert!(store.replace_sealed(&all[0], NEW).await.expect("written"));
    assert!(!store.replace_sealed(&all[0], OLD).await.expect("tried"), "the secret has changed");
    let stored = SecondFactorStore::get(&database, &ann).await.expect("read").expect("a factor");
    assert_eq!(stored.sealed, NEW);
    assert_eq!(stored.last_step, Some(5), "a used code stays used");
}

#[tokio::test(flavor = "multi_thread")]
async fn postgres_finds_credentials_by_key() {
    check(DatabaseKind::postgres()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sqlite_finds_credentials_by_key() {
    check(DatabaseKind::Sqlite).await;
}
