//! Migrations do not remove or change anything that the previous release uses, so old nodes work with the new schema.
//! A format version has at most one, because a node accepts only the schema that follows its own.

use domain::FORMAT_VERSION_MAX;
use std::fs;
use std::path::PathBuf;
use testkit::workspace;

/// The prefix of a comment that permits a drop or a rename on the next line. The rest of the comment gives the reason.
const MARK: &str = "-- Unused since ";

/// The number of migrations of the format versions 1 and 2, which are older than the rule for names.
const EARLY_MIGRATIONS: usize = 3;

/// Every migration, with its text.
fn migrations() -> Vec<(PathBuf, String)> {
    let mut found = Vec::new();
    for database in ["postgres", "sqlite"] {
        let folder = PathBuf::from("migrations").join(database);
        for entry in fs::read_dir(workspace().join(&folder)).expect("a folder can be read") {
            let entry = entry.expect("an entry");
            let text = fs::read_to_string(entry.path()).expect("a migration is text");
            found.push((folder.join(entry.file_name()), text));
        }
    }
    found.sort();
    found
}

/// The names that are not `NNNN_format_V.sql` with a supported version `V` above that of the migration before.
fn surplus<'a>(names: &[&'a str]) -> Vec<&'a str> {
    let mut previous = 2;
    let mut found = Vec::new();
    for name in names {
        let version =
            name.split_once("_format_").and_then(|(_, rest)| rest.strip_suffix(".sql")?.parse().ok());
        match version {
            Some(version) if version > previous && version <= FORMAT_VERSION_MAX => previous = version,
            _ => found.push(*name),
        }
    }
    found
}

#[test]
fn a_format_version_has_at_most_one_migration() {
    let files = migrations();
    for folder in ["migrations/postgres", "migrations/sqlite"] {
        let names: Vec<&str> =
            files.iter().filter_map(|(path, _)| path.strip_prefix(folder).ok()?.to_str()).collect();

        let found = surplus(&names[EARLY_MIGRATIONS..]);
        assert!(
            found.is_empty(),
            "{folder}: put these into the one file NNNN_format_{FORMAT_VERSION_MAX}.sql: {found:#?}"
        );
    }
}

#[test]
fn a_second_migration_of_a_format_version_is_found() {
    let unsupported = format!("0005_format_{}.sql", FORMAT_VERSION_MAX + 1);
    assert!(surplus(&["0004_format_3.sql", "0005_format_5.sql"]).is_empty());
    for second in ["0005_format_3.sql", "0005_format_4_more.sql", "0005_labels.sql", &unsupported] {
        assert_eq!(surplus(&["0004_format_3.sql", second]), [second]);
    }
}

/// The lines that drop or rename something without a `MARK` comment on the previous line.
fn breaking(files: &[(PathBuf, String)]) -> Vec<String> {
    let mut found = Vec::new();
    for (path, text) in files {
        let mut marked = false;
        for (at, line) in text.lines().enumerate() {
            let code = line.split_once("--").map_or(line, |(code, _)| code).to_uppercase();
            let mut words = code.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
            if !marked && words.any(|word| matches!(word, "DROP" | "RENAME")) {
                found.push(format!("{}:{}", path.display(), at + 1));
            }
            marked = line.trim_start().strip_prefix(MARK).is_some_and(|reason| !reason.is_empty());
        }
    }
    found
}

#[test]
fn no_migration_drops_what_the_previous_release_uses() {
    let files = migrations();
    assert!(files.len() >= 2, "there are migrations for both databases");
    let found = breaking(&files);
    assert!(found.is_empty(), "needs a line `{MARK}…` before it, see migrations/README.md: {found:#?}");
}

/// Asserts whether a migration with this text is refused.
fn check(text: &str, refused: bool) {
    assert_eq!(
        !breaking(&[(PathBuf::from("0009_example.sql"), text.to_owned())]).is_empty(),
        refused,
        "{text}"
    );
}

#[test]
fn dropping_and_renaming_need_a_reason() {
    check("DROP TABLE users;", true);
    check("ALTER TABLE users\n    rename COLUMN name TO label;", true);
    check("-- Unused since 0.4: replaced by `label`.\nALTER TABLE users DROP COLUMN name;", false);
    check("-- Unused since \nALTER TABLE users DROP COLUMN name;", true);
    check("-- Unused since 0.4.\nDROP TABLE a;\nDROP TABLE b;", true);
    check("-- Drop nothing.\nCREATE TABLE dropped (id BIGINT);", false);
}

/// The clauses of all `ALTER TABLE` statements, in upper case, without comments and text in parentheses or quotes.
fn alterations(text: &str) -> Vec<String> {
    let lines: Vec<&str> =
        text.lines().map(|line| line.split_once("--").map_or(line, |(code, _)| code)).collect();
    let mut code = String::new();
    let mut depth = 0;
    let mut quoted = false;
    for c in lines.join(" ").chars() {
        match c {
            '\'' => quoted = !quoted,
            '(' if !quoted => depth += 1,
            ')' if !quoted => depth -= 1,
            _ if depth == 0 && !quoted => code.push(c.to_ascii_uppercase()),
            _ => code.push(' '),
        }
    }
    let mut clauses = Vec::new();
    for statement in code.split(';') {
        let words: Vec<&str> = statement.split_whitespace().collect();
        if let ["ALTER", "TABLE", rest @ ..] = words.as_slice() {
            clauses.extend(rest.join(" ").split(',').map(str::to_owned));
        }
    }
    clauses
}

/// Whether a clause changes the type of a column, or requires a value that the previous release does not write.
fn is_incompatible(clause: &str) -> bool {
    let words: Vec<&str> = clause.split_whitespace().filter(|word| *word != "COLUMN").collect();
    let has = |phrase: &[&str]| words.windows(phrase.len()).any(|window| window == phrase);
    let changes_type =
        words.windows(3).any(|window| matches!(window, ["ALTER", _, "TYPE"] | ["SET", "DATA", "TYPE"]));
    let has_default = has(&["DEFAULT"]) && !has(&["DEFAULT", "NULL"]);
    changes_type || (has(&["NOT", "NULL"]) && !has(&["DROP"]) && !has_default)
}

#[test]
fn no_migration_changes_a_type_or_requires_a_new_value() {
    for (path, text) in migrations() {
        for clause in alterations(&text) {
            assert!(!is_incompatible(&clause), "{}: {clause}; see migrations/README.md", path.display());
        }
    }
}

#[test]
fn type_changes_and_required_columns_are_refused() {
    for (text, refused) in [
        ("ALTER TABLE a ALTER COLUMN b TYPE BIGINT;", true),
        ("alter table a\n    alter b set data type text;", true),
        ("ALTER TABLE a ALTER COLUMN b SET NOT NULL;", true),
        ("ALTER TABLE a ADD COLUMN b TEXT -- no default\n    NOT NULL;", true),
        ("ALTER TABLE a ADD b TEXT NOT NULL, ADD c TEXT DEFAULT '';", true),
        ("ALTER TABLE a ADD b NUMERIC(9, 2) NOT NULL DEFAULT 0;", false),
        ("ALTER TABLE a ADD b TEXT DEFAULT 'x,y' NOT NULL;", false),
        ("ALTER TABLE a ADD COLUMN type TEXT;", false),
        ("CREATE TABLE a (b TEXT NOT NULL);", false),
    ] {
        assert_eq!(alterations(text).iter().any(|clause| is_incompatible(clause)), refused, "{text}");
    }
}
