//! The types of scalars by the core schema of YAML 1.2 (section 10.3).
//!
//! There are two departures. Digits with a leading zero, such as `0755` or a postal code, are text here: YAML 1.1 and
//! 1.2 read them as different numbers, and both drop the zero. Integers of base 2, 8 and 16 may have a sign.

use super::node::{YamlNode, YamlValue};
use crate::error::ReadError;
use crate::literal::{decimal, finite, integer, not_finite, split_sign};

/// A scalar with its type.
pub(super) enum TypedScalar<'a> {
    Null,
    Boolean(bool),
    /// The JSON text of a number.
    Number(String),
    Text(&'a str),
}

pub(crate) fn member_name(key: &YamlNode) -> Result<String, ReadError> {
    match typed(key)? {
        TypedScalar::Text(name) => Ok(name.to_owned()),
        TypedScalar::Number(number) => Ok(number),
        TypedScalar::Boolean(value) => Ok(value.to_string()),
        TypedScalar::Null => {
            Err(key.place(ReadError::new("a key is missing or null; put quotes around it if it is text")))
        }
    }
}

/// The type and the value of a scalar. Its tag decides; without one, the text of a plain scalar does.
pub(super) fn typed(node: &YamlNode) -> Result<TypedScalar<'_>, ReadError> {
    let YamlValue::Scalar { text, is_plain, tag } = &node.value else {
        return Err(node.place(ReadError::new("expected a simple value")));
    };
    let tag = match tag.as_deref() {
        Some(tag @ ("null" | "bool" | "int" | "float")) => tag,
        None if *is_plain => "",
        _ => return Ok(TypedScalar::Text(text)),
    };
    match (tag, plain(text).map_err(|error| node.place(error))?) {
        ("", scalar)
        | ("null", scalar @ TypedScalar::Null)
        | ("bool", scalar @ TypedScalar::Boolean(_))
        | ("float", scalar @ TypedScalar::Number(_)) => Ok(scalar),
        ("int", TypedScalar::Number(number)) if !number.contains(['.', 'e', 'E']) => {
            Ok(TypedScalar::Number(number))
        }
        _ => Err(node.place(ReadError::new(format!("the value does not fit its tag !!{tag}")))),
    }
}

fn plain(text: &str) -> Result<TypedScalar<'_>, ReadError> {
    let (sign, unsigned) = split_sign(text);
    for (prefix, radix) in [("0x", 16), ("0o", 8), ("0b", 2)] {
        let is_number = |digits: &&str| !digits.is_empty() && digits.chars().all(|c| c.is_digit(radix));
        if let Some(digits) = unsigned.strip_prefix(prefix).filter(is_number) {
            return Ok(TypedScalar::Number(format!("{sign}{}", integer(digits, radix)?)));
        }
    }
    let has_leading_zero =
        unsigned.len() > 1 && unsigned.starts_with('0') && unsigned.bytes().all(|byte| byte.is_ascii_digit());
    Ok(match text {
        "" | "~" | "null" | "Null" | "NULL" => TypedScalar::Null,
        "true" | "True" | "TRUE" => TypedScalar::Boolean(true),
        "false" | "False" | "FALSE" => TypedScalar::Boolean(false),
        ".nan" | ".NaN" | ".NAN" => return Err(not_finite(text)),
        _ if matches!(unsigned, ".inf" | ".Inf" | ".INF") => return Err(not_finite(text)),
        _ => match decimal(text) {
            Some(number) if !has_leading_zero => TypedScalar::Number(finite(number)?),
            _ => TypedScalar::Text(text),
        },
    })
}
