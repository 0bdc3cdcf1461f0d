//! Restores the archives in `chains`: a backup of a nearly empty cluster, and increments with everything else.
//!
//! A restore decides each command of an increment again, and refuses the increment unless that gives its audit head. So
//! these tests fail if a rule of a released format has changed.

use crate::archive::{Archive, run};
use crate::compare::check_responses;
use crate::keys::{age_identity, write_private};
use crate::node::UpgradedNode;
use crate::writes;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use testkit::workspace;

/// The name from which the key of the encrypted chains is derived.
const KEY: &str = "backup";

fn unpack(name: &str) -> UpgradedNode {
    let mut archive = Archive::unpack_from("chains", name);
    if name == "0.3.0-encrypted" {
        // 0.4.0 recorded the responses, but with the settings file of 0.3.0, which has this limit.
        archive.manifest.settings.insert("http.watchers_max".to_owned(), "10000".to_owned());
    }
    UpgradedNode::before_restore(archive)
}

fn restore(node: &UpgradedNode, key: Option<&str>) -> Command {
    let mut command = node.restore_command();
    command.arg("--from").arg(node.archive.path("backups"));
    if let Some(key) = key {
        let file = node.archive.path("backup.key");
        write_private(&file, &age_identity(key));
        command.arg("--key").arg(file);
    }
    command
}

fn files(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path())
}

async fn check_chain(name: &str) {
    let node = unpack(name);
    let is_encrypted = name.ends_with("-encrypted");
    let chain: Vec<_> = files(&node.archive.path("backups")).collect();
    assert!(chain.len() >= 4, "a backup and at least three increments: {chain:?}");
    for file in chain {
        let has_age_header = fs::read(&file).expect("a file").starts_with(b"age-encryption.org/v1\n");
        assert_eq!(has_age_header, is_encrypted, "{}", file.display());
    }

    run(&mut restore(&node, is_encrypted.then_some(KEY)));
    node.start().await;
    check_responses(&node, node.archive.manifest.exchanges.iter(), "after the restore").await;
    writes::check_writes(&node, 1).await;
    let audit = node.admin().get("/api/v1/audit/verification").send().await.is(200).json();
    assert_eq!(audit["intact"], true, "{audit}");
}

macro_rules! chains {
    ($($test:ident = $name:literal,)*) => {
        const CHAINS: &[&str] = &[$($name),*];
        $(#[tokio::test]
        async fn $test() {
            check_chain($name).await;
        })*
    };
}

chains! {
    increments_of_format_2_are_restored = "0.1.0-plain",
    increments_of_format_3_are_restored = "0.2.0-plain",
    increments_of_format_4_are_restored = "0.3.0-plain",
    increments_of_format_5_are_restored = "0.4.0-plain",
    increments_of_format_6_are_restored = "0.5.0-plain",
    increments_of_format_7_are_restored = "0.6.0-plain",
    encrypted_increments_from_format_2_to_3_are_restored = "0.1.0-encrypted",
    encrypted_increments_from_format_3_to_4_are_restored = "0.2.0-encrypted",
    encrypted_increments_from_format_4_to_5_are_restored = "0.3.0-encrypted",
    encrypted_increments_from_format_5_to_6_are_restored = "0.4.0-encrypted",
    encrypted_increments_of_format_6_are_restored = "0.5.0-encrypted",
    encrypted_increments_from_format_6_to_7_are_restored = "0.6.0-upgraded-encrypted",
    encrypted_increments_of_format_7_are_restored = "0.6.0-encrypted",
}

#[test]
fn every_chain_is_restored() {
    let folder = workspace().join("tests/released/chains");
    let expected: BTreeSet<_> = CHAINS.iter().map(|name| folder.join(format!("{name}.tar.xz"))).collect();
    assert_eq!(files(&folder).collect::<BTreeSet<_>>(), expected);
}

/// Runs a restore that must fail. Returns its message.
fn refusal(mut command: Command) -> String {
    let output = command.output().expect("the program can be run");
    assert!(!output.status.success(), "{command:?} has succeeded");
    String::from_utf8(output.stderr).expect("text")
}

#[test]
fn a_restore_is_refused_without_the_revocations_of_the_identity_database() {
    let node = unpack("0.5.0-plain");
    let folder = node.folder();
    write_private(&folder.join("damaged.db"), &"not a database\n".repeat(100));
    write_private(&folder.join("empty.db"), "");
    let with_database = |address: &str| {
        let mut command = restore(&node, None);
        command.args(["--set", "identity.database_file=", "--set", &format!("identity.database={address}")]);
        command
    };
    for address in ["sqlite:damaged.db", "sqlite:empty.db", ""] {
        let said = refusal(with_database(address));
        assert!(said.contains("--skip-revocations"), "{address}: {said}");
    }
    run(with_database("").arg("--skip-revocations"));
}

#[test]
fn a_wrong_key_and_a_missing_increment_are_named() {
    let node = unpack("0.5.0-encrypted");
    let said = refusal(restore(&node, Some("another key")));
    assert!(said.contains("encrypted for another key"), "{said}");

    // The names are `released-AFTER-END.increment`, and the first increment begins at the backup's revision.
    let after = |file: &PathBuf| -> Option<u64> {
        file.file_name()?.to_str()?.strip_suffix(".increment")?.split('-').nth(1)?.parse().ok()
    };
    let increments = files(&node.archive.path("backups")).filter(|file| after(file).is_some());
    fs::remove_file(increments.min_by_key(after).expect("an increment")).expect("the folder is writable");
    let said = refusal(restore(&node, Some(KEY)));
    assert!(said.contains("an increment is missing"), "{said}");
}
