//! The configs that every instance has. Only the first one changes; its documents are numbered from 0.

use std::fmt::Write as _;
use std::sync::LazyLock;

use anyhow::{Context, Result, ensure};

use crate::load::{next, seed};

pub const COUNT: usize = 20;
pub const BYTES: usize = 2048;
pub const PREFIX: &str = "fleet.";
/// The first key after those with the prefix.
pub const PREFIX_END: &str = "fleet/";

const START: &str = r#"{"change":""#;
const DIGITS: usize = 8;

/// For each config, its key and the text of its documents after the number of the change.
static CONFIGS: LazyLock<Vec<(String, String)>> =
    LazyLock::new(|| (0..COUNT).map(|config| (format!("{PREFIX}{config:02}"), rest(config))).collect());

fn rest(config: usize) -> String {
    let length = BYTES - START.len() - DIGITS;
    let mut text = String::new();
    let mut random = seed(config);
    while text.len() < length - 64 {
        random = next(random);
        let _ = write!(text, r#"","field_{:04}":"{random:016x}"#, text.len());
    }
    format!(r#"{text:x<width$}"}}"#, width = length - 2)
}

pub fn key(config: usize) -> &'static str {
    &CONFIGS[config].0
}

pub fn document(config: usize, change: u64) -> String {
    format!("{START}{change:0DIGITS$}{}", CONFIGS[config].1)
}

/// Documents that have arrived together, and that were compared with the written ones.
#[derive(Debug, Clone, Copy, Default)]
pub struct Delivery {
    /// One bit for each config.
    configs: u32,
    /// The number of the first config's document, if it is among them.
    pub change: Option<u64>,
}

impl Delivery {
    /// Fails unless `content` is a document of this key, byte for byte.
    pub fn add(&mut self, key: &[u8], content: &[u8]) -> Result<()> {
        let wrong =
            || format!("{} has the document {:.100}", key.escape_ascii(), String::from_utf8_lossy(content));
        let config = CONFIGS.iter().position(|(known, _)| known.as_bytes() == key).with_context(wrong)?;
        let numbered = content.strip_prefix(START.as_bytes()).and_then(|text| text.split_at_checked(DIGITS));
        let (digits, rest) = numbered.with_context(wrong)?;
        let change: u64 = std::str::from_utf8(digits)?.parse().with_context(wrong)?;
        ensure!(rest == CONFIGS[config].1.as_bytes() && (config == 0 || change == 0), wrong());
        self.merge(Self { configs: 1 << config, change: (config == 0).then_some(change) });
        Ok(())
    }

    pub fn merge(&mut self, later: Self) {
        self.configs |= later.configs;
        self.change = later.change.or(self.change);
    }

    pub fn is_complete(self) -> bool {
        self.configs == (1 << COUNT) - 1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_delivery_is_complete_with_the_last_config() -> Result<()> {
        let mut delivery = Delivery::default();
        for config in 0..COUNT {
            assert!(!delivery.is_complete());
            let text = document(config, if config == 0 { 7 } else { 0 });
            assert_eq!(serde_json::from_str::<serde_json::Value>(&text)?.to_string().len(), BYTES);
            delivery.add(key(config).as_bytes(), text.as_bytes())?;
        }
        assert!(delivery.is_complete());
        assert_eq!(delivery.change, Some(7));
        Ok(())
    }

    #[test]
    fn any_other_document_is_refused() {
        let right = document(1, 0);
        for wrong in
            [&document(2, 0), &document(1, 1), &right[..BYTES - 1], &right.replace("field", "Field"), ""]
        {
            assert!(Delivery::default().add(key(1).as_bytes(), wrong.as_bytes()).is_err(), "{wrong}");
        }
        assert!(Delivery::default().add(b"other", right.as_bytes()).is_err());
    }
}
