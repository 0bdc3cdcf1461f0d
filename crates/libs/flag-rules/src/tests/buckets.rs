//! Pins the bucketing. The expected buckets are the answers of flagd/core 0.19.3. If one of these tests fails, users
//! would change their variant with the next release: never update the numbers.

use super::{KEY, NOW, context, definition, flag};
use crate::{Flag, FlagContext, FlagReason};
use serde_json::{Map, Value, json};

/// A flag with 1000 buckets of one weight, whose variants are their numbers.
fn thousand_buckets(subject: Option<Value>) -> Flag {
    let variants: Map<_, _> = (0..1000).map(|n| (n.to_string(), json!(n))).collect();
    let operands: Vec<_> = subject.into_iter().chain((0..1000).map(|n| json!([n.to_string()]))).collect();
    let rule = json!({"fractional": operands});
    flag(&json!({"state": "ENABLED", "variants": variants, "defaultVariant": "0", "targeting": rule}))
}

#[test]
fn the_flag_key_and_the_targeting_key_decide_the_bucket() {
    let flag = thousand_buckets(None);
    for (user, bucket) in [
        ("user-1", "512"),
        ("user-2", "675"),
        ("user-3", "658"),
        ("3f2c9a1e-7b64-4d0a-9c55-0e8a1b2c3d4e", "255"),
        ("zoë", "592"),
    ] {
        let result = flag.evaluate(KEY, &context(&json!({"targetingKey": user})), NOW);
        assert_eq!(result.expect("a result").variant, bucket, "{user}");
    }
}

#[test]
fn a_value_of_any_type_decides_the_bucket() {
    let flag = thousand_buckets(Some(json!({"var": "x"})));
    for (value, bucket) in [
        (r#""user-1""#, "333"),
        (r#""""#, "154"),
        (r#""zoë@example.com""#, "76"),
        (r#""abcdefghijklmnopqrstuvwxyz""#, "965"),
        ("true", "194"),
        ("false", "27"),
        ("0", "317"),
        ("-0.0", "317"),
        ("23", "835"),
        ("24", "430"),
        ("256", "480"),
        ("70000", "573"),
        ("5000000000", "108"),
        ("1e19", "523"),
        ("1e20", "734"),
        ("-1", "495"),
        ("-300", "185"),
        ("0.5", "530"),
        ("-1023.5", "293"),
        ("5.960464477539063e-8", "895"),
        ("100000.5", "425"),
        ("0.1", "25"),
        (r#"{"bb": [1, null], "a": {}, "c": "x"}"#, "988"),
    ] {
        let user = FlagContext::parse(&format!(r#"{{"x": {value}}}"#)).expect("a valid context");
        assert_eq!(flag.evaluate(KEY, &user, NOW).expect("a result").variant, bucket, "{value}");
    }
}

#[test]
fn raising_a_percentage_only_adds_users() {
    let users_with_b = |percent: i32| {
        let flag = flag(&definition(&json!({"fractional": [["b", percent], ["a", 100 - percent]]})));
        let has_b = |n: &i32| {
            let user = context(&json!({"targetingKey": format!("user-{n}")}));
            flag.evaluate(KEY, &user, NOW).expect("a result").variant == "b"
        };
        (0..2000).filter(has_b).collect::<Vec<_>>()
    };
    let few = users_with_b(10);
    let more = users_with_b(50);
    assert!((160..240).contains(&few.len()) && (930..1070).contains(&more.len()));
    assert!(few.iter().all(|user| more.contains(user)));
}

#[test]
fn without_a_targeting_key_the_default_variant_is_served() {
    let flag = flag(&definition(&json!({"fractional": [["b", 1]]})));
    for user in [json!({}), json!({"targetingKey": ""}), json!({"targetingKey": null})] {
        let result = flag.evaluate(KEY, &context(&user), NOW).expect("a result");
        assert_eq!((result.variant, result.reason), ("a", FlagReason::Default));
    }
}
