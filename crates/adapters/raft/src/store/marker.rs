//! The position of the state in the log.

use crate::codec::proto;
use crate::type_config::{LogId, StoredMembership};
use prost::Message as _;
use std::io;
use std::sync::Arc;

/// The last applied log id, and the membership.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Marker {
    pub(crate) applied: Option<LogId>,
    pub(crate) membership: Arc<StoredMembership>,
}

impl Marker {
    pub(super) fn encode(&self) -> Vec<u8> {
        proto::SnapshotMeta {
            last_log_id: self.applied.as_ref().map(Into::into),
            last_membership: Some((&*self.membership).into()),
        }
        .encode_to_vec()
    }

    pub(super) fn decode(bytes: &[u8]) -> io::Result<Self> {
        let meta = proto::SnapshotMeta::decode(bytes).map_err(io::Error::other)?;
        let membership = meta.last_membership.map(TryInto::try_into).transpose().map_err(io::Error::from)?;
        Ok(Self {
            applied: meta.last_log_id.map(Into::into),
            membership: Arc::new(membership.unwrap_or_default()),
        })
    }
}
