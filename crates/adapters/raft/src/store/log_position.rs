//! Converts between positions in the replicated log and markers.

use super::marker::Marker;
use crate::codec::proto;
use crate::type_config::StoredMembership;
use domain::{Header, LogPosition};

impl Marker {
    /// The position of a state with this marker.
    pub(super) fn position(&self, header: &Header) -> LogPosition {
        LogPosition {
            index: self.applied.map_or(0, |log_id| log_id.index),
            revision: header.revision,
            time: header.time.unwrap_or_default(),
            audit_head: header.audit_head,
            incarnation: header.incarnation,
        }
    }

    /// A marker at this position, without a real term or membership. Only for replaying increments.
    pub(super) fn at(position: &LogPosition) -> Self {
        let log_id = proto::LogId { term: 0, node_id: 0, index: position.index }.into();
        Self { applied: Some(log_id), membership: StoredMembership::default().into() }
    }
}
