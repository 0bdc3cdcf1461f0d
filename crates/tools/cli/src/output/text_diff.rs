//! Opens the texts in a diff of documents. Such a diff has one value on each line, so a changed text is two long lines
//! of JSON. They are replaced with the differences between the lines of the text.
//!
//! The input is the finished diff, and not the documents. So the diffs of every server can be opened, and a value that
//! a diff hides stays hidden.

use super::line_diff::hunks;
use std::collections::{BTreeMap, VecDeque};

/// A line of a diff whose value is a string.
struct StringLine<'a> {
    /// The indentation, and the name of the member.
    head: &'a str,
    text: String,
}

/// The diff, in which each changed string with a line break is compared line by line.
pub fn with_open_texts(diff: &str) -> String {
    let lines: Vec<&str> = diff.lines().collect();
    let mut opened = String::new();
    let mut rest = &lines[..];

    while let Some((line, after)) = rest.split_first() {
        let hunk = hunk_length(line, after).map(|length| &after[..length]);
        match hunk {
            Some(hunk) => push_hunk(&mut opened, line, hunk),
            // A title, a remark, or a part of a hunk that is cut off. There, a text could lack its counterpart.
            None => push_plain(&mut opened, &[line]),
        }
        rest = &after[hunk.map_or(0, <[_]>::len)..];
    }
    opened
}

/// The number of lines that belong to a header such as `@@ -1,3 +1 @@`; `None` if some are missing.
fn hunk_length(header: &str, lines: &[&str]) -> Option<usize> {
    let (old, new) = header.strip_prefix("@@ -")?.strip_suffix(" @@")?.split_once(" +")?;
    let count = |span: &str| span.split_once(',').map_or(Some(1), |(_, count)| count.parse::<usize>().ok());
    let mut old = count(old)?;
    let mut new = count(new)?;

    let mut length = 0;
    while old + new > 0 {
        let sign = lines.get(length)?.chars().next().filter(|sign| " -+".contains(*sign))?;
        old = old.checked_sub(usize::from(sign != '+'))?;
        new = new.checked_sub(usize::from(sign != '-'))?;
        length += 1;
    }
    Some(length)
}

fn push_hunk(opened: &mut String, header: &str, hunk: &[&str]) {
    if let Some(diff) = whole_text(hunk) {
        opened.push_str(&diff);
        return;
    }

    push_plain(opened, &[header]);
    for run in hunk.chunk_by(|one, next| one.starts_with(' ') == next.starts_with(' ')) {
        if run[0].starts_with(' ') {
            push_plain(opened, run);
        } else {
            let (removed, added): (Vec<&str>, Vec<&str>) = run.iter().partition(|line| line.starts_with('-'));
            push_change(opened, &removed, &added);
        }
    }
}

/// The diff of a document that is a text. It looks like that of a file.
fn whole_text(hunk: &[&str]) -> Option<String> {
    let text = |line: &str| StringLine::parse(line).filter(|line| line.head.is_empty()).map(|line| line.text);
    let (old, new) = match hunk {
        [old, new] if old.starts_with('-') && new.starts_with('+') => (text(old)?, text(new)?),
        [old] if old.starts_with('-') => (text(old)?, String::new()),
        [new] if new.starts_with('+') => (String::new(), text(new)?),
        _ => return None,
    };
    (old.contains('\n') || new.contains('\n')).then(|| hunks(&old, &new, ""))
}

/// Appends neighbouring changed lines. A removed and an added string with the same head are two versions of one text.
fn push_change(opened: &mut String, removed: &[&str], added: &[&str]) {
    let mut candidates = BTreeMap::<&str, VecDeque<(usize, String)>>::new();
    for (at, line) in removed.iter().enumerate() {
        if let Some(StringLine { head, text }) = StringLine::parse(line) {
            candidates.entry(head).or_default().push_back((at, text));
        }
    }

    let mut removed_done = 0;
    let mut added_done = 0;
    for (at, line) in added.iter().enumerate() {
        let Some(new) = StringLine::parse(line) else { continue };
        let Some(queue) = candidates.get_mut(new.head) else { continue };
        // Pairs keep the order of both sides.
        let pair = std::iter::from_fn(|| queue.pop_front()).find(|(old_at, _)| *old_at >= removed_done);
        let Some((old_at, old)) = pair.filter(|(_, old)| old.contains('\n') || new.text.contains('\n'))
        else {
            continue;
        };

        push_unpaired(opened, &removed[removed_done..old_at]);
        push_unpaired(opened, &added[added_done..at]);
        push_text(opened, " ", new.head, &old, &new.text);
        removed_done = old_at + 1;
        added_done = at + 1;
    }

    push_unpaired(opened, &removed[removed_done..]);
    push_unpaired(opened, &added[added_done..]);
}

fn push_unpaired(opened: &mut String, lines: &[&str]) {
    for line in lines {
        match StringLine::parse(line).filter(|string| string.text.contains('\n')) {
            Some(old) if line.starts_with('-') => push_text(opened, "-", old.head, &old.text, ""),
            Some(new) => push_text(opened, "+", new.head, "", &new.text),
            None => push_plain(opened, &[line]),
        }
    }
}

/// Appends a text inside a document. A bar before its lines tells them from the lines of the document.
fn push_text(opened: &mut String, sign: &str, head: &str, old: &str, new: &str) {
    let indentation = &head[..head.len() - head.trim_start().len()];
    opened.extend([sign, head, "(text)\n", &hunks(old, new, &format!("{indentation}  | "))]);
}

fn push_plain(opened: &mut String, lines: &[&str]) {
    opened.extend(lines.iter().flat_map(|line| [*line, "\n"]));
}

impl<'a> StringLine<'a> {
    /// Parses a line with its sign, such as `+  "name": "text",`.
    fn parse(line: &'a str) -> Option<Self> {
        let line = line.get(1..)?.trim_end_matches(',');
        let mut strings = serde_json::Deserializer::from_str(line).into_iter::<String>();
        let first = strings.next()?.ok()?;

        match &line[strings.byte_offset()..] {
            "" => Some(Self { head: &line[..line.len() - line.trim_start().len()], text: first }),
            rest => {
                let value = rest.strip_prefix(": ")?;
                Some(Self {
                    head: &line[..line.len() - value.len()],
                    text: serde_json::from_str(value).ok()?,
                })
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::unified;
    use guardian_client::api::Document;
    use serde_json::{Value, json};

    fn opened(before: &Value, after: &Value) -> String {
        let document = |value| Document::from_value(value).expect("JSON");
        with_open_texts(&unified(Some(&document(before)), Some(&document(after))))
    }

    #[test]
    fn a_text_in_a_document_is_compared_with_its_earlier_version() {
        let before = json!({"a": 1, "conf": "x\ny\n", "gone": "g\n", "z": "one"});
        let after = json!({"a": 2, "conf": "x\nz\n", "z": "two"});
        let expected = r#"@@ -1,6 +1,5 @@
 {
-  "a": 1,
+  "a": 2,
   "conf": (text)
@@ -1,2 +1,2 @@
     | x
-    | y
+    | z
-  "gone": (text)
@@ -1 +0,0 @@
-    | g
-  "z": "one"
+  "z": "two"
 }
"#;
        assert_eq!(opened(&before, &after), expected);
    }

    #[test]
    fn a_text_that_only_gets_a_comma_is_not_repeated() {
        let diff = opened(&json!(["x\ny\n"]), &json!(["x\ny\n", 1]));
        assert_eq!(diff, "@@ -1,3 +1,4 @@\n [\n   (text)\n\\ The text is unchanged\n+  1\n ]\n");
    }

    #[test]
    fn other_values_and_a_hunk_that_is_cut_off_stay_as_they_are() {
        for diff in [
            "--- version 1\n+++ version 2\n@@ -1 +1 @@\n-\"blue\"\n+\"C:\\\\new\"\n",
            "@@ -1 +1 @@\n-\"a\\nb\"\n(the diff is too long, and is cut off here)\n",
            "@@ -1 +1 @@\n-\"a\\nb\"\n",
        ] {
            assert_eq!(with_open_texts(diff), diff);
        }
    }
}
