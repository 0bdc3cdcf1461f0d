//! Checks a text and removes its insignificant white space.

use memchr::{memchr2, memchr2_iter};
use serde::Deserialize;
use serde::de::{self, DeserializeSeed, MapAccess, SeqAccess, Visitor};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt;

/// The names of an object that are compared one by one, before a set takes the others.
const INLINE_NAMES: usize = 12;

/// The reason why a text is not accepted.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum CompactError {
    /// The text is not JSON (RFC 8259), or an object has duplicate members.
    #[error("{0}")]
    Syntax(String),
    /// Arrays and objects are nested too deeply.
    #[error("nested too deeply")]
    TooDeep,
}

/// Checks that `text` is one JSON value without duplicate members, and removes insignificant white space. Numbers,
/// strings and names keep their text. Fails if arrays and objects are nested deeper than `nesting_max` levels.
pub fn compact(text: &str, nesting_max: usize) -> Result<String, CompactError> {
    let compacted = strip(text, nesting_max).ok_or(CompactError::TooDeep)?;
    let mut deserializer = serde_json::Deserializer::from_str(&compacted);
    StrictValue
        .deserialize(&mut deserializer)
        .and_then(|()| deserializer.end())
        .map_err(|error| CompactError::Syntax(error.to_string()))?;
    Ok(compacted)
}

/// Removes white space outside of strings; `None` if nested deeper than `nesting_max`. Does not check that
/// the text is JSON. White space between two scalars stays, because removing it would turn `1 2` into `12`.
fn strip(text: &str, nesting_max: usize) -> Option<String> {
    let bytes = text.as_bytes();
    let mut out = String::with_capacity(text.len());
    let mut at = 0;
    let mut depth = 0_usize;
    // The text from here to `at` stays, and is copied in one piece.
    let mut kept = 0;
    let mut gap = false;
    while let Some(&byte) = bytes.get(at) {
        if is_space(byte) {
            if !gap {
                out.push_str(text.get(kept..at)?);
            }
            gap = true;
            at += 1;
            kept = at;
            continue;
        }
        if gap && !is_structural(byte) && out.as_bytes().last().is_some_and(|last| !is_structural(*last)) {
            out.push(' ');
        }
        gap = false;
        at = match byte {
            b'"' => string_end(bytes, at + 1),
            b'{' | b'[' => {
                depth += 1;
                if depth > nesting_max {
                    return None;
                }
                at + 1
            }
            b'}' | b']' => {
                depth = depth.saturating_sub(1);
                at + 1
            }
            b',' | b':' => at + 1,
            _ => scalar_end(bytes, at + 1),
        };
    }
    out.push_str(text.get(kept..)?);
    Some(out)
}

fn is_space(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t' | b'\n' | b'\r')
}

fn is_structural(byte: u8) -> bool {
    matches!(byte, b'{' | b'}' | b'[' | b']' | b',' | b':')
}

fn scalar_end(text: &[u8], from: usize) -> usize {
    let rest = text.get(from..).unwrap_or_default();
    let ends = |byte: &u8| is_space(*byte) || is_structural(*byte) || *byte == b'"';
    rest.iter().position(ends).map_or(text.len(), |more| from + more)
}

/// The index after the closing quote of the JSON string whose first character is at `from`; the length of the
/// text if the string is not closed.
fn string_end(text: &[u8], mut from: usize) -> usize {
    while let Some(more) = text.get(from..).and_then(|rest| memchr2(b'"', b'\\', rest)) {
        let at = from + more;
        if text.get(at) == Some(&b'"') {
            return at + 1;
        }
        from = at + 2;
    }
    text.len()
}

/// The name of a member, which is copied only if it has escapes.
#[derive(Deserialize)]
struct BorrowedName<'a>(#[serde(borrow)] Cow<'a, str>);

/// Parses any JSON value and discards it; fails if an object has duplicate members.
struct StrictValue;

impl<'de> DeserializeSeed<'de> for StrictValue {
    type Value = ();

    fn deserialize<D: de::Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for StrictValue {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_bool<E>(self, _: bool) -> Result<(), E> {
        Ok(())
    }

    fn visit_i64<E>(self, _: i64) -> Result<(), E> {
        Ok(())
    }

    fn visit_u64<E>(self, _: u64) -> Result<(), E> {
        Ok(())
    }

    fn visit_f64<E>(self, _: f64) -> Result<(), E> {
        Ok(())
    }

    fn visit_str<E>(self, _: &str) -> Result<(), E> {
        Ok(())
    }

    fn visit_unit<E>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<(), A::Error> {
        while seq.next_element_seed(Self)?.is_some() {}
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        // The first names stay on the stack, so that a small object allocates nothing.
        let mut first = [const { None }; INLINE_NAMES];
        let mut later = BTreeSet::new();
        while let Some(BorrowedName(key)) = map.next_key()? {
            let repeated = match first.iter_mut().find(|name| name.as_ref().is_none_or(|name| *name == key)) {
                Some(place) => place.replace(key),
                None => later.replace(key),
            };
            if let Some(key) = repeated {
                return Err(de::Error::custom(format_args!("member {key:?} appears twice")));
            }
            map.next_value_seed(Self)?;
        }
        Ok(())
    }
}

/// Whether arrays and objects are nested deeper than `nesting_max`. Only counts brackets outside strings, and does not
/// check that the text is JSON. Call this before a recursive parser reads the text, to bound the recursion.
pub fn is_nested_deeper(text: &[u8], nesting_max: usize) -> bool {
    if memchr2_iter(b'{', b'[', text).nth(nesting_max).is_none() {
        return false;
    }
    let mut at = 0;
    let mut depth = 0_usize;
    while let Some(byte) = text.get(at) {
        at = if *byte == b'"' { string_end(text, at + 1) } else { at + 1 };
        match byte {
            b'{' | b'[' => depth += 1,
            b'}' | b']' => depth = depth.saturating_sub(1),
            _ => {}
        }
        if depth > nesting_max {
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &str, expected: Result<&str, &str>) {
        match (compact(text, 64), expected) {
            (Ok(text), Ok(expected)) => assert_eq!(text, expected),
            (Err(error), Err(expected)) => assert!(error.to_string().contains(expected), "{text:?}: {error}"),
            (got, expected) => panic!("{text:?}: got {got:?}, expected {expected:?}"),
        }
    }

    fn nested(levels: usize) -> String {
        "[".repeat(levels) + &"]".repeat(levels)
    }

    #[test]
    fn only_insignificant_white_space_is_removed() {
        check(" { \"a\" : [ 1.0 , 12345678901234567890123 , \"x y\\u0041\" ] } ", {
            Ok("{\"a\":[1.0,12345678901234567890123,\"x y\\u0041\"]}")
        });
        check("\"quote \\\" in \\\\\"", Ok("\"quote \\\" in \\\\\""));
        check("null", Ok("null"));
    }

    #[test]
    fn texts_that_are_not_json_are_refused() {
        check("", Err("EOF"));
        check("1 2", Err("trailing characters"));
        check("{\"a\":1,}", Err("trailing comma"));
        check("tr ue", Err("expected ident"));
        check("\"\\ud800\"", Err("unexpected end of hex escape"));
        check("[1e999]", Err("number out of range"));
    }

    #[test]
    fn duplicate_members_are_refused() {
        check("{\"a\":1,\"a\":2}", Err("appears twice"));
        check("[{\"b\":{\"a\":1,\"\\u0061\":2}}]", Err("appears twice"));
        check("{\"a\":{\"a\":1}}", Ok("{\"a\":{\"a\":1}}"));

        let names = 0..INLINE_NAMES + 2;
        let members = names.clone().map(|name| format!("\"{name}\":0")).collect::<Vec<_>>().join(",");
        assert!(compact(&format!("{{{members}}}"), 64).is_ok());
        for name in names {
            check(&format!("{{{members},\"{name}\":1}}"), Err(&format!("member \"{name}\" appears twice")));
        }
    }

    #[test]
    fn deep_nesting_is_refused() {
        assert!(compact(&nested(64), 64).is_ok());
        check(&nested(65), Err("nested too deeply"));
        check(&nested(100_000), Err("nested too deeply"));
        assert!(!is_nested_deeper(nested(65).as_bytes(), 65));
        assert!(is_nested_deeper(nested(66).as_bytes(), 65));
        assert!(is_nested_deeper("{".repeat(100_000).as_bytes(), 65));
        let in_strings = format!("\"{}\\\"{}\"", "[".repeat(99), "[".repeat(99));
        assert!(!is_nested_deeper(in_strings.as_bytes(), 65));
    }
}
