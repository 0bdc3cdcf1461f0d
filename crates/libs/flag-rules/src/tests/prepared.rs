//! The parts of a rule that are prepared give the results of the general operators.

use super::{KEY, NOW, context, definition, flag};
use crate::FlagContext;
use serde_json::{Value, json};

fn variant(rule: &Value, user: &FlagContext) -> String {
    flag(&definition(rule)).evaluate(KEY, user, NOW).expect("a result").variant.to_owned()
}

#[test]
fn a_set_finds_what_its_array_finds() {
    let lists = [json!([]), json!(["ann"]), json!(["007", "1.50", "-0", "1_0"]), json!(["nan", "inf", "1"])];
    let parts = json!(["ann", "an", "7", "007", 7, 1.5, 0, -0.0, 10, 1, true, null, ["ann"], {}]);
    for list in lists {
        for part in parts.as_array().expect("an array") {
            let user = context(&json!({"x": part, "list": list}));
            let scanned = variant(&json!({"in": [{"var": "x"}, {"var": "list"}]}), &user);
            assert_eq!(variant(&json!({"in": [{"var": "x"}, list]}), &user), scanned, "{part} in {list}");
        }
    }
}

#[test]
fn a_built_context_is_the_parsed_one() {
    let members = json!({"targetingKey": "ann", "age": 30, "org": {"ids": [1.5, null, "x"]}});
    let built = FlagContext::new("ann").with("age", 30).with("org", members["org"].clone());
    let buckets = ["a", "b", "true", "false"].iter().cycle().take(400).map(|name| json!([name, 1]));
    for subject in ["", "targetingKey", "org", "org.ids.0"] {
        let operands: Vec<_> = [json!({"var": subject})].into_iter().chain(buckets.clone()).collect();
        let rule = json!({"fractional": operands});
        assert_eq!(variant(&rule, &built), variant(&rule, &context(&members)), "{subject}");
    }
}

#[test]
fn a_targeting_key_that_is_no_string_fails_only_the_rules_that_read_it() {
    let user = FlagContext::default().with("targetingKey", 7).with("plan", "pro");
    let split = json!({"fractional": [["a", 1], ["b", 1]]});
    for (rule, succeeds) in [
        (json!({"if": [{"var": "plan"}, "a", split]}), true),
        (json!({"if": ["killed", "false", split]}), true),
        (json!({"in": [{"var": "targetingKey"}, ["7"]]}), false),
        (split, false),
    ] {
        assert_eq!(flag(&definition(&rule)).evaluate(KEY, &user, NOW).is_ok(), succeeds, "{rule}");
    }
}

#[test]
fn a_flag_names_what_its_rule_reads() {
    for (rule, attributes, reads_time) in [
        (json!({"fractional": [["a", 1], ["b", 1]]}), Some(vec![]), false),
        (json!({"==": [{"var": "org.id"}, {"var": ["plan", "free"]}]}), Some(vec!["org", "plan"]), false),
        (json!({"<": [{"var": "$flagd.timestamp"}, 1_900_000_000]}), Some(vec!["$flagd"]), true),
        (json!({"!!": {"var": "a.b.c.d.e.f.g"}}), None, true),
        (json!({"!": {"missing": "plan"}}), None, true),
        (json!({"!!": {"var": {"var": "path"}}}), None, true),
        (json!({"!!": {"var": ""}}), None, true),
    ] {
        let flag = flag(&definition(&rule));
        let names = flag.attributes().map(|names| names.iter().map(|name| &**name).collect::<Vec<_>>());
        assert_eq!((names, flag.reads_time()), (attributes, reads_time), "{rule}");
    }
}
