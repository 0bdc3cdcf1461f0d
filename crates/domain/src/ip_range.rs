//! Ranges of IP addresses in CIDR notation (RFC 4632).

use ipnet::IpNet;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The addresses of one family that share a prefix.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(try_from = "String", into = "String")]
pub struct IpRange(IpNet);

impl IpRange {
    /// All addresses of both families.
    pub const ALL: [Self; 2] = [Self::v4([0; 4], 0), Self::v6([0; 2], 0)];

    pub const fn v4([a, b, c, d]: [u8; 4], prefix_bits: u8) -> Self {
        Self(IpNet::new_assert(IpAddr::V4(Ipv4Addr::new(a, b, c, d)), prefix_bits))
    }

    /// A range whose first address begins with these two groups.
    pub const fn v6([a, b]: [u16; 2], prefix_bits: u8) -> Self {
        Self(IpNet::new_assert(IpAddr::V6(Ipv6Addr::new(a, b, 0, 0, 0, 0, 0, 0)), prefix_bits))
    }

    /// Reads `10.1.0.0/16`, `fd00::/8`, or one address. Refuses an address with bits beyond the prefix, which is probably
    /// a mistake, and an IPv4 address in IPv6 notation, which would never match.
    pub fn parse(text: &str) -> Option<Self> {
        // Stored commands contain ranges, so the syntax is fixed. The parser of `ipnet` differs from it in leading zeros.
        let range = match text.split_once('/') {
            Some((_, bits)) if bits.starts_with('+') => return None,
            Some((first, bits)) => IpNet::new(first.parse().ok()?, bits.parse().ok()?).ok()?,
            None => IpNet::from(text.parse::<IpAddr>().ok()?),
        };
        (range.addr() == range.network() && range.addr() == range.addr().to_canonical())
            .then_some(Self(range))
    }

    pub fn contains(self, address: IpAddr) -> bool {
        self.0.contains(&address)
    }

    pub(crate) fn is_within(self, outer: Self) -> bool {
        outer.0.contains(&self.0)
    }
}

impl fmt::Display for IpRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl From<IpRange> for String {
    fn from(range: IpRange) -> Self {
        range.to_string()
    }
}

impl TryFrom<String> for IpRange {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Self::parse(&text).ok_or("not a range of IP addresses")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(range: &str, inside: &[&str], outside: &[&str]) {
        let parsed = IpRange::parse(range).expect(range);
        for (addresses, expected) in [(inside, true), (outside, false)] {
            for address in addresses {
                assert_eq!(
                    parsed.contains(address.parse().expect(address)),
                    expected,
                    "{address} in {range}"
                );
            }
        }
    }

    #[test]
    fn a_range_has_the_addresses_of_its_family_and_prefix() {
        check("10.2.0.0/15", &["10.2.0.0", "10.3.255.255"], &["10.1.255.255", "10.4.0.0", "a02::"]);
        check("10.0.0.7", &["10.0.0.7"], &["10.0.0.6"]);
        check("0.0.0.0/0", &["0.0.0.0", "255.255.255.255"], &["::"]);
        check("fd00::/8", &["fd00::", "fdff::1"], &["fcff::", "fe00::", "253.0.0.0"]);
        check("::1/128", &["::1"], &["::", "::3"]);
        check("::/0", &["ffff::"], &["10.0.0.1"]);
    }

    #[test]
    fn the_stored_form_has_the_shortest_address_and_a_prefix() {
        for (text, stored) in
            [("10.0.0.7", "10.0.0.7/32"), ("10.0.0.0/0008", "10.0.0.0/8"), ("FD00:0::/8", "fd00::/8")]
        {
            assert_eq!(IpRange::parse(text).map(String::from).as_deref(), Some(stored), "{text}");
        }
    }

    #[test]
    fn malformed_and_ambiguous_ranges_are_refused() {
        let malformed =
            ["", "*", "localhost", "10/8", "10.0.0.0/", "10.0.0.0/+8", "10.0.0.0/33", "::/129", " ::1"];
        for text in malformed.into_iter().chain(["010.0.0.0/8", "10.0.0.1/8", "::1/0", "::ffff:10.0.0.0/104"])
        {
            assert_eq!(IpRange::parse(text), None, "{text}");
        }
    }
}
