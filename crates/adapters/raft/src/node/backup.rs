//! Backups of this node's state, generated as a stream.

use super::RaftNode;
use crate::disk;
use crate::space::describe_shortage;
use crate::store::backup;
use application::ports::{ArchiveError, Backup, BackupContent, BackupSource, ConsensusError};
use async_trait::async_trait;
use domain::Timestamp;
use std::io::{self, ErrorKind, Write};
use tokio::sync::mpsc;

/// Size of a chunk of the file, in bytes.
const CHUNK_BYTES: usize = 256 * 1024;
/// Maximum number of chunks buffered for the reader.
const CHUNKS_WAITING_MAX: usize = 4;

/// A chunk of the file. An empty chunk marks the end.
type BackupChunk = io::Result<Vec<u8>>;

#[async_trait]
impl BackupSource for RaftNode {
    async fn backup(&self, at: Timestamp) -> Result<Backup, ConsensusError> {
        let store = self.shared.store.clone();
        let space = self.shared.space.clone();
        let begun = disk::blocking(move || {
            // A failed checkpoint stops the node, so attempt a checkpoint only if there is enough disk space.
            if space.has_room(store.checkpoint_bytes()) {
                store.backup_view(at)
            } else {
                Err(ErrorKind::StorageFull.into())
            }
        });
        let (origin, view) = begun.await.map_err(|error| match error.kind() {
            ErrorKind::StorageFull => {
                let own = self.shared.display_name(self.shared.node_id);
                ConsensusError::DiskFull(describe_shortage(&[own]))
            }
            _ => ConsensusError::Failed(error.into()),
        })?;

        let revision = origin.revision;
        let (sender, chunks) = mpsc::channel(CHUNKS_WAITING_MAX);
        // The view keeps the data of its revision on disk until the backup is complete or the reader disconnects.
        tokio::task::spawn_blocking(move || {
            let mut out = ChunkWriter { sender, chunk: Vec::new() };
            let written = backup::write(&*view, &origin, &mut out);
            // Fails if the reader has disconnected.
            let _ = out.sender.blocking_send(written.map(|()| Vec::new()));
        });
        Ok(Backup { revision, content: Box::new(ChunkReader(chunks)) })
    }
}

struct ChunkWriter {
    sender: mpsc::Sender<BackupChunk>,
    chunk: Vec<u8>,
}

impl Write for ChunkWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.chunk.extend_from_slice(bytes);
        if self.chunk.len() >= CHUNK_BYTES {
            self.flush()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        if self.chunk.is_empty() {
            return Ok(());
        }
        let sent = self.sender.blocking_send(Ok(std::mem::take(&mut self.chunk)));
        sent.map_err(|_| io::Error::new(ErrorKind::BrokenPipe, "the reader of the backup has disconnected"))
    }
}

struct ChunkReader(mpsc::Receiver<BackupChunk>);

#[async_trait]
impl BackupContent for ChunkReader {
    async fn next(&mut self) -> Result<Option<Vec<u8>>, ArchiveError> {
        let aborted = || Err(io::Error::other("the backup was aborted"));
        let chunk = self.0.recv().await.unwrap_or_else(aborted);
        let chunk = chunk.map_err(|error| ArchiveError(error.into()))?;
        Ok(Some(chunk).filter(|chunk| !chunk.is_empty()))
    }
}
