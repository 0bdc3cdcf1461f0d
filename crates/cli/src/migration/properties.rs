//! Reads Java properties files.

use std::collections::BTreeMap;

const BLANKS: [char; 3] = [' ', '\t', '\u{c}'];

/// Parses a properties file in UTF-8 or, for older files, Latin-1.
pub fn parse(bytes: &[u8]) -> Result<BTreeMap<String, String>, String> {
    let latin = |_| bytes.iter().copied().map(char::from).collect::<String>();
    let text = str::from_utf8(bytes).map_or_else(latin, str::to_owned).replace("\r\n", "\n");
    let (mut lines, mut values) = (text.split(['\n', '\r']), BTreeMap::new());
    while let Some(line) = lines.next() {
        let mut line = line.trim_start_matches(BLANKS).to_owned();
        if line.is_empty() || line.starts_with(['#', '!']) {
            continue;
        }
        while is_continued(&line) {
            line.pop();
            line += lines.next().unwrap_or_default().trim_start_matches(BLANKS);
        }
        let (name, value) = split(&line);
        values.insert(unescaped(name)?, unescaped(value)?);
    }
    Ok(values)
}

/// Whether a line ends with an unescaped backslash, and so continues on the next line.
fn is_continued(line: &str) -> bool {
    line.chars().rev().take_while(|c| *c == '\\').count() % 2 == 1
}

/// The name ends at the first `=`, `:` or blank that is not escaped.
fn split(line: &str) -> (&str, &str) {
    let mut is_escaped = false;
    let end = line.find(|c: char| {
        let is_end = !is_escaped && (matches!(c, '=' | ':') || BLANKS.contains(&c));
        is_escaped = !is_escaped && c == '\\';
        is_end
    });
    let (name, rest) = line.split_at(end.unwrap_or(line.len()));
    let rest = rest.trim_start_matches(BLANKS);
    (name, rest.strip_prefix(['=', ':']).unwrap_or(rest).trim_start_matches(BLANKS))
}

fn unescaped(text: &str) -> Result<String, String> {
    // Each escape is one UTF-16 code unit; some characters need a surrogate pair.
    let (mut units, mut chars) = (Vec::new(), text.chars());
    while let Some(c) = chars.next() {
        let escaped = if c == '\\' { chars.next() } else { None };
        let plain = match escaped {
            Some('u') => {
                let digits: String = chars.by_ref().take(4).collect();
                let is_number = digits.len() == 4 && digits.chars().all(|c| c.is_ascii_hexdigit());
                let unit = u16::from_str_radix(&digits, 16).ok().filter(|_| is_number);
                units.push(unit.ok_or_else(|| format!("`\\u{digits}` is not a valid escape"))?);
                continue;
            }
            Some('t') => '\t',
            Some('n') => '\n',
            Some('f') => '\u{c}',
            Some('r') => '\r',
            other => other.unwrap_or(c),
        };
        units.extend(plain.encode_utf16(&mut [0; 2]).iter());
    }
    String::from_utf16(&units).map_err(|_| format!("`{text}` has an unpaired surrogate"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &[u8], expected: &[(&str, &str)]) {
        let values = parse(text).expect("valid properties");
        let values: Vec<_> = values.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        assert_eq!(values, expected, "{}", String::from_utf8_lossy(text));
    }

    #[test]
    fn names_and_values_are_read_as_java_does() {
        check(
            b"# a comment\n! another\n\n  a = 1 \r\nb:2\nc 3\nd\n",
            &[("a", "1 "), ("b", "2"), ("c", "3"), ("d", "")],
        );
        check(b"a\\ b\\=c = x\\\n    y\\\\\nz==1", &[("a b=c", "xy\\"), ("z", "=1")]);
        check(b"a=\\t\\u00fc\\ud83d\\ude00\\q", &[("a", "\t\u{fc}\u{1f600}q")]);
        check("größe=ü".as_bytes(), &[("größe", "ü")]);
        check(b"a=\xfc", &[("a", "ü")]);
    }

    #[test]
    fn an_invalid_escape_is_reported() {
        assert_eq!(parse(b"a=\\u12").expect_err("two digits"), "`\\u12` is not a valid escape");
        assert!(parse(b"a=\\ud83d").expect_err("half a pair").contains("unpaired surrogate"));
    }
}
