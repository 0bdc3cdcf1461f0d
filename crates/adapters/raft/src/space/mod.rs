//! Disk space of this node and the other members, and the commands that are refused when it is low.
//!
//! A log write that fails for lack of space ends the process, because the node cannot know what reached the disk. So
//! each node measures its space continuously, and reports it to the leader with every append response. The leader
//! refuses commands that increase disk use while any responding member is low on space, because followers must store
//! every command too. A reserve file and preallocated log blocks provide space until the refusals take effect, even if
//! other programs fill the disk. The refusals end automatically when there is space again.

mod level;
mod members;
mod reserve;
#[cfg(test)]
mod tests;

pub use level::{Level, SpaceLimits};

use crate::codec::command::decode_command;
use crate::type_config::NodeId;
use members::MemberLevels;
use parking_lot::Mutex;
use reserve::Reserve;
use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU64, Ordering};
use std::time::Duration;

/// The interval between measurements.
pub const MEASURE_INTERVAL: Duration = Duration::from_millis(100);
/// The longest further wait while no entry is applied and the disk is far from full.
pub const IDLE_MEASURE_DELAY: Duration = Duration::from_secs(1);
/// A disk is far from full while this many bytes are free beyond the limit: more than a disk writes during that wait.
const FAR_FROM_FULL_BYTES: u64 = 4 * 1024 * 1024 * 1024;

/// The space of a disk, in bytes.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct DiskSpace {
    /// The space that this process may still use.
    pub free: u64,
    /// The size of the file system.
    pub total: u64,
}

/// Measures the disk that holds a folder.
pub trait Disk: Send + Sync + fmt::Debug {
    /// Measures the disk now.
    fn measure(&self, folder: &Path) -> io::Result<DiskSpace>;
}

/// The file systems of this machine.
#[derive(Clone, Copy, Debug, Default)]
pub struct FileSystems;

impl Disk for FileSystems {
    fn measure(&self, folder: &Path) -> io::Result<DiskSpace> {
        let stats = rustix::fs::statvfs(folder)?;
        let bytes = |blocks: u64| blocks.saturating_mul(stats.f_frsize);
        Ok(DiskSpace { free: bytes(stats.f_bavail), total: bytes(stats.f_blocks) })
    }
}

/// Numbers for probes and metrics; all 0 if nothing is measured.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct SpaceStats {
    /// Free bytes, including the reserve.
    pub free: u64,
    /// Commands that increase disk use are refused when fewer bytes than this are free.
    pub limit: u64,
    /// The level of this node.
    pub level: Level,
    /// The worst level among this node and the members that respond to it.
    pub cluster: Level,
}

/// The disk space of this node and of its followers.
#[derive(Debug, Default)]
pub struct Space {
    watched: Option<WatchedSpace>,
    members: MemberLevels,
}

#[derive(Debug)]
struct WatchedSpace {
    folder: PathBuf,
    limits: SpaceLimits,
    disk: Arc<dyn Disk>,
    reserve: Mutex<Reserve>,
    free: AtomicU64,
    limit: AtomicU64,
    level: AtomicU8,
    unmeasured: AtomicBool,
}

impl Space {
    /// Watches the disk of a data folder, with the log in `log`.
    pub fn watch(folder: &Path, log: &Path, limits: SpaceLimits, disk: Arc<dyn Disk>) -> Self {
        let watched = WatchedSpace {
            folder: folder.to_owned(),
            limits,
            disk,
            reserve: Mutex::new(Reserve::open(folder, log)),
            free: AtomicU64::new(0),
            limit: AtomicU64::new(0),
            level: AtomicU8::new(Level::Ample as u8),
            unmeasured: AtomicBool::new(false),
        };
        Self { watched: Some(watched), members: MemberLevels::default() }
    }

    /// Measures the disk and updates the level and the reserve. Blocks on disk I/O.
    pub fn refresh(&self) {
        if let Some(watched) = &self.watched {
            watched.refresh();
        }
    }

    /// The level of this node's own disk.
    pub fn level(&self) -> Level {
        self.watched.as_ref().map_or(Level::Ample, WatchedSpace::level)
    }

    /// Whether the last measurement leaves time for [`IDLE_MEASURE_DELAY`].
    pub fn is_far_from_full(&self) -> bool {
        let stats = self.stats();
        stats.free.saturating_sub(stats.limit) > FAR_FROM_FULL_BYTES
    }

    /// The numbers of the last measurement.
    pub fn stats(&self) -> SpaceStats {
        let Some(watched) = &self.watched else { return SpaceStats::default() };
        let free = watched.free.load(Ordering::Relaxed);
        let limit = watched.limit.load(Ordering::Relaxed);
        SpaceStats { free, limit, level: watched.level(), cluster: self.cluster_level() }
    }

    /// Records the level that the member `name` reported.
    pub fn heard(&self, member: NodeId, name: &str, level: Level) {
        self.members.heard(member, name, level);
    }

    /// Whether this node's own disk is below its limit.
    pub(crate) fn is_low(&self) -> bool {
        self.level() != Level::Ample
    }

    /// Says which members are low on space, for an error message.
    pub(crate) fn shortage(&self, own_name: &str) -> String {
        let mut names = self.members.low();
        if self.is_low() {
            names.push(own_name.to_owned());
        }
        names.sort();
        describe_shortage(&names)
    }

    fn cluster_level(&self) -> Level {
        self.level().max(self.members.worst())
    }

    /// Whether an encoded command is refused for lack of space.
    pub fn refuses(&self, command: &[u8]) -> bool {
        let level = self.cluster_level();
        // A malformed command is refused elsewhere.
        level != Level::Ample
            && decode_command(command).is_ok_and(|proposal| match level {
                Level::Ample => false,
                Level::Low => {
                    matches!(proposal.command.properties().weight, domain::CommandWeight::Grows { .. })
                }
                Level::Full => proposal.command.properties().weight != domain::CommandWeight::Upkeep,
            })
    }

    /// Whether `bytes` can be written, if necessary by using the reserve. Blocks on disk I/O.
    pub fn has_room(&self, bytes: u64) -> bool {
        self.watched.as_ref().is_none_or(|watched| watched.has_room(bytes))
    }

    /// Whether free space stays above the limit after `bytes` are written. Blocks on disk I/O.
    pub fn has_room_above_limit(&self, bytes: u64) -> bool {
        self.watched.as_ref().is_none_or(|watched| {
            let free = watched.disk.measure(&watched.folder).map(|measured| measured.free);
            let limit = watched.limit.load(Ordering::Relaxed);
            free.is_ok_and(|free| free >= bytes.saturating_add(limit))
        })
    }
}

/// Says that these members are low on space. There are none if the shortage has just ended.
pub(crate) fn describe_shortage(names: &[String]) -> String {
    match names {
        [] => "a member is low on disk space".to_owned(),
        [name] => format!("the member {name} is low on disk space"),
        _ => format!("the members {} are low on disk space", names.join(", ")),
    }
}

impl WatchedSpace {
    fn level(&self) -> Level {
        Level::from_number(self.level.load(Ordering::Relaxed).into())
    }

    fn reserve(&self) -> parking_lot::MutexGuard<'_, Reserve> {
        self.reserve.lock()
    }

    fn refresh(&self) {
        let measured = match self.disk.measure(&self.folder) {
            Ok(measured) => measured,
            Err(error) => {
                if !self.unmeasured.swap(true, Ordering::Relaxed) {
                    tracing::warn!(%error, "free disk space cannot be measured: disk-full protection is off");
                }
                return;
            }
        };
        self.unmeasured.store(false, Ordering::Relaxed);

        let limit = self.limits.limit(measured.total);
        let mut reserve = self.reserve();
        // The reserve counts as free, so that creating or releasing it does not change the level.
        let free = measured.free.saturating_add(reserve.held());
        let before = self.level();
        let now = level::next(before, free, limit, reserve::size(limit));
        self.free.store(free, Ordering::Relaxed);
        self.limit.store(limit, Ordering::Relaxed);
        self.level.store(now as u8, Ordering::Relaxed);
        reserve.adjust(measured.free, limit);
        drop(reserve);

        match (before, now) {
            (before, now) if before == now => {}
            (_, Level::Ample) => tracing::info!(
                free_bytes = free,
                limit_bytes = limit,
                "disk space available again: changes are accepted"
            ),
            (_, Level::Low) => tracing::warn!(
                alarm = "disk_full",
                free_bytes = free,
                limit_bytes = limit,
                "disk nearly full: the cluster refuses changes that increase disk use"
            ),
            (_, Level::Full) => tracing::error!(
                alarm = "disk_full",
                free_bytes = free,
                limit_bytes = limit,
                "disk full: the cluster refuses all changes by clients"
            ),
        }
    }

    fn has_room(&self, bytes: u64) -> bool {
        let room = || self.disk.measure(&self.folder).is_ok_and(|measured| measured.free >= bytes);
        room() || (self.reserve().give_up() && room())
    }
}
