//! Levels of free disk space.

/// The default limit is the size of the disk divided by this.
const PART_OF_DISK: u64 = 20;
/// Smallest default limit, in bytes.
const LIMIT_BYTES_MIN: u64 = 256 * 1024 * 1024;
/// Maximum default limit, in bytes.
const LIMIT_BYTES_MAX: u64 = 1024 * 1024 * 1024;
/// The default limit is at most the size of the disk divided by this, even if that is below `LIMIT_BYTES_MIN`.
const PART_OF_DISK_MAX: u64 = 4;
/// Hysteresis: the level returns to `Ample` only when free space reaches `limit + limit / HYSTERESIS_PART`.
const HYSTERESIS_PART: u64 = 8;

/// The level of free disk space of a node. Sent to the leader, so the numeric values must never change.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
#[repr(u8)]
pub enum Level {
    /// Enough.
    #[default]
    Ample = 0,
    /// Below the limit: commands that increase disk use are refused.
    Low = 1,
    /// Nearly full: only upkeep is accepted, such as pruning, revocations and membership changes.
    Full = 2,
}

impl Level {
    /// The level with this number. A higher number, which a newer release may send, counts as `Full`.
    pub fn from_number(number: u32) -> Self {
        match number {
            0 => Self::Ample,
            1 => Self::Low,
            _ => Self::Full,
        }
    }
}

/// The configured limit of free disk space.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct SpaceLimits {
    /// The limit, in bytes; 0 means a share of the disk.
    pub free_bytes_min: u64,
}

impl SpaceLimits {
    /// The limit for a disk of `total` bytes, in bytes.
    pub fn limit(&self, total: u64) -> u64 {
        if self.free_bytes_min > 0 {
            return self.free_bytes_min;
        }
        (total / PART_OF_DISK).clamp(LIMIT_BYTES_MIN, LIMIT_BYTES_MAX).min(total / PART_OF_DISK_MAX)
    }
}

/// The new level, given the previous level `before` and `free` bytes (including the reserve).
pub(super) fn next(before: Level, free: u64, limit: u64, reserve: u64) -> Level {
    let ample_from =
        if before == Level::Ample { limit } else { limit.saturating_add(limit / HYSTERESIS_PART) };
    if free < reserve / 2 {
        Level::Full
    } else if free < ample_from {
        Level::Low
    } else {
        Level::Ample
    }
}
