//! The engine behaves like ordered maps, frees the space of removed rows, and never returns a damaged row.

use super::index::RowLayout;
use super::*;
use crate::store::engine::RowChange;
use proptest::prelude::*;
use std::collections::BTreeMap;
use std::fs;
use std::ops::{Bound, RangeBounds as _};

const SMALL_SEGMENT_BYTES: u64 = 4096;
const TABLES: [Table; 3] = [Table::State, Table::Configs, Table::Changes];

type Model = BTreeMap<(Table, Vec<u8>), Vec<u8>>;

fn try_open(dir: &Path) -> io::Result<DiskEngine> {
    let database = Database::create(dir.join(STATE_FILE)).expect("a file");
    DiskEngine::new(
        database,
        Arc::new(HistoryFolder::create(dir, HISTORY_FOLDER, std::time::Duration::ZERO)?),
        SMALL_SEGMENT_BYTES,
    )
}

fn open(dir: &Path) -> DiskEngine {
    try_open(dir).expect("undamaged files")
}

fn segment_bytes(dir: &Path) -> u64 {
    let files = fs::read_dir(dir.join(HISTORY_FOLDER)).expect("a folder").flatten();
    files.map(|file| file.metadata().expect("a file").len()).sum()
}

fn commit(engine: &DiskEngine, changes: impl IntoIterator<Item = RowChange>) {
    engine.commit(&Batch { changes: changes.into_iter().collect() }).expect("writes");
}

fn put(table: Table, key: u8) -> RowChange {
    (table, vec![key], Some(vec![key; 100]))
}

fn check(view: &dyn EngineView, model: &Model, range: (Bound<u8>, Bound<u8>)) {
    let bounds = (range.0.as_ref().map(std::slice::from_ref), range.1.as_ref().map(std::slice::from_ref));
    for table in TABLES {
        let within = model.iter().filter(|((of, key), _)| *of == table && range.contains(&key[0]));
        let mut expected: Vec<_> = within.map(|((_, key), value)| (key.clone(), value.clone())).collect();
        assert!(view.keys(table, bounds).expect("reads").iter().eq(expected.iter().map(|(key, _)| key)));
        for reverse in [false, true] {
            let mut found = Vec::new();
            let visit = &mut |key: &[u8], value: &[u8]| {
                found.push((key.to_vec(), value.to_vec()));
                Ok(true)
            };
            view.scan(table, bounds, reverse, visit).expect("reads");
            assert!(found == expected, "{table:?} in {range:?}");
            expected.reverse();
        }
        for key in 0..32 {
            assert_eq!(view.get(table, &[key]).expect("reads").as_ref(), model.get(&(table, vec![key])));
        }
    }
}

#[derive(Clone, Debug)]
enum EngineCall {
    Commit(Vec<RowChange>),
    Replace(Table, Vec<RowChange>),
    Abort(Vec<RowChange>),
    /// As the first release did, which had no segments.
    CommitInline(Vec<RowChange>),
    Compact,
    Reopen,
}

fn call() -> impl Strategy<Value = EngineCall> {
    let table = || prop::sample::select(&TABLES[..]);
    let changes = || {
        let value = (0..100_u8, prop_oneof![9 => 1..300_usize, 1 => Just(20_000)])
            .prop_map(|(n, size)| vec![n; size]);
        (table(), prop::collection::vec((0..32_u8, prop::option::weighted(0.7, value)), 0..20)).prop_map(
            |(table, rows)| {
                rows.into_iter().map(|(key, value)| (table, vec![key], value)).collect::<Vec<_>>()
            },
        )
    };
    prop_oneof![
        8 => (changes(), changes(), changes()).prop_map(|(a, b, c)| EngineCall::Commit([a, b, c].concat())),
        1 => (table(), changes()).prop_map(|(table, changes)| EngineCall::Replace(table, changes)),
        1 => changes().prop_map(EngineCall::Abort),
        4 => changes().prop_map(EngineCall::CommitInline),
        3 => Just(EngineCall::Compact),
        1 => Just(EngineCall::Reopen),
    ]
}

fn change_model(model: &mut Model, changes: &[RowChange]) {
    for (table, key, value) in changes.iter().cloned() {
        match value {
            Some(value) => model.insert((table, key), value),
            None => model.remove(&(table, key)),
        };
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn the_engine_and_its_earlier_views_equal_ordered_maps(
        calls in prop::collection::vec((call(), 0..16_u8, 16..32_u8), 1..30),
    ) {
        let dir = tempfile::tempdir().expect("a folder");
        let mut engine = try_open(dir.path()).expect("files");
        let mut model = Model::new();
        for (call, low, high) in calls {
            let before = (engine.view().expect("a view"), model.clone());
            match call {
                EngineCall::Commit(changes) => {
                    change_model(&mut model, &changes);
                    commit(&engine, changes);
                }
                EngineCall::Replace(table, changes) => {
                    model.retain(|(of, _), _| *of != table);
                    change_model(&mut model, &changes);
                    let mut batch = Some(Batch { changes });
                    engine.replace(&[table], &mut || Ok(batch.take())).expect("writes");
                }
                EngineCall::Abort(changes) => {
                    let mut batch = Some(Batch { changes });
                    let fill = &mut || batch.take().map(Some).ok_or_else(|| io::Error::other("aborted"));
                    engine.replace(&TABLES, fill).expect_err("aborted");
                }
                EngineCall::CommitInline(changes) => {
                    change_model(&mut model, &changes);
                    let batch = Batch { changes };
                    engine.transact(|transaction| transaction.write(&batch, |_| RowLayout::Inline)).expect("writes");
                }
                EngineCall::Compact => engine.compact(&|_| true).expect("writes"),
                EngineCall::Reopen => {
                    drop((before, engine));
                    engine = try_open(dir.path()).expect("files");
                    continue;
                }
            }
            check(&*before.0, &before.1, (Bound::Excluded(low), Bound::Included(high)));
            check(&*engine.view().expect("a view"), &model, (Bound::Included(low), Bound::Excluded(high)));
        }
        commit(&engine, model.into_keys().map(|(table, key)| (table, key, None)));
        prop_assert_eq!(segment_bytes(dir.path()), 0, "no row is left");
    }
}

#[test]
fn compaction_frees_the_space_of_removed_rows_if_it_has_room() {
    let dir = tempfile::tempdir().expect("a folder");
    let engine = open(dir.path());
    commit(&engine, (0..200).map(|key| put(Table::Configs, key)));
    let full = segment_bytes(dir.path());
    commit(&engine, (0..200).filter(|key| key % 10 != 0).map(|key| (Table::Configs, vec![key], None)));
    engine.compact(&|_| false).expect("does nothing");
    assert_eq!(segment_bytes(dir.path()), full);
    let backup = engine.view().expect("a view");
    engine.compact(&|_| true).expect("writes");
    engine.compact(&|_| panic!("the first compaction has not freed its space yet")).expect("does nothing");
    drop(backup);
    for _ in 0..=full / SMALL_SEGMENT_BYTES {
        engine.compact(&|_| true).expect("writes");
    }
    assert_eq!(segment_bytes(dir.path()), full / 10);
}

#[test]
fn compaction_frees_the_space_of_a_failed_installation() {
    let dir = tempfile::tempdir().expect("a folder");
    let mut batch = Some(Batch { changes: (0..200).map(|key| put(Table::Configs, key)).collect() });
    let fill = &mut || batch.take().map(Some).ok_or_else(|| io::Error::other("the disk is full"));
    open(dir.path()).replace(&TABLES, fill).expect_err("aborted");
    let engine = open(dir.path());
    assert!(segment_bytes(dir.path()) > 0);
    engine.compact(&|_| false).expect("deletes");
    assert_eq!(segment_bytes(dir.path()), 0);
}

#[test]
fn every_damage_is_refused_with_file_and_offset() {
    for table in [Table::Configs, Table::Audit] {
        let dir = tempfile::tempdir().expect("a folder");
        let engine = open(dir.path());
        commit(&engine, [put(table, 1), put(table, 2)]);
        let path = dir.path().join("history/00000001.seg");
        let sound = fs::read(&path).expect("a segment");
        let block_bytes = if table == Table::Configs { sound.len() / 2 } else { sound.len() };
        let refused = |bytes: &[u8], offset: usize| {
            fs::write(&path, bytes).expect("writes");
            let all = (Bound::Unbounded, Bound::Unbounded);
            let read = engine.view().expect("a view").scan(table, all, false, &mut |_, _| Ok(true));
            let error = read.expect_err("damaged").to_string();
            assert!(
                error.contains("00000001.seg") && error.ends_with(&format!("(at byte {offset})")),
                "{error}"
            );
        };
        for at in 0..sound.len() {
            let mut damaged = sound.clone();
            damaged[at] ^= 1 << (at % 8);
            refused(&damaged, at / block_bytes * block_bytes);
        }
        // Valid blocks in the wrong order.
        refused(&[&sound[sound.len() / 2..], &sound[..sound.len() / 2]].concat(), 0);
        refused(&sound[..9], 0);
        // Pruning needs only the keys of documents, so it does not read their segments.
        let keys = engine.view().expect("a view").keys(table, (Bound::Unbounded, Bound::Unbounded));
        assert_eq!(keys.is_ok(), table == Table::Configs);
        drop(engine);
        let error = || try_open(dir.path()).expect_err("damaged").to_string();
        assert!(error().ends_with("00000001.seg is damaged: it ends too early (at byte 9)"), "{}", error());
        fs::remove_file(&path).expect("removes");
        assert!(error().contains("00000001.seg cannot be opened"), "{}", error());
    }
}
