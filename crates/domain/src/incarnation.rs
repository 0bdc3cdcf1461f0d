//! The incarnation of a cluster: its life from a bootstrap, a restore or a recovery until the next one.
//!
//! An operator chooses the cluster id and may use it again. The incarnation tells such clusters apart.

use crate::parse_str::parse_str;
use crate::{Digest, Revision};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;

/// An incarnation of a cluster.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Incarnation {
    pub id: IncarnationId,
    /// The revision at which an upgraded cluster got this id. The earlier revisions are its own too, though their
    /// backups have no id. `None` if the incarnation has had the id from its beginning.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub upgraded_at: Option<Revision>,
}

impl Incarnation {
    /// Whether this incarnation may have written a backup without an id at this revision.
    pub fn was_unnamed_at(&self, revision: Revision) -> bool {
        self.upgraded_at.is_some_and(|upgraded_at| revision < upgraded_at)
    }
}

/// The id of an incarnation, written as 16 hexadecimal digits.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct IncarnationId([u8; 8]);

impl IncarnationId {
    /// The id of the incarnation that gets its id at this head of the audit chain. The head is random, because it
    /// covers the random request id of the bootstrap, the restore or the recovery.
    pub(crate) fn at(head: Digest) -> Self {
        Self(std::array::from_fn(|at| head.0[at]))
    }

    /// Parses 16 hexadecimal digits; `None` for anything else.
    pub fn parse(text: &str) -> Option<Self> {
        let mut bytes = [0; 8];
        hex::decode_to_slice(text, &mut bytes).ok().map(|()| Self(bytes))
    }
}

impl fmt::Display for IncarnationId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", u64::from_be_bytes(self.0))
    }
}

impl Serialize for IncarnationId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for IncarnationId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        parse_str(deserializer, |text| Self::parse(text).ok_or("expected 16 hexadecimal digits"))
    }
}
