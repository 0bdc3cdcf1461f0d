//! Linker options of the program.

use std::env;
use std::process::Command;

/// The first glibc that loads packed relocations.
const GLIBC_MIN: (u32, u32) = (2, 36);

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    // The program's 280,000 relocations take 5 MB, which every process reads when it starts. Packed, they take 60 KB.
    // Packing needs a recent glibc at run time. That is no extra requirement, because the program already needs the
    // glibc version of the build machine.
    if env::var("HOST") == env::var("TARGET") && glibc().is_some_and(|version| version >= GLIBC_MIN) {
        println!("cargo::rustc-link-arg-bins=-Wl,-z,pack-relative-relocs");
    }
    if !links_with_lld() {
        return;
    }
    // Merges identical functions and strings in the profile `dist`.
    if is("OPT_LEVEL", "z") {
        println!("cargo::rustc-link-arg-bins=-Wl,--icf=all,-O2");
    }
    // `PROFILE` is `release` for both profiles, `release` and `dist`.
    if is("PROFILE", "release") {
        println!("cargo::rerun-if-changed=code-order.ld");
        println!("cargo::rustc-link-arg-bins=-T{}/code-order.ld", env!("CARGO_MANIFEST_DIR"));
    }
}

fn is(variable: &str, value: &str) -> bool {
    env::var(variable).is_ok_and(|actual| actual == value)
}

/// Whether the linker is LLD. It is the default only on `x86_64-unknown-linux-gnu`, and the user may override it.
fn links_with_lld() -> bool {
    let flags = env::var("CARGO_ENCODED_RUSTFLAGS").unwrap_or_default();
    let is_chosen =
        env::var_os("RUSTC_LINKER").is_some() || flags.contains("fuse-ld") || flags.contains("linker");
    is("TARGET", "x86_64-unknown-linux-gnu") && !is_chosen
}

/// The version of this machine's glibc; `None` for another C library.
fn glibc() -> Option<(u32, u32)> {
    let output = Command::new("getconf").arg("GNU_LIBC_VERSION").output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    let (major, minor) = text.trim().strip_prefix("glibc ")?.split_once('.')?;
    Some((major.parse().ok()?, minor.parse().ok()?))
}
