//! Linker options of the program.

use std::env;
use std::process::Command;

/// The first glibc that loads packed relocations.
const GLIBC_MIN: (u32, u32) = (2, 36);

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    // 280,000 relocations take 5 MB, which every process reads when it starts. Packed, they take 60 KB. The program
    // needs the glibc of the machine that builds it anyway.
    if env::var("HOST") == env::var("TARGET") && glibc().is_some_and(|version| version >= GLIBC_MIN) {
        println!("cargo::rustc-link-arg-bins=-Wl,-z,pack-relative-relocs");
    }
    // Merges identical functions and strings in the profile `dist`. Only this target uses the linker LLD by default.
    let is = |name, value| env::var(name).is_ok_and(|actual| actual == value);
    if is("OPT_LEVEL", "z") && is("TARGET", "x86_64-unknown-linux-gnu") {
        println!("cargo::rustc-link-arg-bins=-Wl,--icf=all,-O2");
    }
}

/// The version of this machine's glibc; `None` for another C library.
fn glibc() -> Option<(u32, u32)> {
    let output = Command::new("getconf").arg("GNU_LIBC_VERSION").output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    let (major, minor) = text.trim().strip_prefix("glibc ")?.split_once('.')?;
    Some((major.parse().ok()?, minor.parse().ok()?))
}
