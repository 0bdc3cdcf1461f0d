//! The conformance tests of [`AuditLog`](crate::ports::identity::AuditLog).

use super::{Stores, at, digest, together};
use crate::identity::verify_audit;
use crate::ports::identity::{
    ActionName, ActorName, AuditOutcome, AuditQuery, AuditRecord, ChainPage, ChainPosition, DatabaseUse,
    DeletedResource, NewAuditRecord, UseKind,
};
use domain::{ChangeAction, Revision};

/// Runs all checks of this port.
pub async fn all(open: &impl AsyncFn() -> Stores) {
    check_records_make_a_chain(&open().await).await;
    check_many_records_keep_their_order(&open().await).await;
    check_concurrent_writers_form_one_chain(&open().await).await;
    check_one_projector_writes(&open().await).await;
    check_two_clusters_copy_one_revision(&open().await).await;
    check_last_use(&open().await).await;
    check_created_or_deleted(&open().await).await;
    check_search(&open().await).await;
    check_search_escapes_special_characters(&open().await).await;
    check_pruning_keeps_the_chain(&open().await).await;
}

fn record(action: &str, ms: i64) -> NewAuditRecord {
    NewAuditRecord {
        at: at(ms),
        actor: ActorName::stored("user:ada"),
        address: "192.0.2.1".into(),
        user_agent: "test \u{1f980}".into(),
        action: ActionName::stored(action),
        resource: "config:shop/default/app".into(),
        project: Some("shop".into()),
        outcome: AuditOutcome::Success,
        request_id: "req-1".into(),
        trace_id: String::new(),
        revision: None,
        detail: "{\"why\":\"\"}".into(),
    }
}

fn of_revision(revision: u64, index: u32) -> NewAuditRecord {
    NewAuditRecord { revision: Some((Revision(revision), index)), ..record("config.put", 0) }
}

/// Verifies the whole chain and returns its records.
async fn whole(stores: &Stores) -> Vec<AuditRecord> {
    let page = stores.audit.chain(1, 10_000).await.expect("the chain");
    let verified = verify_audit(stores.audit.as_ref(), None).await.expect("the chain");
    assert_eq!((verified.first_bad, verified.last), (None, page.end), "the chain is intact");
    assert_eq!(verified.records, page.records.len() as u64);
    page.records
}

fn place(record: &AuditRecord) -> ChainPosition {
    ChainPosition { number: record.number, head: record.head }
}

async fn check_records_make_a_chain(stores: &Stores) {
    let begin = ChainPosition::default();
    let none = stores.audit.chain(1, 10).await.expect("the chain");
    assert_eq!(none, ChainPage { pruned: begin, end: begin, records: vec![] }, "the empty digest");
    let written = [record("a", 1), of_revision(u64::from(u32::MAX) * 3, u32::MAX), record("c", 3)];
    stores.audit.append(&written).await.expect("written");
    stores.audit.append(&[]).await.expect("nothing to write");
    stores.audit.append(&[record("d", 2)]).await.expect("written");
    let records = whole(stores).await;
    assert_eq!(records.iter().map(|stored| stored.number).collect::<Vec<_>>(), [1, 2, 3, 4]);
    assert_eq!(records[..3].iter().map(|stored| stored.record.clone()).collect::<Vec<_>>(), written);
    let page = stores.audit.chain(3, 1).await.expect("the chain");
    assert_eq!((page.pruned, page.end, &page.records[..]), (begin, place(&records[3]), &records[2..3]));
    let after = stores.audit.chain(5, 1).await.expect("the chain");
    assert_eq!((after.end, after.records), (place(&records[3]), vec![]), "after the end");
}

/// Writes more records than a store inserts with one statement.
async fn check_many_records_keep_their_order(stores: &Stores) {
    let project = |n: u32| (!n.is_multiple_of(3)).then(|| format!("p{n}"));
    let written: Vec<NewAuditRecord> = (0..150)
        .map(|n| NewAuditRecord { project: project(n), ..of_revision(u64::from(n) + 1, n) })
        .collect();
    stores.audit.append(&written).await.expect("written");
    let records = whole(stores).await;
    assert!(records.iter().map(|stored| stored.number).eq(1..=150));
    assert_eq!(records.into_iter().map(|stored| stored.record).collect::<Vec<_>>(), written);
}

async fn check_concurrent_writers_form_one_chain(stores: &Stores) {
    let all = together((0..20).map(|n| async move {
        stores.audit.append(&[record(&format!("a{n}"), n), record(&format!("b{n}"), n)]).await
    }));
    assert!(all.await.iter().all(Result::is_ok));
    let records = whole(stores).await;
    assert_eq!(records.len(), 40, "no gaps and no duplicates");
    for pair in records.chunks(2) {
        assert_eq!(
            pair[0].record.action[1..],
            pair[1].record.action[1..],
            "the records of one transaction are consecutive"
        );
    }
}

async fn check_one_projector_writes(stores: &Stores) {
    assert_eq!(stores.audit.projected().await.expect("a read").revision, Revision(0));
    let batch = [of_revision(1, 0), of_revision(1, 1), of_revision(3, 0)];
    let all = together((0..8).map(|_| stores.audit.project(Revision(0), Revision(5), &batch))).await;
    assert_eq!(all.iter().filter(|result| matches!(result, Ok(true))).count(), 1, "{all:?}");
    assert_eq!(all.iter().filter(|result| matches!(result, Ok(false))).count(), 7, "{all:?}");
    assert_eq!(stores.audit.projected().await.expect("a read").revision, Revision(5));
    assert_eq!(whole(stores).await.len(), 3);
    let empty = stores.audit.project(Revision(5), Revision(9), &[]).await.expect("a result");
    assert!(empty, "revisions without records count too");
    assert_eq!(stores.audit.projected().await.expect("a read").revision, Revision(9));
    assert!(!stores.audit.project(Revision(5), Revision(9), &batch).await.expect("a result"));
}

async fn check_two_clusters_copy_one_revision(stores: &Stores) {
    let audit = &stores.audit;
    let first = [of_revision(1, 0), of_revision(1, 1), of_revision(3, 0)];
    assert!(audit.project(Revision(0), Revision(5), &first).await.expect("a result"));
    let second = [of_revision(1, 0), of_revision(2, 0)]
        .map(|record| NewAuditRecord { request_id: "req-2".into(), ..record });
    assert!(audit.project(Revision(5), Revision(2), &second).await.expect("a result"));

    let places = whole(stores).await.into_iter().filter_map(|stored| stored.record.revision);
    let places: Vec<_> = places.map(|(revision, index)| (revision.0, index)).collect();
    assert_eq!(places, [(1, 0), (1, 1), (3, 0), (1, 2), (2, 0)]);

    let newest = async |through: u64| {
        let changes = audit.newest_changes(Revision(through)).await.expect("a read").into_iter();
        let mut found: Vec<_> =
            changes.map(|change| format!("{} {}", change.revision, change.request_id)).collect();
        found.sort();
        found
    };
    assert!(newest(0).await.is_empty());
    assert_eq!(newest(1).await, ["1 req-1", "1 req-2"]);
    assert_eq!(newest(9).await, ["3 req-1"]);
}

async fn check_last_use(stores: &Stores) {
    for kind in [UseKind::Audited, UseKind::Stopped] {
        assert_eq!(stores.audit.last_use(kind).await.expect("a read"), None);
        for (cluster, ms) in [("prod/1", 5), ("copy", 3)] {
            let used = DatabaseUse { cluster: cluster.to_owned(), at: at(ms) };
            stores.audit.record_use(kind, &used).await.expect("written");
            assert_eq!(stores.audit.last_use(kind).await.expect("a read"), Some(used));
        }
    }
}

async fn check_created_or_deleted(stores: &Stores) {
    let change = |revision: u64, action: ChangeAction, resource: &str| NewAuditRecord {
        action: ActionName::stored(action.as_str()),
        resource: resource.into(),
        ..of_revision(revision, 0)
    };
    let records = [
        change(1, ChangeAction::ProjectCreate, "early"),
        change(2, ChangeAction::ProjectCreate, "a"),
        change(3, ChangeAction::EnvironmentCreate, "a/new"),
        change(4, ChangeAction::ProjectUpdate, "updated"),
        NewAuditRecord { revision: None, ..change(0, ChangeAction::ProjectDelete, "refused") },
        change(5, ChangeAction::EnvironmentDelete, "a/old"),
        change(6, ChangeAction::ProjectDelete, "b"),
    ];
    stores.audit.append(&records).await.expect("written");
    let resources = stores.audit.created_or_deleted(Revision(1)).await.expect("a read");
    let names = resources.iter().map(|resource| match resource {
        DeletedResource::Project(name) => name.to_string(),
        DeletedResource::Environment(id) => id.to_string(),
    });
    assert_eq!(names.collect::<Vec<_>>(), ["a", "a/new", "a/old", "b"]);
}

async fn found(stores: &Stores, query: &AuditQuery, before: Option<u64>, limit: u32) -> Vec<u64> {
    let records = stores.audit.search(query, before, limit).await.expect("records");
    records.into_iter().map(|stored| stored.number).collect()
}

async fn check_search(stores: &Stores) {
    let denied = NewAuditRecord {
        outcome: AuditOutcome::Denied,
        actor: ActorName::stored("api-key:ak"),
        project: None,
        resource: "user:bob".into(),
        ..record("auth.logout", 20)
    };
    let records = [record("auth.login", 0), record("auth.login.totp", 10), denied, record("config.put", 30)];
    stores.audit.append(&records).await.expect("written");

    let all = AuditQuery::default();
    assert_eq!(found(stores, &all, None, 10).await, [4, 3, 2, 1], "the newest first");
    assert_eq!(found(stores, &all, None, 2).await, [4, 3]);
    assert_eq!(found(stores, &all, Some(3), 2).await, [2, 1]);

    let text = |text: &str| Some(text.to_owned());
    for (query, expected) in [
        (AuditQuery { action: text("auth.login"), ..all.clone() }, &[1][..]),
        (AuditQuery { action: text("auth.login*"), ..all.clone() }, &[2, 1]),
        (AuditQuery { action: text("auth.*"), ..all.clone() }, &[3, 2, 1]),
        (AuditQuery { action: text("*"), ..all.clone() }, &[4, 3, 2, 1]),
        (AuditQuery { actor: text("api-key:ak"), ..all.clone() }, &[3]),
        (AuditQuery { resource: text("user:*"), ..all.clone() }, &[3]),
        (AuditQuery { project: text("shop"), ..all.clone() }, &[4, 2, 1]),
        (AuditQuery { outcome: Some(AuditOutcome::Denied), ..all.clone() }, &[3]),
        (AuditQuery { from: Some(at(10)), until: Some(at(30)), ..all.clone() }, &[3, 2]),
        (AuditQuery { action: text("auth.*"), project: text("shop"), ..all.clone() }, &[2, 1]),
    ] {
        assert_eq!(found(stores, &query, None, 10).await, expected, "{query:?}");
    }
}

async fn check_search_escapes_special_characters(stores: &Stores) {
    let named = |resource: &str| NewAuditRecord { resource: resource.into(), ..record("a", 0) };
    let records = ["100%_x", "100x_x", "ABC", "abc", "it's", "*", "ünï-code"].map(named);
    stores.audit.append(&records).await.expect("written");
    for (resource, expected) in
        [("100%*", &[1][..]), ("100%_x", &[1]), ("AB*", &[3]), ("it's*", &[5]), ("ün*", &[7]), ("**", &[6])]
    {
        let query = AuditQuery { resource: Some(resource.into()), ..AuditQuery::default() };
        assert_eq!(found(stores, &query, None, 10).await, expected, "{resource}");
    }
}

async fn check_pruning_keeps_the_chain(stores: &Stores) {
    let times = [0, 10, 50, 20, 60];
    stores.audit.append(&times.map(|ms| record("a", ms))).await.expect("written");
    let before = whole(stores).await;
    let no_such = ChainPosition { number: 2, head: digest("other") };
    assert_eq!(stores.audit.prune(no_such).await.expect("pruned"), 0);
    assert_eq!(stores.audit.prune(place(&before[0])).await.expect("pruned"), 1);
    assert_eq!(stores.audit.prune(place(&before[0])).await.expect("pruned"), 0, "the record was pruned");
    assert_eq!(stores.audit.prune(place(&before[1])).await.expect("pruned"), 1);
    let page = stores.audit.chain(1, 10).await.expect("the chain");
    assert_eq!((page.pruned, &page.records[..]), (place(&before[1]), &before[2..]));
    assert_eq!(whole(stores).await.len(), 3);
    assert_eq!(stores.audit.prune(place(&before[4])).await.expect("pruned"), 3);
    stores.audit.append(&[record("b", 70)]).await.expect("written");
    let after = whole(stores).await;
    assert_eq!(after[0].number, 6, "numbers continue");
    assert_eq!(stores.audit.chain(6, 1).await.expect("the chain").pruned, place(&before[4]));
}
