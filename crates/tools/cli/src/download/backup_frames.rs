//! Verifies the frames of a backup as they arrive: the checksum of each, and the digest of all records at the end. It
//! does not know what the records mean; `guardian backup verify` checks that.
//!
//! The layout is that of `store/frames.rs` in the Raft adapter: eight bytes that name the format, then frames of
//! `u32 length, u32 CRC-32, kind, body`.

use aws_lc_rs::digest::{Context, SHA256};

const MAGIC: &[u8] = b"GDNBACK1";
/// Maximum size of a frame, in bytes.
const FRAME_BYTES_MAX: usize = 16 * 1024 * 1024;
const KIND_HEAD: u8 = 0;
const KIND_RECORDS: u8 = 1;
const KIND_END: u8 = 2;

/// The part of the file that comes next.
#[derive(Clone, Copy, Eq, PartialEq)]
enum BackupPart {
    Magic,
    Head,
    Records,
    Nothing,
}

/// The state of the verification. An error is the reason why the bytes are no whole backup.
pub struct BackupFrames {
    next: BackupPart,
    /// The bytes of the frame that is not complete yet.
    pending: Vec<u8>,
    digest: Context,
}

impl Default for BackupFrames {
    fn default() -> Self {
        Self { next: BackupPart::Magic, pending: Vec::new(), digest: Context::new(&SHA256) }
    }
}

impl BackupFrames {
    pub fn add(&mut self, bytes: &[u8]) -> Result<(), String> {
        let mut pending = std::mem::take(&mut self.pending);
        pending.extend_from_slice(bytes);
        let mut used = 0;
        while let Some(length) = self.part(&pending[used..])? {
            used += length;
        }
        pending.drain(..used);
        self.pending = pending;
        Ok(())
    }

    pub fn finish(&self) -> Result<(), String> {
        if self.next == BackupPart::Nothing {
            Ok(())
        } else {
            Err("it was cut off before its end".to_owned())
        }
    }

    /// Verifies the part at the beginning of `bytes`, and returns its length; `None` if more bytes are needed.
    fn part(&mut self, bytes: &[u8]) -> Result<Option<usize>, &'static str> {
        match self.next {
            _ if bytes.is_empty() => Ok(None),
            BackupPart::Magic if bytes.starts_with(MAGIC) => {
                self.next = BackupPart::Head;
                Ok(Some(MAGIC.len()))
            }
            BackupPart::Magic if MAGIC.starts_with(bytes) => Ok(None),
            BackupPart::Magic => Err("it does not begin like a backup of this release"),
            BackupPart::Head | BackupPart::Records => self.frame(bytes),
            BackupPart::Nothing => Err("data follows its end"),
        }
    }

    fn frame(&mut self, bytes: &[u8]) -> Result<Option<usize>, &'static str> {
        let Some((length, rest)) = number(bytes) else { return Ok(None) };
        let Some((checksum, rest)) = number(rest) else { return Ok(None) };
        if length as usize > FRAME_BYTES_MAX {
            return Err("a frame has an impossible length");
        }
        let Some(frame) = rest.get(..length as usize) else { return Ok(None) };
        if crc32fast::hash(frame) != checksum {
            return Err("a frame's checksum does not match");
        }
        self.next = match (self.next, frame) {
            (BackupPart::Head, [KIND_HEAD, ..]) => BackupPart::Records,
            (BackupPart::Records, [KIND_RECORDS, records @ ..]) => {
                self.records(records).ok_or("a record is malformed")?;
                BackupPart::Records
            }
            (BackupPart::Records, [KIND_END, digest @ ..]) => {
                if self.digest.clone().finish().as_ref() != digest {
                    return Err("its digest does not match its records");
                }
                BackupPart::Nothing
            }
            _ => return Err("its frames are out of order"),
        };
        Ok(Some(bytes.len() - rest.len() + frame.len()))
    }

    /// Adds records to the digest. Each is the number of a table, then a key and a value with their lengths.
    fn records(&mut self, mut bytes: &[u8]) -> Option<()> {
        while let Some((table, rest)) = bytes.split_first() {
            self.digest.update(&[*table]);
            bytes = rest;
            for _ in ["key", "value"] {
                let (length, rest) = number(bytes)?;
                let (part, rest) = rest.split_at_checked(length as usize)?;
                self.digest.update(&u64::from(length).to_le_bytes());
                self.digest.update(part);
                bytes = rest;
            }
        }
        Some(())
    }
}

fn number(bytes: &[u8]) -> Option<(u32, &[u8])> {
    bytes.split_first_chunk().map(|(number, rest)| (u32::from_le_bytes(*number), rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A backup that a node wrote.
    const BACKUP: &[u8] = include_bytes!("../../../../adapters/raft/fixtures/formats/backup-2.bin");

    fn verify(bytes: &[u8], chunk_bytes: usize) -> Result<(), String> {
        let mut frames = BackupFrames::default();
        bytes.chunks(chunk_bytes).try_for_each(|chunk| frames.add(chunk))?;
        frames.finish()
    }

    #[test]
    fn a_backup_is_whole_only_at_its_last_byte() {
        let mut frames = BackupFrames::default();
        for byte in BACKUP {
            assert!(frames.finish().is_err());
            frames.add(&[*byte]).expect("it is valid so far");
        }
        assert_eq!(frames.finish(), Ok(()));
        assert_eq!(frames.add(b"\n"), Err("data follows its end".to_owned()));
        assert_eq!(verify(BACKUP, BACKUP.len()), Ok(()));
    }

    #[test]
    fn a_changed_byte_is_noticed() {
        for at in (0..BACKUP.len()).step_by(7) {
            let mut changed = BACKUP.to_vec();
            changed[at] ^= 1;
            assert!(verify(&changed, 1000).is_err(), "byte {at}");
        }
    }
}
