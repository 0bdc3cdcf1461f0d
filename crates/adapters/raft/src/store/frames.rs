//! The file format of snapshots, backups and increments: framed records, with a checksum for each frame and a digest of
//! all records at the end.
//!
//! Layout: eight bytes that name the format, then frames of `u32 length, u32 CRC-32, body`. The first body is the head
//! of the file, the last is the digest. Numbers are little-endian.

use super::engine::{EngineView, Table};
use aws_lc_rs::digest::{Context, SHA256};
use domain::Digest;
use std::fs::File;
use std::io::{self, BufReader, Read, Write};
use std::ops::Bound;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// Approximate size of a frame, in bytes.
const FRAME_BYTES: usize = 256 * 1024;
/// Maximum size of a frame, in bytes: a full frame plus one document with its history record.
const FRAME_BYTES_MAX: u32 = 16 * 1024 * 1024;

pub(super) const KIND_HEAD: u8 = 0;
pub(super) const KIND_RECORDS: u8 = 1;
pub(super) const KIND_END: u8 = 2;

/// The kind of a file.
#[derive(Debug)]
pub(super) struct FrameFormat {
    /// The first bytes of a file.
    pub(super) magic: &'static [u8; 8],
    /// The name of this kind of file, for messages.
    pub(super) name: &'static str,
}

/// A row of a table: the table, the key and the value.
pub(super) type Record = (Table, Vec<u8>, Vec<u8>);

pub(super) type VisitRecord<'a> = &'a mut dyn FnMut(Table, &[u8], &[u8]) -> io::Result<()>;

/// Visits the records of these tables, in order.
pub(super) fn each_record(view: &dyn EngineView, tables: &[Table], visit: VisitRecord<'_>) -> io::Result<()> {
    for table in tables {
        view.scan(*table, (Bound::Unbounded, Bound::Unbounded), false, &mut |key, value| {
            visit(*table, key, value)?;
            Ok(true)
        })?;
    }
    Ok(())
}

/// Computes the digest of records with AWS-LC. On processors without SHA instructions, hashing takes most of the time
/// of a restore, and AWS-LC is more than twice as fast as `sha2`.
pub(super) struct RecordHasher(Context);

impl Default for RecordHasher {
    fn default() -> Self {
        Self(Context::new(&SHA256))
    }
}

impl RecordHasher {
    pub(super) fn add(&mut self, table: Table, key: &[u8], value: &[u8]) {
        self.0.update(&[table as u8]);
        self.0.update(&(key.len() as u64).to_le_bytes());
        self.0.update(key);
        self.0.update(&(value.len() as u64).to_le_bytes());
        self.0.update(value);
    }

    pub(super) fn finish(self) -> Digest {
        Digest(self.0.finish().as_ref().try_into().expect("SHA-256 has 32 bytes"))
    }
}

/// Writes a file.
pub(super) struct FrameWriter<W> {
    out: W,
    frame: Vec<u8>,
    hasher: RecordHasher,
}

impl<W: Write> FrameWriter<W> {
    /// Begins a file with this head.
    pub(super) fn begin(mut out: W, format: &FrameFormat, head: &[u8]) -> io::Result<Self> {
        out.write_all(format.magic)?;
        write_frame(&mut out, KIND_HEAD, head)?;
        Ok(Self { out, frame: Vec::with_capacity(FRAME_BYTES * 2), hasher: RecordHasher::default() })
    }

    pub(super) fn record(&mut self, table: Table, key: &[u8], value: &[u8]) -> io::Result<()> {
        self.hasher.add(table, key, value);
        push_record(&mut self.frame, table, key, value)?;
        if self.frame.len() >= FRAME_BYTES {
            write_frame(&mut self.out, KIND_RECORDS, &self.frame)?;
            self.frame.clear();
        }
        Ok(())
    }

    /// Ends the file.
    pub(super) fn finish(mut self) -> io::Result<W> {
        if !self.frame.is_empty() {
            write_frame(&mut self.out, KIND_RECORDS, &self.frame)?;
        }
        write_frame(&mut self.out, KIND_END, &self.hasher.finish().0)?;
        Ok(self.out)
    }
}

/// Appends a record to the body of a frame.
pub(super) fn push_record(body: &mut Vec<u8>, table: Table, key: &[u8], value: &[u8]) -> io::Result<()> {
    body.push(table as u8);
    for part in [key, value] {
        let length = u32::try_from(part.len()).map_err(io::Error::other)?;
        body.extend_from_slice(&length.to_le_bytes());
        body.extend_from_slice(part);
    }
    Ok(())
}

/// Takes the first record from the body of a frame; `None` if the body does not begin with a valid record.
pub(super) fn split_record<'a>(body: &mut &'a [u8]) -> Option<(Table, &'a [u8], &'a [u8])> {
    let part = |bytes: &'a [u8]| {
        let (length, rest) = bytes.split_first_chunk()?;
        rest.split_at_checked(u32::from_le_bytes(*length) as usize)
    };
    let (number, rest) = body.split_first()?;
    let (key, rest) = part(rest)?;
    let (value, rest) = part(rest)?;
    *body = rest;
    Some((Table::from_number(*number)?, key, value))
}

pub(super) fn write_frame(out: &mut impl Write, kind: u8, body: &[u8]) -> io::Result<()> {
    let length = u32::try_from(body.len() + 1).map_err(io::Error::other)?;
    let mut crc = crc32fast::Hasher::new();
    crc.update(&[kind]);
    crc.update(body);
    out.write_all(&length.to_le_bytes())?;
    out.write_all(&crc.finalize().to_le_bytes())?;
    out.write_all(&[kind])?;
    out.write_all(body)
}

/// Reads a file. Checks each frame, and the digest at the end.
pub(super) struct FrameReader<R = File> {
    format: &'static FrameFormat,
    /// The name of the file, for messages.
    path: PathBuf,
    input: BufReader<R>,
    hasher: RecordHasher,
    /// The digest of the records, once it is verified. A caller that has already verified the file can set it in
    /// advance to skip the hashing. The reader then only checks the frame checksums, and that the file ends with this
    /// digest.
    pub(super) digest: Option<Digest>,
    /// The position of the current frame in the file, in bytes.
    current: Range<u64>,
}

impl FrameReader {
    /// Opens a file and reads its head.
    pub(super) fn open(path: &Path, format: &'static FrameFormat) -> io::Result<(Self, Vec<u8>)> {
        Self::new(File::open(path)?, path, format)
    }

    pub(super) fn into_file(self) -> File {
        self.input.into_inner()
    }
}

impl<R: Read> FrameReader<R> {
    /// Reads the head of a file. `path` is used in error messages.
    pub(super) fn new(input: R, path: &Path, format: &'static FrameFormat) -> io::Result<(Self, Vec<u8>)> {
        let input = BufReader::new(input);
        let hasher = RecordHasher::default();
        let mut reader = Self { format, path: path.to_owned(), input, hasher, digest: None, current: 0..8 };
        let mut magic = [0; 8];
        reader.read(&mut magic)?;
        if &magic != format.magic {
            return Err(reader.damaged("it has the wrong format"));
        }
        match reader.frame()? {
            (KIND_HEAD, head) => Ok((reader, head)),
            _ => Err(reader.damaged("its first frame is not the head")),
        }
    }

    /// The next records; `None` after the last record, if the digest matches and nothing follows.
    pub(super) fn next_records(&mut self) -> io::Result<Option<Vec<Record>>> {
        match self.frame()? {
            (KIND_RECORDS, body) => {
                let records = self.records(&body)?;
                for (table, key, value) in records.iter().filter(|_| self.digest.is_none()) {
                    self.hasher.add(*table, key, value);
                }
                Ok(Some(records))
            }
            (KIND_END, body) => {
                let digest = self.digest.get_or_insert_with(|| std::mem::take(&mut self.hasher).finish());
                if body != digest.0 {
                    return Err(self.damaged("its digest does not match its records"));
                }
                self.expect_end().map(|()| None)
            }
            _ => Err(self.damaged("it has a frame of unknown kind")),
        }
    }

    /// Fails if data follows the last frame.
    pub(super) fn expect_end(&mut self) -> io::Result<()> {
        match self.input.read(&mut [0])? {
            0 => Ok(()),
            _ => Err(self.damaged("data follows its end")),
        }
    }

    /// The error for a damaged file, with the offset of the current frame.
    pub(super) fn damaged(&self, why: &str) -> io::Error {
        damaged(self.format, &self.path, &format!("{why} (at byte {})", self.current.start))
    }

    fn read(&mut self, bytes: &mut [u8]) -> io::Result<()> {
        self.input.read_exact(bytes).map_err(|error| match error.kind() {
            io::ErrorKind::UnexpectedEof => self.damaged("it ends too early"),
            _ => error,
        })
    }

    /// The next frame: its kind and its body.
    pub(super) fn frame(&mut self) -> io::Result<(u8, Vec<u8>)> {
        self.current.start = self.current.end;
        let mut head = [0; 8];
        self.read(&mut head)?;
        let [l0, l1, l2, l3, c0, c1, c2, c3] = head;
        let length = u32::from_le_bytes([l0, l1, l2, l3]);
        // The checksum does not cover the length, so a damaged one could otherwise allocate gigabytes.
        if length == 0 || length > FRAME_BYTES_MAX {
            return Err(self.damaged("a frame has an impossible length"));
        }

        let mut body = vec![0; length as usize];
        self.read(&mut body)?;
        if crc32fast::hash(&body) != u32::from_le_bytes([c0, c1, c2, c3]) {
            return Err(self.damaged("a frame's checksum does not match"));
        }

        self.current.end += 8 + u64::from(length);
        let kind = body.remove(0);
        Ok((kind, body))
    }

    fn records(&self, mut body: &[u8]) -> io::Result<Vec<Record>> {
        let mut records = Vec::new();
        while !body.is_empty() {
            let record = split_record(&mut body);
            let (table, key, value) = record.ok_or_else(|| self.damaged("a record is malformed"))?;
            records.push((table, key.to_vec(), value.to_vec()));
        }
        Ok(records)
    }
}

/// The error for a damaged file.
pub(super) fn damaged(format: &FrameFormat, path: &Path, why: &str) -> io::Error {
    let message = format!("the {} {} is damaged: {why}", format.name, path.display());
    io::Error::new(io::ErrorKind::InvalidData, message)
}
