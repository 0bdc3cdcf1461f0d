//! The plans that both databases make for the statements of searches.

use super::*;
use crate::{Database, DatabaseSettings};
use application::ports::identity::{AuditLog as _, AuditOutcome};
use domain::Timestamp;
use postgres_fixture::Server;
use std::time::Duration;

/// 20,000 records. The oldest three differ from the others in every column.
const FILL: &str =
    "INSERT INTO audit (number, at, actor, address, user_agent, action, resource, project, outcome,
                                       request_id, trace_id, detail, head)
    WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 20000)
    SELECT n, n, CASE WHEN n <= 3 THEN 'user:ann' ELSE 'system' END, '', '',
           CASE WHEN n <= 3 THEN 'role.bind' ELSE 'config.put' END,
           CASE WHEN n <= 3 THEN 'old/key' ELSE 'shop/prod/' || (n % 7) END,
           CASE WHEN n <= 3 THEN 'old' ELSE 'shop' END,
           CASE WHEN n <= 3 THEN 'denied' ELSE 'success' END, '', '', '{}', head
    FROM numbers, audit_chain";

/// A query from pairs such as `actor=user:ann`.
fn query(pairs: &str) -> AuditQuery {
    let value = |name: &str| {
        let mut pairs = pairs.split(' ').filter_map(|pair| pair.split_once('='));
        pairs.find(|(key, _)| *key == name).map(|(_, value)| value.to_owned())
    };
    let time = |name| value(name).map(|text| Timestamp(text.parse().expect("a number")));
    AuditQuery {
        actor: value("actor"),
        action: value("action"),
        resource: value("resource"),
        project: value("project"),
        outcome: value("outcome").map(|text| AuditOutcome::parse(&text).expect("an outcome")),
        from: time("from"),
        until: time("until"),
    }
}

async fn plan(database: &Database, pairs: &str, before: Option<AuditCursor>) -> String {
    let mut connection = database.reader().await.expect("a connection");
    let (rest, values) = search_statement(&mut connection, &query(pairs), before, 50).await.expect("counted");
    let (explain, column) =
        if connection.is_sqlite() { ("EXPLAIN QUERY PLAN", "detail") } else { ("EXPLAIN", "QUERY PLAN") };
    let rows = connection.select(&format!("{explain} SELECT * {rest}"), &values).await.expect("a plan");
    rows.iter().map(|row| row.text(column).expect("text")).collect::<Vec<_>>().join("\n")
}

async fn check_plans(url: String) {
    let waits = Duration::from_mins(1);
    let settings = DatabaseSettings {
        acquire_timeout: waits,
        statement_timeout: waits,
        ..DatabaseSettings::new(url.into())
    };
    let database = Database::open(&settings, true).await.expect("opened");

    let mut transaction = database.begin().await.expect("a transaction");
    transaction.execute(FILL, &[]).await.expect("filled");
    if !transaction.is_sqlite() {
        // Autovacuum does this in production.
        transaction.execute("ANALYZE audit", &[]).await.expect("analysed");
    }
    transaction.commit().await.expect("committed");

    let found = async |pairs, before| database.search(&query(pairs), before, 50).await.expect("a page").len();
    for (pairs, index, records) in [
        ("resource=nothing", "audit_resource", 0),
        ("resource=old/key", "audit_resource", 3),
        ("resource=old/*", "audit_resource", 3),
        ("action=role.bind", "audit_action", 3),
        ("action=role.*", "audit_action", 3),
        ("outcome=denied", "audit_outcome", 3),
        ("actor=user:ann", "audit_actor", 3),
        ("project=old", "audit_project", 3),
        ("until=4", "audit_at", 3),
        ("from=19999", "audit_at", 2),
        ("project=shop action=config.* outcome=denied", "audit_outcome", 0),
        ("resource=shop/prod/1 action=role.*", "audit_action", 0),
    ] {
        let plan = plan(&database, pairs, None).await;
        assert!(plan.contains(index) && !plan.contains("Seq Scan"), "{pairs}: {plan}");
        assert_eq!(found(pairs, None).await, records, "{pairs}");
    }

    // A filter with many matches reads an index in order, and stops when the page is full.
    for pairs in ["", "resource=*", "resource=shop/*", "action=config.put", "project=shop from=5"] {
        let plan = plan(&database, pairs, Some(19_000)).await;
        assert!(
            !["Sort", "Seq Scan", "TEMP B-TREE"].iter().any(|step| plan.contains(step)),
            "{pairs}: {plan}"
        );
        assert_eq!(found(pairs, Some(19_000)).await, 50, "{pairs}");
    }

    let last_page = plan(&database, "from=15000", Some(15_010)).await;
    assert!(last_page.contains("audit_at"), "the last page does not read the older records: {last_page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn searches_use_indexes_in_postgres() {
    check_plans(Server::shared().empty()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn searches_use_indexes_in_sqlite() {
    let folder = tempfile::tempdir().expect("a folder");
    check_plans(format!("sqlite:{}", folder.path().join("identity.db").display())).await;
}

#[test]
fn a_prefix_ends_at_the_next_character() {
    for (prefix, end) in [
        ("", None),
        ("a/", Some("a0")),
        ("a\u{d7ff}", Some("a\u{e000}")),
        ("a\u{10ffff}", Some("b")),
        ("\u{10ffff}", None),
    ] {
        assert_eq!(after_prefix(prefix).as_deref(), end, "{prefix}");
    }
}
