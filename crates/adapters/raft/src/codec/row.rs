//! Encoding of rows of the state and the archive: a version byte, then `MessagePack` with field names.

use domain::{FORMAT_VERSION_MAX, Row};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::cell::Cell;
use std::io;

/// The format version of newly written rows.
const ROW_VERSION: u8 = 1;
/// From this format version on, the header of the state begins with the active version instead.
const MARKED_VERSION_MIN: u32 = 4;
/// Maximum size of the buffer that a thread retains, in bytes.
const BUFFER_BYTES: usize = 64 * 1024;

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

/// Encodes a row of the state. The header is the first row of a state file, a snapshot and a backup. An older release
/// therefore refuses them by their format version, before it can take a newer row for damage.
pub(crate) fn encode_state(row: &Row) -> io::Result<Vec<u8>> {
    let mut bytes = encode(row)?;
    if let Row::Header(header) = row
        && header.active_version >= MARKED_VERSION_MIN
    {
        bytes[0] = u8::try_from(header.active_version).map_err(io::Error::other)?;
    }
    Ok(bytes)
}

/// Decodes a row; fails for unknown versions and malformed bytes.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    match bytes.split_first() {
        Some((&version, body)) if is_known(version) => super::message_pack::from_slice(body)
            .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error)),
        Some((version, _)) => Err(unknown(*version)),
        None => Err(io::Error::new(io::ErrorKind::InvalidData, "an empty row")),
    }
}

/// Whether a row may begin with this byte: the row version, or the format version that [`encode_state`] gives a header.
fn is_known(version: u8) -> bool {
    version == ROW_VERSION || (MARKED_VERSION_MIN..=FORMAT_VERSION_MAX).contains(&version.into())
}

fn unknown(version: u8) -> io::Error {
    let message = format!(
        "a row of format version {version}; this release supports only versions up to {FORMAT_VERSION_MAX}"
    );
    io::Error::new(io::ErrorKind::InvalidData, message)
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{Header, State};

    #[test]
    fn the_header_begins_with_a_format_version_that_older_releases_refuse() {
        let header = |active_version| {
            encode_state(&Row::Header(Header { active_version, ..State::default().header().clone() }))
                .expect("encodes")
        };
        assert_eq!([header(3)[0], header(4)[0]], [ROW_VERSION, 4]);
        assert!(matches!(decode(&header(4)), Ok(Row::Header(Header { active_version: 4, .. }))));
        let next = FORMAT_VERSION_MAX + 1;
        let refusal = decode::<Row>(&header(next)).expect_err("it is newer").to_string();
        assert!(refusal.contains(&format!("format version {next}")), "{refusal}");
    }
}
