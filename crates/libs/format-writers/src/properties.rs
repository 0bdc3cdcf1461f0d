//! The escapes of `java.util.Properties`. Only ASCII is written, so that readers of Latin-1 and of UTF-8 get the same
//! text.

/// Escapes the name of a property.
pub fn escaped_name(name: &str) -> String {
    escaped(name, true)
}

/// Escapes the value of a property.
pub fn escaped_value(value: &str) -> String {
    escaped(value, false)
}

fn escaped(text: &str, is_name: bool) -> String {
    let mut escaped = String::new();
    for (at, c) in text.char_indices() {
        match c {
            '\n' => escaped += "\\n",
            '\r' => escaped += "\\r",
            '\t' => escaped += "\\t",
            '\\' => escaped += "\\\\",
            ' ' if is_name || at == 0 => escaped += "\\ ",
            '=' | ':' | '#' | '!' if is_name => escaped.extend(['\\', c]),
            ' '..='~' => escaped.push(c),
            _ => escaped.extend(c.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}"))),
        }
    }
    escaped
}
