//! The warnings about whom a flag or a segment selects. They name segments, but quote no user and no condition.

use super::words::{ShortList, place_name};
use crate::commit::WarningCode;
use domain::ConfigKey;
use exact_json::JsonNode;
use flag_rules::{
    DoubtfulRule, RuleDoubt, SegmentDoubt, TENTH_OF_USERS, doubtful_rules, has_equal_branches, odd_users,
    segment_doubts,
};

/// Leaves out what was true of the earlier flag too.
pub(super) fn flag_warnings(
    key: &ConfigKey,
    flag: &JsonNode<'_>,
    before: Option<&JsonNode<'_>>,
) -> Vec<(WarningCode, String)> {
    let mut warnings = Vec::new();
    if has_equal_branches(flag) && !before.is_some_and(has_equal_branches) {
        let text = "the flag serves the same to everyone, whether its rules match or not";
        warnings.push((WarningCode::EqualBranches, text.to_owned()));
    }

    let all = doubtful_rules(flag);
    let known = before.filter(|_| !all.is_empty()).map(doubtful_rules).unwrap_or_default();
    for doubt in [RuleDoubt::Everyone, RuleDoubt::Unreachable, RuleDoubt::LateBlock, RuleDoubt::IdleSplit] {
        let rules: Vec<_> = all.iter().filter(|rule| rule.doubt == doubt).collect();
        if rules.iter().any(|rule| !known.contains(rule)) {
            warnings.push((WarningCode::UnreachableRule, rules_text(key, doubt, &rules)));
        }
    }
    warnings
}

/// Leaves out what was true of the earlier segment too.
pub(super) fn segment_warnings(
    segment: &JsonNode<'_>,
    before: Option<&JsonNode<'_>>,
) -> Vec<(WarningCode, String)> {
    let warning = |doubt| {
        let (code, text) = match doubt {
            // A list that loses its users has the warning `emptied`.
            SegmentDoubt::NoUsers if before.is_some() => return None,
            SegmentDoubt::NoUsers => {
                (WarningCode::UnreachableRule, "the segment matches nobody until it gets users")
            }
            SegmentDoubt::Nobody => {
                (WarningCode::UnreachableRule, "the segment matches nobody: its condition is never true")
            }
            SegmentDoubt::Everyone => {
                (WarningCode::UnreachableRule, "the segment matches everyone: its condition is always true")
            }
            SegmentDoubt::IdleSplit => {
                return Some((WarningCode::UnreachableRule, format!("the segment {}", idle_split())));
            }
            SegmentDoubt::PerFlag => (
                WarningCode::MembersDiffer,
                r#"the segment has other members in each flag, because it depends on the flag's key; give "fractional" an attribute as its first operand, such as {"var":"targetingKey"}"#,
            ),
            SegmentDoubt::MatchesZero => (
                WarningCode::LooseMatch,
                "if an application sends the attribute as a number, 0 matches the text in the list; send it as a string",
            ),
            SegmentDoubt::MatchesOtherSpelling => (
                WarningCode::LooseMatch,
                "if an application sends the attribute as a number, it matches other spellings in the list, as 7 matches 007; send it as a string",
            ),
        };
        Some((code, text.to_owned()))
    };
    let mut warnings: Vec<_> = segment_doubts(segment, before).into_iter().filter_map(warning).collect();

    let mut users = ShortList::default();
    for (index, oddity) in odd_users(segment, before) {
        users.push(format!("/users/{index} {oddity}"));
    }
    let advice = "each item is one user, exactly as written; `guardian segment set --add-file` reads a list";
    warnings.extend(users.text().map(|users| (WarningCode::OddUser, format!("{users}; {advice}"))));
    warnings
}

fn rules_text(key: &ConfigKey, doubt: RuleDoubt, rules: &[&DoubtfulRule]) -> String {
    let mut names = ShortList::default();
    for DoubtfulRule { number, segment, .. } in rules.iter().copied() {
        names.push(match segment {
            Some(segment) => format!("rule {number} (segment {})", place_name(segment)),
            None => format!("rule {number}"),
        });
    }
    let names = names.text().unwrap_or_default();

    let movable = rules.iter().filter(|rule| rule.number > 1).filter_map(|rule| rule.segment.as_deref());
    let advice = movable
        .filter_map(|segment| ConfigKey::parse(segment).ok())
        .map(|segment| {
            format!("; to put the segment first: guardian flag set {key} --first-segment {segment}")
        })
        .next()
        .unwrap_or_default();
    match doubt {
        RuleDoubt::Unreachable => {
            format!(
                "{names} can never apply: it matches nobody, or only those whom earlier rules match{advice}"
            )
        }
        RuleDoubt::LateBlock => {
            format!("{names} does not block those of its users whom earlier rules match{advice}")
        }
        RuleDoubt::Everyone => {
            format!(
                r#"{names} matches everyone, so nothing after it applies (text counts as true, even "off")"#
            )
        }
        RuleDoubt::IdleSplit => format!("{names} {}", idle_split()),
    }
}

fn idle_split() -> String {
    format!(
        "has percentages without effect, because every bucket counts as true; for a tenth, write {TENTH_OF_USERS}"
    )
}
