//! Constants and contexts that do not mean what they say.

use super::context;
use crate::{Flag, doubts, misread_constants};
use serde_json::json;

/// A flag that can be evaluated. `operands` follow the variable.
fn comparing(path: &str, operator: &str, operands: &str) -> String {
    let rule = format!(r#"{{"if":[{{"{operator}":[{{"var":"{path}"}},{operands}]}},"a"]}}"#);
    let definition = format!(r#"{{"state":"ENABLED","variants":{{"a":1}},"targeting":{rule}}}"#);
    Flag::parse(&definition).expect("a stored flag is evaluated");
    definition
}

#[test]
fn a_misread_constant_is_found_and_its_correction_is_not() {
    for (path, operator, wrong, right, words) in [
        ("$flagd.timestamp", ">=", r#""2020-03-01T09:00:00Z""#, "1583053200", "seconds since"),
        ("$flagd.timestamp", "<", "1583053200000", r#""1583053200""#, "seconds since"),
        ("targetingKey", "in", "[1001,1002]", r#"["1001",[1,9]]"#, r#"write "1001""#),
        ("targetingKey", "!==", "7", r#""7""#, r#"write "7""#),
        ("id", "in", "[9007199254740993]", "[9007199254740991]", "neighbours"),
        ("app", "sem_ver", r#"">=",1.10"#, r#"">=","1.10""#, r#"write "1.10""#),
        ("app", "sem_ver", r#""=",2.20"#, r#""=",20.0"#, r#"write "2.20""#),
        ("app", ">=", r#""1.10.0""#, r#""2026.10.15""#, "sem_ver"),
    ] {
        let faults = misread_constants(&comparing(path, operator, wrong));
        assert!(matches!(&faults[..], [fault] if fault.message.contains(words)), "{wrong}: {faults:?}");
        assert_eq!(faults[0].pointer, format!("/targeting/if/0/{operator}"));
        assert_eq!(misread_constants(&comparing(path, operator, right)), []);
    }
    assert_eq!(misread_constants(&comparing("$flagd.time", ">", "1")).len(), 1);
    assert_eq!(misread_constants(&comparing("targetingKey", "==", "7")), []);
}

#[test]
fn other_notations_of_dates_and_versions_get_a_warning() {
    for (operator, operands, wrong, right) in [
        (">", r#""2026-03-01T08:00:00Z""#, "2026-03-01T01:00:00-08:00", "2027-01-01T09:00:00Z"),
        ("<", r#""2026-03-01T08:00+01:00""#, "2026-03-01T08:00+02:00", "2026-04-01T09:00+01:00"),
        ("sem_ver", r#"">=","2026.1.0""#, "2026.01.5", "2026.1.5"),
    ] {
        let flag = comparing("x", operator, operands);
        let count = |sent| doubts(&flag, Some(&context(&json!({ "x": sent })))).len();
        assert_eq!([doubts(&flag, None).len(), count(wrong), count(right)], [1, 1, 0], "{operands}");
    }
    assert!(doubts(&comparing("x", "sem_ver", r#""=","1.2.3""#), None).is_empty());
}
