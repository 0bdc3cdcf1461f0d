//! What the operators return.

use super::{KEY, NOW, context, definition, flag};
use serde_json::{Value, json};

/// The variant, or the message of the failure.
fn outcome(rule: &Value) -> Result<String, String> {
    let user = json!({
        "email": "zoë@example.com", "age": 30, "groups": ["dev", "ops"], "device": {"os": {"version": "17.4"}},
        "nothing": null, "$flagd": {"flagKey": "forged"},
    });
    let flag = flag(&definition(rule));
    let result = flag.evaluate(KEY, &context(&user), NOW);
    result.map(|result| result.variant.to_owned()).map_err(|failure| failure.message)
}

#[track_caller]
fn gives(rule: &Value, expected: &Value) {
    assert_eq!(outcome(&json!({"===": [rule, expected]})), Ok("true".into()), "{rule} is not {expected}");
}

#[test]
fn paths_lead_into_the_context() {
    gives(&json!({"var": "device.os.version"}), &json!("17.4"));
    gives(&json!({"var": "groups.1"}), &json!("ops"));
    gives(&json!({"var": ["groups.2", "none"]}), &json!("none"));
    gives(&json!({"var": ["nothing", 1]}), &json!(1));
    gives(&json!({"var": "$flagd.flagKey"}), &json!(KEY));
    gives(&json!({"var": "$flagd.timestamp"}), &json!(NOW));
    gives(&json!({"in": ["nothing", {"missing": ["age", "nothing"]}]}), &json!(true));
    gives(&json!({"!": [{"missing_some": [1, ["age", "plan"]]}]}), &json!(true));
    gives(&json!({"!": [{"missing_some": [2, ["age", "plan"]]}]}), &json!(false));
}

#[test]
fn comparisons_convert_their_operands() {
    for (rule, expected) in [
        (json!({"==": [{"var": "age"}, "30"]}), true),
        (json!({"===": [{"var": "age"}, "30"]}), false),
        (json!({"==": [true, "true"]}), false),
        (json!({"==": [{"var": "plan"}, 0]}), false),
        (json!({"<": [{"var": "plan"}, 1]}), true),
        (json!({"<": ["10", "9"]}), true),
        (json!({"<=": [18, {"var": "age"}, 30]}), true),
        (json!({"<": [18, {"var": "age"}, 30]}), false),
        (json!({"in": ["ops", {"merge": ["x", {"var": "groups"}]}]}), true),
        (json!({"in": ["@example", {"var": "email"}]}), true),
        (json!({"in": ["x", {"var": "plan"}]}), false),
        (json!({"in": [{"var": "age"}, [[1, 9], [30, 39]]]}), true),
    ] {
        gives(&rule, &json!(expected));
    }
}

#[test]
fn strings_and_numbers_are_computed() {
    gives(&json!({"cat": [" n", {"/": [1, 4]}, null, 2.0]}), &json!("n0.252"));
    gives(&json!({"substr": [{"var": "email"}, 2, 2]}), &json!("ë@"));
    gives(&json!({"substr": [{"var": "email"}, -7, -4]}), &json!("ple"));
    gives(&json!({"%": [{"-": [{"*": [{"+": [1, "2"]}, 3]}]}, 4]}), &json!(-1));
    gives(&json!({"max": [1, {"min": [7, 5]}, 3]}), &json!(5));
    gives(&json!({"ends_with": [{"var": "email"}, ".com"]}), &json!(true));
    gives(&json!({"starts_with": [{"var": "age"}, "3"]}), &Value::Null);
}

#[test]
fn versions_are_ordered_by_precedence() {
    let ascending = [
        "0.9",
        "1.0.0-2",
        "1.0.0-10",
        "1.0.0-a",
        "1.0.0-a.1",
        "1.0.0-b",
        "v1",
        "1.0.9",
        "V1.0.10",
        "100000000000000000000",
    ];
    for (a, b) in ascending.iter().zip(&ascending[1..]) {
        gives(&json!({"sem_ver": [a, "<", b]}), &json!(true));
        gives(&json!({"sem_ver": [a, ">=", b]}), &json!(false));
    }
    gives(&json!({"sem_ver": ["1.2.0+build.01", "=", 1.2]}), &json!(true));
    gives(&json!({"sem_ver": ["1.2.3", "^", "1.9.0"]}), &json!(true));
    gives(&json!({"sem_ver": ["1.2.3", "~", "1.9.0"]}), &json!(false));
    for text in ["", "01.2.3", "1.2-rc", "1.2.3-01", "1.2.3.4", "1.2.3+"] {
        gives(&json!({"sem_ver": [{"cat": [text]}, "=", "1"]}), &Value::Null);
    }
}

#[test]
fn only_the_chosen_branch_is_evaluated() {
    let failing = json!({"+": [{"var": "plan"}]});
    assert_eq!(outcome(&json!({"if": [0, failing, 1, "b", failing]})), Ok("b".into()));
    assert_eq!(outcome(&json!({"or": [{"and": [0, failing]}, "b", failing]})), Ok("b".into()));
}

#[test]
fn a_failure_names_its_cause() {
    for (rule, message) in [
        (json!({"var": "groups.0"}), "the rule returned \"dev\", which is no variant"),
        (json!({"var": "groups"}), "the rule returned an array, which is no variant"),
        (
            json!({"cat": [{"var": "groups"}]}),
            "the operator \"cat\" needs a string or a number, but got an array",
        ),
        (json!({"substr": ["abc", 2, -2]}), "the operator \"substr\" got an end that is before the start"),
    ] {
        assert_eq!(outcome(&rule), Err(message.into()));
    }
}
