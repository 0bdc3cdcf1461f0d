//! Compares two lists of lines. The result depends only on the lines, and not on the speed of the machine.

use similar::{Algorithm, DiffOp, DiffTag, capture_diff_slices, group_diff_ops};
use std::collections::BTreeMap;
use std::ops::Range;

/// Up to this number of lines, the diff is always minimal. It is counted over both texts without their common prefix
/// and suffix. More lines all count as changed, unless they are [similar](is_similar).
const LINES_COMPARED_MAX: usize = 4000;
/// Maximum number of comparisons of lines that decide whether two long texts are similar.
const STEPS_MAX: usize = 2_000_000;
/// Number of unchanged lines around a change.
const CONTEXT_LINES: usize = 3;

/// Changed lines with the unchanged ones around them, as a unified diff has them.
#[derive(Debug)]
pub struct LineHunk<'a> {
    /// Such as `@@ -1,3 +1 @@`.
    pub header: String,
    /// Each line with its sign: a space, `-` or `+`.
    pub lines: Vec<(char, &'a str)>,
}

/// The hunks that turn the old lines into the new ones; none if they are equal.
pub fn line_hunks<'a>(old: &[&'a str], new: &[&'a str]) -> impl Iterator<Item = LineHunk<'a>> {
    let groups = if old == new { Vec::new() } else { group_diff_ops(compared(old, new), CONTEXT_LINES) };
    groups.into_iter().map(move |group| {
        let mut lines = Vec::new();
        for operation in &group {
            let is_equal = operation.tag() == DiffTag::Equal;
            lines.extend(
                old[operation.old_range()].iter().map(|line| (if is_equal { ' ' } else { '-' }, *line)),
            );
            if !is_equal {
                lines.extend(new[operation.new_range()].iter().map(|line| ('+', *line)));
            }
        }
        let header =
            format!("@@ -{} +{} @@", span(&group, DiffOp::old_range), span(&group, DiffOp::new_range));
        LineHunk { header, lines }
    })
}

/// The first line and the number of lines of a hunk on one side.
fn span(hunk: &[DiffOp], side: fn(&DiffOp) -> Range<usize>) -> String {
    let start = hunk.iter().map(side).find(|range| !range.is_empty()).map_or(0, |range| range.start + 1);
    match hunk.iter().map(|operation| side(operation).len()).sum::<usize>() {
        1 => start.to_string(),
        length => format!("{start},{length}"),
    }
}

fn compared(old: &[&str], new: &[&str]) -> Vec<DiffOp> {
    let begin = old.iter().zip(new).take_while(|(a, b)| a == b).count();
    let old = &old[begin..];
    let new = &new[begin..];
    let end = old.iter().rev().zip(new.iter().rev()).take_while(|(a, b)| a == b).count();
    let old = &old[..old.len() - end];
    let new = &new[..new.len() - end];
    let mut operations = vec![DiffOp::Equal { old_index: 0, new_index: 0, len: begin }];
    let old_len = old.len();
    let new_len = new.len();
    if old_len + new_len <= LINES_COMPARED_MAX || is_similar(old, new) {
        let mut numbers = BTreeMap::new();
        let mut number = |line| {
            let next = numbers.len();
            *numbers.entry(line).or_insert(next)
        };
        let old: Vec<usize> = old.iter().map(|line| number(*line)).collect();
        let new: Vec<usize> = new.iter().map(|line| number(*line)).collect();
        let inner = capture_diff_slices(Algorithm::Myers, &old, &new);
        operations.extend(inner.into_iter().map(|operation| moved(operation, begin)));
    } else {
        operations.push(DiffOp::Replace { old_index: begin, old_len, new_index: begin, new_len });
    }
    operations.push(DiffOp::Equal { old_index: begin + old_len, new_index: begin + new_len, len: end });
    operations.retain(|operation| !operation.old_range().is_empty() || !operation.new_range().is_empty());
    operations
}

/// Whether the search for the shortest edit script (Myers, 1986) ends within [`STEPS_MAX`]. The library can only be given
/// a deadline, with which the result would depend on the machine.
fn is_similar(old: &[&str], new: &[&str]) -> bool {
    // Each line that one text has more is an edit, and the search takes a step for each pair of edits.
    if old.len().abs_diff(new.len()) > (2 * STEPS_MAX).isqrt() {
        return false;
    }

    // For each number of insertions among the edits so far: how many old lines the best script has passed.
    let mut passed = vec![0];
    let mut steps = 0;
    while steps < STEPS_MAX {
        let edits = passed.len() - 1;
        for (insertions, at) in passed.iter_mut().enumerate() {
            let other = *at + insertions - (edits - insertions);
            let pairs = old.get(*at..).unwrap_or_default().iter().zip(new.get(other..).unwrap_or_default());
            let common = pairs.take_while(|(a, b)| a == b).count();
            *at += common;
            steps += common + 1;
            if *at >= old.len() && other + common >= new.len() {
                return true;
            }
        }
        let by_deletion = passed.iter().map(|at| at + 1).chain([0]);
        let by_insertion = [0].into_iter().chain(passed.iter().copied());
        passed = by_deletion.zip(by_insertion).map(|(a, b)| a.max(b)).collect();
    }
    false
}

fn moved(operation: DiffOp, by: usize) -> DiffOp {
    match operation {
        DiffOp::Equal { old_index, new_index, len } => {
            DiffOp::Equal { old_index: old_index + by, new_index: new_index + by, len }
        }
        DiffOp::Delete { old_index, old_len, new_index } => {
            DiffOp::Delete { old_index: old_index + by, old_len, new_index: new_index + by }
        }
        DiffOp::Insert { old_index, new_index, new_len } => {
            DiffOp::Insert { old_index: old_index + by, new_index: new_index + by, new_len }
        }
        DiffOp::Replace { old_index, old_len, new_index, new_len } => {
            DiffOp::Replace { old_index: old_index + by, old_len, new_index: new_index + by, new_len }
        }
    }
}
