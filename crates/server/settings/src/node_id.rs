//! Random node ids.

use anyhow::Context as _;
use rand::TryRng as _;
use rand::rngs::SysRng;

/// A random id from 1 to 2^63 - 1, so that it fits into a signed 64-bit number.
pub fn random() -> anyhow::Result<u64> {
    let random = SysRng.try_next_u64().context("cannot get random numbers from the OS")?;
    Ok((random >> 1).max(1))
}
