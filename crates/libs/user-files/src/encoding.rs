//! Bytes to text. UTF-8 is the default. UTF-16 and UTF-32 are recognised by their byte order mark, or by the zero bytes
//! of their first characters, as in YAML 1.2, section 5.2. No other encoding is guessed.

use crate::error::ReadError;
use std::path::Path;

/// The first bytes of files that users mistake for text.
const CONTAINERS: [(&[u8], &str); 4] = [
    (b"\x1f\x8b", "compressed with gzip"),
    (b"\x28\xb5\x2f\xfd", "compressed with zstd"),
    (b"PK\x03\x04", "a ZIP archive or an office document"),
    (b"\xd0\xcf\x11\xe0", "an office document"),
];

/// Reads a text file; see [`decode`].
pub fn read_text(path: &Path) -> Result<String, ReadError> {
    decode(read_bytes(path)?).map_err(|error| error.in_file(path.display()))
}

pub(crate) fn read_bytes(path: &Path) -> Result<Vec<u8>, ReadError> {
    std::fs::read(path).map_err(|error| ReadError::new(format!("cannot read {}: {error}", path.display())))
}

/// The text of these bytes, without a byte order mark. Line ends are unchanged.
pub fn decode(bytes: Vec<u8>) -> Result<String, ReadError> {
    if let Some((_, what)) = CONTAINERS.iter().find(|(start, _)| bytes.starts_with(start)) {
        return Err(ReadError::new(format!("the file is {what}, not text")));
    }
    let mut text = match bytes.as_slice() {
        [0xff, 0xfe, 0, 0, ..] | [1..=0x7f, 0, 0, 0, ..] => utf32(&bytes, u32::from_le_bytes)?,
        [0, 0, 0xfe, 0xff, ..] | [0, 0, 0, 1..=0x7f, ..] => utf32(&bytes, u32::from_be_bytes)?,
        [0xff, 0xfe, ..] | [1..=0x7f, 0, _, 0, ..] | [1..=0x7f, 0] => utf16(&bytes, u16::from_le_bytes)?,
        [0xfe, 0xff, ..] | [0, 1..=0x7f, 0, ..] | [0, 1..=0x7f] => utf16(&bytes, u16::from_be_bytes)?,
        _ => utf8(bytes)?,
    };
    // A program that does not know the mark keeps it as text, and the next editor adds another one.
    text.drain(..text.len() - text.trim_start_matches('\u{feff}').len());
    Ok(text)
}

/// The text in Latin-1, which is the traditional encoding of Java's properties. `None` if the bytes show another
/// encoding: a byte order mark, characters of UTF-8, or bytes that are letters only in the code pages of Windows.
#[cfg(feature = "syntaxes")]
pub(crate) fn latin1(bytes: &[u8]) -> Option<String> {
    let is_latin1 = !matches!(bytes, [0xff, 0xfe, ..] | [0xfe, 0xff, ..])
        && bytes.utf8_chunks().all(|chunk| chunk.valid().is_ascii())
        && !bytes.iter().any(|byte| matches!(byte, 0 | 0x80..=0x9f));
    is_latin1.then(|| bytes.iter().copied().map(char::from).collect())
}

fn utf8(bytes: Vec<u8>) -> Result<String, ReadError> {
    String::from_utf8(bytes).map_err(|error| {
        let bytes = error.as_bytes();
        let at = error.utf8_error().valid_up_to();
        let cause = format!("the byte 0x{:02X} is not UTF-8; save the file as UTF-8", bytes[at]);
        let before = String::from_utf8_lossy(&bytes[..at]);
        ReadError::new(cause).at_byte(&before, before.len())
    })
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, ReadError> {
    let (units, rest) = bytes.as_chunks();
    collect("UTF-16", char::decode_utf16(units.iter().copied().map(unit)).map(Result::ok), rest)
}

fn utf32(bytes: &[u8], unit: fn([u8; 4]) -> u32) -> Result<String, ReadError> {
    let (units, rest) = bytes.as_chunks();
    collect("UTF-32", units.iter().copied().map(unit).map(char::from_u32), rest)
}

fn collect(
    encoding: &str,
    characters: impl Iterator<Item = Option<char>>,
    rest: &[u8],
) -> Result<String, ReadError> {
    let mut text = String::new();
    for character in characters.chain((!rest.is_empty()).then_some(None)) {
        let Some(character) = character else {
            let cause = format!("the file begins as {encoding}, but is cut off or has another encoding here");
            return Err(ReadError::new(cause).at_byte(&text, text.len()));
        };
        text.push(character);
    }
    Ok(text)
}
