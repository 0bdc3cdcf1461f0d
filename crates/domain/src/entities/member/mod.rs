//! Members of the cluster. The replicated state records which nodes may join and which were permanently removed. The
//! current membership belongs to the consensus layer.

mod rules;

use crate::{MemberAddress, MemberName};
use serde::{Deserialize, Serialize};
use std::fmt;

/// A permanent member id: random, from 1 to 2^63 - 1, never reused.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(try_from = "u64", into = "u64")]
pub struct MemberId(u64);

/// The number or text is not a member id.
#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
#[error("a member id must be a decimal number from 1 to {}", MemberId::MAX)]
pub struct MemberIdError;

impl MemberId {
    /// The largest id, which fits a signed 64-bit integer.
    pub const MAX: u64 = i64::MAX.unsigned_abs();
    /// The text form, as a regular expression.
    pub const PATTERN: &'static str = "^[1-9][0-9]{0,18}$";

    /// Checks the range of the number.
    pub fn new(number: u64) -> Result<Self, MemberIdError> {
        if (1..=Self::MAX).contains(&number) { Ok(Self(number)) } else { Err(MemberIdError) }
    }

    /// Parses the text form: decimal, without sign or leading zeros.
    pub fn parse(text: &str) -> Result<Self, MemberIdError> {
        let number = text.parse().map_err(|_| MemberIdError)?;
        let id = Self::new(number)?;
        if id.to_string() == text { Ok(id) } else { Err(MemberIdError) }
    }

    pub fn get(self) -> u64 {
        self.0
    }
}

impl TryFrom<u64> for MemberId {
    type Error = MemberIdError;

    fn try_from(number: u64) -> Result<Self, MemberIdError> {
        Self::new(number)
    }
}

impl From<MemberId> for u64 {
    fn from(id: MemberId) -> Self {
        id.0
    }
}

impl fmt::Display for MemberId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The DNS name in the certificate of a member. The member name `*` gives a wildcard certificate for all members.
pub fn peer_dns_name(cluster_id: &str, member: &str) -> String {
    format!("{member}.{cluster_id}.guardian.internal")
}

/// A member with its addresses, as it is admitted or updated.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct NewMember {
    pub id: MemberId,
    /// The member's name, shown to operators.
    pub name: MemberName,
    /// The address that the other members connect to.
    pub peer_addr: MemberAddress,
    /// The address that clients connect to.
    pub api_url: MemberAddress,
}

/// A node that may join the cluster.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Admission {
    pub member: NewMember,
    /// Whether the node joins as a learner, without a vote.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub learner: bool,
}

/// The most recent admission and retirement. If the Raft membership does not reflect one of them, that change was
/// interrupted, and the leader finishes it. Recorded only in format version 2 and later.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct MemberChanges {
    /// The member that was retired last.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retired: Option<MemberId>,
    /// The node that was admitted last, unless it was retired since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub admitted: Option<Admission>,
}

impl MemberChanges {
    /// Whether no change is recorded.
    pub fn is_empty(&self) -> bool {
        self.retired.is_none() && self.admitted.is_none()
    }

    pub(crate) fn retire(&mut self, id: MemberId) {
        self.retired = Some(id);
        self.admitted.take_if(|admission| admission.member.id == id);
    }
}

/// A request to admit a node as a member.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct AdmissionRequest {
    pub member: NewMember,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub learner: bool,
    /// A member to retire in the same revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<MemberId>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn member_ids_have_one_text_form() {
        for good in ["1", "9223372036854775807"] {
            assert_eq!(MemberId::parse(good).expect("an id").to_string(), good);
        }
        for bad in ["", "0", "-1", "+1", "01", "9223372036854775808", "x", " 1", "1 "] {
            assert!(MemberId::parse(bad).is_err(), "{bad:?}");
        }
        assert!(serde_json::from_str::<MemberId>("0").is_err(), "decoding validates the id");
    }
}
