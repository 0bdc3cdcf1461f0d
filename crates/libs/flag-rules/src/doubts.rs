//! Warnings about rules that are right only for some contexts, and about contexts that a rule cannot read.

use crate::coercion::parse_number;
use crate::context::FlagContext;
use crate::evaluation::RuleEvaluation;
use crate::fault::quoted;
use crate::value::RuleValue;
use crate::version::{begins_with_year, is_version};
use crate::walk::{each_operation, items, string, variable};
use std::cmp::Ordering;
use std::collections::BTreeSet;

const NO_VERSION: &str = "\"sem_ver\" returns null for it, which counts as false";

/// The warnings for the author of a definition or, with a context, for one evaluation.
pub fn doubts(definition: &str, context: Option<&FlagContext>) -> BTreeSet<String> {
    let evaluation = context.map(|context| RuleEvaluation::new("", context, 0));
    let mut found = BTreeSet::new();
    each_operation(definition, &mut |operation| {
        let mut constants = operation.operands.iter().filter_map(string);
        let Some(path) = operation.operands.iter().find_map(variable) else { return };
        if path.starts_with("$flagd") {
            return;
        }
        let sent = evaluation.as_ref().and_then(|evaluation| evaluation.find(&path));
        let path = quoted(&path);
        if operation.name == "sem_ver" {
            if sent.is_some_and(|sent| !is_version(sent)) {
                found.insert(format!(
                    "{path} is no version such as 1.2.3, without leading zeros; {NO_VERSION}"
                ));
            } else if context.is_none() && constants.any(|text| begins_with_year(&text)) {
                found.insert(format!("if {path} has a leading zero, as in 2026.01.5, {NO_VERSION}"));
            }
        } else if let ("in", [_, list], Some(RuleValue::Number(sent))) =
            (operation.name, operation.operands, sent)
        {
            let is_misread = |text: &String| {
                parse_number(text).unwrap_or(0.0).partial_cmp(sent).is_some_and(Ordering::is_eq)
                    && *text != sent.to_string()
            };
            if let Some(text) = items(list).iter().filter_map(string).find(is_misread) {
                found.insert(format!(
                    "{path} is the number {sent}, which equals {} in a list; send it as a string to match exactly",
                    quoted(&text)
                ));
            }
        } else if operation.is_ordering() {
            let differs =
                |date: &str| sent.is_some_and(|sent| sent.as_text().map(notation) != Some(notation(date)));
            let mut dates = constants.filter(|text| notation(text).starts_with("0000-00-00"));
            if let Some(date) = dates.find(|date| context.is_none() || differs(date)) {
                found.insert(format!(
                    "dates are compared as text, so {path} needs the notation and the time zone of {}; \
                     seconds since 1970 avoid that",
                    quoted(&date)
                ));
            }
        }
    });
    found
}

/// A date with zeros for all digits but those of its time zone.
fn notation(date: &str) -> String {
    let zone = date.rfind(['+', '-']).filter(|at| *at >= "0000-00-00".len()).unwrap_or(date.len());
    date[..zone].replace(|c: char| c.is_ascii_digit(), "0") + &date[zone..]
}
