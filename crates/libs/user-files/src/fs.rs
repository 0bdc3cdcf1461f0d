//! Counterparts of `std::fs` for callers that need the kind of an I/O error, or that name the file themselves.

use crate::encoding::decode;
use std::io;
use std::path::Path;

/// Reads a text file; see [`decode`].
pub fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    decode(&std::fs::read(path)?).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

/// Reads a file with certificates or keys. Text becomes UTF-8 without a byte order mark. Other bytes are unchanged,
/// because PEM allows comments in any encoding. A file with zero bytes is no PEM, and fails with its cause.
pub fn read_pem(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let bytes = std::fs::read(path)?;
    match decode(&bytes) {
        Ok(text) => Ok(text.into_bytes()),
        Err(error) if bytes.contains(&0) => Err(io::Error::new(io::ErrorKind::InvalidData, error)),
        Err(_) => Ok(bytes),
    }
}
