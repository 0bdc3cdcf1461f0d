//! Resolves `${name}` and `${name:default}` as Spring's server does in its merged forms. A placeholder without a value
//! stays as it is, and `\${` stands for `${`.

use super::budget::{RenderFault, WorkBudget};
use super::entries::{SpringProperties, unquoted};

/// Maximum number of placeholders within or behind each other.
const DEPTH_MAX: usize = 32;
const OPEN: &str = "${";

/// The text with the values of its placeholders.
pub(super) fn resolved(
    text: &str,
    properties: &SpringProperties<'_>,
    budget: &mut WorkBudget,
) -> Result<String, RenderFault> {
    let mut out = String::new();
    PlaceholderScope { properties, budget }.expand(text, 0, &mut out)?;
    Ok(out)
}

struct PlaceholderScope<'a> {
    properties: &'a SpringProperties<'a>,
    budget: &'a mut WorkBudget,
}

impl PlaceholderScope<'_> {
    fn expand(&mut self, mut text: &str, depth: usize, out: &mut String) -> Result<(), RenderFault> {
        while let Some((before, after)) = text.split_once(OPEN) {
            let plain = before.strip_suffix('\\').map(|rest| rest.strip_suffix('\\').unwrap_or(rest));
            self.budget.write(out, &[plain.unwrap_or(before)])?;
            let end = if plain.is_some() { None } else { self.outside(after, b'}')? };
            if let Some(end) = end {
                self.replace(&after[..end], depth + 1, out)?;
                text = &after[end + 1..];
            } else {
                self.budget.write(out, &[OPEN])?;
                text = after;
            }
        }
        self.budget.write(out, &[text])
    }

    /// Writes the value for the text between the braces.
    fn replace(&mut self, inside: &str, depth: usize, out: &mut String) -> Result<(), RenderFault> {
        if depth > DEPTH_MAX {
            let advice = "resolvePlaceholders=false leaves them as they are";
            let detail = format!("placeholders are circular, or more than {DEPTH_MAX} deep; {advice}");
            return Err(RenderFault::Invalid(detail));
        }
        let colon = self.outside(inside, b':')?;
        let mut name = String::new();
        self.expand(&inside[..colon.unwrap_or(inside.len())], depth, &mut name)?;
        match (self.properties.get(name.trim()), colon) {
            (Some(json), _) => {
                self.budget.spend(json.len())?;
                self.expand(&unquoted(json), depth, out)
            }
            (None, Some(colon)) => self.expand(&inside[colon + 1..], depth, out),
            (None, None) => self.budget.write(out, &[OPEN, &name, "}"]),
        }
    }

    /// The first position of a mark that is not within braces.
    fn outside(&mut self, text: &str, mark: u8) -> Result<Option<usize>, RenderFault> {
        let mut open = 0_usize;
        let found = text.bytes().position(|byte| {
            let is_mark = byte == mark && open == 0;
            open = (open + usize::from(byte == b'{')).saturating_sub(usize::from(byte == b'}'));
            is_mark
        });
        self.budget.spend(found.unwrap_or(text.len()))?;
        Ok(found)
    }
}
