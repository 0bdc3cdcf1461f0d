//! Allow-lists of client addresses.

use crate::IpRange;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::net::IpAddr;

/// The ranges from which requests are accepted, sorted and without duplicates.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Networks(Box<[IpRange]>);

impl Networks {
    /// Maximum number of ranges of an API key.
    pub const RANGES_MAX: usize = 32;

    pub fn ranges(&self) -> &[IpRange] {
        &self.0
    }

    /// An unknown address is in no network. A mapped IPv4 address counts as IPv4.
    pub fn contains(&self, address: Option<IpAddr>) -> bool {
        address.is_some_and(|address| self.0.iter().any(|range| range.contains(address.to_canonical())))
    }

    /// Whether each range lies in one range of `outer`.
    pub(crate) fn is_within(&self, outer: &Self) -> bool {
        self.0.iter().all(|range| outer.0.iter().any(|allowed| range.is_within(*allowed)))
    }
}

impl FromIterator<IpRange> for Networks {
    fn from_iter<T: IntoIterator<Item = IpRange>>(ranges: T) -> Self {
        let sorted: BTreeSet<IpRange> = ranges.into_iter().collect();
        Self(sorted.into_iter().collect())
    }
}
