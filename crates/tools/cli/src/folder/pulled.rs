//! The file `.pulled`: the versions that `pull` has fetched and that no `apply` has written. A file that was edited after
//! that builds on such a version, so it may overwrite it.
//!
//! The server cannot keep this. A pull that is never committed would then let an older commit overwrite a hotfix.

use super::comments::write_file;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;

pub const FILE: &str = ".pulled";
const HEAD: &str = "# The versions that `guardian pull` has fetched. Commit this file with the others.\n";

/// By `ENVIRONMENT/KEY`.
#[derive(Debug, Default)]
pub struct PulledVersions(BTreeMap<String, u64>);

impl PulledVersions {
    pub fn read(folder: &Path) -> Result<Self> {
        let path = folder.join(FILE);
        let text = match std::fs::read_to_string(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
            text => text.map_err(|error| Failure::io(path.display(), &error))?,
        };
        let entry = |line: &str| {
            let entry = line
                .rsplit_once(' ')
                .and_then(|(name, version)| Some((name.to_owned(), version.parse().ok()?)));
            entry.ok_or_else(|| {
                Failure::usage(format!("{}: {line:?} is not a config with its version", path.display()))
                    .advise("delete the file, and run `guardian pull`")
            })
        };
        let lines = text.trim_start_matches('\u{feff}').lines().map(str::trim);
        lines
            .filter(|line| !line.is_empty() && !line.starts_with('#'))
            .map(entry)
            .collect::<Result<_>>()
            .map(Self)
    }

    pub fn add(&mut self, environment: &str, key: &str, version: u64) {
        self.0.insert(format!("{environment}/{key}"), version);
    }

    pub fn has(&self, environment: &str, key: &str, version: u64) -> bool {
        self.0.get(&format!("{environment}/{key}")) == Some(&version)
    }

    /// Without any version, removes the file.
    pub fn write(&self, folder: &Path) -> Result {
        let path = folder.join(FILE);
        let written = if self.0.is_empty() {
            std::fs::remove_file(&path)
                .or_else(|error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) })
        } else {
            let lines: Vec<_> = self.0.iter().map(|(name, version)| format!("{name} {version}\n")).collect();
            write_file(&path, &format!("{HEAD}{}", lines.concat()))
        };
        written.map_err(|error| Failure::io(path.display(), &error))
    }
}
