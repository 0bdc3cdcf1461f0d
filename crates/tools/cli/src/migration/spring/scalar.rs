//! The types of YAML scalars as Spring's parser gives them: YAML 1.1 without timestamps.

use serde_json::Value;

/// A longer text is a string, whatever it looks like.
const TYPED_BYTES_MAX: usize = 1024;
const TRUE: [&str; 9] = ["true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON"];
const FALSE: [&str; 9] = ["false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF"];
const NULL: [&str; 5] = ["", "~", "null", "Null", "NULL"];

/// A typed scalar.
#[derive(Debug, PartialEq)]
pub enum SpringScalar {
    Null,
    Text(String),
    /// A boolean or an integer, as JSON.
    Literal(String),
    /// A finite number as JSON, with all its digits.
    Float(String),
    /// A number that JSON does not have, by its name in Java.
    NotFinite(&'static str),
}

impl SpringScalar {
    /// Types a scalar. `tag` is the last part of a standard tag. An error is the cause in words.
    pub fn resolve(text: &str, is_plain: bool, tag: Option<&str>) -> Result<Self, String> {
        let typed = match tag {
            None if is_plain && text.len() <= TYPED_BYTES_MAX => {
                let null = || NULL.contains(&text).then_some(Self::Null);
                let typed = integer(text)?.or_else(|| float(text)).or_else(|| boolean(text)).or_else(null);
                Some(typed.unwrap_or_else(|| Self::Text(text.to_owned())))
            }
            None | Some("str") => Some(Self::Text(text.to_owned())),
            Some("null") => Some(Self::Null),
            Some("bool") => boolean(&text.to_lowercase()),
            Some("int") => integer(text)?,
            Some("float") => float(text).or_else(|| float(&format!("{text}.0"))),
            Some(tag) => return Err(format!("a value with the tag !!{tag} has no form in JSON")),
        };
        typed.ok_or_else(|| format!("the value does not fit its tag !!{}", tag.unwrap_or_default()))
    }

    /// The scalar as a value. Spring reads `null` as the empty string.
    pub fn json(self) -> String {
        match self {
            Self::Null => quoted(""),
            Self::Text(text) => quoted(&text),
            Self::NotFinite(name) => quoted(name),
            Self::Literal(json) | Self::Float(json) => json,
        }
    }

    /// The scalar as the key of a map.
    pub fn key(self) -> String {
        match self {
            Self::Null => "null".to_owned(),
            Self::NotFinite(name) => name.to_owned(),
            Self::Float(json) => json.parse::<f64>().map_or(json, |number| format!("{number:?}")),
            Self::Text(text) | Self::Literal(text) => text,
        }
    }
}

/// A text as a JSON string.
pub fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

/// The text of a JSON scalar, without quotes.
pub fn unquoted(json: &str) -> String {
    serde_json::from_str(json).unwrap_or_else(|_| json.to_owned())
}

fn boolean(text: &str) -> Option<SpringScalar> {
    let is_true = TRUE.contains(&text);
    (is_true || FALSE.contains(&text)).then(|| SpringScalar::Literal(is_true.to_string()))
}

fn integer(text: &str) -> Result<Option<SpringScalar>, String> {
    let (sign, body) = signed(text);
    let (radix, rest) = match body.split_at_checked(2) {
        Some(("0b", rest)) => (2, rest),
        Some(("0x", rest)) => (16, rest),
        _ if body.len() > 1 && body.starts_with('0') => (8, &body[1..]),
        _ if body.starts_with(|c: char| c.is_ascii_digit()) => (10, body),
        _ => return Ok(None),
    };
    let number = match digits(rest, radix).filter(|digits| !digits.is_empty()) {
        Some(digits) if radix == 10 => digits,
        Some(digits) => {
            let number = u128::from_str_radix(&digits, radix);
            number.map_err(|_| "the number has more than 128 bits; put quotes around it")?.to_string()
        }
        None => match sexagesimal(body).filter(|_| radix == 10) {
            Some(number) if i32::try_from(number).is_ok() => number.to_string(),
            Some(_) => return Err("Spring overflows on this number in base 60; put quotes around it".into()),
            None => return Ok(None),
        },
    };
    Ok(Some(SpringScalar::Literal(if number == "0" { number } else { format!("{sign}{number}") })))
}

fn float(text: &str) -> Option<SpringScalar> {
    let (sign, body) = signed(text);
    let infinite = SpringScalar::NotFinite(if sign.is_empty() { "Infinity" } else { "-Infinity" });
    if [".inf", ".Inf", ".INF"].contains(&body) {
        return Some(infinite);
    }
    if [".nan", ".NaN", ".NAN"].contains(&text) {
        return Some(SpringScalar::NotFinite("NaN"));
    }
    let (mantissa, exponent) = body.split_at(body.find(['e', 'E']).unwrap_or(body.len()));
    let (whole, fraction) = match mantissa.split_once('.') {
        Some((whole, fraction)) => (whole, Some(digits(fraction, 10)?)),
        None if exponent.is_empty() => return None,
        None => (mantissa, None),
    };
    let has_digit = match whole.chars().next() {
        Some(first) => first.is_ascii_digit(),
        None => fraction.as_ref().is_some_and(|fraction| !fraction.is_empty()),
    };
    let in_base_60 = || sexagesimal(whole).filter(|_| exponent.is_empty()).map(|number| number.to_string());
    let whole = digits(whole, 10).or_else(in_base_60).filter(|_| has_digit)?;
    let whole = whole.trim_start_matches('0');
    let fraction = fraction.map_or_default(|fraction| format!(".{fraction:0<1}"));
    let json = format!("{sign}{whole:0>1}{fraction}{exponent}");
    // This also checks the exponent.
    let is_finite = json.parse::<f64>().ok()?.is_finite();
    Some(if is_finite { SpringScalar::Float(json) } else { infinite })
}

/// The sign as JSON writes it, and the rest.
fn signed(text: &str) -> (&'static str, &str) {
    text.strip_prefix('-').map_or_else(|| ("", text.strip_prefix('+').unwrap_or(text)), |rest| ("-", rest))
}

/// The digits of a text that has only digits and underscores.
fn digits(text: &str, radix: u32) -> Option<String> {
    text.chars().all(|c| c == '_' || c.is_digit(radix)).then(|| text.replace('_', ""))
}

/// The value of a number such as `1:30:00`, or `u64::MAX` if it is larger.
fn sexagesimal(text: &str) -> Option<u64> {
    let (first, rest) = text.split_once(':')?;
    rest.split(':').try_fold(digits(first, 10)?.parse().unwrap_or(u64::MAX), |sum: u64, part| {
        let is_short = part.len() <= 2 && part.chars().all(|c| c.is_ascii_digit());
        let part = part.parse().ok().filter(|part: &u64| is_short && *part < 60)?;
        Some(sum.saturating_mul(60).saturating_add(part))
    })
}
