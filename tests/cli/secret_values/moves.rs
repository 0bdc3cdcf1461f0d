//! What protects a config when it gets another key.

use super::{check, revealed, sealed};

#[tokio::test]
async fn a_move_keeps_a_seal_without_a_value_and_names_what_stays_behind() {
    let shell = sealed().await;
    for line in [r#"patch db --merge {"host":null,"pin":null}"#, "api-key create till --only-prefix db"] {
        shell.run_line(line).ok();
    }
    check(&shell, "move db store --yes", 0, &["credentials that may use db have no access to store: till"]);
    check(&shell, r#"set store {"pin":"hunter2"}"#, 0, &[]);
    assert_eq!(revealed(&shell, "store"), r#"{"pin":"hunter2"}"#);
}
