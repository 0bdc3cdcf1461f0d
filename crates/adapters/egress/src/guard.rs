//! Decides to which IP addresses a node may connect: public ones, and those that the operator allows.

use crate::IpRange;
use std::net::{IpAddr, Ipv4Addr};

/// The global unicast addresses of IPv6. All others are not public.
const GLOBAL_UNICAST: IpRange = IpRange::v6([0x2000, 0], 3);
/// NAT64, RFC 6052: the last 32 bits are an IPv4 address.
const NAT64: IpRange = IpRange::v6([0x64, 0xff9b], 96);
/// 6to4, RFC 3056: the 32 bits after the prefix are an IPv4 address.
const SIX_TO_FOUR: IpRange = IpRange::v6([0x2002, 0], 16);

/// The ranges for special purposes (RFC 6890 and its successors) that are not public.
const SPECIAL: &[IpRange] = &[
    IpRange::v4([0, 0, 0, 0], 8),        // this host
    IpRange::v4([10, 0, 0, 0], 8),       // private
    IpRange::v4([100, 64, 0, 0], 10),    // carrier-grade NAT
    IpRange::v4([127, 0, 0, 0], 8),      // loopback
    IpRange::v4([168, 63, 129, 16], 32), // the host's services in Azure
    IpRange::v4([169, 254, 0, 0], 16),   // link-local, with the metadata services of clouds
    IpRange::v4([172, 16, 0, 0], 12),    // private
    IpRange::v4([192, 0, 0, 0], 24),     // protocol assignments
    IpRange::v4([192, 0, 2, 0], 24),     // documentation
    IpRange::v4([192, 88, 99, 0], 24),   // relays of 6to4
    IpRange::v4([192, 168, 0, 0], 16),   // private
    IpRange::v4([198, 18, 0, 0], 15),    // benchmarks
    IpRange::v4([198, 51, 100, 0], 24),  // documentation
    IpRange::v4([203, 0, 113, 0], 24),   // documentation
    IpRange::v4([224, 0, 0, 0], 3),      // multicast, reserved, broadcast
    IpRange::v6([0x2001, 0], 23),        // protocol assignments, with Teredo
    IpRange::v6([0x2001, 0xdb8], 32),    // documentation
    IpRange::v6([0x3fff, 0], 20),        // documentation
];

/// The rule for addresses.
#[derive(Debug)]
pub(crate) struct AddressGuard {
    /// The setting `egress.allow`.
    pub(crate) allowed: Vec<IpRange>,
}

impl AddressGuard {
    /// The address to connect to; `None` if it is refused. An IPv4 address in IPv6 notation becomes that IPv4 address.
    pub(crate) fn admit(&self, address: IpAddr) -> Option<IpAddr> {
        let address = address.to_canonical();
        (is_public(address) || self.allowed.iter().any(|range| range.contains(address))).then_some(address)
    }
}

/// An address that a gateway translates to IPv4 is as public as the result.
fn is_public(address: IpAddr) -> bool {
    if let IpAddr::V6(long) = address {
        match long.octets() {
            [.., a, b, c, d] if NAT64.contains(address) => {
                return is_public(Ipv4Addr::new(a, b, c, d).into());
            }
            [_, _, a, b, c, d, ..] if SIX_TO_FOUR.contains(address) => {
                return is_public(Ipv4Addr::new(a, b, c, d).into());
            }
            _ if !GLOBAL_UNICAST.contains(address) => return false,
            _ => {}
        }
    }
    !SPECIAL.iter().any(|range| range.contains(address))
}
