//! The values without quotes that YAML 1.1 (<https://yaml.org/type/>) and YAML 1.2 read differently, among those that
//! the core schema leaves as text.
//!
//! `y` and `n` are not among them, because the common readers of YAML 1.1 leave them alone. Neither are dates, for which
//! JSON has only strings.

use crate::conversion::ScalarType;
use crate::literal::{decimal, finite, split_sign};

/// The type that a text has for other readers, and its JSON text if they agree on that.
pub(super) fn other_reading(text: &str) -> Option<(ScalarType, Option<String>)> {
    match text {
        "yes" | "Yes" | "YES" | "on" | "On" | "ON" => Some((ScalarType::Boolean, Some("true".to_owned()))),
        "no" | "No" | "NO" | "off" | "Off" | "OFF" => Some((ScalarType::Boolean, Some("false".to_owned()))),
        _ => number(text),
    }
}

fn number(text: &str) -> Option<(ScalarType, Option<String>)> {
    let (sign, unsigned) = split_sign(text);
    if !unsigned.strip_prefix('.').unwrap_or(unsigned).starts_with(|c: char| c.is_ascii_digit()) {
        return None;
    }
    let bare = unsigned.replace('_', "");
    let has_digits = |digits: &str, radix| !digits.is_empty() && digits.chars().all(|c| c.is_digit(radix));
    let in_base =
        |digits: &str, radix| u128::from_str_radix(digits, radix).ok().map(|number| number.to_string());

    let json = if let Some((first, rest)) = bare.split_once(':') {
        let (rest, fraction) = rest.split_at(rest.find('.').unwrap_or(rest.len()));
        let is_place =
            |part: &str| has_digits(part, 10) && (part.len() == 1 || part.len() == 2 && part < "60");
        let is_number = has_digits(first, 10)
            && (!first.starts_with('0') || !fraction.is_empty())
            && rest.split(':').all(is_place)
            && fraction.bytes().skip(1).all(|byte| byte.is_ascii_digit());
        if !is_number {
            return None;
        }
        let add = |sum: u128, part: &str| sum.checked_mul(60)?.checked_add(part.parse().ok()?);
        let whole = std::iter::once(first).chain(rest.split(':')).try_fold(0, add);
        whole.and_then(|whole| decimal(&format!("{whole}{fraction}")))
    } else if let Some(digits) = bare.strip_prefix("0x").filter(|digits| has_digits(digits, 16)) {
        in_base(digits, 16)
    } else if let Some(digits) = bare.strip_prefix("0b").filter(|digits| has_digits(digits, 2)) {
        in_base(digits, 2)
    } else if bare.starts_with('0') && has_digits(&bare, 8) {
        // It is octal in YAML 1.1, and decimal in YAML 1.2.
        in_base(&bare, 8).filter(|octal| Some(octal) == in_base(&bare, 10).as_ref())
    } else if bare.contains(['e', 'E']) && !bare.contains('.') {
        // As in `1_e5`.
        return None;
    } else {
        finite(decimal(&bare)?).ok()
    };
    Some((ScalarType::Number, json.map(|json| format!("{sign}{json}"))))
}
