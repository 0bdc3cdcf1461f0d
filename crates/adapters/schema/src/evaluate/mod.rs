//! Evaluates a document. Every step is counted; a check ends when it exceeds its step limit or is cancelled.

mod children;
mod in_place;
mod scalars;

use crate::cost::IN_PLACE_DEPTH_MAX;
use crate::program::{KeywordCheck, KeywordRule, Program, SubSchema, SubSchemaContent};
use crate::uri;
use crate::value::Json;
use crate::violation::{VIOLATIONS_MAX, cut};
use application::ports::Violation;
use domain::limits::NESTING_MAX;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};

/// Maximum number of steps of one check. A step is one keyword at one value, one comparison of two values, or a few
/// bytes of text. It takes a few tens of nanoseconds.
pub const CHECK_STEPS_MAX: u64 = 20_000_000;
/// Number of steps between two polls of the cancellation flag.
const STEPS_PER_CHECK: u64 = 16 * 1024;
/// Maximum nesting of sub-schemas over the whole depth of a document.
const DEPTH_MAX: usize = (NESTING_MAX + 2) * IN_PLACE_DEPTH_MAX;
/// Maximum number of steps of a short check, which runs on the request's own thread. This many steps take about as long
/// as the rest of the request.
const SHORT_STEPS_MAX: u64 = 2000;
/// Maximum nesting of sub-schemas in a short check.
const SHORT_DEPTH_MAX: usize = 24;
/// Bytes of text read in one step.
const TEXT_BYTES_PER_STEP: u64 = 64;

/// Why a check ended early. The validity of the document is unknown.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Stop {
    /// The check needs more than [`CHECK_STEPS_MAX`] steps.
    TooExpensive,
    Cancelled,
}

#[derive(Debug)]
pub(crate) struct CheckResult {
    /// The first violations; empty if the document is valid.
    pub violations: Vec<Violation>,
    /// The number of steps taken.
    pub steps: u64,
}

/// Validates a document against a program.
pub(crate) fn evaluate(
    program: &Program,
    document: &Json,
    cancelled: &AtomicBool,
) -> Result<CheckResult, Stop> {
    let mut evaluation = Evaluation::new(program, document, cancelled);
    let valid = evaluation.apply(0, document, None)?;
    if !valid && evaluation.found.is_empty() {
        evaluation.report(0, "", format_args!("the document does not satisfy the schema"));
    }
    let steps = CHECK_STEPS_MAX - evaluation.left;
    Ok(CheckResult { violations: evaluation.found, steps })
}

/// Whether a short check finds the document valid; `false` means invalid or unknown. May run on any thread.
pub(crate) fn passes_short_check(program: &Program, document: &Json) -> bool {
    let cancelled = AtomicBool::new(false);
    let full = Evaluation::new(program, document, &cancelled);
    let mut short = Evaluation { is_short: true, left: SHORT_STEPS_MAX, muted: 1, ..full };
    short.apply(0, document, None) == Ok(true)
}

struct Evaluation<'a> {
    /// Whether this is a short check, which charges the worst-case cost of every keyword and uses little stack.
    is_short: bool,
    program: &'a Program,
    document: &'a Json,
    cancelled: &'a AtomicBool,
    /// The remaining steps.
    left: u64,
    /// The value of `left` at which cancellation is checked next.
    next_check: u64,
    /// The current place in the document: positions of members and elements.
    path: Vec<usize>,
    /// The dynamic scope: the entered schema resources, outermost first.
    scope: Vec<usize>,
    depth: usize,
    /// Violations are not reported while this is above 0. It counts the enclosing sub-schemas whose failure need not
    /// make the document invalid, such as the alternatives of `anyOf`.
    muted: usize,
    found: Vec<Violation>,
}

/// For each member or element of a value: whether it was evaluated.
type EvaluatedItems = Vec<bool>;

impl<'a> Evaluation<'a> {
    fn new(program: &'a Program, document: &'a Json, cancelled: &'a AtomicBool) -> Self {
        Self {
            is_short: false,
            program,
            document,
            cancelled,
            left: CHECK_STEPS_MAX,
            next_check: CHECK_STEPS_MAX,
            path: Vec::new(),
            scope: Vec::new(),
            depth: 0,
            muted: 0,
            found: Vec::new(),
        }
    }

    /// Deducts steps. Fails if none are left or the check is cancelled.
    fn spend(&mut self, steps: u64) -> Result<(), Stop> {
        self.left = self.left.checked_sub(steps).ok_or(Stop::TooExpensive)?;
        if self.left <= self.next_check {
            if self.cancelled.load(Ordering::Relaxed) {
                return Err(Stop::Cancelled);
            }
            self.next_check = self.left.saturating_sub(STEPS_PER_CHECK);
        }
        Ok(())
    }

    fn spend_text(&mut self, text: &str) -> Result<(), Stop> {
        self.spend(text.len() as u64 / TEXT_BYTES_PER_STEP)
    }

    fn equal(&mut self, a: &Json, b: &Json) -> Result<bool, Stop> {
        let mut stop = None;
        let order = a.compare(b, &mut |steps| match self.spend(steps) {
            Ok(()) => true,
            Err(stopped) => {
                stop = Some(stopped);
                false
            }
        });
        stop.map_or(Ok(order.is_eq()), Err)
    }

    /// Whether violations are currently not reported.
    fn is_quiet(&self) -> bool {
        self.muted > 0 || self.found.len() >= VIOLATIONS_MAX
    }

    /// Adds a violation at the current place.
    fn report(&mut self, node: usize, keyword: &str, message: fmt::Arguments<'_>) {
        if self.is_quiet() {
            return;
        }

        let mut pointer = String::new();
        let mut at = self.document;
        for step in &self.path {
            match at {
                Json::Object(members) => {
                    let Some((name, value)) = members.get(*step) else { break };
                    pointer = uri::join(&pointer, name);
                    at = value;
                }
                Json::Array(items) => {
                    let Some(value) = items.get(*step) else { break };
                    pointer = format!("{pointer}/{step}");
                    at = value;
                }
                _ => break,
            }
        }

        let schema = &self.program.nodes[node].pointer;
        let schema_pointer = if keyword.is_empty() || keyword == FALSE_SCHEMA {
            schema.clone()
        } else {
            uri::join(schema, keyword)
        };

        let keyword = keyword.to_owned();
        let message = cut(&message);
        self.found.push(Violation { pointer, schema_pointer, keyword, message });
    }

    /// Applies a sub-schema to a value. If the value is valid, marks the evaluated members and elements in `seen`.
    fn apply(&mut self, node: usize, value: &Json, seen: Option<&mut EvaluatedItems>) -> Result<bool, Stop> {
        let program = self.program;
        let SubSchema { content, resource, .. } = &program.nodes[node];
        let rules = match content {
            SubSchemaContent::Always(true) => return self.spend(1).map(|()| true),
            SubSchemaContent::Always(false) => {
                self.report(node, FALSE_SCHEMA, format_args!("False schema does not allow {value}"));
                return self.spend(1).map(|()| false);
            }
            SubSchemaContent::Rules(rules) => rules,
        };
        self.spend(1 + rules.len() as u64)?;
        self.depth += 1;
        if self.depth > if self.is_short { SHORT_DEPTH_MAX } else { DEPTH_MAX } {
            return Err(Stop::TooExpensive);
        }
        let enters = self.scope.last() != Some(resource);
        if enters {
            self.scope.push(*resource);
        }
        let valid = self.track(node, rules, value, seen);
        if enters {
            self.scope.pop();
        }
        self.depth -= 1;
        valid
    }

    /// Evaluates the rules. Tracks evaluated members and elements if the caller or a keyword needs them.
    fn track(
        &mut self,
        node: usize,
        rules: &'a [KeywordRule],
        value: &Json,
        seen: Option<&mut EvaluatedItems>,
    ) -> Result<bool, Stop> {
        let asks = matches!(
            rules.last().map(|rule| &rule.check),
            Some(KeywordCheck::UnevaluatedMembers(_) | KeywordCheck::UnevaluatedElements(_))
        );
        if seen.is_none() && !asks {
            return self.rules(node, rules, value, None);
        }
        let size = value.as_array().map_or(0, <[Json]>::len) + value.as_object().map_or(0, <[_]>::len);
        self.spend(1 + size as u64 / 8)?;
        let mut own = vec![false; size];
        let valid = self.rules(node, rules, value, Some(&mut own))?;
        if let Some(seen) = seen.filter(|_| valid) {
            seen.iter_mut().zip(&own).for_each(|(seen, own)| *seen |= *own);
        }
        Ok(valid)
    }

    fn rules(
        &mut self,
        node: usize,
        rules: &'a [KeywordRule],
        value: &Json,
        mut seen: Option<&mut EvaluatedItems>,
    ) -> Result<bool, Stop> {
        let mut valid = true;
        for rule in rules {
            let unevaluated = matches!(
                rule.check,
                KeywordCheck::UnevaluatedMembers(_) | KeywordCheck::UnevaluatedElements(_)
            );
            // Skip the `unevaluated*` keywords after a failed rule: it is then unknown which members and elements count
            // as evaluated.
            if unevaluated && !valid {
                break;
            }
            valid &= self.rule(node, rule, value, seen.as_deref_mut())?;
            if !valid && self.is_quiet() {
                break;
            }
        }
        Ok(valid)
    }

    fn rule(
        &mut self,
        node: usize,
        rule: &'a KeywordRule,
        value: &Json,
        seen: Option<&mut EvaluatedItems>,
    ) -> Result<bool, Stop> {
        match &rule.check {
            KeywordCheck::Reference(_)
            | KeywordCheck::Dynamic { .. }
            | KeywordCheck::AllOf(_)
            | KeywordCheck::AnyOf(_)
            | KeywordCheck::OneOf(_)
            | KeywordCheck::Not(_)
            | KeywordCheck::If { .. }
            | KeywordCheck::SchemaWith(_) => self.combined(node, rule, value, seen),
            KeywordCheck::Members(_)
            | KeywordCheck::Names(_)
            | KeywordCheck::Elements { .. }
            | KeywordCheck::Contains { .. }
            | KeywordCheck::UnevaluatedMembers(_)
            | KeywordCheck::UnevaluatedElements(_) => self.inwards(node, rule, value, seen),
            _ => self.scalar(node, rule, value),
        }
    }
}

/// The keyword reported for a violation of the schema `false`.
const FALSE_SCHEMA: &str = "falseSchema";
