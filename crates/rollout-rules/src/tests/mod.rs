//! The tests of the decision. `rules` has one table of cases for each rule, and `harness` plays them in virtual time.

/// A table with rows of the form `"situation": actual => expected;`. It fails with all its wrong rows.
macro_rules! cases {
    ($($situation:literal: $actual:expr => $expected:expr;)+) => {
        let wrong_rows = [$($crate::tests::mismatch($situation, &$actual, &$expected)),+].concat();
        assert!(wrong_rows.is_empty(), "{wrong_rows}");
    };
}

mod earliest_abort;
mod harness;
mod invariants;
mod names;
mod rules;

use std::fmt::Debug;

/// Empty if the row is right.
fn mismatch<A: Debug + PartialEq<E>, E: Debug>(situation: &str, actual: &A, expected: &E) -> String {
    if actual == expected {
        String::new()
    } else {
        format!("{situation}: {actual:?}, expected {expected:?}\n")
    }
}
