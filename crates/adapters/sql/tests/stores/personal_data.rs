//! Personal values in both databases: verification, erasure and pruning.

use crate::databases::{DatabaseKind, TestDatabases};
use crate::opening::run;
use crate::sharing::record;
use adapter_sql::{Database, DatabaseSettings};
use application::identity::verify_audit;
use application::ports::identity::{
    ActorName, AuditLog, ErasedAccount, NewAuditRecord, PersonalDataStore, PersonalValue,
};
use domain::{Digest, Email, KeyLabel, Timestamp, UserId};

const ROWS: [&str; 4] = [
    "INSERT INTO users VALUES ('ann', 'ann@example.org', 'Ann Quill', 'hash', TRUE, FALSE, 0, 0, FALSE)",
    "INSERT INTO external_identities VALUES ('issuer', 'subject', 'ann')",
    "INSERT INTO second_factors VALUES ('ann', '', TRUE, NULL, 0)",
    "INSERT INTO security_keys VALUES ('', 'ann', 'blue', '{}', 0, NULL)",
];

fn address(owner: &str, used_at: i64) -> PersonalValue {
    let salt = Digest::of(&[owner.as_bytes()]);
    PersonalValue { owner: owner.into(), salt, value: "192.0.2.7".into(), used_at: Timestamp(used_at) }
}

/// How many of the user's values are in the files of SQLite. `None` for PostgreSQL.
fn values_in_files(settings: &DatabaseSettings) -> Option<usize> {
    let path = secrecy::ExposeSecret::expose_secret(&settings.url).strip_prefix("sqlite:")?;
    let bytes = ["", "-wal"].map(|end| std::fs::read(format!("{path}{end}")).expect("a file")).concat();
    let text = String::from_utf8_lossy(&bytes);
    Some(
        ["Ann Quill", "ann@example.org", "192.0.2.7"]
            .into_iter()
            .filter(|value| text.contains(value))
            .count(),
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_erasure_removes_a_value_and_leaves_the_audit_intact() {
    for kind in [DatabaseKind::postgres(), DatabaseKind::Sqlite] {
        let databases = TestDatabases::new(kind);
        let settings = databases.migrated().await;
        let database = Database::open(&settings, false).await.expect("opened");
        for row in ROWS {
            run(kind, &settings, row).await;
        }
        let keep = async || database.keep_values(&[address("ann", 0)]).await.expect("stored");
        let first_bad = async || verify_audit(&database, None).await.expect("read").first_bad;
        let detail = format!(r#"{{"personal":{{"address":"{}"}}}}"#, address("ann", 0).digest());
        let login = NewAuditRecord { actor: ActorName::stored("user:ann"), detail, ..record("auth.login") };
        keep().await;
        database.append(&[record("older"), login]).await.expect("written");
        assert_eq!(first_bad().await, None);
        for tampering in ["UPDATE personal_values SET value = '192.0.2.8'", "DELETE FROM personal_values"] {
            run(kind, &settings, tampering).await;
            assert_eq!(first_bad().await, Some(2), "{tampering}");
        }
        keep().await;
        let account = ErasedAccount {
            id: UserId::parse("ann").expect("an id"),
            email: Email::parse("ann@erased.invalid").expect("an address"),
            name: KeyLabel::parse("Erased").expect("a label"),
            at: Timestamp(1),
        };
        let kinds: Vec<_> =
            database.facts(&account.id).await.expect("read").into_iter().map(|fact| fact.kind).collect();
        assert_eq!(kinds, ["audit_value", "password", "provider", "second_factor", "security_key"]);
        assert!(matches!(values_in_files(&settings), None | Some(3)));
        database.erase(&account).await.expect("erased");
        assert_eq!(values_in_files(&settings).unwrap_or_default(), 0);
        // Another node is late.
        keep().await;
        assert_eq!(database.facts(&account.id).await.expect("read"), []);
        assert_eq!(first_bad().await, None);

        let end = database.chain(1, 1).await.expect("read").end;
        let later = 3 * 86_400_000;
        let values = [address("bob", 0), address("cy", 0), address("cy", later), address("cy", 1)];
        database.keep_values(&values).await.expect("stored");
        database
            .append(&[NewAuditRecord { at: Timestamp(later), ..record("later") }])
            .await
            .expect("written");
        database.prune(end).await.expect("pruned");
        let left = database.values(&[values[0].digest(), values[1].digest()]).await.expect("read");
        assert_eq!(left, [(values[1].digest(), address("cy", later))]);
    }
}
