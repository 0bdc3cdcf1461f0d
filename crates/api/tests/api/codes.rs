//! Error codes are stable, unique and documented.

use guardian_api::{Code, errors_markdown};
use std::collections::BTreeSet;
use std::fmt::Write as _;

/// Compares a text with a committed file; `UPDATE=1` writes the file.
fn check_committed(path: &str, text: &str) {
    let path = format!("{}/{path}", env!("CARGO_MANIFEST_DIR"));
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(&path, text).expect("the file is writable");
    }
    let committed = std::fs::read_to_string(&path).expect("the file exists");
    assert_eq!(text, committed, "{path} differs; run with UPDATE=1 if the change is intended");
}

#[test]
fn codes_statuses_and_retries_match_the_committed_table() {
    let mut table = String::new();
    for code in Code::ALL {
        let retry = code.retry_after().map_or("-".to_owned(), |seconds| seconds.to_string());
        writeln!(table, "{} {} {retry}", code.status(), code.as_str()).expect("writing to a string succeeds");
    }
    check_committed("tests/codes.txt", &table);
}

#[test]
fn codes_are_unique_and_parse_back() {
    let unique: BTreeSet<_> = Code::ALL.iter().map(|code| code.as_str()).collect();
    assert_eq!(unique.len(), Code::ALL.len());
    for code in Code::ALL {
        assert_eq!(Code::parse(code.as_str()), Some(*code));
        assert!((400..600).contains(&code.status()) && code.explanation().ends_with('.'), "{code:?}");
    }
    assert_eq!(Code::parse("of_a_newer_server"), None);
}

#[test]
fn the_error_reference_is_up_to_date() {
    let page = errors_markdown();
    let mut sections: Vec<&str> = page.split("\n## ").collect();
    // After the introduction, each section begins with its code.
    sections[1..].sort_unstable();
    check_committed("../../docs/errors.md", &sections.join("\n## "));
}
