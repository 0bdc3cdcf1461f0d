//! Shortens the long lines of a unified diff. Only text that is equal on both sides is left out.

use std::collections::VecDeque;

/// A line up to this size is shown whole.
const LINE_BYTES_MAX: usize = 1000;
/// The number of characters that stay at each end of an unchanged part.
const CONTEXT_CHARS: usize = 60;

/// The diff, with a count in place of the middle of each long unchanged part of a line.
pub fn shortened(diff: &str) -> String {
    let mut lines: Vec<String> = Vec::new();
    // The long removed lines of the current change that have no added line yet, with their positions.
    let mut removed = VecDeque::new();
    for line in diff.lines() {
        let is_long = line.len() > LINE_BYTES_MAX;
        let mut shown = line.to_owned();
        match line.split_at_checked(1) {
            Some(("-", old)) if is_long => removed.push_back((lines.len(), old)),
            Some(("+", new)) if is_long => {
                if let Some((at, old)) = removed.pop_front() {
                    lines[at] = format!("-{}", changed_part(old, new));
                    shown = format!("+{}", changed_part(new, old));
                }
            }
            Some(("-" | "+" | "\\", _)) => {}
            Some((" ", _)) if is_long => {
                removed.clear();
                shown = ends(line);
            }
            _ => removed.clear(),
        }
        lines.push(shown);
    }
    lines.into_iter().map(|line| line + "\n").collect()
}

/// A line without most of the start and the end that it shares with `other`.
fn changed_part(line: &str, other: &str) -> String {
    // A value gets a comma when another is added after it.
    let (line, comma) = line.split_at(line.trim_end_matches(',').len());
    let other = other.trim_end_matches(',');
    let (start, rest) = line.split_at(equal_bytes(line.chars().zip(other.chars())));
    let end_bytes = equal_bytes(rest.chars().rev().zip(other[start.len()..].chars().rev()));
    let (changed, end) = rest.split_at(rest.len() - end_bytes);
    format!("{}{changed}{}{comma}", ends(start), ends(end))
}

fn equal_bytes(pairs: impl Iterator<Item = (char, char)>) -> usize {
    pairs.take_while(|(letter, other)| letter == other).map(|(letter, _)| letter.len_utf8()).sum()
}

fn ends(unchanged: &str) -> String {
    let omitted = unchanged.chars().count().saturating_sub(2 * CONTEXT_CHARS);
    if omitted < CONTEXT_CHARS {
        return unchanged.to_owned();
    }
    let start: String = unchanged.chars().take(CONTEXT_CHARS).collect();
    let end: String = unchanged.chars().skip(CONTEXT_CHARS + omitted).collect();
    format!("{start}[… {omitted} unchanged characters …]{end}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_small_change_in_a_long_line_is_short() {
        let long = "é".repeat(2120);
        let short = format!("{0}[… 2000 unchanged characters …]{0}", "é".repeat(60));
        for pattern in ["-*a*\n+*b*\n", "-*\n+*é\n", "-a*\n+new,\n+b*,\n", "-*1\n-2*\n+*3\n+4*\n"] {
            assert_eq!(shortened(&pattern.replace('*', &long)), pattern.replace('*', &short));
        }
        assert!(shortened(&format!(" {long}\n-1\n+2\n")).contains("2001 unchanged"));
    }

    #[test]
    fn changed_text_is_never_left_out() {
        for pattern in ["", "+*\n", "-*\n+1\n", "-*\n 1\n+*\n", "-a*b\n+c*d\n"] {
            let diff = pattern.replace('*', &"x".repeat(2000));
            assert_eq!(shortened(&diff), diff);
        }
    }
}
