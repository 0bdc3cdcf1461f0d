//! Turns help texts and doc comments into Markdown.

pub fn code(text: &str) -> String {
    format!("`{text}`")
}

/// The words as code, separated by commas.
pub fn code_list(words: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    words.into_iter().map(|word| code(word.as_ref())).collect::<Vec<_>>().join(", ")
}

/// Escapes these characters, except in code spans.
pub fn escape(text: &str, special: &[char]) -> String {
    let mut escaped = String::new();
    let mut in_code = false;
    for character in text.chars() {
        in_code ^= character == '`';
        if !in_code && special.contains(&character) {
            escaped.push('\\');
        }
        escaped.push(character);
    }
    assert!(!in_code, "a code span does not end: {text}");
    escaped
}

pub fn table<const N: usize>(head: [&str; N], rows: impl IntoIterator<Item = [String; N]>) -> String {
    let mut lines = vec![format!("| {} |", head.join(" | ")), format!("|{}", "---|".repeat(N))];
    for row in rows {
        let cells = row.map(|cell| escape(&cell, &['<']).replace('|', "\\|").replace('\n', " "));
        lines.push(format!("| {} |", cells.join(" | ")));
    }
    assert!(lines.len() > 2, "the table {head:?} is empty");
    lines.join("\n")
}

#[test]
fn a_cell_cannot_end_its_row_or_open_a_tag() {
    assert_eq!(table(["A"], [["<a>\n`<b|c>`".to_owned()]]), "| A |\n|---|\n| \\<a> `<b\\|c>` |");
}
