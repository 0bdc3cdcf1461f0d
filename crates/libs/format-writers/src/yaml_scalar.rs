//! The spelling of strings and numbers that YAML 1.1 and YAML 1.2 read alike. The versions give different types to text
//! without quotes (<https://yaml.org/type/>), and so do their libraries. A string is therefore quoted if in doubt.

/// Words that a reader takes for another type than a string, in some letter case.
const WORDS: &[&str] = &[
    "true", "false", "yes", "no", "y", "n", "on", "off", "null", "~", "<<", "=", ".inf", ".nan", "inf",
    "nan", "infinity",
];
/// Characters that have a meaning at the start of a value.
const INDICATORS: &str = "?:,[]{}#&*!|>'\"%@`";
/// Maximum length of a number without a tag. Java's library reads a longer one as a string.
const NUMBER_BYTES_MAX: usize = 1024;

/// A JSON number. Its text is kept, except that YAML 1.1 needs a point before an exponent and a sign in it.
pub fn number(json: &str) -> String {
    let mut text = json.to_owned();
    if let Some(at) = json.find(['e', 'E']) {
        if !json[at + 1..].starts_with(['+', '-']) {
            text.insert(at + 1, '+');
        }
        if !json.contains('.') {
            text.insert_str(at, ".0");
        }
    }
    // An integer of this length is outside the range of a document's numbers.
    if text.len() > NUMBER_BYTES_MAX { format!("!!float {text}") } else { text }
}

/// A string in one line, for a key or a value.
pub fn inline(text: &str) -> String {
    if text.contains(needs_escape) {
        double_quoted(text)
    } else if is_plain(text) {
        text.to_owned()
    } else {
        format!("'{}'", text.replace('\'', "''"))
    }
}

/// The header of the literal block for a string with line breaks. `None` if the string needs quotes, or has white space
/// at the end of a line or empty lines at its end, which editors remove.
pub fn block_header(text: &str, is_root: bool) -> Option<String> {
    let body = text.strip_suffix('\n').unwrap_or(text);
    let is_visible = text.contains('\n')
        && !body.is_empty()
        && !body.ends_with('\n')
        && !body.split('\n').any(|line| line.ends_with([' ', '\t']));
    let is_printable = !body.contains(|c| !matches!(c, '\n' | '\t') && needs_escape(c));
    // Without a number, the first line sets the indentation. Readers disagree on the number's meaning at the root.
    let needs_number = body.starts_with([' ', '\t', '\n']);
    if !is_visible || !is_printable || (needs_number && is_root) {
        return None;
    }
    Some(["|", if needs_number { "2" } else { "" }, if text.ends_with('\n') { "" } else { "-" }].concat())
}

/// Whether a character is not printable, or is a line break in YAML 1.1.
fn needs_escape(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}')
}

/// Whether printable text is read as this string without quotes.
fn is_plain(text: &str) -> bool {
    let has_syntax = text.starts_with(|c| INDICATORS.contains(c))
        || ["- ", "---", "..."].iter().any(|start| text.starts_with(start))
        || text.contains(": ")
        || text.contains(" #")
        || text.ends_with(':')
        // A reader may take a no-break space for a mistake.
        || text.contains(|c: char| c != ' ' && c.is_whitespace());
    !text.is_empty() && text.trim() == text && !has_syntax && !may_have_type(text)
}

/// Whether a reader may take the text for a boolean, null, a number in any base, a date or a time.
fn may_have_type(text: &str) -> bool {
    let lower = text.to_ascii_lowercase().replace('_', "");
    let unsigned = lower.trim_start_matches(['+', '-']);
    let is_numeric = unsigned.starts_with(|c: char| c.is_ascii_digit() || c == '.')
        && unsigned.chars().all(|c| c.is_ascii_digit() || ".,:+- etz".contains(c));
    let has_base = ["0x", "0o", "0b"]
        .iter()
        .filter_map(|prefix| unsigned.strip_prefix(prefix))
        .any(|digits| digits.chars().all(|c| c.is_ascii_hexdigit() || ",+-".contains(c)));
    unsigned.is_empty() || WORDS.contains(&unsigned) || is_numeric || has_base
}

fn double_quoted(text: &str) -> String {
    let escaped = text.chars().map(|c| match c {
        '"' | '\\' => format!("\\{c}"),
        '\n' => "\\n".to_owned(),
        '\r' => "\\r".to_owned(),
        '\t' => "\\t".to_owned(),
        _ if needs_escape(c) => format!("\\u{:04X}", u32::from(c)),
        _ => c.to_string(),
    });
    format!("\"{}\"", escaped.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_strings_that_could_be_misread_are_quoted() {
        for text in ["a b", "ü", "10s", "512Mi", "--verbose", "http://a:80/#b", "it's", "web@1", "nothing"] {
            assert_eq!(inline(text), text);
        }
        for text in
            ["NO", "y", "22:22", "0o7", "010", "1_000", "1e3", "2026-03-01", "<<", "=", "-", "", "a: b"]
        {
            assert_eq!(inline(text), format!("'{text}'"));
        }
        assert_eq!(inline("'a'"), "'''a'''");
        assert_eq!(inline("a\u{85}\"\t"), r#""a\u0085\"\t""#);
    }

    #[test]
    fn only_exponents_change_the_text_of_a_number() {
        for text in ["1.10", "-0", "123456789012345678901234567890", "1.5e-7", "1.0E+3"] {
            assert_eq!(number(text), text);
        }
        assert_eq!(["1e3", "1.5E3", "-2e-7"].map(number), ["1.0e+3", "1.5E+3", "-2.0e-7"]);
    }
}
