//! Bytes to text. A file is UTF-8, or UTF-16 with a byte order mark. No encoding is guessed.

use crate::error::ReadError;
use encoding_rs::UTF_8;
use std::path::Path;

/// Reads a text file; see [`decode`].
pub fn read_text(path: &Path) -> Result<String, ReadError> {
    decode(&read_bytes(path)?).map_err(|error| error.in_file(path.display()))
}

pub(crate) fn read_bytes(path: &Path) -> Result<Vec<u8>, ReadError> {
    std::fs::read(path).map_err(|error| ReadError::new(format!("cannot read {}: {error}", path.display())))
}

/// The text of these bytes, without a byte order mark. Line ends are unchanged. Fails for another encoding, and for a
/// text with a zero byte.
pub fn decode(bytes: &[u8]) -> Result<String, ReadError> {
    let (text, encoding, is_malformed) = UTF_8.decode(bytes);
    refuse_zero(&text)?;
    if is_malformed {
        let cause = format!("the file is not {} here; save it as UTF-8", encoding.name());
        let at = text.find(char::REPLACEMENT_CHARACTER).unwrap_or_default();
        return Err(ReadError::new(cause).at_byte(&text, at));
    }

    // A program that does not know the mark keeps it as text, and the next editor adds another one.
    Ok(text.trim_start_matches('\u{feff}').to_owned())
}

/// UTF-16 without a mark can be valid UTF-8, and UTF-32 can be valid UTF-16. Only their zeros keep them from being misread.
pub(crate) fn refuse_zero(text: &str) -> Result<(), ReadError> {
    let Some(at) = text.find('\0') else { return Ok(()) };
    let cause =
        "a zero byte: the file is binary, UTF-32, or UTF-16 without a byte order mark; save it as UTF-8";
    Err(ReadError::new(cause).at_byte(text, at))
}

/// The text in Latin-1, which is the traditional encoding of Java's properties. `None` if that would misread it: if it has
/// a byte order mark, characters of UTF-8, a zero, or bytes that are letters only in the code pages of Windows.
#[cfg(feature = "syntaxes")]
pub(crate) fn latin1(bytes: &[u8]) -> Option<String> {
    let is_latin1 = encoding_rs::Encoding::for_bom(bytes).is_none()
        && bytes.utf8_chunks().all(|chunk| chunk.valid().is_ascii())
        && !bytes.iter().any(|byte| matches!(byte, 0 | 0x80..=0x9f));
    is_latin1.then(|| encoding_rs::mem::decode_latin1(bytes).into_owned())
}
