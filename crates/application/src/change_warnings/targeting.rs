//! The hazards in whom a flag or a segment selects. Their texts name segments, but quote no user and no condition.

use super::words::{ShortList, place_name};
use crate::error::Hazard;
use domain::ConfigKey;
use exact_json::JsonNode;
use flag_rules::{
    DoubtfulRule, RuleDoubt, SegmentDoubt, TENTH_OF_USERS, doubtful_rules, odd_users, rehashed_segments,
    segment_doubt,
};

/// Leaves out what was true of the earlier flag too.
pub(super) fn flag_hazards(
    key: &ConfigKey,
    flag: &JsonNode<'_>,
    before: Option<&JsonNode<'_>>,
) -> Vec<(Hazard, String)> {
    let rules = doubtful_rules(flag, before);
    let mut hazards: Vec<_> = rules.iter().map(|rule| (Hazard::IdleRule, rule_text(key, rule))).collect();

    for segment in before.map_or_default(|before| rehashed_segments(&before.text(), &flag.text())) {
        let text = format!(
            "once segment {} is edited, its percentages hash its own name instead of the flag's key, and so \
             select other users",
            place_name(&segment)
        );
        hazards.push((Hazard::NewBuckets, text));
    }
    hazards
}

/// Leaves out what was true of the earlier segment too.
pub(super) fn segment_hazards(
    segment: &JsonNode<'_>,
    before: Option<&JsonNode<'_>>,
) -> Vec<(Hazard, String)> {
    let mut hazards = Vec::new();
    if let Some(doubt) = segment_doubt(segment, before) {
        let text = match doubt {
            SegmentDoubt::Nobody => "matches nobody: its condition is never true".to_owned(),
            SegmentDoubt::Everyone => everyone(),
            SegmentDoubt::IdleSplit => idle_split(),
        };
        hazards.push((Hazard::IdleRule, format!("the segment {text}")));
    }

    let odd = odd_users(segment, before).into_iter();
    let users: ShortList = odd.map(|(index, oddity)| format!("/users/{index} {oddity}")).collect();
    if let Some(users) = users.text() {
        hazards.push((Hazard::OddUser, format!("{users}, but each item is one user, exactly as written")));
    }
    hazards
}

fn rule_text(key: &ConfigKey, rule: &DoubtfulRule) -> String {
    let DoubtfulRule { number, segment, doubt } = rule;
    let name = match segment {
        Some(segment) => format!("rule {number} (segment {})", place_name(segment)),
        None => format!("rule {number}"),
    };
    let advice = match segment.as_deref().and_then(|segment| ConfigKey::parse(segment).ok()) {
        _ if *number == 1 => String::new(),
        Some(segment) => {
            format!("; to put the segment first: guardian flag set {key} --first-segment {segment}")
        }
        None => "; the first rule that matches decides".to_owned(),
    };

    match doubt {
        RuleDoubt::Unreachable => {
            format!(
                "{name} can never apply: it matches nobody, or only those whom earlier rules match{advice}"
            )
        }
        RuleDoubt::LateBlock => {
            format!("{name} does not block those of its users whom earlier rules match{advice}")
        }
        RuleDoubt::Everyone => format!("{name} {}", everyone()),
        RuleDoubt::IdleSplit => format!("{name} {}", idle_split()),
    }
}

fn everyone() -> String {
    format!(
        r#"matches everyone: its condition is always true (text counts as true, even "off"); for a tenth of the users, write {TENTH_OF_USERS}"#
    )
}

fn idle_split() -> String {
    format!(
        "has percentages without effect, because every bucket counts as true; for a tenth, write {TENTH_OF_USERS}"
    )
}
