//! Merges two changes to one text.

use diffy::{ConflictStyle, MergeOptions};

#[derive(Debug)]
pub struct MergeResult {
    /// The merged text, with conflict markers around lines that both changes affect.
    pub text: String,
    /// Whether the text has conflicts.
    pub has_conflicts: bool,
}

/// Merges two changes to `base`.
pub fn merge(base: &str, ours: &str, theirs: &str) -> MergeResult {
    match MergeOptions::new().set_conflict_style(ConflictStyle::Diff3).merge(base, ours, theirs) {
        Ok(text) => MergeResult { text, has_conflicts: false },
        Err(text) => MergeResult { text, has_conflicts: true },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_of_different_lines_are_merged() {
        let merged =
            merge("a: 1\nx: 0\ny: 0\nb: 2\n", "a: 9\nx: 0\ny: 0\nb: 2\n", "a: 1\nx: 0\ny: 0\nb: 3\n");
        assert_eq!((merged.text.as_str(), merged.has_conflicts), ("a: 9\nx: 0\ny: 0\nb: 3\n", false));
    }

    #[test]
    fn changes_of_the_same_line_are_marked() {
        let merged = merge("a: 1\n", "a: 2\n", "a: 3\n");
        assert!(merged.has_conflicts);
        for part in ["a: 1", "a: 2", "a: 3", "<<<<<<<", ">>>>>>>"] {
            assert!(merged.text.contains(part), "{}", merged.text);
        }
    }
}
