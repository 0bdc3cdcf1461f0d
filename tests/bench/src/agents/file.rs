//! The files that agents write, and when they changed.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result, ensure};
use tokio::time::{Instant, sleep};

/// Time limit for a change to reach all files.
const DEADLINE: Duration = Duration::from_mins(2);
/// Pause between two checks of the files.
const PAUSE: Duration = Duration::from_millis(20);
/// Maximum error of a file's timestamp, in microseconds. The kernel uses the time of its last clock tick, so the
/// timestamp may be too early.
const TICK_US: u64 = 10_000;

/// Microseconds since 1970.
pub fn now_us() -> Result<u64> {
    Ok(SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?.as_micros().try_into()?)
}

/// A document with a number and at least `bytes` bytes.
pub fn document(number: u64, bytes: usize) -> String {
    format!("{{\"number\":{number},\"padding\":\"{}\"}}", "x".repeat(bytes))
}

/// Waits until each file was written after `since_us` and contains the document with this number. Returns the
/// timestamps of the files, in microseconds since 1970.
///
/// Agents rename each file to its final path, which sets its change time (ctime). So no file watcher is needed.
pub async fn wait(files: &[PathBuf], number: u64, since_us: u64) -> Result<Vec<u64>> {
    let deadline = Instant::now() + DEADLINE;
    let mut times = Vec::with_capacity(files.len());
    let mut waiting: Vec<&PathBuf> = files.iter().collect();
    loop {
        let mut later = Vec::new();
        for path in waiting {
            match changed_us(path, number, since_us)? {
                Some(time) => times.push(time),
                None => later.push(path),
            }
        }
        let Some(first) = later.first() else { return Ok(times) };
        ensure!(
            Instant::now() < deadline,
            "{} files do not have change {number}, such as {}",
            later.len(),
            first.display()
        );
        waiting = later;
        sleep(PAUSE).await;
    }
}

/// The time at which a file got the document with this number; `None` if it has another document or does not exist.
fn changed_us(path: &Path, number: u64, since_us: u64) -> Result<Option<u64>> {
    let Ok(file) = fs::metadata(path) else { return Ok(None) };
    let time = u64::try_from(file.ctime())? * 1_000_000 + u64::try_from(file.ctime_nsec())? / 1000;
    if time + TICK_US < since_us {
        return Ok(None);
    }
    let text = fs::read_to_string(path).with_context(|| path.display().to_string())?;
    Ok(text.starts_with(&format!("{{\"number\":{number},")).then_some(time))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_file_has_the_time_at_which_it_was_moved() -> Result<()> {
        let folder = tempfile::tempdir()?;
        let path = folder.path().join("a");
        let other = folder.path().join("b");
        fs::write(&other, document(7, 10))?;
        sleep(Duration::from_millis(50)).await;
        let since = now_us()?;
        assert_eq!(changed_us(&path, 7, since)?, None, "it does not exist");
        assert_eq!(changed_us(&other, 7, since)?, None, "it is older");
        fs::rename(&other, &path)?;
        assert_eq!(changed_us(&path, 6, since)?, None, "it has another number");
        let times = wait(&[path], 7, since).await?;
        assert!(times.len() == 1 && times[0] + TICK_US >= since && times[0] <= now_us()?, "{times:?}");
        Ok(())
    }
}
