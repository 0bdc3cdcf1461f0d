//! Encoding of rows of the state and the archive: a version byte, then `MessagePack` with field names.

use serde::Serialize;
use serde::de::DeserializeOwned;
use std::cell::Cell;
use std::io;

/// The format version of newly written rows.
const ROW_VERSION: u8 = 1;
/// The size of the buffer that a thread retains, in bytes.
const BUFFER_BYTES: usize = 16 * 1024;

thread_local! {
    /// Rows are encoded into this reusable buffer first, so that each row needs only one allocation, of its exact size.
    static BUFFER: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
}

pub fn encode<T: Serialize>(row: &T) -> io::Result<Vec<u8>> {
    let mut buffer = BUFFER.take();
    buffer.clear();
    buffer.push(ROW_VERSION);
    rmp_serde::encode::write_named(&mut buffer, row).map_err(io::Error::other)?;
    let bytes = buffer.clone();
    if buffer.capacity() <= BUFFER_BYTES {
        BUFFER.set(buffer);
    }
    Ok(bytes)
}

/// Decodes a row; fails for unknown versions and malformed bytes.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    match bytes.split_first() {
        Some((&ROW_VERSION, body)) => {
            rmp_serde::from_slice(body).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
        }
        Some((version, _)) => Err(unknown(*version)),
        None => Err(io::Error::new(io::ErrorKind::InvalidData, "an empty row")),
    }
}

fn unknown(version: u8) -> io::Error {
    let message = format!("a row of format version {version}; this program reads version {ROW_VERSION}");
    io::Error::new(io::ErrorKind::InvalidData, message)
}
