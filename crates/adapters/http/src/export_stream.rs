//! Streaming of export files, with limits on duration and read time.
//!
//! A response body is polled only when the client reads. A separate task therefore generates the parts and
//! holds the slot, so that the slot is released even if the client stops reading.

use crate::tenant_limits::ExportSlot;
use axum::body::Body;
use bytes::Bytes;
use futures::{Stream, StreamExt};
use std::io;
use std::time::Duration;
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::time::timeout;

/// Maximum time for the client to read a part.
const READ_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum duration of an export.
const WHOLE_MAX: Duration = Duration::from_mins(30);
/// Maximum size of a part, in bytes. A client must read each part within [`READ_TIMEOUT`].
const PART_BYTES_MAX: usize = 64 * 1024;
/// Number of buffered parts.
const PARTS_WAITING_MAX: usize = 1;

/// A part of the body. A body without a final `End` is aborted.
enum ExportPart {
    Bytes(Bytes),
    End,
}

/// A body that streams these chunks as fast as the client reads. The body is aborted if the source fails or the client
/// exceeds a time limit.
pub(crate) fn body(slot: ExportSlot, chunks: impl Stream<Item = io::Result<Bytes>> + Send + 'static) -> Body {
    let (sender, receiver) = channel(PARTS_WAITING_MAX);
    tokio::spawn(async move {
        match timeout(WHOLE_MAX, make(&sender, chunks)).await {
            Ok(Ok(true)) => {
                // Release the slot before the response ends, so that the client can request the next file immediately.
                drop(slot);
                // Fails if the client disconnected or does not read.
                let _ = sender.send_timeout(ExportPart::End, READ_TIMEOUT).await;
            }
            Ok(Ok(false)) => tracing::debug!("export ended: the client closed the connection"),
            Ok(Err(error)) => tracing::error!(%error, "export aborted"),
            Err(_elapsed) => tracing::debug!("export ended: the client reads too slowly"),
        }
    });
    Body::from_stream(futures::stream::try_unfold(receiver, next))
}

/// Sends all chunks in parts; returns whether the client read all of them.
async fn make(
    sender: &Sender<ExportPart>,
    chunks: impl Stream<Item = io::Result<Bytes>>,
) -> io::Result<bool> {
    let mut chunks = std::pin::pin!(chunks);
    while let Some(mut chunk) = chunks.next().await.transpose()? {
        while !chunk.is_empty() {
            let part = chunk.split_to(chunk.len().min(PART_BYTES_MAX));
            if sender.send_timeout(ExportPart::Bytes(part), READ_TIMEOUT).await.is_err() {
                return Ok(false);
            }
        }
    }
    Ok(true)
}

async fn next(mut parts: Receiver<ExportPart>) -> io::Result<Option<(Bytes, Receiver<ExportPart>)>> {
    match parts.recv().await {
        Some(ExportPart::Bytes(bytes)) => Ok(Some((bytes, parts))),
        Some(ExportPart::End) => Ok(None),
        None => Err(io::Error::other("the export was aborted")),
    }
}
