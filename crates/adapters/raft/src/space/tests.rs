//! Tests of a disk that fills up and gets space again.

use super::*;
use crate::codec::command::encode_command;
use domain::{
    Actor, Command, ConfigId, ConfigKey, DeletionRequest, EnvironmentName, Message, Precondition,
    ProjectName, Proposal, Provenance, RequestId, Timestamp,
};
use std::time::Duration;

const MIB: u64 = 1024 * 1024;

/// A disk with the given number of free bytes, minus the reserve in the folder.
#[derive(Debug, Default)]
struct FakeDisk(AtomicU64);

impl Disk for FakeDisk {
    fn measure(&self, folder: &Path) -> io::Result<DiskSpace> {
        let reserve = std::fs::metadata(folder.join("reserve")).map_or(0, |found| found.len());
        Ok(DiskSpace { free: self.0.load(Ordering::Relaxed).saturating_sub(reserve), total: 1024 * MIB })
    }
}

struct World {
    dir: tempfile::TempDir,
    disk: Arc<FakeDisk>,
    space: Space,
}

impl World {
    fn new() -> Self {
        let dir = tempfile::tempdir().expect("a folder");
        let disk = Arc::new(FakeDisk::default());
        let log = dir.path().join("log");
        std::fs::create_dir(&log).expect("a folder");
        let space = Space::watch(dir.path(), &log, SpaceLimits { free_bytes_min: 64 * MIB }, disk.clone());
        Self { dir, disk, space }
    }

    fn free(&self, bytes: u64) -> Level {
        self.disk.0.store(bytes, Ordering::Relaxed);
        self.space.refresh();
        self.space.level()
    }

    fn has_reserve(&self) -> bool {
        self.dir.path().join("reserve").exists()
    }
}

fn encoded(command: Command) -> Vec<u8> {
    let proposal = Proposal {
        command,
        actor: Actor::System,
        request_id: RequestId::parse("r").expect("an id"),
        at: Timestamp(0),
        idempotency: None,
        user_rights: None,
        provenance: Provenance::default(),
    };
    encode_command(&proposal).expect("bytes")
}

fn project() -> ProjectName {
    ProjectName::parse("p").expect("a name")
}

fn growing() -> Vec<u8> {
    encoded(Command::CreateProject { name: project(), display_name: domain::DisplayName::default() })
}

fn shrinking() -> Vec<u8> {
    let id = ConfigId {
        project: project(),
        environment: EnvironmentName::parse("default").expect("a name"),
        key: ConfigKey::parse("k").expect("a key"),
    };
    encoded(Command::DeleteConfig(DeletionRequest {
        id,
        expected: Precondition::Present,
        message: Message::default(),
    }))
}

fn upkeep() -> Vec<u8> {
    encoded(Command::PruneHistory { pruned: Vec::new() })
}

fn refused(space: &Space) -> [bool; 3] {
    [growing(), shrinking(), upkeep()].map(|command| space.refuses(&command))
}

#[test]
fn growing_commands_are_refused_only_below_the_limit() {
    let world = World::new();
    assert_eq!(world.free(100 * MIB), Level::Ample);
    assert_eq!(refused(&world.space), [false; 3]);
    assert_eq!(world.free(63 * MIB), Level::Low);
    assert_eq!(refused(&world.space), [true, false, false]);
    // The level does not flap at the limit.
    assert_eq!(world.free(65 * MIB), Level::Low);
    assert_eq!(world.free(72 * MIB), Level::Ample);
    assert_eq!(refused(&world.space), [false; 3]);
    // The request exceeds the free space, so the reserve is deleted.
    assert!(!world.space.has_room(u64::MAX));
    assert_eq!(world.free(MIB), Level::Full);
    assert_eq!(refused(&world.space), [true, true, false]);
    assert_eq!(world.free(500 * MIB), Level::Ample);
}

#[test]
fn the_reserve_is_released_when_needed_and_created_again() {
    let world = World::new();
    world.free(500 * MIB);
    assert!(world.has_reserve(), "no reserve; TMPDIR must be on a file system that can allocate space");
    world.free(70 * MIB);
    assert!(world.has_reserve());
    // Another program used all space except the reserve of 16 MiB.
    assert_eq!(world.free(16 * MIB), Level::Low, "the reserve counts as free space");
    assert!(world.has_reserve(), "the reserve is not released before it is needed");
    assert!(world.space.has_room(15 * MIB));
    assert!(!world.has_reserve(), "the reserve is released when it is needed");
    assert!(!world.space.has_room(17 * MIB));
    world.free(90 * MIB);
    assert!(world.space.has_room_above_limit(26 * MIB));
    assert!(!world.space.has_room_above_limit(27 * MIB), "a snapshot must not cause refusals");
    assert!(!world.has_reserve(), "the reserve needs more free space");
    world.free(500 * MIB);
    assert!(world.has_reserve());
}

#[test]
fn blocks_are_allocated_behind_the_end_of_the_log() {
    use std::os::unix::fs::MetadataExt as _;
    let world = World::new();
    let file = world.dir.path().join("log/r-00_000_000.wal");
    std::fs::write(&file, b"entries").expect("written");
    world.free(500 * MIB);
    let found = std::fs::metadata(&file).expect("a file");
    assert_eq!(found.len(), 7, "the length of the file is unchanged");
    if world.has_reserve() {
        assert!(found.blocks() * 512 >= 4 * MIB, "{} blocks", found.blocks());
    }
}

#[tokio::test(start_paused = true)]
async fn the_leader_refuses_commands_while_a_responding_member_is_low() {
    let space = Space::default();
    assert_eq!(refused(&space), [false; 3]);
    space.heard(2, "b", Level::Ample);
    space.heard(3, "c", Level::Low);
    assert_eq!(refused(&space), [true, false, false]);
    assert_eq!(space.level(), Level::Ample, "its own disk has enough space");
    // The report of a member that stops responding expires, and no longer blocks commands.
    tokio::time::advance(Duration::from_secs(4)).await;
    assert_eq!(refused(&space), [false; 3]);
    space.heard(3, "c", Level::Full);
    assert_eq!(refused(&space), [true, true, false]);
    space.heard(3, "c", Level::Ample);
    assert_eq!(refused(&space), [false; 3]);
}

#[test]
fn the_default_limit_depends_on_the_size_of_the_disk() {
    let limit = |total| SpaceLimits::default().limit(total);
    assert_eq!(limit(64 * MIB), 16 * MIB);
    assert_eq!(limit(2048 * MIB), 256 * MIB);
    assert_eq!(limit(10 * 1024 * MIB), 512 * MIB);
    assert_eq!(limit(1024 * 1024 * MIB), 1024 * MIB);
    assert_eq!(SpaceLimits { free_bytes_min: 7 }.limit(1024 * MIB), 7);
}

#[tokio::test(start_paused = true)]
async fn a_shortage_names_the_members_that_report_it() {
    let space = Space::default();
    space.heard(2, "b", Level::Low);
    space.heard(3, "c", Level::Full);
    space.heard(4, "d", Level::Ample);
    assert_eq!(space.shortage("a"), "the members b, c are low on disk space");

    tokio::time::advance(std::time::Duration::from_secs(4)).await;
    space.heard(3, "c", Level::Low);
    assert_eq!(space.shortage("a"), "the member c is low on disk space");
}
