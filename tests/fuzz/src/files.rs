//! Saves inputs as files, so that they can be replayed.

use crate::settings;
use sha2::{Digest as _, Sha256};
use std::fs;
use std::path::PathBuf;

/// Writes the input below `target/fuzz/`.
pub(crate) fn save(target: &str, input: &[u8]) -> PathBuf {
    let digest = hex::encode(&Sha256::digest(input)[..4]);
    write(target, &digest, input)
}

/// Writes the next input to the trace file, replacing the previous input.
pub(crate) fn trace(target: &str, input: &[u8]) {
    write(target, "last", input);
}

fn write(target: &str, name: &str, input: &[u8]) -> PathBuf {
    let folder = settings::workspace().join("target/fuzz");
    let path = folder.join(format!("{target}-{name}.bin"));
    fs::create_dir_all(&folder)
        .and_then(|()| fs::write(&path, input))
        .unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    path
}
