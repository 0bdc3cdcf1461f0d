//! The upgrade of each archive: start, compare, write, prune, activate, restart, compare again.

use crate::archive::{Archive, run};
use crate::compare::check_responses;
use crate::node::UpgradedNode;
use crate::{format_3, format_4, format_5, format_6, format_7, users, writes};
use domain::FORMAT_VERSION_MAX;
use std::collections::BTreeSet;
use testkit::workspace;

/// Expects a started node.
async fn check_upgrade(node: &UpgradedNode) {
    let admin = node.admin();
    let exchanges = &node.archive.manifest.exchanges;
    let lasting = || exchanges.iter().filter(|exchange| exchange.lasting);
    check_responses(node, exchanges.iter(), "after the start").await;
    users::check_passwords(node).await;
    users::use_single_use_credentials(node).await;
    let format_version = node.archive.manifest.format_version;
    match format_version {
        3 => Box::pin(format_3::use_capabilities(node)).await,
        4 => Box::pin(format_4::use_capabilities(node)).await,
        5 => Box::pin(format_5::use_capabilities(node)).await,
        6 => Box::pin(format_6::use_capabilities(node)).await,
        7 => Box::pin(format_7::use_capabilities(node)).await,
        _ => {}
    }
    writes::check_writes(node, 1).await;
    writes::wait_for_pruning(node).await;
    check_responses(node, lasting(), "after pruning").await;

    admin.post("/api/v1/cluster/activation").send().await.is(200);
    node.stop().await;
    if format_version == 4 {
        format_4::start_with_security_webhook(node).await;
    } else {
        node.start().await;
    }
    let cluster = admin.get("/api/v1/cluster").send().await.is(200).json();
    assert_eq!(cluster["active_version"], FORMAT_VERSION_MAX);
    users::check_passwords(node).await;
    writes::check_writes(node, 2).await;
    writes::wait_for_pruning(node).await;
    check_responses(node, lasting(), "after the activation and a restart").await;
    if format_version == 4 {
        // An erasure changes recorded responses, so it comes last.
        format_4::erase_user(node).await;
    }
    let audit = admin.get("/api/v1/audit/verification").send().await.is(200).json();
    assert_eq!(audit["intact"], true, "{audit}");
    if format_version == 5 {
        // These change recorded responses too.
        format_5::unlock_users(node).await;
        format_5::repeat_erasures(node).await;
    }
}

/// Upgrades both states of an archive, side by side because most of the time is spent waiting.
async fn check_archive(name: &str) {
    let check = async |state: &str| {
        let node = UpgradedNode::on_data(Archive::unpack(name), state);
        // The other node migrates its database itself.
        if state == "stopped" {
            run(&mut node.command("migrate"));
        }
        node.start().await;
        writes::check_watch(&node).await;
        check_upgrade(&node).await;
    };
    tokio::join!(Box::pin(check("stopped")), Box::pin(check("killed")));
}

macro_rules! archives {
    ($($test:ident = $name:literal,)*) => {
        const ARCHIVES: &[&str] = &[$($name),*];
        $(#[tokio::test]
        async fn $test() {
            check_archive($name).await;
        })*
    };
}

archives! {
    format_1_opens_with_sqlite = "2733500-sqlite",
    format_1_opens_with_postgres = "2733500-postgres",
    format_2_opens_with_sqlite = "d344a6c2-sqlite",
    format_2_opens_with_postgres = "d344a6c2-postgres",
    format_3_opens_with_sqlite = "0.2.0-sqlite",
    format_3_opens_with_postgres = "0.2.0-postgres",
    format_4_opens_with_sqlite = "0.3.0-sqlite",
    format_4_opens_with_postgres = "0.3.0-postgres",
    format_5_opens_with_sqlite = "0.4.0-sqlite",
    format_5_opens_with_postgres = "0.4.0-postgres",
    format_6_opens_with_sqlite = "0.5.0-sqlite",
    format_6_opens_with_postgres = "0.5.0-postgres",
    format_7_opens_with_sqlite = "0.6.0-sqlite",
    format_7_opens_with_postgres = "0.6.0-postgres",
}

async fn check_backup(name: &str) {
    let node = UpgradedNode::on_backup(Archive::unpack(name));
    node.start().await;
    Box::pin(check_upgrade(&node)).await;
}

#[tokio::test]
async fn a_backup_of_format_2_is_restored() {
    check_backup("d344a6c2-sqlite").await;
}

#[tokio::test]
async fn a_backup_of_format_3_is_restored() {
    check_backup("0.2.0-sqlite").await;
}

#[tokio::test]
async fn a_backup_of_format_4_is_restored() {
    check_backup("0.3.0-sqlite").await;
}

#[tokio::test]
async fn a_backup_of_format_5_is_restored() {
    check_backup("0.4.0-sqlite").await;
}

#[tokio::test]
async fn a_backup_of_format_6_is_restored() {
    check_backup("0.5.0-sqlite").await;
}

#[tokio::test]
async fn a_backup_of_format_7_is_restored() {
    check_backup("0.6.0-sqlite").await;
}

#[test]
fn every_archive_is_opened() {
    let files =
        std::fs::read_dir(workspace().join("tests/released/data")).expect("the folder of the archives");
    let files: BTreeSet<_> =
        files.map(|file| file.expect("an entry").file_name().display().to_string()).collect();
    assert_eq!(files, ARCHIVES.iter().map(|name| format!("{name}.tar.xz")).collect());
}
