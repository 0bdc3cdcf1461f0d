//! What protects a config when it gets another key.

use super::{check, revealed, sealed};

#[tokio::test]
async fn a_move_keeps_a_seal_without_a_value_and_names_what_stays_behind() {
    let shell = sealed().await;
    for line in [
        r#"patch db --merge {"host":null,"pin":null}"#,
        "flag set payments --on",
        "api-key create till --only-prefix db",
        "policy set default --approvals 0",
        "policy exception set default --schema guardian.flag --approvals 0",
    ] {
        shell.run_line(line).ok();
    }
    check(
        &shell,
        "export --all",
        0,
        &["will not seal these pointers, which have no value: /pin of default/db"],
    );

    check(&shell, "move db store --yes", 0, &["credentials that may use db have no access to store: till"]);
    check(&shell, r#"set store {"pin":"hunter2"}"#, 0, &[]);
    assert_eq!(revealed(&shell, "store"), r#"{"pin":"hunter2"}"#);

    let missed = "exception 2 of default never applies to the key payments";
    check(
        &shell,
        "policy exception set default --key payments --key store --approvals 1",
        0,
        &[missed, "--first"],
    );
    check(&shell, "policy show default", 0, &[missed]);

    let left = "changes to store need 1 approval (exception 2), but changes to free need no approval";
    check(&shell, "move store free --propose", 0, &[left]);
    check(&shell, "change show 1", 0, &[left]);
}
