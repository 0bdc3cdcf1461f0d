//! Streaming of export files, with limits on concurrency, duration and read time.
//!
//! A response body is polled only when the client reads. A separate task therefore generates the parts and
//! holds the slot, so that the slot is released even if the client stops reading.

use crate::problem::{Code, Problem};
use crate::slots::{KeyedSlot, KeyedSlots};
use axum::body::Body;
use bytes::Bytes;
use domain::{Actor, ProjectName};
use futures::{Stream, StreamExt};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

/// Maximum number of concurrent exports per node; further requests are refused.
const SENT_AT_ONCE_MAX: usize = 8;
/// Maximum number of concurrent exports per principal.
const SENT_TO_ONE_MAX: usize = 2;
/// Maximum number of concurrent exports per project.
const SENT_OF_PROJECT_MAX: usize = 2;
/// Maximum time for the client to read a part.
const READ_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum duration of an export.
const WHOLE_MAX: Duration = Duration::from_mins(30);
/// Maximum size of a part, in bytes. A client must read each part within [`READ_TIMEOUT`].
const PART_BYTES_MAX: usize = 64 * 1024;
/// Number of buffered parts.
const PARTS_WAITING_MAX: usize = 1;

/// The files being sent by this node.
pub(crate) struct ExportSlots {
    places: Arc<Semaphore>,
    actors: KeyedSlots<Actor>,
    projects: KeyedSlots<ProjectName>,
}

/// A slot for one file, released on drop.
pub(crate) struct ExportSlot {
    _permit: OwnedSemaphorePermit,
    _actor: KeyedSlot<Actor>,
    _project: Option<KeyedSlot<ProjectName>>,
}

/// A part of the body. A body without a final `End` is aborted.
enum ExportPart {
    Bytes(Bytes),
    End,
}

impl ExportSlots {
    pub(crate) fn new() -> Self {
        let places = Arc::new(Semaphore::new(SENT_AT_ONCE_MAX));
        Self { places, actors: KeyedSlots::default(), projects: KeyedSlots::default() }
    }

    /// Takes a slot for a file, or refuses. Call it after the caller is authorised.
    pub(crate) fn enter(&self, actor: &Actor) -> Result<ExportSlot, Problem> {
        let own = self.actors.take(actor, SENT_TO_ONE_MAX).ok_or_else(|| {
            let detail =
                format!("this node is already sending you {SENT_TO_ONE_MAX} exports; wait until one ends");
            Problem::new(Code::Overloaded, detail).at_limit("exports")
        })?;
        let permit = self.places.clone().try_acquire_owned().map_err(|_| {
            let detail = "this node has reached its limit of concurrent exports";
            Problem::new(Code::Overloaded, detail).at_limit("exports")
        })?;
        Ok(ExportSlot { _permit: permit, _actor: own, _project: None })
    }

    /// Takes a slot for a file of a project, or refuses.
    pub(crate) fn enter_project(&self, actor: &Actor, project: &ProjectName) -> Result<ExportSlot, Problem> {
        let own = self.projects.take(project, SENT_OF_PROJECT_MAX).ok_or_else(|| {
            let detail =
                format!("this node is already sending {SENT_OF_PROJECT_MAX} exports of the project; wait until one ends");
            Problem::new(Code::Overloaded, detail).at_limit("exports")
        })?;
        Ok(ExportSlot { _project: Some(own), ..self.enter(actor)? })
    }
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
