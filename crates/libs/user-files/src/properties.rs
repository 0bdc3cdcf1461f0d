//! Java's properties, as `java.util.Properties` reads them, with Spring's marks between documents.

use crate::error::ReadError;
pub use crate::literal::Property;
use crate::literal::{NO_BREAK_SPACES, flat_object};

const BLANKS: [char; 3] = [' ', '\t', '\u{c}'];
/// The beginning of the names with which Spring makes a section conditional.
const CONDITIONS: [&str; 2] = ["spring.config.activate.", "spring.profiles"];

/// The properties in the order of the file, with repeated names. A line `#---` or `!---` begins a new section, unless
/// it follows a comment with the same first character, or the next line with text is a comment. There is at least one section, and only the first can be empty.
pub fn sections(text: &str) -> Result<Vec<Vec<Property>>, ReadError> {
    let text = text.replace("\r\n", "\n");
    let mut lines = text.split(['\n', '\r']).zip(1..);
    let mut sections = Vec::new();
    let mut section = Vec::new();
    let mut last_comment = None;
    while let Some((whole, line)) = lines.next() {
        let mut logical = whole.trim_start_matches(BLANKS).to_owned();
        if let Some(mark @ ('#' | '!')) = logical.chars().next() {
            let is_separator = whole.trim_end_matches(BLANKS).strip_prefix(mark) == Some("---");
            if is_separator && last_comment != Some(mark) {
                sections.extend((!section.is_empty()).then(|| std::mem::take(&mut section)));
            } else {
                if section.is_empty() {
                    section = sections.pop().unwrap_or_default();
                }
                last_comment = Some(mark);
            }
            continue;
        }
        while is_continued(&logical) {
            logical.pop();
            logical += lines.next().unwrap_or_default().0.trim_start_matches(BLANKS);
        }
        if !logical.is_empty() {
            last_comment = None;
            section.push(property(&logical, line).map_err(|error| error.on_line(line))?);
        }
    }
    sections.extend((sections.is_empty() || !section.is_empty()).then_some(section));
    Ok(sections)
}

/// One object of strings. Dots in names have no meaning.
pub(crate) fn to_json(text: &str) -> Result<String, ReadError> {
    let sections = sections(text)?;
    let is_condition = |property: &&Property| CONDITIONS.iter().any(|start| property.name.starts_with(start));
    if let Some(condition) = sections.iter().skip(1).flatten().find(is_condition) {
        let cause = "the file has sections for Spring's profiles; use `guardian import --from spring`";
        return Err(ReadError::new(cause).on_line(condition.line));
    }
    flat_object(&sections.concat())
}

/// Whether a line ends with an unescaped backslash, and so continues on the next line.
fn is_continued(line: &str) -> bool {
    line.chars().rev().take_while(|c| *c == '\\').count() % 2 == 1
}

/// The name ends at the first `=`, `:` or blank that is not escaped.
fn property(text: &str, line: usize) -> Result<Property, ReadError> {
    if text.starts_with(['\u{feff}', '\u{1a}']) {
        return Err(ReadError::new(
            "the line begins with a byte order mark or an end-of-file mark; remove it",
        ));
    }
    let mut is_escaped = false;
    let end = text.find(|c: char| {
        let is_end = !is_escaped && (matches!(c, '=' | ':') || BLANKS.contains(&c));
        is_escaped = !is_escaped && c == '\\';
        is_end
    });
    let (name, rest) = text.split_at(end.unwrap_or(text.len()));
    let rest = rest.trim_start_matches(BLANKS);
    let value = rest.strip_prefix(['=', ':']).unwrap_or(rest).trim_start_matches(BLANKS);
    if name.contains(NO_BREAK_SPACES) || value.starts_with(NO_BREAK_SPACES) {
        return Err(ReadError::new(
            "the line has a no-break space; replace it with an ordinary space, or write it as `\\u00a0`",
        ));
    }
    Ok(Property { name: unescaped(name)?, value: unescaped(value)?, line })
}

fn unescaped(text: &str) -> Result<String, ReadError> {
    // Each escape is one UTF-16 code unit; some characters need a surrogate pair.
    let mut units = Vec::new();
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        let escaped = if c == '\\' { chars.next() } else { None };
        let plain = match escaped {
            Some('u') => {
                let digits: String = chars.by_ref().take(4).collect();
                let is_number = digits.len() == 4 && digits.chars().all(|c| c.is_ascii_hexdigit());
                let invalid =
                    || ReadError::new(format!("`\\u{digits}` is not a valid escape; a backslash is `\\\\`"));
                units.push(u16::from_str_radix(&digits, 16).ok().filter(|_| is_number).ok_or_else(invalid)?);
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
    String::from_utf16(&units).map_err(|_| ReadError::new("an escape `\\u` is an unpaired surrogate"))
}
