//! Conditions that hold for everyone or for nobody, and lists that match other users than they seem to.

use super::context;
use crate::RuleDoubt::{self, LateBlock, Unreachable};
use crate::SegmentDoubt::{
    self, Everyone, IdleSplit, MatchesOtherSpelling, MatchesZero, NoUsers, Nobody, PerFlag,
};
use crate::{
    TENTH_OF_USERS, doubtful_rules, doubts, everyone_fault, odd_users, refreshed_segments, segment_doubts,
};
use exact_json::parse;
use serde_json::{Value, json};

fn test(operator: &str, path: &str, constant: impl Into<Value>) -> Value {
    json!({ operator: [{ "var": path }, constant.into()] })
}

fn on_or_off() -> Value {
    json!({ "fractional": [["on", 10], ["off", 90]] })
}

fn segment(name: &str, users: &[&str]) -> Value {
    json!({ "if": [format!("segment:{name}"), test("in", "targetingKey", users), false] })
}

fn doubts_of(segment: &Value) -> Vec<SegmentDoubt> {
    segment_doubts(&parse(&segment.to_string()).expect("JSON"), None)
}

#[track_caller]
fn check(condition: &Value, doubts: &[SegmentDoubt]) {
    let segment = json!({ "condition": condition });
    assert_eq!(doubts_of(&segment), doubts, "{condition}");
    assert_eq!(everyone_fault(&segment.to_string(), None).is_some(), doubts == [Everyone], "{condition}");
}

#[track_caller]
fn check_rules(branches: &Value, expected: &[(usize, RuleDoubt)]) {
    let text = json!({ "defaultVariant": "off", "targeting": { "if": branches } }).to_string();
    let found = doubtful_rules(&parse(&text).expect("JSON"));
    assert_eq!(found.iter().map(|rule| (rule.number, rule.doubt)).collect::<Vec<_>>(), expected);
}

#[test]
fn a_condition_for_everyone_is_found_in_each_form() {
    let pro = test("==", "plan", "pro");
    let internal = test("ends_with", "email", "@example.org");
    for condition in [
        on_or_off(),
        json!({ "fractional": [{ "var": "email" }, ["true", 10], ["false", 90]] }),
        json!({ "fractional": [[true, 100], [false, 0]] }),
        json!({ "!!": on_or_off() }),
        json!({ "!=": [on_or_off(), "no"] }),
        json!({ "in": [on_or_off(), ["on", "off"]] }),
        json!({ "if": [pro, "on", "off"] }),
        json!({ "or": [pro, "team"] }),
        json!({ "or": [internal, { "!": internal }] }),
        json!({ "or": [test("!=", "country", "DE"), test("!=", "country", "FR")] }),
        json!({ "or": [test("<", "age", 18), test(">=", "age", 18)] }),
        json!({ "==": [1, 1] }),
        json!({ "==": [{ "var": "plan" }, { "var": "plan" }] }),
        json!({ "cat": ["plan-", { "var": "plan" }] }),
        json!({ "var": "" }),
        json!({ "!": test("in", "plan", json!([])) }),
        test("!=", "country", json!(["DE", "FR"])),
        test("starts_with", "email", ""),
        test(">", "$flagd.timestamp", 0),
    ] {
        check(&condition, &[Everyone]);
    }
}

#[test]
fn a_condition_for_nobody_is_found_in_each_form() {
    for condition in [
        json!({ "==": [on_or_off(), true] }),
        json!({ "==": [on_or_off(), "in"] }),
        json!({ "!": on_or_off() }),
        json!({ "and": [test("==", "country", "DE"), test("==", "country", "FR")] }),
        json!({ "and": [test(">", "age", 65), test("<", "age", 18)] }),
        json!({ "<": [65, { "var": "age" }, 18] }),
        json!({ "in": ["plan", ["pro", "team"]] }),
        test("==", "country", json!(["DE", "FR"])),
    ] {
        check(&condition, &[Nobody]);
    }
}

#[test]
fn a_condition_that_depends_on_the_user_passes() {
    for condition in [
        serde_json::from_str(TENTH_OF_USERS).expect("JSON"),
        json!({ "fractional": [{ "var": "email" }, [true, 10], [false, 90]] }),
        json!({ "fractional": [{ "var": "email" }, [true, 10], [false, { "var": "rest" }]] }),
        json!({ "var": ["staff", true] }),
        json!({ "!": { "var": "staff" } }),
        json!({ "missing": ["plan"] }),
        json!({ "in": ["admin", { "var": "roles" }] }),
        json!({ "if": [test("==", "plan", "pro"), "on", null] }),
        json!({ "and": [test(">", "score", 1), test("<", "score", 2)] }),
        json!({ "and": [test(">", "day", "2026-01-01"), test("<", "day", "2026-01-02")] }),
        json!({ "and": [test("==", "id", 5), test("!==", "id", 5)] }),
        json!({ "or": [test("!=", "country", "DE"), test("!=", "plan", "pro")] }),
        json!({ "or": [test("==", "beta", true), test("==", "beta", false), test("==", "beta", Value::Null)] }),
        json!({ "==": [{ "var": "owner" }, { "var": "targetingKey" }] }),
        test("in", "age", json!([[18, 65]])),
        test("in", "country", "DE FR"),
        test("!=", "targetingKey", ""),
        test(">", "$flagd.timestamp", 1_900_000_000),
    ] {
        check(&condition, &[]);
    }
}

#[test]
fn percentages_that_select_other_users_than_meant_are_named() {
    check(&json!({ "and": [test("==", "plan", "pro"), on_or_off()] }), &[IdleSplit]);
    check(&json!({ "==": [on_or_off(), "on"] }), &[PerFlag]);
    check(&json!({ "fractional": [{ "var": "$flagd.flagKey" }, [true], [false]] }), &[PerFlag]);
}

#[test]
fn a_stored_segment_keeps_its_condition_and_can_reach_all_users() {
    let of = |condition: Value| json!({ "condition": condition }).to_string();
    let share = |percent: u32| of(json!({ "fractional": [[true, percent], [false, 100 - percent]] }));
    assert!(everyone_fault(&of(on_or_off()), Some(&of(on_or_off()))).is_none());
    assert!(everyone_fault(&share(100), Some(&share(50))).is_none());
    assert!(everyone_fault(&of(on_or_off()), Some(&share(50))).is_some());
}

#[test]
fn a_list_that_numbers_match_loosely_is_named() {
    let by = |attribute: &str, user: &str| doubts_of(&json!({ "attribute": attribute, "users": [user] }));
    assert_eq!(by("tenant", "acme"), [MatchesZero]);
    assert_eq!(by("tenant", "007"), [MatchesOtherSpelling]);
    assert_eq!(by("tenant", "9007199254740993"), [MatchesOtherSpelling]);
    assert_eq!([by("tenant", "7"), by("email", "ann@example.org"), by("targetingKey", "007")].concat(), []);
    assert_eq!(doubts_of(&json!({ "users": [] })), [NoUsers]);

    let flag = json!({ "targeting": test("in", "tenant", json!(["acme", "007", "8"])) }).to_string();
    let count = |sent: Value| doubts(&flag, Some(&context(&json!({ "tenant": sent })))).len();
    assert_eq!([json!(0), json!(7), json!(8), json!("0")].map(count), [1, 1, 0, 0]);
}

#[test]
fn only_new_items_that_are_not_one_user_are_named() {
    let odd = ["a, b", "a;b", "a\nb", "a b", "a\r", "@users.txt", "-", "[\"a\"]", "*@example.org"];
    let text = json!({ "users": odd }).to_string();
    let segment = parse(&text).expect("JSON");
    assert_eq!(odd_users(&segment, None).len(), odd.len());
    assert_eq!(odd_users(&segment, Some(&segment)), []);

    let usual = json!({ "attribute": "name", "users": ["@ann", "Acme Corp", "ann@example.org"] }).to_string();
    assert_eq!(odd_users(&parse(&usual).expect("JSON"), None), []);
}

#[test]
fn rules_behind_wider_ones_are_named() {
    let beta = segment("beta", &["ann", "bob"]);
    let pro = json!({ "if": ["segment:pro", test("==", "plan", "pro"), false] });
    check_rules(&json!([beta, "on", segment("blocked", &["ann"]), "off"]), &[(2, Unreachable)]);
    check_rules(&json!([beta, "on", test("==", "targetingKey", "ann"), "off"]), &[(2, Unreachable)]);
    check_rules(&json!([test(">", "age", 18), "on", test(">", "age", 30), "off"]), &[(2, Unreachable)]);
    check_rules(&json!([beta, "on", segment("blocked", &["ann", "cy"]), "off"]), &[(2, LateBlock)]);
    check_rules(&json!([pro, "on", segment("blocked", &["cy"]), "off"]), &[(2, LateBlock)]);
    check_rules(&json!([on_or_off(), "on", beta, "off"]), &[(1, RuleDoubt::Everyone), (2, Unreachable)]);
    check_rules(&json!([{ "and": [pro, on_or_off()] }, "on"]), &[(1, RuleDoubt::IdleSplit)]);

    check_rules(&json!([segment("blocked", &["ann"]), "off", beta, "on"]), &[]);
    check_rules(&json!([beta, "on", segment("blocked", &["cy"]), "off"]), &[]);
    check_rules(&json!([pro, "on", segment("blocked", &["cy"]), "off", on_or_off()]), &[]);
    check_rules(&json!([test(">", "age", 30), "off", test(">", "age", 18), "on"]), &[]);
}

#[test]
fn thousands_of_users_are_compared() {
    let names: Vec<String> = (0..3000).map(|number| format!("{number:036}")).collect();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    check_rules(
        &json!([segment("all", &names), "on", segment("some", &names[2900..]), "off"]),
        &[(2, Unreachable)],
    );
    check_rules(&json!([segment("some", &names[..100]), "off", segment("all", &names), "on"]), &[]);
}

#[test]
fn a_refresh_changes_nothing_but_copies() {
    let flag =
        |user, variant| json!({ "targeting": { "if": [segment("beta", &[user]), variant] } }).to_string();
    assert_eq!(refreshed_segments(&flag("ann", "on"), &flag("bob", "on")), ["beta"]);
    assert!(refreshed_segments(&flag("ann", "on"), &flag("bob", "off")).is_empty());
    assert!(refreshed_segments(&flag("ann", "on"), &flag("ann", "on")).is_empty());
}
