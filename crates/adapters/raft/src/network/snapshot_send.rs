//! Sends a snapshot in checksummed chunks, as fast as the receiver accepts them. There is no time limit for
//! the whole transfer, only for a stall. The wait for the final response grows with the size of the snapshot.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use domain::{Digest, Revision};
use openraft::errors::{NetworkError, StreamingError, Unreachable};
use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::{Code, Status};

use super::SNAPSHOT_CHUNK_BYTES;
use super::channel::PeerConnection;
use crate::codec::proto::snapshot_frame::{Chunk, Frame, Head, Tail};
use crate::codec::proto::{SnapshotFrame, StatusReply, StatusRequest};
use crate::codec::required;
use crate::delta_start::DeltaStart;
use crate::disk;
use crate::type_config::{RaftSnapshot, TypeConfig, Vote};

/// Chunks read in advance.
const READ_AHEAD_CHUNKS: usize = 2;
/// Pause after a snapshot did not fit on a disk. Without this pause, openraft would retry after 0.2 s.
const FULL_PAUSE: Duration = Duration::from_secs(5);
/// The lowest supported rate at which a receiver verifies and installs a snapshot, in bytes per millisecond (1 MB/s).
const INSTALL_BYTES_PER_MS_MIN: u64 = 1000;

/// How much of a snapshot was sent.
#[derive(Debug, Default)]
struct SendProgress {
    frames: AtomicU64,
    /// The length of the snapshot, in bytes; 0 until the last frame is sent.
    complete_bytes: AtomicU64,
}

/// Sends a snapshot and returns the receiver's vote; `None` if the transfer stalled for longer than `stall`, or if the
/// receiver did not install the snapshot in time.
pub(super) async fn send(
    mut client: PeerConnection,
    vote: Vote,
    snapshot: RaftSnapshot,
    stall: Duration,
) -> Result<Option<Vote>, StreamingError<TypeConfig>> {
    // No file is written for a member that does not respond.
    let status = client.status(StatusRequest {}).await;
    let status = status.map_err(|cause| StreamingError::Unreachable(Unreachable::new(&cause)))?;
    let start = delta_start(status.get_ref());
    let head = Head { vote: Some((&vote).into()), meta: Some((&snapshot.meta).into()) };

    let began = Instant::now();
    let transfer = snapshot.snapshot.transfer();
    // Stops writing the snapshot file if openraft drops this transfer.
    let cancelled = CancellationToken::new();
    let _cancels = cancelled.clone().drop_guard();
    let written = disk::blocking(move || {
        let written = snapshot.snapshot.written_for(start, &cancelled)?;
        Ok((written.reader()?, written.path().to_owned()))
    });
    let (file, path) = match written.await {
        Ok(written) => written,
        Err(cause) => {
            drop(transfer);
            tokio::time::sleep(FULL_PAUSE).await;
            return Err(StreamingError::Unreachable(Unreachable::new(&cause)));
        }
    };

    let sent = SendProgress::default();
    let (frames, outgoing) = mpsc::channel(READ_AHEAD_CHUNKS);
    let feeding = feed(file, head, frames, &sent);
    let calling = client.install_snapshot(ReceiverStream::new(outgoing));
    let both = futures::future::join(feeding, calling);
    let (fed, answered) = tokio::select! {
        both = both => both,
        () = stalled(&sent, stall) => return Ok(None),
    };

    if let Err(cause) = fed {
        return Err(StreamingError::Network(NetworkError::new(&cause)));
    }
    let reply = match answered {
        Ok(reply) => reply,
        Err(status) => {
            drop(transfer);
            prepare_retry(&status, path).await;
            return Err(StreamingError::Unreachable(Unreachable::new(&status)));
        }
    };
    let vote = required(reply.into_inner().vote, "SnapshotReply.vote")
        .map_err(|cause| StreamingError::Network(NetworkError::new(&cause)))?;

    // The member now needs the log entries after the snapshot. Holding `transfer` delays their purge, so hold it again
    // for as long as the transfer took.
    let took = began.elapsed();
    tokio::spawn(async move {
        tokio::time::sleep(took).await;
        drop(transfer);
    });
    Ok(Some(vote.into()))
}

/// The member's last change, after which a delta snapshot would start; `None` if the member names none.
fn delta_start(status: &StatusReply) -> Option<DeltaStart> {
    let audit_head = Digest(status.audit_head[..].try_into().ok()?);
    Some(DeltaStart { revision: Revision(status.revision), audit_head })
}

/// Prepares another attempt after a refusal by the receiver.
async fn prepare_retry(refusal: &Status, path: PathBuf) {
    match refusal.code() {
        // The local file may be damaged. The next attempt writes a new file.
        Code::DataLoss => {
            // The file may already be deleted.
            let _ = disk::blocking(move || std::fs::remove_file(path)).await;
        }
        Code::ResourceExhausted => tokio::time::sleep(FULL_PAUSE).await,
        _ => {}
    }
}

/// Returns when the transfer has made no progress for `stall`. After the last frame, also waits for the receiver to
/// verify and install the snapshot. A receiver discards the snapshot if the call ends during the verification.
async fn stalled(sent: &SendProgress, stall: Duration) {
    loop {
        let before = sent.frames.load(Ordering::Relaxed);
        tokio::time::sleep(stall).await;
        if sent.frames.load(Ordering::Relaxed) == before {
            break;
        }
    }
    let bytes = sent.complete_bytes.load(Ordering::Relaxed);
    tokio::time::sleep(Duration::from_millis(bytes / INSTALL_BYTES_PER_MS_MIN)).await;
}

/// Sends the whole snapshot to the channel. A closed channel is not an error here, because the gRPC call reports the
/// reason.
async fn feed(
    mut file: File,
    head: Head,
    frames: mpsc::Sender<SnapshotFrame>,
    sent: &SendProgress,
) -> io::Result<()> {
    let mut total = 0;
    let mut frame = Frame::Head(head);
    loop {
        let last = matches!(frame, Frame::Tail(_));
        let next = SnapshotFrame { frame: Some(frame) };
        if frames.send(next).await.is_err() {
            return Ok(());
        }
        if last {
            sent.complete_bytes.store(total, Ordering::Relaxed);
            return Ok(());
        }
        sent.frames.fetch_add(1, Ordering::Relaxed);

        let data;
        (file, data) = disk::blocking(move || read_chunk(file)).await?;
        total += data.len() as u64;
        frame = if data.is_empty() {
            Frame::Tail(Tail { bytes: total })
        } else {
            let crc32 = crc32fast::hash(&data);
            Frame::Chunk(Chunk { data, crc32 })
        };
    }
}

/// Reads the next chunk, and returns it with the file. An empty chunk marks the end of the file.
fn read_chunk(mut file: File) -> io::Result<(File, Bytes)> {
    let mut data = Vec::with_capacity(SNAPSHOT_CHUNK_BYTES);
    (&mut file).take(SNAPSHOT_CHUNK_BYTES as u64).read_to_end(&mut data)?;
    Ok((file, data.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_file_that_arrives_damaged_is_not_sent_again() {
        let dir = tempfile::tempdir().expect("a folder");
        let path = dir.path().join("snapshot");
        std::fs::write(&path, "damaged").expect("written");
        prepare_retry(&Status::resource_exhausted("the disk is full"), path.clone()).await;
        assert!(path.exists(), "the file is sound");
        prepare_retry(&Status::data_loss("the digest does not match"), path.clone()).await;
        assert!(!path.exists());
    }

    /// Feeds a snapshot of 3 MB to a receiver that takes at most `taken_max` frames and never responds. Returns the
    /// seconds until the sender gives up, with a stall limit of 10 s.
    async fn seconds_until_timeout(taken_max: usize) -> u64 {
        let file = tempfile::tempfile().expect("a file");
        file.set_len(3_000_000).expect("a length");
        let sent = SendProgress::default();
        let (frames, mut outgoing) = mpsc::channel(1);
        let receiving = async move {
            let mut taken = 0;
            while taken < taken_max && outgoing.recv().await.is_some() {
                taken += 1;
            }
        };
        let (fed, ()) = futures::future::join(feed(file, Head::default(), frames, &sent), receiving).await;
        fed.expect("a readable file");
        let began = Instant::now();
        stalled(&sent, Duration::from_secs(10)).await;
        began.elapsed().as_secs()
    }

    #[tokio::test(start_paused = true)]
    async fn the_wait_for_the_installation_grows_with_the_size() {
        assert_eq!(seconds_until_timeout(usize::MAX).await, 13);
        assert_eq!(seconds_until_timeout(1).await, 10, "an incomplete transfer gets no extra time");
    }
}
