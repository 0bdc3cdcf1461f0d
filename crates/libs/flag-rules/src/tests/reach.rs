//! Conditions that hold for everyone or for nobody, and lists that match other users than they seem to.

use super::context;
use crate::RuleDoubt::{self, LateBlock, Unreachable};
use crate::SegmentDoubt::{self, Everyone, IdleSplit, Nobody};
use crate::{
    TENTH_OF_USERS, current_copy, doubtful_rules, doubts, odd_users, refreshed_segments, segment_doubt,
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

#[track_caller]
fn check(condition: &Value, doubts: &[SegmentDoubt]) {
    let text = json!({ "condition": condition }).to_string();
    let segment = parse(&text).expect("JSON");
    assert_eq!(segment_doubt(&segment, None).as_slice(), doubts, "{condition}");
    assert_eq!(segment_doubt(&segment, Some(&segment)), None, "{condition}");
}

/// The doubts about a change between two lists of branches.
#[track_caller]
fn check_change(before: &Value, after: &Value, expected: &[(usize, RuleDoubt)]) {
    let flag =
        |branches: &Value| json!({ "defaultVariant": "off", "targeting": { "if": branches } }).to_string();
    let before = flag(before);
    let after = flag(after);
    let found = doubtful_rules(&parse(&after).expect("JSON"), parse(&before).as_ref());
    assert_eq!(found.iter().map(|rule| (rule.number, rule.doubt)).collect::<Vec<_>>(), expected);
}

#[track_caller]
fn check_rules(branches: &Value, expected: &[(usize, RuleDoubt)]) {
    check_change(&json!([]), branches, expected);
    check_change(branches, branches, &[]);
    check_change(branches, &json!(["killed", "off", { "if": branches }]), &[]);
}

#[test]
fn a_condition_for_everyone_is_found_in_each_form() {
    let pro = test("==", "plan", "pro");
    let internal = test("ends_with", "email", "@example.org");
    for condition in [
        on_or_off(),
        json!({ "fractional": [{ "var": "email" }, ["true", 10], ["false", 90]] }),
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
        json!({ "fractional": [[true, 100], [false, 0]] }),
        json!({ "fractional": [[true, 0], [false, 100]] }),
        test("in", "plan", json!([])),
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
fn percentages_that_are_always_true_are_found() {
    check(&json!({ "and": [test("==", "plan", "pro"), on_or_off()] }), &[IdleSplit]);
}

#[test]
fn a_number_that_matches_other_text_in_a_written_list_is_named() {
    let flag = json!({ "targeting": test("in", "tenant", json!(["acme", "007", "8"])) }).to_string();
    let count = |sent: Value| doubts(&flag, Some(&context(&json!({ "tenant": sent })))).len();
    assert_eq!([json!(0), json!(7), json!(8), json!("0")].map(count), [1, 1, 0, 0]);
}

#[test]
fn only_new_items_that_are_not_one_user_are_named() {
    let odd = ["a, b", "a;b", "a\nb", "a b", "a\r", "@users.txt", "-", "[\"a\"]", "*@example.org"];
    let odd = [&odd[..], &["\"17\"", "'17", "\u{feff}a", "a\u{a0}b", "1.23E+11"]].concat();
    let text = json!({ "users": odd }).to_string();
    let segment = parse(&text).expect("JSON");
    assert_eq!(odd_users(&segment, None).len(), odd.len());
    assert_eq!(odd_users(&segment, Some(&segment)), []);

    let usual =
        json!({ "attribute": "name", "users": ["@ann", "@ann:example.org", "Acme Corp", "ann@example.org"] })
            .to_string();
    assert_eq!(odd_users(&parse(&usual).expect("JSON"), None), []);
}

#[test]
fn rules_behind_wider_ones_are_named() {
    let beta = segment("beta", &["ann", "bob"]);
    let pro = json!({ "if": ["segment:pro", test("==", "plan", "pro"), false] });
    let both = json!({ "and": [beta, pro] });
    check_rules(&json!([beta, "on", test("==", "targetingKey", "ann"), "off"]), &[(2, Unreachable)]);
    check_rules(&json!([test(">", "age", 18), "on", test(">", "age", 30), "off"]), &[(2, Unreachable)]);
    check_rules(&json!([beta, "red", { "if": [segment("vip", &["ann"]), "blue"] }]), &[(2, Unreachable)]);
    check_rules(&json!([beta, "on", both, "off"]), &[(2, Unreachable)]);
    check_rules(&json!([on_or_off(), "on", pro, "red"]), &[(1, RuleDoubt::Everyone), (2, Unreachable)]);
    check_rules(&json!([{ "and": [pro, on_or_off()] }, "on"]), &[(1, RuleDoubt::IdleSplit)]);

    check_rules(&json!([both, "off", beta, "on"]), &[]);
    check_rules(&json!([test(">", "age", 30), "off", test(">", "age", 18), "on"]), &[]);
}

#[test]
fn a_block_list_after_a_rule_that_may_match_its_users_is_named() {
    let beta = segment("beta", &["ann", "bob"]);
    let pro = json!({ "if": ["segment:pro", test("==", "plan", "pro"), false] });
    let blocked = |users: &[&str]| segment("blocked", users);
    for users in [&["ann"][..], &["ann", "cy"], &["cy"], &[]] {
        check_rules(&json!([beta, "on", blocked(users), "off"]), &[(2, LateBlock)]);
        check_rules(&json!([pro, "on", blocked(users), "off", on_or_off()]), &[(2, LateBlock)]);
        check_rules(&json!([blocked(users), "off", beta, "on"]), &[]);
    }
    check_rules(&json!([beta, "on", pro, "off", on_or_off()]), &[]);

    let with = |users: &[&str]| json!([beta, "on", blocked(users), "off", on_or_off()]);
    check_rules(&with(&["cy"]), &[]);
    check_change(&with(&["ann"]), &with(&["ann", "cy"]), &[]);
    check_change(&with(&["ann"]), &with(&["ann", "bob"]), &[(2, LateBlock)]);

    let tenants = |name: &str, users: &[&str]| {
        let segment = json!({ "attribute": "tenant", "users": users }).to_string();
        let copy = current_copy(name, &segment, &[]).expect("a segment");
        json!({ "if": [format!("segment:{name}"), serde_json::from_str::<Value>(&copy).expect("JSON"), false] })
    };
    let paying = tenants("paying", &["acme", "initech"]);
    check_rules(&json!([paying, "on", tenants("blocked", &["acme"]), "off", on_or_off()]), &[(2, LateBlock)]);
    check_rules(&json!([paying, "on", tenants("blocked", &["hooli"]), "off", on_or_off()]), &[]);
}

#[test]
fn ordinary_work_on_rules_is_not_named() {
    let beta = segment("beta", &["ann"]);
    let share = |percent: u32| json!({ "fractional": [[true, percent], [false, 100 - percent]] });
    for branches in [
        json!([segment("new", &[]), "red", segment("other", &[]), "blue"]),
        json!([test("in", "plan", json!([])), "on", false, "red"]),
        json!([beta, "on", segment("staff", &["ann"]), "on"]),
        json!([segment("blocked", &["ann"]), "off", beta, "on"]),
        json!([share(0), "on", share(100), "red", beta, "blue"]),
    ] {
        check_rules(&branches, &[]);
    }

    let vip = segment("vip", &["bob"]);
    let before = json!([beta, "red", vip, "blue"]);
    check_change(&before, &json!([segment("beta", &["ann", "bob"]), "red", vip, "blue"]), &[]);
    check_change(&before, &json!([true, "on", beta, "red", vip, "blue"]), &[]);
}

#[test]
fn thousands_of_users_are_compared() {
    let names: Vec<String> = (0..3000).map(|number| format!("{number:036}")).collect();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    let all = segment("all", &names);
    check_change(
        &json!([]),
        &json!([all, "red", segment("some", &names[2900..]), "blue"]),
        &[(2, Unreachable)],
    );
    check_change(&json!([]), &json!([segment("some", &names[..100]), "red", all, "blue"]), &[]);
}

#[test]
fn a_refresh_changes_nothing_but_copies() {
    let flag =
        |user, variant| json!({ "targeting": { "if": [segment("beta", &[user]), variant] } }).to_string();
    assert_eq!(refreshed_segments(&flag("ann", "on"), &flag("bob", "on")), ["beta"]);
    assert!(refreshed_segments(&flag("ann", "on"), &flag("bob", "off")).is_empty());
    assert!(refreshed_segments(&flag("ann", "on"), &flag("ann", "on")).is_empty());
}
