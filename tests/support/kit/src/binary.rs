//! The program under test, built once with the profile of the tests.

use crate::workspace;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

/// The environment variable that names the program to test. If it is not set, the first test builds the program.
const PROGRAM: &str = "GUARDIAN_BIN";

/// The path of the program under test.
pub fn guardian() -> &'static Path {
    static BUILT: OnceLock<PathBuf> = OnceLock::new();
    BUILT.get_or_init(|| std::env::var_os(PROGRAM).map_or_else(build, PathBuf::from))
}

fn build() -> PathBuf {
    let folder = profile_dir();
    let profile = match folder.file_name().and_then(|name| name.to_str()) {
        Some("debug") | None => "dev",
        Some(name) => name,
    };
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let output = Command::new(cargo)
        // The features of the whole workspace are those of the tests, so nothing is compiled twice.
        .args(["build", "--workspace", "--bin", "guardian", "--profile", profile])
        .arg("--target-dir")
        .arg(target_dir())
        .current_dir(workspace())
        .output()
        .expect("cargo can be run");
    let text = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "the program does not build:\n{text}");
    folder.join("guardian")
}

/// The folder `target/<profile>`, derived from the path of this program. A test program is in
/// `target/<profile>/build/<package>/<hash>/out`; any other program is directly in `target/<profile>`.
fn profile_dir() -> PathBuf {
    let own = std::env::current_exe().expect("the path of this program");
    let folder = own.parent().expect("a program is in a folder");
    let profile =
        if folder.ends_with("out") { folder.ancestors().nth(4).expect("it is below target") } else { folder };
    profile.to_owned()
}

/// `target`.
pub(crate) fn target_dir() -> PathBuf {
    profile_dir().parent().expect("the profile's folder is in target").to_owned()
}
