//! Stores the newest audit anchor (the verified start and end of the audit log) in the data folder, so that
//! `guardian audit verify` can read it while the node runs.

use anyhow::Context as _;
use domain::AuditAnchor;
use operating_system::files;
use std::io::{ErrorKind, Write as _};
use std::path::Path;

const FILE: &str = "audit-anchor.json";

/// Reads the last anchor that the node of this data folder stored; `None` if there is none.
pub(crate) fn read(data_dir: &Path) -> anyhow::Result<Option<AuditAnchor>> {
    let path = data_dir.join(FILE);
    match std::fs::read(&path) {
        Ok(bytes) => {
            let anchor = serde_json::from_slice(&bytes);
            anchor.map(Some).with_context(|| format!("{} cannot be read", path.display()))
        }
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).with_context(|| format!("{} cannot be read", path.display())),
    }
}

/// Replaces the stored anchor.
pub fn write(data_dir: &Path, anchor: &AuditAnchor) -> anyhow::Result<()> {
    let text = serde_json::to_vec(anchor)?;
    Ok(files::replace(&data_dir.join(FILE), 0o666, |file| file.write_all(&text))?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{AuditPosition, Digest, Timestamp};

    #[test]
    fn a_stored_anchor_is_read_back() {
        let dir = tempfile::tempdir().expect("a folder");
        assert_eq!(read(dir.path()).expect("nothing"), None);
        let place = |number| AuditPosition { number, head: Digest([7; 32]) };
        let anchor = AuditAnchor { cut: place(1), end: place(9), at: Timestamp(5) };
        for _ in 0..2 {
            write(dir.path(), &anchor).expect("written");
            assert_eq!(read(dir.path()).expect("read"), Some(anchor));
        }
        std::fs::write(dir.path().join(FILE), "{").expect("written");
        assert!(read(dir.path()).is_err(), "a damaged anchor does not count as missing");
    }
}
