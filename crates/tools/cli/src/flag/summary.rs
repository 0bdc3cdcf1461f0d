//! What the definition of a flag says, for tables and messages. In an abstract environment, it may be incomplete.

use super::kill::KillSwitch;
use super::object::TextObject;
use super::segments::SegmentBranches;
use super::split::VariantSplit;
use crate::output::inert;
use crate::secret::mask::is_ciphertext;
use guardian_client::api::Document;

pub const STATE: &str = "state";
pub const VARIANTS: &str = "variants";
pub const DEFAULT: &str = "defaultVariant";
pub const TARGETING: &str = "targeting";
pub const ENABLED: &str = "ENABLED";
pub const DISABLED: &str = "DISABLED";
/// What applications do with a flag that serves no variant.
pub const IN_CODE: &str = "applications use the default in their code";

/// How a flag chooses among its variants.
#[derive(Debug)]
pub enum TargetingForm {
    Absent,
    Split(VariantSplit),
    /// Any other rule. The options of a command could not write it again.
    Custom,
}

impl TargetingForm {
    pub fn of(flag: &TextObject) -> Self {
        match flag.get(TARGETING) {
            None | Some("{}" | "null") => Self::Absent,
            Some(rule) => VariantSplit::of_rule(rule).map_or(Self::Custom, Self::Split),
        }
    }
}

/// The parts of a definition, as text for a terminal.
#[derive(Debug)]
pub struct FlagOutline {
    /// `on`, `killed` or `disabled`.
    pub state: &'static str,
    pub default: String,
    pub variants: String,
    /// The percentages, or `rule`; empty without targeting.
    pub targeting: String,
    /// What the flag serves while it is on or killed.
    pub serves: String,
}

impl FlagOutline {
    pub fn of(definition: &Document) -> Self {
        let mut flag = TextObject::parse(definition.as_str()).unwrap_or_default();
        let kill = KillSwitch::take(&mut flag);
        let state = match flag.string(STATE).as_deref() {
            Some(ENABLED) if kill.is_some() => "killed",
            Some(ENABLED) => "on",
            Some(DISABLED) => "disabled",
            _ if is_ciphertext(flag.get(STATE).unwrap_or(definition.as_str())) => "(secret)",
            _ => "incomplete",
        };

        let variants = flag.object(VARIANTS);
        let name = flag.string(DEFAULT).unwrap_or_default();
        let described = |name: &str| match variants.get(name) {
            Some(value @ ("true" | "false")) => format!("{name} ({value})"),
            None if name.is_empty() => "the default in the application's code".to_owned(),
            _ => name.to_owned(),
        };
        let default = described(&name);

        // The segments are taken off first, so that percentages behind them are recognised as such.
        let branches = SegmentBranches::take(&mut flag);
        let (mut targeting, mut serves) = match TargetingForm::of(&flag) {
            TargetingForm::Absent => (String::new(), default),
            TargetingForm::Split(split) => {
                (split.to_string(), format!("{split}; without a targeting key, {default}"))
            }
            TargetingForm::Custom => ("rule".to_owned(), format!("what its rule chooses, or else {default}")),
        };
        if !branches.is_empty() {
            targeting =
                if targeting.is_empty() { branches.to_string() } else { format!("{branches}; {targeting}") };
            serves = format!("{branches}; to others, {serves}");
        }

        Self {
            state,
            default: inert(&name),
            variants: inert(&variants.names().join(", ")),
            targeting: inert(&targeting),
            serves: inert(&kill.map_or(serves, |kill| described(&kill.variant))),
        }
    }
}
