//! Checks that cannot run on this machine. `scripts/lib/skip.sh` does the same for scripts.

use std::fmt::Display;
use std::fs::File;
use std::io::{self, Write as _};

/// The environment variable that names the file from which the calling script prints its summary.
const SUMMARY: &str = "GUARDIAN_SKIPS";

/// Whether every check must run: `CI=true`.
pub fn skips_fail() -> bool {
    std::env::var_os("CI").is_some_and(|value| value == "true")
}

/// Reports that `what` is not checked, and why. Panics with `CI=true`.
#[track_caller]
pub fn skip(what: impl Display, why: impl Display) {
    assert!(!skips_fail(), "{what} cannot be checked: {why}. With CI=true, a skip is a failure.");
    let line = format!("{what}: {why}\n");
    // libtest hides what a passing test prints with a macro, but not this.
    io::stderr().write_all(format!("skipped: {line}").as_bytes()).expect("standard error is writable");
    if let Some(path) = std::env::var_os(SUMMARY) {
        let file = File::options().create(true).append(true).open(path);
        file.and_then(|mut file| file.write_all(line.as_bytes())).expect("GUARDIAN_SKIPS is a writable file");
    }
}

/// As [`skip`], because a program is missing that `scripts/test` installs.
#[track_caller]
pub fn skip_without(what: impl Display, program: &str) {
    skip(what, format_args!("{program} is missing (scripts/test --only-setup installs it, as root)"));
}
