//! The watched key, and its numbered values.

use anyhow::{Context, Result};

pub const KEY: &str = "watched";
/// Bytes of padding in each value, in addition to the number of the change.
const PADDING_BYTES: usize = 238;

pub fn value(number: u64) -> String {
    format!("{{\"seq\":{number},\"pad\":\"{}\"}}", "x".repeat(PADDING_BYTES))
}

/// Extracts the number of the change from a text that contains a value.
pub fn number(value: &[u8]) -> Result<u64> {
    let text = std::str::from_utf8(value)?;
    let (_, rest) = text.split_once("\"seq\":").with_context(|| format!("no number in {text}"))?;
    let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
    Ok(rest[..digits].parse()?)
}
