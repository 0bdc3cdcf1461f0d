//! An archive, unpacked: the files of a released program, and the responses that it gave.

use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use testkit::{RunFolder, workspace};

/// What `scripts/released-data` recorded.
#[derive(Debug, Deserialize)]
pub struct Manifest {
    pub format_version: u64,
    /// When the released program stopped, in seconds since 1970.
    pub written_at: i64,
    /// The settings that override `guardian.toml`.
    pub settings: BTreeMap<String, String>,
    pub admin_key: String,
    pub credentials: Credentials,
    /// Ids and credentials by project, and those of the `users`. Since format 3.
    #[serde(default)]
    pub handles: serde_json::Value,
    pub exchanges: Vec<Exchange>,
}

/// The credentials that users had when the released program stopped.
#[derive(Debug, Deserialize)]
pub struct Credentials {
    /// The password of all users.
    pub password: String,
    /// User ids by the address as its user enters it.
    pub sign_ins: BTreeMap<String, String>,
    /// The tokens of open invitations to the project `edited`, by address.
    pub invitations: BTreeMap<String, String>,
    /// The tokens of an editor of the project `edited`.
    pub access_token: Option<String>,
    pub refresh_token: String,
    /// The second factor of `tess`.
    pub totp_uri: String,
    pub recovery_code: String,
    /// A password reset for `rita`.
    pub reset_token: String,
}

/// A request, and the response of the released program.
#[derive(Debug, Deserialize)]
pub struct Exchange {
    pub method: String,
    pub path: String,
    pub headers: BTreeMap<String, String>,
    pub body: Option<String>,
    pub status: u16,
    pub response: String,
    /// Whether the response is the same after the writes of the test.
    pub lasting: bool,
    /// Whether a restore must change the response, as for an open change request.
    #[serde(default)]
    pub changed_by_restore: bool,
}

#[derive(Debug)]
pub struct Archive {
    pub manifest: Manifest,
    folder: RunFolder,
}

impl Archive {
    /// An archive of the folder `data`.
    pub fn unpack(name: &str) -> Self {
        Self::unpack_from("data", name)
    }

    /// `place` is a folder of `tests/released`.
    pub fn unpack_from(place: &str, name: &str) -> Self {
        let folder = RunFolder::new();
        let file = workspace().join(format!("tests/released/{place}/{name}.tar.xz"));
        run(Command::new("tar").arg("-xJf").arg(file).arg("-C").arg(folder.path()));
        let manifest = std::fs::read(folder.path().join("manifest.json")).expect("a manifest");
        Self { manifest: serde_json::from_slice(&manifest).expect("a valid manifest"), folder }
    }

    pub fn path(&self, name: impl AsRef<Path>) -> PathBuf {
        self.folder.path().join(name)
    }
}

/// Runs a program that must succeed.
pub fn run(command: &mut Command) {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
}
