//! The kill switch: the rule `{"if": ["killed", VARIANT, RULE]}`. A string is true, so every evaluator of flagd's format
//! serves the variant, and never reaches the rule that is kept. The console has the same form in `flags/kill.ts`.

use super::object::{TextObject, quoted};
use super::split::require_variant;
use super::summary::{TARGETING, VARIANTS};
use crate::output::inert;
use exact_json::{JsonNode, parse};
use guardian_client::api::Document;
use guardian_toolkit::failure::{Failure, Result};

const OWN: &str = r#""killed""#;
const INHERITED: &str = r#""killed, rule inherited""#;

/// The rule of a killed flag.
#[derive(Debug)]
pub struct KillSwitch {
    pub variant: String,
    /// The rule from before the kill, as compact JSON.
    pub kept: Option<String>,
    /// Whether the kept rule is only a copy of the base's, which the layer gives up when the kill ends.
    pub is_inherited: bool,
}

impl KillSwitch {
    /// `None` if the flag, or the layer, is not killed.
    pub fn of(flag: &TextObject) -> Option<Self> {
        let rule = flag.object(TARGETING);
        let JsonNode::Array(operands) = parse(rule.get("if")?)? else { return None };
        let [JsonNode::Scalar(mark @ (OWN | INHERITED)), variant, kept] = &operands[..] else { return None };
        Some(Self {
            variant: serde_json::from_str(&variant.text()).ok()?,
            kept: (!kept.is_null()).then(|| kept.text()),
            is_inherited: *mark == INHERITED,
        })
    }

    /// Ends the kill in a definition, and returns it.
    pub fn take(flag: &mut TextObject) -> Option<Self> {
        let kill = Self::of(flag)?;
        match &kill.kept {
            Some(rule) => flag.set(TARGETING, rule),
            None => flag.remove(TARGETING),
        }
        Some(kill)
    }

    /// The kill of a flag that is not killed. The default is the variant `off`, or else one that is `false`. The
    /// default variant would not do: it may be the feature that is to be stopped.
    pub fn new(flag: &TextObject, variant: Option<&str>) -> Result<Self> {
        let variants = flag.object(VARIANTS);
        let off = variants.members().find(|(name, _)| *name == "off");
        let off = off.or_else(|| variants.members().find(|(_, value)| *value == "false"));
        let variant = variant.or(off.map(|(name, _)| name)).ok_or_else(|| {
            Failure::usage("the flag has no variant that is named off or is false")
                .advise(format!(
                "choose one with --variant: {}; or leave it to the default in the code with `guardian flag disable`",
                inert(&variants.names().join(", "))
            ))
        })?;
        require_variant("the kill switch", variant, &variants)?;
        let kept = flag.get(TARGETING).filter(|rule| !["{}", "null"].contains(rule));
        Ok(Self { variant: variant.to_owned(), kept: kept.map(str::to_owned), is_inherited: false })
    }

    /// Writes the kill into a merge layer. The operators that the layer removes stay removed.
    pub fn begin_in(&self, layer: &mut TextObject) {
        let mut operators = layer.object(TARGETING);
        operators.set("fractional", "null");
        layer.set(TARGETING, overriding(&self.rule(), &operators));
    }

    /// Ends the kill in a merge layer. `inherited` is the rule of the base.
    pub fn end_in(&self, layer: &mut TextObject, inherited: &TextObject) {
        match &self.kept {
            _ if self.is_inherited => layer.remove(TARGETING),
            Some(rule) => layer.set(TARGETING, overriding(rule, inherited)),
            None => layer.set(TARGETING, "null"),
        }
    }

    /// The rule, as compact JSON.
    pub fn rule(&self) -> String {
        let mark = if self.is_inherited { INHERITED } else { OWN };
        format!(r#"{{"if":[{mark},{},{}]}}"#, quoted(&self.variant), self.kept.as_deref().unwrap_or("null"))
    }
}

/// Whether a document, or a layer, has the kill switch.
pub fn has_kill(document: &Document) -> bool {
    document.as_str().contains("killed")
        && TextObject::of(document).is_ok_and(|flag| KillSwitch::of(&flag).is_some())
}

/// The merge patch that puts a rule in the place of another.
fn overriding(rule: &str, other: &TextObject) -> String {
    let Some(mut patch) = TextObject::parse(rule) else { return rule.to_owned() };
    for operator in other.names() {
        if patch.get(operator).is_none() {
            patch.set(operator, "null");
        }
    }
    patch.text()
}
