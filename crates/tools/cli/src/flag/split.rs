//! Percentages of users for the variants of a flag, as a `fractional` rule over the targeting key.

use super::object::TextObject;
use guardian_toolkit::failure::{Failure, Result};
use serde::Deserialize;
use serde_json::json;
use std::fmt;

const WHOLE: u32 = 100;

/// Variants with their percentages. The order decides which users get which variant.
#[derive(Clone, Debug, Default)]
pub struct VariantSplit(Vec<(String, u32)>);

impl VariantSplit {
    /// Parses an argument such as `on=25,off=75`. The percentages may add up to less than 100.
    pub fn parse(text: &str) -> std::result::Result<Self, String> {
        let mut split = Self::default();
        for term in text.split(',').map(str::trim) {
            let (name, percent) = term
                .rsplit_once('=')
                .ok_or_else(|| format!("`{term}` is not VARIANT=PERCENT, such as on=25"))?;
            let number = percent.strip_suffix('%').unwrap_or(percent).parse().ok();
            let number = number.filter(|number| *number <= WHOLE);
            let number = number.ok_or_else(|| format!("`{percent}` is not a whole number from 0 to 100"))?;
            if split.position(name).is_some() {
                return Err(format!("`{name}` is named twice"));
            }
            split.0.push((name.to_owned(), number));
        }
        match split.total() {
            total if total > WHOLE => Err(format!("the percentages add up to {total}")),
            _ => Ok(split),
        }
    }

    /// The percentages of a rule; `None` if the rule has anything else.
    pub fn of_rule(rule: &str) -> Option<Self> {
        #[derive(Deserialize)]
        #[serde(deny_unknown_fields)]
        struct SplitRule {
            fractional: Vec<(String, u32)>,
        }
        let split = Self(serde_json::from_str::<SplitRule>(rule).ok()?.fractional);
        (split.total() == WHOLE).then_some(split)
    }

    /// Gives what is missing to 100 to the only other variant, or else to the default variant. Fails for a variant that
    /// the flag does not have.
    pub fn completed(&self, variants: &TextObject, default: Option<&str>) -> Result<Self> {
        let names = variants.names();
        for (name, _) in &self.0 {
            require_variant("--split", name, variants)?;
        }
        let rest = WHOLE - self.total();
        let others: Vec<&str> = names.into_iter().filter(|name| self.position(name).is_none()).collect();
        let taker = match others[..] {
            [only] => Some(only),
            _ => default.filter(|default| others.contains(default)),
        };
        let mut split = self.clone();
        match taker {
            Some(name) => split.0.push((name.to_owned(), rest)),
            None if rest == 0 => {}
            None => {
                return Err(Failure::usage(format!("--split: no variant gets the remaining {rest}%"))
                    .advise("give percentages that add up to 100"));
            }
        }
        Ok(split)
    }

    /// Takes over the order of an earlier split, so that few users change their variant.
    pub fn keep_order(&mut self, earlier: &Self) {
        self.0.sort_by_key(|(name, _)| earlier.position(name).unwrap_or(usize::MAX));
    }

    /// Whether all users get this variant.
    pub fn is_only(&self, variant: &str) -> bool {
        self.0.iter().any(|(name, percent)| name == variant && *percent == WHOLE)
    }

    /// The rule, as compact JSON.
    pub fn rule(&self) -> String {
        json!({ "fractional": self.0 }).to_string()
    }

    fn position(&self, variant: &str) -> Option<usize> {
        self.0.iter().position(|(name, _)| name == variant)
    }

    fn total(&self) -> u32 {
        self.0.iter().fold(0, |total, (_, percent)| total.saturating_add(*percent))
    }
}

impl fmt::Display for VariantSplit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let terms: Vec<_> = self.0.iter().map(|(name, percent)| format!("{percent}% {name}")).collect();
        f.write_str(&terms.join(", "))
    }
}

/// Fails if an option names a variant that the flag does not have.
pub fn require_variant(option: &str, name: &str, variants: &TextObject) -> Result {
    if variants.get(name).is_some() {
        return Ok(());
    }
    let known = crate::output::inert(&variants.names().join(", "));
    Err(Failure::usage(format!("{option}: the flag has no variant `{name}`"))
        .advise(format!("it has {known}")))
}
