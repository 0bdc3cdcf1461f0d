//! A flag: its definition, checked as a whole, and its evaluation.

use crate::check::check_rule;
use crate::coercion::variant_name;
use crate::context::FlagContext;
use crate::evaluation::{PROPERTIES, RuleEvaluation};
use crate::fault::{FlagFailure, FlagFault, FlagFaults, below, quoted};
use crate::outcomes::{FlagVariants, OutcomeCheck, unknown_variant};
use crate::rule::TargetingRule;
use crate::step::RuleStep;
use crate::value::RuleValue;
use exact_json::{JsonMember, JsonNode};
use std::collections::BTreeSet;
use std::sync::Arc;

const MEMBERS: [&str; 6] = ["state", "variants", "defaultVariant", "targeting", "description", "metadata"];
/// Maximum length of the targeting rule as compact JSON, in bytes.
pub(crate) const RULE_BYTES_MAX: usize = 128 * 1024;
/// Up to so many variants are quicker to scan than to search.
const FEW_VARIANTS: usize = 8;
/// The memory of a variant besides its texts, in bytes.
const VARIANT_OVERHEAD_BYTES: usize = 96;
/// How much more memory a compiled rule takes than the size of its source.
const RULE_MEMORY_FACTOR: usize = 4;

/// A checked flag.
#[derive(Debug)]
pub struct Flag {
    is_enabled: bool,
    /// Each name with its value, sorted by name.
    variants: Vec<(String, String)>,
    default_variant: Option<usize>,
    targeting: Option<FlagTargeting>,
    metadata: String,
}

#[derive(Debug)]
struct FlagTargeting {
    rule: RuleStep,
    /// The members of a context that the rule may read; `None` if it may read any.
    attributes: Option<Vec<Arc<str>>>,
    reads_time: bool,
    memory_bytes: usize,
}

/// The result of an evaluation.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct FlagResult<'f> {
    /// Empty, as is the value, if the result is the default variant and the flag has none.
    pub variant: &'f str,
    /// The JSON text of the variant as it was written. If any variant has a fraction or an exponent, integers end in
    /// `.0`, so that a client that asks for a float gets one.
    pub value: &'f str,
    pub reason: FlagReason,
    /// The position of the variant in [`Flag::variants`]; `None` if the application is to use its own default.
    pub served: Option<usize>,
}

/// Why a variant was chosen.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum FlagReason {
    /// The flag has no targeting rule.
    Static,
    /// The rule returned `null`, or the flag has neither a rule nor a default variant.
    Default,
    /// The rule returned the variant.
    TargetingMatch,
    /// The flag is disabled. The result has the default variant.
    Disabled,
}

impl<'f> FlagResult<'f> {
    /// The result for a config that is no flag: its document.
    pub fn of_document(document: &'f str) -> Self {
        Self { variant: "static", value: document, reason: FlagReason::Static, served: Some(0) }
    }
}

impl Flag {
    /// Checks a definition: one entry of flagd's `flags`. The error has from 1 to 100 faults.
    pub fn parse(json: &str) -> Result<Self, Vec<FlagFault>> {
        let whole = |message| vec![FlagFault { pointer: String::new(), message }];
        let compact = exact_json::compact(json, exact_json::NESTING_MAX)
            .map_err(|error| whole(format!("the flag is not valid JSON: {error}")))?;
        let Some(JsonNode::Object(members)) = exact_json::parse(&compact) else {
            return Err(whole("a flag is an object with state and variants".to_owned()));
        };
        let mut faults = FlagFaults::default();
        for name in members.iter().map(JsonMember::name).filter(|name| !MEMBERS.contains(&&**name)) {
            faults.add(&below("", &name), format_args!("unknown member; a flag has {}", MEMBERS.join(", ")));
        }
        let member = |name| members.iter().find(|member| member.name() == name).map(|member| &member.value);
        let text = |name| member(name).and_then(|node| RuleValue::from(node).as_text().map(str::to_owned));

        let state = text("state");
        if !matches!(state.as_deref(), Some("ENABLED" | "DISABLED")) {
            faults.add("/state", "the state is \"ENABLED\" or \"DISABLED\"");
        }
        let variants = read_variants(member("variants"), &mut faults);
        let default_variant = text("defaultVariant");
        match &default_variant {
            Some(name) if !variants.is_empty() && !variants.contains_key(name) => {
                faults.add("/defaultVariant", unknown_variant(name, &variants));
            }
            None if member("defaultVariant").is_some_and(|node| !node.is_null()) => {
                faults.add("/defaultVariant", "the default variant is a name, or null");
            }
            _ => {}
        }
        if member("description").is_some() && text("description").is_none() {
            faults.add("/description", "the description is a string");
        }
        let targeting = member("targeting").and_then(|node| read_targeting(node, &variants, &mut faults));
        let metadata =
            member("metadata").map_or_else(|| "{}".to_owned(), |node| read_metadata(node, &mut faults));
        if !faults.0.is_empty() {
            return Err(faults.0);
        }
        Ok(Self {
            is_enabled: state.as_deref() == Some("ENABLED"),
            default_variant: variants.keys().position(|name| Some(name) == default_variant.as_ref()),
            variants: variants.into_iter().collect(),
            targeting,
            metadata,
        })
    }

    /// Chooses the variant for a context. The rule sees `key` as `$flagd.flagKey`, and `unix_seconds` as
    /// `$flagd.timestamp`.
    ///
    /// Fails if the rule returns something that is no variant, if an operator gets an operand that it cannot convert,
    /// if the rule reads a targeting key that is no string, or if the rule handles more than 4 MiB of values.
    #[inline]
    pub fn evaluate(
        &self,
        key: &str,
        context: &FlagContext,
        unix_seconds: i64,
    ) -> Result<FlagResult<'_>, FlagFailure> {
        self.evaluate_within(key, context, unix_seconds, usize::MAX).0
    }

    /// As [`Self::evaluate`], and also returns the work: the bytes of the values that the rule has handled. If that is
    /// more than `work_bytes`, the evaluation may have failed only because it was cut short.
    pub fn evaluate_within(
        &self,
        key: &str,
        context: &FlagContext,
        unix_seconds: i64,
        work_bytes: usize,
    ) -> (Result<FlagResult<'_>, FlagFailure>, usize) {
        if !self.is_enabled {
            return (Ok(FlagResult { served: None, ..self.default_result(FlagReason::Disabled) }), 0);
        }
        let Some(targeting) = &self.targeting else {
            let reason =
                if self.default_variant.is_some() { FlagReason::Static } else { FlagReason::Default };
            return (Ok(self.default_result(reason)), 0);
        };

        let evaluation = RuleEvaluation::new(key, context, unix_seconds).within(work_bytes);
        let result = match (evaluation.evaluate(&targeting.rule, &mut None), evaluation.key_fault()) {
            (_, Some(fault)) => Err(FlagFailure::new(fault)),
            (Ok(outcome), None) => self.result_of(outcome),
            (Err(failure), None) => Err(*failure),
        };
        (result, evaluation.work_bytes())
    }

    /// The name and the value of each variant, sorted by name.
    pub fn variants(&self) -> impl Iterator<Item = (&str, &str)> {
        self.variants.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// The members of a context on which the result may depend, beside the targeting key; `None` if it may be any.
    pub fn attributes(&self) -> Option<&[Arc<str>]> {
        self.targeting.as_ref().map_or(Some(&[]), |targeting| targeting.attributes.as_deref())
    }

    /// Whether the result may depend on the time. If not, a caller need not read a clock.
    #[inline]
    pub fn reads_time(&self) -> bool {
        self.targeting.as_ref().is_some_and(|targeting| targeting.reads_time)
    }

    /// The member `metadata`: a JSON object of booleans, numbers and strings.
    pub fn metadata(&self) -> &str {
        &self.metadata
    }

    /// An estimate of the memory that the flag takes, in bytes.
    pub fn weight(&self) -> usize {
        let variants =
            self.variants.iter().map(|(name, value)| VARIANT_OVERHEAD_BYTES + name.len() + value.len());
        let rule = self.targeting.as_ref().map_or(0, |targeting| targeting.memory_bytes);
        size_of::<Self>() + variants.sum::<usize>() + self.metadata.len() + rule
    }

    fn result_of(&self, outcome: &RuleValue) -> Result<FlagResult<'_>, FlagFailure> {
        let no_variant =
            |what: &str| FlagFailure::new(format!("the rule returned {what}, which is no variant"));
        let Some(name) = variant_name(outcome) else {
            let default = outcome.is_null().then(|| self.default_result(FlagReason::Default));
            return default.ok_or_else(|| no_variant(outcome.kind()));
        };
        // Most flags have two variants, whose names differ in their length.
        let index = match &self.variants[..] {
            few if few.len() <= FEW_VARIANTS => few.iter().position(|(own, _)| *own == name),
            many => many.binary_search_by(|(own, _)| own.as_str().cmp(&name)).ok(),
        };
        index
            .map(|index| self.result(index, FlagReason::TargetingMatch))
            .ok_or_else(|| no_variant(&quoted(&name)))
    }

    fn default_result(&self, reason: FlagReason) -> FlagResult<'_> {
        let none = FlagResult { variant: "", value: "", reason, served: None };
        self.default_variant.map_or(none, |index| self.result(index, reason))
    }

    fn result(&self, index: usize, reason: FlagReason) -> FlagResult<'_> {
        let (variant, value) = &self.variants[index];
        FlagResult { variant, value, reason, served: Some(index) }
    }
}

fn read_variants(node: Option<&JsonNode<'_>>, faults: &mut FlagFaults) -> FlagVariants {
    let members = if let Some(JsonNode::Object(members)) = node { members.as_slice() } else { &[] };
    let Some(first) = members.first() else {
        faults.add("/variants", "a flag needs an object with at least one variant");
        return FlagVariants::new();
    };
    let first_name = quoted(&first.name());
    let first_kind = kind(&first.value);
    for member in members {
        let pointer = below("/variants", &member.name());
        let kind = kind(&member.value);
        if member.name().is_empty() {
            faults.add(&pointer, "a variant needs a name");
        } else if !is_variant_value(&member.value) {
            faults.add(
                &pointer,
                format_args!("a variant is a boolean, a number, a string or an object, not {kind}"),
            );
        } else if is_variant_value(&first.value) && kind != first_kind {
            faults.add(
                &pointer,
                format_args!(
                    "all variants must have one type; this is {kind}, but {first_name} is {first_kind}"
                ),
            );
        }
    }
    let is_integer = |text: &str| text.bytes().all(|byte| byte == b'-' || byte.is_ascii_digit());
    let mut variants: FlagVariants =
        members.iter().map(|member| (member.name().into_owned(), member.value.text())).collect();
    if !variants.values().all(|text| is_integer(text)) {
        for text in variants.values_mut().filter(|text| is_integer(text)) {
            text.push_str(".0");
        }
    }
    variants
}

fn is_variant_value(node: &JsonNode<'_>) -> bool {
    !node.is_null() && !matches!(node, JsonNode::Array(_))
}

/// The type, without converting what is inside.
fn kind(node: &JsonNode<'_>) -> &'static str {
    match node {
        JsonNode::Scalar(_) => RuleValue::from(node).kind(),
        JsonNode::Array(_) => "an array",
        JsonNode::Object(_) => "an object",
    }
}

/// `None` if the rule is the empty object, which stands for no rule, or if it has a fault.
fn read_targeting(
    node: &JsonNode<'_>,
    variants: &FlagVariants,
    faults: &mut FlagFaults,
) -> Option<FlagTargeting> {
    const POINTER: &str = "/targeting";
    let JsonNode::Object(members) = node else {
        faults.add(POINTER, "the targeting rule is an object; leave it out if the flag has none");
        return None;
    };
    if members.is_empty() {
        return None;
    }
    let bytes = node.text().len();
    if bytes > RULE_BYTES_MAX {
        faults.add(POINTER, format_args!("the rule has {bytes} bytes; the limit is {RULE_BYTES_MAX}"));
        return None;
    }
    let source = RuleValue::from(node);
    let faults_before = faults.0.len();
    check_rule(&source, POINTER, 0, faults);
    if faults.0.len() > faults_before || variants.is_empty() {
        return None;
    }
    OutcomeCheck { variants, faults }.check(&source, POINTER, None);

    let rule = RuleStep::from(TargetingRule::compile(&source)?);
    let mut names = BTreeSet::new();
    let is_known = rule.list_attributes(&mut names);
    let reads_time = !is_known || names.contains(PROPERTIES);
    let attributes = is_known.then(|| names.into_iter().collect());
    Some(FlagTargeting { rule, attributes, reads_time, memory_bytes: source.bytes() * RULE_MEMORY_FACTOR })
}

fn read_metadata(node: &JsonNode<'_>, faults: &mut FlagFaults) -> String {
    if let JsonNode::Object(members) = node {
        for member in members {
            if member.value.is_null() || !matches!(member.value, JsonNode::Scalar(_)) {
                faults
                    .add(&below("/metadata", &member.name()), "metadata is a boolean, a number or a string");
            }
        }
    } else {
        faults.add("/metadata", "the metadata is an object");
    }
    node.text()
}
