//! Golden files of snapshots and backups. This release writes the same bytes, and reads the files of all earlier
//! formats.
//!
//! The files are never edited. With a new format version, extend `filled`, put the new version number in the file names
//! here, and create the files with `NEW_FIXTURES=1`. Keep the earlier files.

use super::super::backup::BackupReader;
use super::backup::{filled, write};
use super::*;
use std::path::PathBuf;

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures/formats")
}

fn compare(name: &str, written: &[u8]) {
    let path = folder().join(name);
    if std::env::var_os("NEW_FIXTURES").is_some() && !path.exists() {
        std::fs::create_dir_all(folder()).expect("a folder");
        std::fs::write(&path, written).expect("written");
    }
    let golden = std::fs::read(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    assert!(golden == written, "{name}: the format changed, so members with an older release cannot read it");
}

/// The golden files with this name prefix. There is at least one.
fn golden(beginning: &str) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder()).expect("a folder").map(|entry| entry.expect("an entry").path());
    let is_one =
        |path: &PathBuf| path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(beginning));
    let found: Vec<PathBuf> = entries.filter(is_one).collect();
    assert!(!found.is_empty(), "no golden file {beginning}…");
    found
}

#[test]
fn files_of_every_format_are_read_and_the_newest_is_written() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = filled(dir.path());
    let file = dir.path().join("snapshot");
    store.write_snapshot(&file).expect("writes");
    compare("snapshot-2.bin", &std::fs::read(&file).expect("readable"));
    compare("backup-2.bin", &write(&store));
    for path in golden("snapshot-") {
        let dir = tempfile::tempdir().expect("a folder");
        let store = open(dir.path());
        store.install(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        let state = store.published().state.clone();
        assert_eq!(state.config_count(), 2, "{}", path.display());
    }
    for path in golden("backup-") {
        let backup = BackupReader::open(&path).and_then(BackupReader::finish);
        let backup = backup.unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        assert_eq!(backup.state().config_count(), 2, "{}", path.display());
    }
}

#[test]
fn deltas_keep_their_format() {
    let dir = tempfile::tempdir().expect("a folder");
    let behind = open(&dir.path().join("behind"));
    let file = dir.path().join("delta");
    behind.apply(items(&first_commands(), 1)).expect("applies");
    delta::write(&filled(dir.path()), delta::start_of(&behind), &file);
    compare("delta-2.bin", &std::fs::read(&file).expect("readable"));
}

/// The test only reads the golden data folders. It does not compare them byte by byte with a new folder, because the
/// bytes depend on the redb and zstd releases. The fixture is compressed.
#[test]
fn data_folders_of_every_format_are_read() {
    let dir = tempfile::tempdir().expect("a folder");
    let hash = filled(dir.path()).state_hash().expect("reads");
    let newest = folder().join("data-2");
    if std::env::var_os("NEW_FIXTURES").is_some() && !newest.exists() {
        copy_folder(dir.path(), &newest, |bytes| zstd::encode_all(bytes, 19));
    }
    for path in golden("data-") {
        let dir = tempfile::tempdir().expect("a folder");
        copy_folder(&path, dir.path(), |bytes| zstd::decode_all(bytes));
        let store = open(dir.path());
        store.verify_audit().expect("an unbroken chain");
        assert_eq!(store.state_hash().expect("reads") == hash, path == newest, "{}", path.display());
    }
}

pub(super) fn copy_folder(from: &Path, to: &Path, convert: fn(&[u8]) -> io::Result<Vec<u8>>) {
    std::fs::create_dir_all(to).expect("a folder");
    for entry in std::fs::read_dir(from).expect("a folder").flatten() {
        let from = entry.path();
        let to = to.join(entry.file_name());
        if from.is_dir() {
            copy_folder(&from, &to, convert);
        } else {
            std::fs::read(from).and_then(|bytes| std::fs::write(to, convert(&bytes)?)).expect("copied");
        }
    }
}
