//! The limits on rules, contexts and work.

use super::{KEY, NOW, context, definition, flag, refused};
use crate::evaluation::RuleEvaluation;
use crate::rule::TargetingRule;
use crate::value::RuleValue;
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
        assert_eq!(flag.cost(&large), 4_194_304);
    }
}

#[test]
fn the_cost_is_an_upper_bound_of_the_work() {
    let user = context(&json!({"targetingKey": "x".repeat(5_000), "huge": 1e300}));
    let key = "k".repeat(255);
    for rule in [
        json!({"!": {"var": ""}}),
        json!({"cat": vec![json!({"/": [1, 1e300]}); 20]}),
        json!({"substr": [1e300, 0]}),
        json!({"fractional": [["a"]]}),
        json!({"in": [1, {"merge": [{"merge": [{"var": "targetingKey"}, {"missing": "x"}]}]}]}),
        json!({"if": [{"var": "huge"}, {"or": [0, {"var": "targetingKey"}]}]}),
    ] {
        let text = rule.to_string();
        let source = RuleValue::from(&exact_json::parse(&text).expect("JSON"));
        let mut evaluation = RuleEvaluation::new(&key, &user, NOW);
        evaluation.evaluate(&TargetingRule::compile(&source).expect("a rule")).expect("a result");
        let cost = flag(&definition(&rule)).cost(&user);
        assert!((evaluation.work_bytes..50_000).contains(&cost), "{rule}: {cost} {}", evaluation.work_bytes);
    }
}
