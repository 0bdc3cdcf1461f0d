//! A folder with copies of the last known state, used to start when no node can be reached. Copies may contain secrets,
//! so only their owner can read them. Damaged copies are refused.

use crc32fast::Hasher;
use operating_system::files;
use parking_lot::{Mutex, MutexGuard};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fs::{self, DirBuilder, File, TryLockError};
use std::io::{self, BufWriter, ErrorKind, Seek as _, Write};
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use time::OffsetDateTime;

/// The start of a copy's first line. The line ends with the checksum of the remaining lines.
const HEADER: &str = "guardian copy 1 crc32 ";
/// The same for a copy with withheld configs. Older releases refuse it; they would take such a config for `null`.
const PARTIAL_HEADER: &str = "guardian copy 2 crc32 ";
const LOCK: &str = "lock";
const OWNER_ONLY: u32 = 0o600;

/// A folder with copies, used by one process.
#[derive(Debug)]
pub struct StateFolder {
    path: PathBuf,
    /// The lock on the folder, held until the `StateFolder` is dropped.
    lock: Mutex<File>,
}

impl Drop for StateFolder {
    fn drop(&mut self) {
        // Closing the file is not enough: a child process has a copy of it between `fork` and `exec`.
        let _ = self.lock().unlock();
    }
}

impl StateFolder {
    /// Opens a folder, or creates it with access for its owner only.
    ///
    /// Fails if another process uses the folder. Also fails if another user owns it or can write to it, because that
    /// user could change the copies.
    pub fn open(path: &Path) -> io::Result<Self> {
        Ok(Self { path: path.to_owned(), lock: Mutex::new(Self::claim(path)?) })
    }

    /// Whether a process has opened the folder at this path.
    pub fn is_in_use(path: &Path) -> bool {
        File::open(path.join(LOCK))
            .is_ok_and(|lock| matches!(lock.try_lock_shared(), Err(TryLockError::WouldBlock)))
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Creates and checks the folder. Returns its lock.
    fn claim(path: &Path) -> io::Result<File> {
        DirBuilder::new().recursive(true).mode(0o700).create(path)?;
        let folder = fs::metadata(path)?;
        let own = rustix::process::geteuid().as_raw();
        if folder.uid() != own {
            return Err(io::Error::other(format!("it belongs to the user {}, not to {own}", folder.uid())));
        }
        if folder.mode() & 0o022 != 0 {
            let mode = folder.mode() & 0o777;
            return Err(io::Error::other(format!("others can write to it (mode {mode:o}): run chmod 700")));
        }
        let lock = private(&path.join(LOCK))?;
        match lock.try_lock() {
            Ok(()) => Ok(lock),
            Err(TryLockError::WouldBlock) => Err(io::Error::other("another process uses it")),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    fn lock(&self) -> MutexGuard<'_, File> {
        self.lock.lock()
    }

    /// The path of a file that is to be written. Creates the folder again if it was deleted.
    fn writable(&self, name: &str) -> io::Result<PathBuf> {
        let mut lock = self.lock();
        if !self.path.exists() {
            *lock = Self::claim(&self.path)?;
        }
        Ok(self.path.join(name))
    }

    /// Reads a copy and its age; `None` if there is none. Fails if it is damaged.
    pub fn read<T: DeserializeOwned>(&self, name: &str) -> io::Result<Option<(T, Duration)>> {
        let path = self.path.join(name);
        let text = match fs::read_to_string(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            text => text?,
        };
        let damaged = || io::Error::new(ErrorKind::InvalidData, "the copy is damaged");
        let (header, body) = text.split_once('\n').ok_or_else(damaged)?;
        let checksum = header.strip_prefix(HEADER).or_else(|| header.strip_prefix(PARTIAL_HEADER));
        let checksum = checksum.and_then(|text| text.parse::<u32>().ok()).ok_or_else(damaged)?;
        if crc32fast::hash(body.as_bytes()) != checksum {
            return Err(damaged());
        }
        let written = OffsetDateTime::from(fs::metadata(path)?.modified()?);
        // If the clock was set back, the copy's timestamp may be in the future.
        let age = (OffsetDateTime::now_utc() - written).try_into().unwrap_or_default();
        Ok(Some((serde_json::from_str(body)?, age)))
    }

    /// Replaces a copy. `age` is the time since the content was current. After an error, the previous copy stays.
    pub fn write<T: Serialize>(&self, name: &str, content: &T, age: Duration) -> io::Result<()> {
        self.write_configs(name, content, age, false)
    }

    /// As [`Self::write`]. `is_partial` says whether the content has [withheld](super::secrets) configs.
    pub fn write_configs<T: Serialize>(
        &self,
        name: &str,
        content: &T,
        age: Duration,
        is_partial: bool,
    ) -> io::Result<()> {
        let start = if is_partial { PARTIAL_HEADER } else { HEADER };
        files::replace(&self.writable(name)?, OWNER_ONLY, |file| fill(file, start, content, age))
    }

    /// Sets the age of a copy.
    pub fn set_age(&self, name: &str, age: Duration) -> io::Result<()> {
        File::options().append(true).open(self.path.join(name))?.set_modified(moment(age))
    }

    /// Creates a marker file, which remains if the process is killed.
    pub fn mark(&self, name: &str) -> io::Result<()> {
        private(&self.writable(name)?).map(drop)
    }

    /// Whether a marker file exists.
    pub fn is_marked(&self, name: &str) -> bool {
        self.path.join(name).exists()
    }

    /// Removes a marker file or a copy.
    pub fn remove(&self, name: &str) {
        // The file may not exist.
        let _ = fs::remove_file(self.path.join(name));
    }
}

/// Writes to a file, and computes the checksum of the bytes written.
struct ChecksumWriter<'a> {
    file: BufWriter<&'a mut File>,
    checksum: Hasher,
}

impl Write for ChecksumWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let count = self.file.write(bytes)?;
        self.checksum.update(&bytes[..count]);
        Ok(count)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

/// Streams a copy to a file, because the copy may be large.
fn fill(file: &mut File, start: &str, content: &impl Serialize, age: Duration) -> io::Result<()> {
    let mut body = ChecksumWriter { file: BufWriter::new(file), checksum: Hasher::new() };
    // The zero is a placeholder; the checksum overwrites it after the content is written.
    body.file.write_all(header(start, 0).as_bytes())?;
    serde_json::to_writer(&mut body, content)?;
    let file = body.file.into_inner().map_err(io::IntoInnerError::into_error)?;
    let checksum = body.checksum.finalize();
    file.rewind()?;
    file.write_all(header(start, checksum).as_bytes())?;
    file.set_modified(moment(age))
}

/// The first line, which always has the same length.
fn header(start: &str, checksum: u32) -> String {
    format!("{start}{checksum:010}\n")
}

/// The time at which content of this age was current.
fn moment(age: Duration) -> SystemTime {
    SystemTime::from(OffsetDateTime::now_utc()).checked_sub(age).unwrap_or(SystemTime::UNIX_EPOCH)
}

/// Opens a file that only its owner can read, or creates it.
fn private(path: &Path) -> io::Result<File> {
    File::options().create(true).truncate(false).write(true).mode(OWNER_ONLY).open(path)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs::Permissions;
    use std::os::unix::fs::PermissionsExt as _;

    #[test]
    fn every_damage_of_a_copy_is_found() {
        let home = tempfile::tempdir().expect("a folder");
        let folder = StateFolder::open(&home.path().join("state")).expect("it is new");
        assert_eq!(folder.read::<String>("a").expect("no copy"), None);
        folder.write("a", &"two", Duration::ZERO).expect("it can be written");
        assert_eq!(folder.read::<String>("a").expect("a copy").expect("it exists").0, "two");
        let path = home.path().join("state/a");
        assert_eq!(fs::metadata(&path).expect("the file").mode() & 0o777, 0o600);
        let good = fs::read(&path).expect("the file");
        for at in 0..good.len() {
            let mut bad = good.clone();
            bad[at] ^= 1;
            fs::write(&path, &bad).expect("it can be written");
            assert!(folder.read::<String>("a").is_err(), "byte {at}");
            fs::write(&path, &good[..at]).expect("it can be written");
            assert!(folder.read::<String>("a").is_err(), "{at} bytes");
        }
    }

    #[test]
    fn a_copy_is_as_old_as_its_content() {
        let home = tempfile::tempdir().expect("a folder");
        let folder = StateFolder::open(&home.path().join("state")).expect("it is new");
        let hour = Duration::from_hours(1);
        let age = || folder.read::<u8>("a").expect("a copy").expect("it exists").1;
        folder.write("a", &1, hour).expect("it can be written");
        assert!(age() >= hour && age() < hour * 2, "{:?}", age());
        folder.set_age("a", Duration::ZERO).expect("there is a copy");
        assert!(age() < hour, "{:?}", age());
        // If the clock was set back, a copy's timestamp may be in the future.
        let later = SystemTime::now() + hour;
        let copy = File::options().append(true).open(home.path().join("state/a")).expect("the file");
        copy.set_modified(later).expect("the time can be set");
        assert_eq!(age(), Duration::ZERO);
    }

    #[test]
    fn a_folder_of_others_is_refused() {
        let home = tempfile::tempdir().expect("a folder");
        let first = StateFolder::open(home.path()).expect("it is private");
        assert!(
            StateFolder::open(home.path()).expect_err("it is in use").to_string().contains("another process")
        );
        drop(first);
        fs::set_permissions(home.path(), Permissions::from_mode(0o770)).expect("the mode can be set");
        assert!(
            StateFolder::open(home.path()).expect_err("a group can write").to_string().contains("mode 770")
        );
    }

    #[test]
    fn a_copy_of_the_lock_file_does_not_keep_the_folder_locked() {
        let home = tempfile::tempdir().expect("a folder");
        let first = StateFolder::open(home.path()).expect("it is new");
        let _inherited = first.lock().try_clone().expect("a second handle");
        assert!(StateFolder::open(home.path()).is_err());
        drop(first);
        StateFolder::open(home.path()).expect("it is free");
    }
}
