//! Verifies the lines of an export as they arrive: each is JSON, and the last one has the counts of the others.

use guardian_client::api::CIPHERTEXT_PREFIX;
use serde_json::Value;
use serde_json::value::RawValue;
use std::collections::BTreeMap;

const BEGINNING: &[u8] = b"{\"export\":";
/// Maximum length of a line, in bytes. It is far above the size of a document.
const LINE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The kinds of lines that the last line counts.
const COUNTED: [&str; 3] = ["environment", "schema", "config"];

/// The state of the verification. An error is the reason why the bytes are no whole export.
#[derive(Default)]
pub struct ExportLines {
    /// The line that is not complete yet.
    line: Vec<u8>,
    complete: u64,
    counts: [u64; COUNTED.len()],
    has_end: bool,
    pub has_ciphertext: bool,
}

impl ExportLines {
    pub fn add(&mut self, bytes: &[u8]) -> Result<(), String> {
        for part in bytes.split_inclusive(|byte| *byte == b'\n') {
            if self.has_end {
                return Err("data follows its end".to_owned());
            }
            self.line.extend_from_slice(part);
            if self.complete == 0 && !self.line.starts_with(BEGINNING) && !BEGINNING.starts_with(&self.line) {
                return Err("it does not begin like an export".to_owned());
            }
            if part.ends_with(b"\n") {
                self.end_line()?;
            } else if self.line.len() > LINE_BYTES_MAX {
                return Err(format!("line {} has no end", self.complete + 1));
            }
        }
        Ok(())
    }

    pub fn finish(&self) -> Result<(), String> {
        if self.has_end { Ok(()) } else { Err("it was cut off before its end".to_owned()) }
    }

    fn end_line(&mut self) -> Result<(), String> {
        self.complete += 1;
        let damaged = |_: serde_json::Error| format!("line {} is damaged", self.complete);
        let members: BTreeMap<String, &RawValue> = serde_json::from_slice(&self.line).map_err(damaged)?;
        for (kind, count) in COUNTED.iter().zip(&mut self.counts) {
            *count += u64::from(members.contains_key(*kind));
        }
        self.has_ciphertext |=
            members.get("config").is_some_and(|line| line.get().contains(CIPHERTEXT_PREFIX));
        if members.contains_key("end") {
            let line: Value = serde_json::from_slice(&self.line).map_err(damaged)?;
            for (kind, count) in COUNTED.iter().zip(self.counts) {
                let stated = &line["end"][format!("{kind}s")];
                if stated.as_u64() != Some(count) {
                    return Err(format!("its last line counts {stated} {kind}s, but it has {count}"));
                }
            }
            self.has_end = true;
        }
        self.line.clear();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_export_is_whole_only_at_its_last_byte() {
        let export = concat!(
            "{\"export\":{\"format\":1,\"project\":\"p\",\"revision\":3}}\n",
            "{\"environment\":{\"name\":\"end\"}}\n",
            "{\"of_a_newer_release\":1}\n",
            "{\"config\":{\"environment\":\"end\",\"key\":\"end\",\"content\":{\"end\":12e345}}}\n",
            "{\"end\":{\"environments\":1,\"schemas\":0,\"configs\":1,\"others\":1}}\n",
        );
        let mut lines = ExportLines::default();
        for byte in export.bytes() {
            assert!(lines.finish().is_err());
            lines.add(&[byte]).expect("it is valid so far");
        }
        assert_eq!(lines.finish(), Ok(()));
        assert_eq!(lines.add(b"\n"), Err("data follows its end".to_owned()));
    }
}
