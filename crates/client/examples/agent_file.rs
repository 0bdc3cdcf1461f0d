//! Reads a file that the agent writes to the current folder: `cargo run --example agent_file`.

use serde_json::Value;
use std::{fs, io, path::Path};

pub fn max_items(folder: &Path) -> io::Result<Option<u64>> {
    let limits: Value = serde_json::from_slice(&fs::read(folder.join("limits.json"))?)?;
    Ok(limits["max_items"].as_u64())
}

fn main() -> io::Result<()> {
    use std::io::Write as _;
    writeln!(io::stdout(), "{:?}", max_items(Path::new("."))?)
}
