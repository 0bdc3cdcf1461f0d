//! The copy of a segment that flags get: a list is compared as text, and percentages hash the name of the segment.
//!
//! A stored flag may have the condition as it is written instead, which selects other users. That copy stays for as
//! long as it is the condition of its segment, so nobody's result changes before the segment is edited.

use crate::branches::operands;
use crate::segment::{segment_condition, segment_copies};
use crate::segment_doubts::uses_flag_key;
use crate::walk::variable;
use exact_json::{JsonNode, parse};

/// The copy of the segment `name` for a flag: the first of `present` that is current, or else a new one. `None` unless
/// the segment has either users or a condition.
pub fn current_copy(name: &str, segment: &str, present: &[String]) -> Option<String> {
    let written = segment_condition(segment)?;
    let subject = hashed_subject(name);
    let mut condition = parse(&written)?;

    let exact = match operands(&condition, "in") {
        // A targeting key is always text.
        [attribute, users @ JsonNode::Array(items)]
            if !items.is_empty()
                && variable(attribute).is_some_and(|path| path != "targetingKey")
                && parse(segment)?.place("/users").is_ok() =>
        {
            text_list(&attribute.text(), &users.text())
        }
        _ => {
            add_subject(&mut condition, &subject);
            condition.text()
        }
    };
    let current = present.iter().find(|copy| **copy == exact || **copy == written).cloned();
    Some(current.unwrap_or(exact))
}

/// The segments whose percentages hash the key of the flag in `before`, and their own name in `after`.
pub fn rehashed_segments(before: &str, after: &str) -> Vec<String> {
    let old = segment_copies(before);
    let mut new = segment_copies(after);
    new.retain(|name, copy| {
        let subject = hashed_subject(name);
        let earlier = old.get(name).filter(|earlier| !earlier.contains(&subject));
        copy.contains(&subject)
            && earlier.and_then(|earlier| parse(earlier)).is_some_and(|earlier| uses_flag_key(&earlier))
    });
    new.into_keys().collect()
}

/// Puts a plain `in` in the place of each list that is compared as text, which is easier to analyse.
pub(crate) fn simplify_lists(node: &mut JsonNode<'_>) {
    if let Some(plain) = plain_list(node) {
        *node = plain;
        return;
    }
    match node {
        JsonNode::Scalar(_) => {}
        JsonNode::Array(items) => {
            for item in items {
                simplify_lists(item);
            }
        }
        JsonNode::Object(members) => {
            for member in members {
                simplify_lists(&mut member.value);
            }
        }
    }
}

/// `in` compares a number as a number, so that 0 equals any text. `cat` makes text of it, but fails for booleans, arrays
/// and objects, which the tests before it rule out. The console writes the same form in `flags/conditions.ts`.
fn text_list(attribute: &str, values: &str) -> String {
    format!(
        r#"{{"and":[{{"==":[{attribute},{attribute}]}},{{"!==":[{attribute},true]}},{{"!==":[{attribute},false]}},{{"in":[{{"cat":[{attribute}]}},{values}]}}]}}"#
    )
}

fn plain_list<'a>(node: &JsonNode<'a>) -> Option<JsonNode<'a>> {
    let JsonNode::Array(tests) = node.place("/and").ok()? else { return None };
    let JsonNode::Array(compared) = tests.get(3)?.place("/in").ok()? else { return None };
    let [text, values] = &compared[..] else { return None };
    let JsonNode::Array(joined) = text.place("/cat").ok()? else { return None };
    let attribute = joined.first()?;
    if node.text() != text_list(&attribute.text(), &values.text()) {
        return None;
    }
    let mut plain = JsonNode::Object(Vec::new());
    plain.set_place("/in", JsonNode::Array(vec![attribute.clone(), values.clone()]));
    Some(plain)
}

/// What a split without an attribute hashes. It is `null` without a targeting key, so such a context is in no bucket.
/// This must never change: any change moves users between buckets.
fn hashed_subject(name: &str) -> String {
    let prefix = serde_json::Value::from(format!("{name}/"));
    format!(r#"{{"if":[{{"var":"targetingKey"}},{{"cat":[{prefix},{{"var":"targetingKey"}}]}},null]}}"#)
}

fn add_subject<'a>(node: &mut JsonNode<'a>, subject: &'a str) {
    match node {
        JsonNode::Scalar(_) => {}
        JsonNode::Array(items) => {
            for item in items {
                add_subject(item, subject);
            }
        }
        JsonNode::Object(members) => {
            for member in members {
                add_subject(&mut member.value, subject);
                if member.name() == "fractional"
                    && let JsonNode::Array(buckets) = &mut member.value
                    && matches!(buckets.first(), Some(JsonNode::Array(_)))
                {
                    buckets.insert(0, JsonNode::Scalar(subject));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Flag, FlagContext, misread_constants};
    use serde_json::{Value, json};

    const TENANTS: &str = r#"{"attribute":"tenant","users":["acme","007","17"]}"#;
    const HALF: &str = r#"{"condition":{"==":[{"fractional":[["in",50],["out",50]]},"in"]}}"#;

    fn flag_with(name: &str, copy: &str) -> String {
        let rule = format!(r#"{{"if":[{{"if":["segment:{name}",{copy},false]}},"on","off"]}}"#);
        format!(r#"{{"state":"ENABLED","variants":{{"on":true,"off":false}},"targeting":{rule}}}"#)
    }

    fn contains(name: &str, segment: &str, key: &str, context: &Value) -> bool {
        let text = flag_with(name, &current_copy(name, segment, &[]).expect("a segment"));
        assert!(misread_constants(&text).is_empty());
        let flag = Flag::parse(&text).expect("a flag");
        let context = FlagContext::parse(&context.to_string()).expect("a context");
        flag.evaluate(key, &context, 0).expect("a result").variant == "on"
    }

    #[test]
    fn a_list_is_compared_as_text() {
        let has = |tenant: &Value| contains("s", TENANTS, "k", &json!({ "tenant": tenant }));
        for tenant in [json!("acme"), json!("007"), json!("17"), json!(17)] {
            assert!(has(&tenant), "{tenant}");
        }
        for tenant in [json!(0), json!(7), json!(true), json!(false), json!(["acme"]), json!({}), Value::Null]
        {
            assert!(!has(&tenant), "{tenant}");
        }
    }

    #[test]
    fn percentages_choose_the_same_users_in_every_flag() {
        let members = |name: &str, key: &str| -> Vec<u32> {
            (0..40).filter(|n| contains(name, HALF, key, &json!({ "targetingKey": n.to_string() }))).collect()
        };
        assert_eq!(members("a", "cart"), members("a", "search"));
        assert_ne!(members("a", "cart"), members("b", "cart"));
        assert!(["a", "b", "c", "d", "e", "f"].iter().all(|name| !contains(name, HALF, "cart", &json!({}))));
    }

    #[test]
    fn a_copy_as_written_stays_until_its_segment_is_edited() {
        for segment in [TENANTS, HALF] {
            let written = segment_condition(segment).expect("a segment");
            let present = ["false".to_owned(), written.clone()];
            assert_eq!(current_copy("s", segment, &present), Some(written.clone()));

            let edited = segment.replace("17", "18").replace("50", "60");
            let copy = current_copy("s", &edited, &present).expect("a segment");
            assert_ne!(segment_condition(&edited), Some(copy.clone()));
            let rehashed = rehashed_segments(&flag_with("s", &written), &flag_with("s", &copy));
            assert_eq!(rehashed.len(), usize::from(segment == HALF));
        }
    }
}
