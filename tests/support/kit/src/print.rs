//! Output of tests: progress and seeds.

/// Writes a line to standard error; libtest shows it when the test fails, or with `--nocapture`.
#[expect(clippy::print_stderr, reason = "progress and seeds are output of the tests")]
pub fn print(text: impl std::fmt::Display) {
    eprintln!("{text}");
}
