//! The tables in redb. A value is either a row or the location of a block. A location is stored under the key of the
//! block's last row.

use crate::store::engine::Table;
use redb::TableDefinition;
use std::io;

/// The first byte of a location. A row begins with its format version, which is always lower than this tag.
const LOCATION_TAG: u8 = 0xFF;

/// Where the rows of a table are written.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum RowLayout {
    /// In redb.
    Inline,
    /// In segments, one row in each block. For rows that are read and removed one by one.
    Single,
    /// In segments, many rows in each block. For rows that are appended and read in order.
    Packed,
}

impl Table {
    pub(super) fn layout(self) -> RowLayout {
        match self {
            Self::State | Self::Marker => RowLayout::Inline,
            Self::Configs | Self::Schemas | Self::Requests => RowLayout::Single,
            Self::Audit | Self::Changes => RowLayout::Packed,
        }
    }

    pub(super) fn definition(self) -> TableDefinition<'static, &'static [u8], &'static [u8]> {
        TableDefinition::new(match self {
            Self::State => "state",
            Self::Configs => "configs",
            Self::Schemas => "schemas",
            Self::Audit => "audit",
            Self::Marker => "marker",
            Self::Changes => "changes",
            Self::Requests => "requests",
        })
    }
}

/// The location of a block.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) struct BlockLocation {
    pub(super) segment: u32,
    /// The offset in the segment, in bytes.
    pub(super) offset: u32,
    pub(super) bytes: u32,
}

impl BlockLocation {
    pub(super) fn new(segment: u32, offset: u64, bytes: u64) -> io::Result<Self> {
        let narrow = |number| u32::try_from(number).map_err(io::Error::other);
        Ok(Self { segment, offset: narrow(offset)?, bytes: narrow(bytes)? })
    }

    pub(super) fn encode(self) -> [u8; 13] {
        let mut value = [LOCATION_TAG; 13];
        value[1..]
            .copy_from_slice([self.segment, self.offset, self.bytes].map(u32::to_le_bytes).as_flattened());
        value
    }

    /// The location in a value; `None` if the value is a row.
    pub(super) fn decode(value: &[u8]) -> Option<Self> {
        let (&[segment, offset, bytes], []) = value.strip_prefix(&[LOCATION_TAG])?.as_chunks() else {
            return None;
        };
        let [segment, offset, bytes] = [segment, offset, bytes].map(u32::from_le_bytes);
        Some(Self { segment, offset, bytes })
    }
}

/// A table that was opened for reading; `None` if nothing was ever written to it.
pub(super) fn existing<T>(opened: Result<T, redb::TableError>) -> io::Result<Option<T>> {
    match opened {
        Err(redb::TableError::TableDoesNotExist(_)) => Ok(None),
        opened => opened.map(Some).map_err(other),
    }
}

pub(super) fn other(error: impl Into<redb::Error>) -> io::Error {
    match error.into() {
        redb::Error::Io(error) => error,
        error => io::Error::other(error),
    }
}
