//! Divides committed entries into batches, each of which is applied and published as a unit.

use crate::type_config::TypeConfig;
use futures::{FutureExt as _, Stream, StreamExt as _};
use openraft::EntryPayload;
use openraft::storage::EntryResponder;
use std::io;

/// Maximum number of entries in a batch.
const ENTRIES_MAX: usize = 512;
/// A batch ends when its commands reach this size, in bytes. The applier can pause only between batches.
const BYTES_DUE: usize = 8 * 1024 * 1024;

/// Waits for an entry, then returns all ready entries within the batch limits. Returns an empty batch at the end of the
/// stream.
pub(crate) async fn next_batch(
    entries: &mut (impl Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin),
) -> io::Result<Vec<EntryResponder<TypeConfig>>> {
    let mut batch = Vec::new();
    let mut bytes = 0;
    let mut next = entries.next().await;
    while let Some(read) = next {
        let (entry, responder) = read?;
        if let EntryPayload::Normal(payload) = &entry.payload {
            bytes += payload.command.len();
        }
        batch.push((entry, responder));
        if batch.len() == ENTRIES_MAX || bytes >= BYTES_DUE {
            break;
        }
        next = entries.next().now_or_never().flatten();
    }
    Ok(batch)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::type_config::{LeaderId, LogEntry, LogId, Payload};
    use bytes::Bytes;
    use openraft::vote::RaftLeaderId as _;

    #[tokio::test]
    async fn a_batch_of_large_entries_is_small() {
        let entry = |index| {
            let payload = Payload::from(Bytes::from(vec![0_u8; BYTES_DUE / 2]));
            let log_id = LogId::new(LeaderId::new(1, 1), index);
            Ok((LogEntry { log_id, payload: EntryPayload::Normal(payload) }, None))
        };
        let mut entries = futures::stream::iter((1..=5).map(entry));
        for expected in [2, 2, 1, 0] {
            assert_eq!(next_batch(&mut entries).await.expect("no errors").len(), expected);
        }
    }
}
