//! Percentages of users for the variants of a flag, as a `fractional` rule over the targeting key.

use super::object::TextObject;
use guardian_toolkit::failure::{Failure, Result};
use serde::Deserialize;
use serde_json::json;
use std::collections::BTreeMap;
use std::fmt;

const WHOLE: u32 = 100;

/// Variants with their percentages. The order decides which users get which variant. In a rule, a variant may have
/// several buckets.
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

    /// Arranges the buckets so that users move only from a variant that shrinks to one that grows. Both splits add up
    /// to 100. The console does the same in `flags/buckets.ts`.
    pub fn keep_users(&mut self, earlier: &Self) {
        self.0.sort_by_key(|(name, _)| earlier.position(name).unwrap_or(usize::MAX));
        let is_needed =
            |from, to| self.share(from) < earlier.share(from) && self.share(to) > earlier.share(to);
        if earlier.slots().into_iter().zip(self.slots()).all(|(from, to)| from == to || is_needed(from, to)) {
            return;
        }
        let mut gains =
            self.0.iter().flat_map(|(name, percent)| (earlier.share(name)..*percent).map(|_| name.as_str()));
        let mut seen = BTreeMap::<_, u32>::new();
        let mut buckets: Vec<(String, u32)> = Vec::new();
        for old in earlier.slots() {
            let count = seen.entry(old).or_default();
            *count += 1;
            let new = if *count > self.share(old) { gains.next().unwrap_or(old) } else { old };
            match buckets.last_mut() {
                Some((name, percent)) if name == new => *percent += 1,
                _ => buckets.push((new.to_owned(), 1)),
            }
        }
        self.0 = buckets;
    }

    /// Whether all users get this variant.
    pub fn is_only(&self, variant: &str) -> bool {
        self.share(variant) == WHOLE
    }

    /// The rule, as compact JSON.
    pub fn rule(&self) -> String {
        json!({ "fractional": self.0 }).to_string()
    }

    fn share(&self, variant: &str) -> u32 {
        self.0.iter().filter(|(name, _)| name == variant).map(|(_, percent)| percent).sum()
    }

    /// The variant of each percent of the users.
    fn slots(&self) -> Vec<&str> {
        self.0.iter().flat_map(|(name, percent)| (0..*percent).map(|_| name.as_str())).collect()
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
        let firsts = self.0.iter().enumerate().filter(|(at, (name, _))| self.position(name) == Some(*at));
        let terms: Vec<_> = firsts.map(|(_, (name, _))| format!("{}% {name}", self.share(name))).collect();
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

#[cfg(test)]
mod tests {
    use super::*;
    use flag_rules::{Flag, FlagContext};

    const NAMES: [&str; 4] = ["a", "b", "c", "d"];

    fn served(split: &VariantSplit, users: &[FlagContext]) -> Vec<String> {
        let variants = r#"{"a":1,"b":2,"c":3,"d":4}"#;
        let flag = format!(r#"{{"state":"ENABLED","variants":{variants},"targeting":{}}}"#, split.rule());
        let flag = Flag::parse(&flag).expect("a flag");
        users.iter().map(|user| flag.evaluate("k", user, 0).expect("a result").variant.to_owned()).collect()
    }

    #[test]
    fn users_move_only_from_a_shrinking_variant_to_a_growing_one() {
        let user = |n| FlagContext::parse(&format!(r#"{{"targetingKey":"{n}"}}"#)).expect("a context");
        let users: Vec<_> = (0..200).map(user).collect();
        let mut earlier = VariantSplit::parse("a=100").expect("a split");
        for step in 0..300 {
            let random = crc32fast::hash(format!("step {step}").as_bytes()).to_le_bytes();
            let mut rest = WHOLE;
            let mut wanted = VariantSplit::default();
            let last = step % NAMES.len();
            for at in 0..=last {
                let percent = if at == last { rest } else { u32::from(random[at]) % (rest + 1) };
                rest -= percent;
                wanted.0.push((NAMES[(at + usize::from(random[3])) % NAMES.len()].to_owned(), percent));
            }
            let mut next = wanted.clone();
            next.keep_users(&earlier);
            assert_eq!(NAMES.map(|name| next.share(name)), NAMES.map(|name| wanted.share(name)));
            for (from, to) in served(&earlier, &users).iter().zip(&served(&next, &users)) {
                let is_needed = next.share(from) < earlier.share(from) && next.share(to) > earlier.share(to);
                assert!(from == to || is_needed, "{from} to {to}: {earlier:?}, {next:?}");
            }
            earlier = VariantSplit::of_rule(&next.rule()).expect("a split");
        }
    }
}
