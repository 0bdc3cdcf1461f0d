//! Compares two texts line by line, and makes the differences visible that have no letters.

use exact_json::line_hunks;
use std::borrow::Cow;

/// The hunks of a unified diff. `margin` stands between the sign and the text of each line. A text that does not exist
/// is empty.
pub fn hunks(old: &str, new: &str, margin: &str) -> String {
    let mut diff = String::new();
    if old == new {
        return "\\ The text is unchanged\n".to_owned();
    }

    // If each text has one kind of line ending, a remark says what a mark on every line would say.
    let endings = LineEnding::of(old).zip(LineEnding::of(new));
    diff.push_str(match endings {
        Some((LineEnding::Lf, LineEnding::CrLf)) => "\\ All line endings change from LF to CRLF\n",
        Some((LineEnding::CrLf, LineEnding::Lf)) => "\\ All line endings change from CRLF to LF\n",
        Some((LineEnding::Absent, LineEnding::CrLf)) => "\\ The lines end with CRLF\n",
        _ => "",
    });
    let old = if endings.is_some() { Cow::Owned(old.replace("\r\n", "\n")) } else { Cow::Borrowed(old) };
    let new = if endings.is_some() { Cow::Owned(new.replace("\r\n", "\n")) } else { Cow::Borrowed(new) };

    let old: Vec<&str> = old.split_inclusive('\n').collect();
    let new: Vec<&str> = new.split_inclusive('\n').collect();
    for hunk in line_hunks(&old, &new) {
        diff.extend([&hunk.header, "\n"]);
        for (sign, line) in hunk.lines {
            push_line(&mut diff, sign, margin, line);
        }
    }
    diff
}

/// The ending of all lines of a text.
#[derive(Clone, Copy)]
enum LineEnding {
    Absent,
    Lf,
    CrLf,
}

impl LineEnding {
    /// `None` if the text mixes endings.
    fn of(text: &str) -> Option<Self> {
        match (text.matches('\n').count(), text.matches("\r\n").count()) {
            (0, _) => Some(Self::Absent),
            (_, 0) => Some(Self::Lf),
            (all, with_return) => (all == with_return).then_some(Self::CrLf),
        }
    }
}

fn push_line(diff: &mut String, sign: char, margin: &str, line: &str) {
    // A carriage return would pass for a part of the diff's own line ending, and a byte order mark has no width.
    let shown = line.replace('\r', r"\u{d}").replace('\u{feff}', r"\u{feff}");
    diff.push(sign);
    diff.extend([margin, &shown]);
    if !line.ends_with('\n') {
        diff.push_str("\n\\ No newline at end of file\n");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn differences_without_letters_are_visible() {
        for (old, new, expected) in [
            ("a\nb\n", "a\nb", "@@ -1,2 +1,2 @@\n a\n-b\n+b\n\\ No newline at end of file\n"),
            ("a\nb\n", "a\r\nb\r\n", "\\ All line endings change from LF to CRLF\n"),
            ("a\r\n", "b\n", "\\ All line endings change from CRLF to LF\n@@ -1 +1 @@\n-a\n+b\n"),
            ("a\r\nb\r\n", "a\r\nc\r\n", "@@ -1,2 +1,2 @@\n a\n-b\n+c\n"),
            ("a\nb\n", "a\nb\r\n", "@@ -1,2 +1,2 @@\n a\n-b\n+b\\u{d}\n"),
            ("a\n", "\u{feff}a\n", "@@ -1 +1 @@\n-a\n+\\u{feff}a\n"),
            ("", "a\r\n", "\\ The lines end with CRLF\n@@ -0,0 +1 @@\n+a\n"),
        ] {
            assert_eq!(hunks(old, new, ""), expected, "{old:?} to {new:?}");
        }
    }

    #[test]
    fn the_hunks_turn_the_old_text_into_the_new() {
        // All pairs of short texts with two kinds of lines, between unchanged lines.
        let text = |bits: u32| {
            let lines: String = format!("{bits:b}").chars().skip(1).flat_map(|bit| [bit, '\n']).collect();
            format!("{lines}{}{lines}", "0\n".repeat(8))
        };
        for (old, new) in (1..32).flat_map(|old| (1..32).map(move |new| (text(old), text(new)))) {
            if old != new {
                let diff = hunks(&old, &new, "");
                let patch = diffy::Patch::from_str(&diff).expect("a unified diff");
                assert_eq!(diffy::apply(&old, &patch).expect("it applies"), new, "{diff}");
            }
        }
    }
}
