//! The limits on rules, contexts and work.

use super::{KEY, NOW, context, definition, flag, refused};
use crate::{Flag, FlagContext};
use serde_json::{Value, json};

#[test]
fn a_rule_has_a_maximum_size_and_depth() {
    let sized = |bytes: usize| definition(&json!({"!": "x".repeat(bytes - r#"{"!":""}"#.len())}));
    assert!(flag(&sized(131_072)).weight() > 131_072);
    refused(&sized(131_073), "/targeting", "131073 bytes");
    let nested = |depth| definition(&(0..depth).fold(json!(1), |inner, _| json!({"!": inner})));
    flag(&nested(48));
    refused(&nested(49), &format!("/targeting{}", "/!".repeat(48)), "deeper than 48");
}

#[test]
fn faults_are_few_and_short() {
    let rule = json!({"or": vec![json!({"x".repeat(500): 1}); 200]});
    let faults = Flag::parse(&definition(&rule).to_string()).expect_err("an invalid flag");
    assert_eq!(faults.len(), 100);
    assert!(faults.iter().all(|fault| fault.message.len() < 400));
}

#[test]
fn a_context_is_a_small_object() {
    let sized = |bytes: usize| json!({"x": "x".repeat(bytes - r#"{"x":""}"#.len())}).to_string();
    let nested = |depth| (0..depth).fold(json!(1), |inner, _| json!({"x": inner})).to_string();
    assert!(FlagContext::parse(&sized(32_768)).is_ok() && FlagContext::parse(&nested(16)).is_ok());
    for (text, words) in [
        (sized(32_769), "32769 bytes"),
        (nested(17), "deeper than 16"),
        ("[]".into(), "must be a JSON object"),
        (r#"{"x": 1e999}"#.into(), "not valid JSON"),
    ] {
        assert!(FlagContext::parse(&text).is_err_and(|message| message.contains(words)), "{words}");
    }
}

#[test]
fn a_rule_cannot_multiply_a_large_context() {
    let small = context(&json!({"targetingKey": "x", "list": [0]}));
    let large = context(&json!({"targetingKey": "x".repeat(16_000), "list": vec![0; 8_000]}));
    let many = |rule: Value| vec![rule; 1_000];
    for rule in [
        json!({"cat": many(json!({"var": "targetingKey"}))}),
        json!({"merge": many(json!({"var": "list"}))}),
        json!({"merge": many(json!({"var": ""}))}),
        json!({"or": many(json!({"in": [1, {"var": "list"}]}))}),
        json!({"and": many(json!({"missing": {"var": "list"}}))}),
        json!({"and": many(json!({"fractional": [["a"]]}))}),
    ] {
        let flag = flag(&definition(&json!({"if": [rule, "a", "b"]})));
        assert!(flag.evaluate(KEY, &small, NOW).is_ok());
        let failure = flag.evaluate(KEY, &large, NOW).expect_err("too much work");
        assert!(failure.message.contains("more than 4194304 bytes"), "{failure}");
        let (cut_short, work) = flag.evaluate_within(KEY, &large, NOW, 1_000);
        assert!(cut_short.is_err() && (1_000..400_000).contains(&work), "{work}");
    }
}

#[test]
fn reading_the_whole_context_is_work_even_without_a_result() {
    let large = context(&(0..3_000).map(|number| (number.to_string(), json!(0))).collect());
    let (_, work) =
        flag(&definition(&json!({"!": {"missing": [""]}}))).evaluate_within(KEY, &large, NOW, usize::MAX);
    assert!(work > 100_000, "{work}");
}

#[test]
fn the_work_of_a_list_of_strings_does_not_grow_with_it() {
    let user = context(&json!({"targetingKey": "user-3"}));
    let work = |users: usize| {
        let list: Vec<_> = (0..users).map(|number| format!("user-{number}")).collect();
        let flag = flag(&definition(&json!({"in": [{"var": "targetingKey"}, list]})));
        let (result, work) = flag.evaluate_within(KEY, &user, NOW, usize::MAX);
        assert_eq!(result.expect("a result").variant, "true");
        work
    };
    assert_eq!(work(5_000), work(5));
}
