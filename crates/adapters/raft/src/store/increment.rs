//! Increments: the log entries after a backup, as files. Applying increments to the backup gives the state at later
//! revisions.
//!
//! The layout is that of [`super::frames`], with one log entry in each frame. The head of each file contains a start
//! and an end position, which link consecutive increments. Each position includes the head of the audit chain.

use super::frames::{FrameFormat, FrameReader, KIND_END, KIND_HEAD, KIND_RECORDS, write_frame};
use crate::codec::{DecodeError, proto};
use crate::type_config::LogEntry;
use domain::ClusterId;
use domain::LogPosition;
use prost::Message as _;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use std::io;
use std::path::Path;

/// The format. The head is an [`IncrementOrigin`] as JSON.
static FORMAT: FrameFormat = FrameFormat { magic: b"GDNINCR1", name: "increment" };

/// Which log entries an increment contains.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct IncrementOrigin {
    pub cluster_id: ClusterId,
    /// The position before the first entry.
    pub after: LogPosition,
    /// The position after the last entry.
    pub end: LogPosition,
}

impl IncrementOrigin {
    /// Reads the origin in the first bytes of an increment. `path` is used in error messages.
    pub fn read(beginning: &[u8], path: &Path) -> io::Result<Self> {
        let (frames, head) = FrameReader::new(beginning, path, &FORMAT)?;
        serde_json::from_slice(&head).map_err(|error| frames.damaged(&error.to_string()))
    }
}

/// Writes an increment to a buffer, which the caller drains in chunks.
pub(crate) struct IncrementWriter {
    out: Vec<u8>,
    hasher: Sha256,
}

impl IncrementWriter {
    pub(crate) fn begin(origin: &IncrementOrigin) -> io::Result<Self> {
        let mut writer = Self { out: FORMAT.magic.to_vec(), hasher: Sha256::new() };
        writer.frame(KIND_HEAD, &serde_json::to_vec(origin)?)?;
        Ok(writer)
    }

    /// Adds the next log entry.
    pub(crate) fn entry(&mut self, entry: LogEntry) -> io::Result<()> {
        self.frame(KIND_RECORDS, &proto::Entry::from(entry).encode_to_vec())
    }

    /// Ends the increment.
    pub(crate) fn finish(&mut self) -> io::Result<()> {
        let digest = std::mem::take(&mut self.hasher).finalize();
        write_frame(&mut self.out, KIND_END, &digest)
    }

    /// Takes the bytes that were written since the last call.
    pub(crate) fn take(&mut self) -> Vec<u8> {
        std::mem::take(&mut self.out)
    }

    fn frame(&mut self, kind: u8, body: &[u8]) -> io::Result<()> {
        add(&mut self.hasher, body);
        write_frame(&mut self.out, kind, body)
    }
}

/// Adds the body of a frame to the digest of a file.
fn add(hasher: &mut Sha256, body: &[u8]) {
    hasher.update((body.len() as u64).to_le_bytes());
    hasher.update(body);
}

/// Reads and verifies an increment.
pub(super) struct IncrementReader {
    frames: FrameReader,
    origin: IncrementOrigin,
    hasher: Sha256,
    /// The index of the next entry.
    next: u64,
}

impl IncrementReader {
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        let (frames, head) = FrameReader::open(path, &FORMAT)?;
        let origin: IncrementOrigin =
            serde_json::from_slice(&head).map_err(|error| frames.damaged(&error.to_string()))?;
        let mut hasher = Sha256::new();
        add(&mut hasher, &head);
        let next = origin.after.index + 1;
        Ok(Self { frames, origin, hasher, next })
    }

    /// Which log entries it contains.
    pub(super) fn origin(&self) -> &IncrementOrigin {
        &self.origin
    }

    /// The next log entry; `None` at the end of an undamaged increment.
    pub(super) fn next_entry(&mut self) -> io::Result<Option<LogEntry>> {
        let (kind, body) = self.frames.frame()?;
        match kind {
            KIND_RECORDS => {
                add(&mut self.hasher, &body);
                let entry = proto::Entry::decode(body.as_slice()).map_err(DecodeError::from);
                let entry = entry.and_then(proto::Entry::into_entry);
                let entry = entry.map_err(|error| self.damaged(&error.to_string()))?;
                if entry.log_id.index != self.next {
                    return Err(self.damaged(&format!("it lacks the log entry {}", self.next)));
                }
                self.next += 1;
                Ok(Some(entry))
            }
            KIND_END => {
                if self.next != self.origin.end.index + 1 {
                    return Err(self.damaged(&format!("it lacks the log entry {}", self.next)));
                }
                let digest: [u8; 32] = std::mem::take(&mut self.hasher).finalize().into();
                if body != digest {
                    return Err(self.damaged("its digest does not match its entries"));
                }
                self.frames.expect_end().map(|()| None)
            }
            _ => Err(self.damaged("it has a frame of unknown kind")),
        }
    }

    /// The error for a damaged increment.
    pub(super) fn damaged(&self, why: &str) -> io::Error {
        self.frames.damaged(why)
    }
}
