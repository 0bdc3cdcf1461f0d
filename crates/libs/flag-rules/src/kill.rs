//! Compares a flag before and after a kill. The kill switch is the rule `{"if": ["killed", VARIANT, RULE]}`.

use crate::branches::{has_kill_switch, is_killed, kept_by_kill, member, operands};
use crate::segment::{segment_copies, with_segment_copies};
use crate::walk::string;
use exact_json::{JsonMember, JsonNode};

/// Where the [compared form](compared_form) of a flag has its kill.
pub const KILL_POINTER: &str = "/killed";

/// Whether `after` is `before` with nothing but a kill: it serves the variant `off`, or without one a variant that is
/// `false`, and it keeps the rule and all other members. A flag that is killed in this way is its own kill.
pub fn is_plain_kill(before: &JsonNode<'_>, after: &JsonNode<'_>) -> bool {
    let has_one_operator =
        matches!(member(after, "targeting"), Some(JsonNode::Object(operators)) if operators.len() == 1);
    let keeps_rule = match (kept_rule(before), kept_rule(after)) {
        (Some(old), Some(new)) => old.equals(new),
        (old, new) => old.is_none() && new.is_none(),
    };

    is_killed(after)
        && has_one_operator
        && serves_off_variant(after)
        && keeps_rule
        && has_other_members(before, after)
        && has_other_members(after, before)
}

/// Whether a change to a layer has killed the flag, with whichever variant. `before` is `None` for a new layer.
pub fn begins_kill(before: Option<&JsonNode<'_>>, after: &JsonNode<'_>) -> bool {
    let is_same_kill = |before: &JsonNode<'_>| {
        kill_variant(before) == kill_variant(after) && is_killed(before) == is_killed(after)
    };
    has_kill_switch(after) && !before.is_some_and(is_same_kill)
}

/// The text of `layer` with the kill of `killed` around its rule; `None` if it has that kill already, or if `killed` has
/// none. `is_merged` says whether the layer is a merge patch of a base's flag.
pub fn with_kill_of(killed: &JsonNode<'_>, layer: &JsonNode<'_>, is_merged: bool) -> Option<String> {
    let is_off = |flag| matches!(member(flag, "state"), Some(JsonNode::Scalar(r#""DISABLED""#)));
    let name = kill_variant(killed).filter(|_| !is_off(killed) && matches!(layer, JsonNode::Object(_)))?;
    if kill_variant(layer).as_ref() == Some(&name) && !is_off(layer) {
        return None;
    }

    let kill = member(killed, "targeting")?;
    let [_, variant, copy] = operands(kill, "if") else { return None };
    let own = member(layer, "targeting");
    let (mark, kept) = match own {
        None if is_merged => (r#""killed, rule inherited""#, copy.clone()),
        _ => (r#""killed""#, kept_rule(layer).map_or_else(JsonNode::null, without_removals)),
    };

    // A merge patch must remove the operators of the base, because a rule has only one.
    let mut rule = JsonNode::Object(Vec::new());
    if is_merged {
        rule.set_place("/fractional", JsonNode::null());
        let removals = [Some(kill), own].into_iter().flatten().flat_map(members);
        for operator in removals.filter(|operator| operator.value.is_null()) {
            rule.set_place(&step(&operator.name()), JsonNode::null());
        }
    }
    rule.set_place("/if", JsonNode::Array(vec![JsonNode::Scalar(mark), variant.clone(), kept]));

    let mut flag = layer.clone();
    if member(killed, "state").or(member(layer, "state")).is_some() {
        flag.set_place("/state", JsonNode::Scalar(r#""ENABLED""#));
    }
    let served = member(killed, "variants").and_then(|variants| member(variants, &name));
    if let Some(served) = served.filter(|_| member(layer, "variants").is_some()) {
        flag.set_place(&format!("/variants{}", step(&name)), served.clone());
    }
    flag.set_place("/targeting", rule);
    Some(if flag.equals(killed) { killed.text() } else { flag.text() })
}

/// The layer as it is once its kill has ended. `is_merged` says whether it is a merge patch of a base's flag.
pub fn without_kill<'text>(layer: &JsonNode<'text>, is_merged: bool) -> JsonNode<'text> {
    let mut flag = layer.clone();
    let Ok(kill @ JsonNode::Object(_)) = layer.place("/targeting") else { return flag };
    let (Ok(JsonNode::Array(operands)), true) = (kill.place("/if"), has_kill_switch(layer)) else {
        return flag;
    };

    let is_inherited = !matches!(operands[0], JsonNode::Scalar(r#""killed""#));
    let mut rule = operands[2].clone();
    if (is_merged && is_inherited) || (!is_merged && rule.is_null()) {
        flag.remove_place("/targeting");
        return flag;
    }
    // A merge patch must still remove the operators of the base.
    for operator in members(kill).iter().filter(|_| is_merged).map(|operator| step(&operator.name())) {
        if rule.place(&operator).is_err() {
            rule.set_place(&operator, JsonNode::null());
        }
    }
    flag.set_place("/targeting", rule);
    flag
}

/// The text of a killed flag without the values at the pointers `secrets`. It serves the same variant. `None` if the flag
/// is not killed, or if its kill or that variant has a secret.
pub fn public_kill<'a>(flag: &str, secrets: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let mut flag = exact_json::parse(flag)?;
    for pointer in secrets {
        // An object without its secret member would be another value, so the whole variant goes.
        let variant = pointer.strip_prefix("/variants/").and_then(|rest| rest.split_once('/'));
        match variant {
            Some((name, _)) => flag.remove_place(&format!("/variants/{name}")),
            None => flag.remove_place(pointer),
        }
    }

    let served = kill_variant(&flag).filter(|_| is_killed(&flag))?;
    member(member(&flag, "variants")?, &served)?;

    // The kept rule and the default may name a removed variant, and `Flag::parse` refuses that.
    let Ok(JsonNode::Array(mut kill)) = flag.place("/targeting/if").cloned() else { return None };
    kill[2] = JsonNode::null();
    flag.set_place("/defaultVariant", kill[1].clone());
    flag.set_place("/targeting/if", JsonNode::Array(kill));
    Some(flag.text())
}

/// The text by which two versions of a layer are compared. Its rule has no kill and no copies of segments, and the
/// variant of the kill is a value of its own, at [`KILL_POINTER`].
pub fn compared_form(layer: &str, is_merged: bool) -> Option<String> {
    let blanks = segment_copies(layer).into_keys().map(|name| (name, "null".to_owned())).collect();
    let text = with_segment_copies(layer, &blanks);
    let layer = exact_json::parse(&text)?;

    let mut flag = without_kill(&layer, is_merged);
    if let Ok(rule) = flag.place("/targeting").map(without_removals) {
        if rule.is_null() && !is_merged {
            flag.remove_place("/targeting");
        } else {
            flag.set_place("/targeting", rule);
        }
    }
    if let (Ok(JsonNode::Array(operands)), true) = (layer.place("/targeting/if"), has_kill_switch(&layer)) {
        flag.set_place(KILL_POINTER, operands[1].clone());
    }
    Some(flag.text())
}

/// Whether the kill of a layer serves `true`. A layer may inherit its variants, and then the name `on` stands for that.
pub fn forces_on(layer: &JsonNode<'_>) -> bool {
    kill_variant(layer).is_some_and(|name| {
        let served = member(layer, "variants").and_then(|variants| member(variants, &name));
        served.map_or(name == "on", |served| matches!(served, JsonNode::Scalar("true")))
    })
}

/// Whether a layer would take the place of a kill in its base.
pub fn overrides_kill(layer: &JsonNode<'_>, is_merged: bool) -> bool {
    !is_merged || member(layer, "state").or(member(layer, "targeting")).is_some()
}

/// The part of a JSON Pointer that leads to a member.
fn step(name: &str) -> String {
    format!("/{}", name.replace('~', "~0").replace('/', "~1"))
}

fn members<'a, 'text>(node: &'a JsonNode<'text>) -> &'a [JsonMember<'text>] {
    if let JsonNode::Object(members) = node { members } else { &[] }
}

/// The rule of a merge layer without the operators of its base that it removes.
fn without_removals<'text>(rule: &JsonNode<'text>) -> JsonNode<'text> {
    let JsonNode::Object(operators) = rule else { return rule.clone() };
    let operators: Vec<_> = operators.iter().filter(|operator| !operator.value.is_null()).cloned().collect();
    if operators.is_empty() { JsonNode::null() } else { JsonNode::Object(operators) }
}

fn kill_variant(flag: &JsonNode<'_>) -> Option<String> {
    let rule = member(flag, "targeting").filter(|_| has_kill_switch(flag))?;
    string(operands(rule, "if").get(1)?)
}

fn serves_off_variant(flag: &JsonNode<'_>) -> bool {
    let Some((variants, served)) = member(flag, "variants").zip(kill_variant(flag)) else { return false };
    match member(variants, "off") {
        Some(_) => served == "off",
        None => matches!(member(variants, &served), Some(JsonNode::Scalar("false"))),
    }
}

/// The rule that applies once a kill has ended; `None` if there is none.
fn kept_rule<'a>(flag: &'a JsonNode<'a>) -> Option<&'a JsonNode<'a>> {
    let rule = member(flag, "targeting")?;
    let kept = kept_by_kill(rule).unwrap_or(rule);
    let is_empty = kept.is_null() || matches!(kept, JsonNode::Object(operators) if operators.is_empty());
    (!is_empty).then_some(kept)
}

/// Whether `flag` has all members of `other` that a kill leaves alone.
fn has_other_members(flag: &JsonNode<'_>, other: &JsonNode<'_>) -> bool {
    let JsonNode::Object(members) = other else { return false };
    members.iter().all(|wanted| {
        let name = wanted.name();
        ["state", "targeting"].contains(&&*name)
            || member(flag, &name).is_some_and(|value| value.equals(&wanted.value))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn rule() -> Value {
        json!({ "fractional": [["on", 25], ["off", 75]] })
    }

    fn kill(variant: &str, kept: &Value) -> Value {
        json!({ "targeting": { "if": ["killed", variant, kept] } })
    }

    /// A flag with a rule, in which these members are replaced.
    fn flag(edits: &[Value]) -> String {
        let variants = json!({ "on": true, "off": false });
        let mut flag =
            json!({ "state": "ENABLED", "variants": variants, "defaultVariant": "off", "targeting": rule() });
        for (name, value) in edits.iter().filter_map(Value::as_object).flatten() {
            flag[name] = value.clone();
        }
        flag.to_string()
    }

    #[track_caller]
    fn check(before: &[Value], after: &[Value], is_plain: bool) {
        let before = flag(before);
        let after = flag(after);
        let parsed = |text| exact_json::parse(text).expect("JSON");
        assert_eq!(is_plain_kill(&parsed(&before), &parsed(&after)), is_plain, "{before} {after}");
    }

    #[test]
    fn a_plain_kill_serves_the_off_variant() {
        let named = json!({ "variants": { "yes": true, "no": false } });
        let both = json!({ "variants": { "no": false, "off": true } });
        let colours = json!({ "variants": { "red": "red", "blue": "blue" } });

        check(&[], &[kill("off", &rule())], true);
        check(&[json!({ "state": "DISABLED" })], &[kill("off", &rule())], true);
        check(&[json!({ "targeting": {} })], &[kill("off", &Value::Null)], true);
        check(&[kill("off", &rule())], &[kill("off", &rule())], true);
        check(&[kill("on", &rule())], &[kill("off", &rule())], true);
        check(std::slice::from_ref(&named), &[named.clone(), kill("no", &rule())], true);

        check(&[], &[], false);
        check(&[], &[kill("on", &rule())], false);
        check(&[], &[kill("off", &rule()), json!({ "state": "DISABLED" })], false);
        check(std::slice::from_ref(&named), &[named.clone(), kill("yes", &rule())], false);
        check(std::slice::from_ref(&both), &[both.clone(), kill("no", &rule())], false);
        check(std::slice::from_ref(&colours), &[colours.clone(), kill("red", &rule())], false);
    }

    #[test]
    fn a_kill_is_kept_around_another_rule() {
        let keep = |killed: &str, layer: &str, is_merged| {
            let parsed = |text| exact_json::parse(text).expect("JSON");
            let text = with_kill_of(&parsed(killed), &parsed(layer), is_merged)?;
            serde_json::from_str::<Value>(&text).ok()
        };
        let value = |text: String| serde_json::from_str::<Value>(&text).ok();
        let killed = flag(&[kill("off", &rule())]);
        let other = json!({ "var": "beta" });

        for earlier in [
            json!({ "targeting": other }),
            json!({ "targeting": other, "state": "DISABLED" }),
            json!({ "targeting": other, "variants": { "on": true } }),
            json!({ "targeting": other, "variants": { "on": true, "off": true } }),
            kill("on", &other),
        ] {
            let kept = keep(&killed, &flag(std::slice::from_ref(&earlier)), false);
            assert_eq!(kept, value(flag(&[kill("off", &other)])), "{earlier}");
        }
        assert_eq!(keep(&killed, &flag(&[kill("off", &other)]), false), None, "it has the kill");
        assert_eq!(keep(&flag(&[]), &flag(&[]), false), None, "there is no kill");

        let layer = r#"{"targeting":{"in":null,"if":["killed","off",1]}}"#;
        let merged = |mark: &str, kept: Value| {
            Some(json!({ "targeting": { "fractional": null, "in": null, "if": [mark, "off", kept] } }))
        };
        assert_eq!(keep(layer, r#"{"targeting":{"var":"beta","in":null}}"#, true), merged("killed", other));
        assert_eq!(keep(layer, "{}", true), merged("killed, rule inherited", json!(1)));
    }

    #[test]
    fn a_public_kill_is_a_flag_without_the_secrets() {
        let killed = flag(&[
            kill("off", &rule()),
            json!({ "variants": { "on": "sealed", "a/b": { "pin": "sealed" }, "off": {}, "old": {} } }),
            json!({ "defaultVariant": "on", "description": "sealed" }),
            json!({ "metadata": { "team": "web", "pin": "sealed" } }),
        ]);
        let expected = flag(&[
            kill("off", &Value::Null),
            json!({ "variants": { "off": {}, "old": {} }, "metadata": { "team": "web" } }),
        ]);
        let value = |text: &str| serde_json::from_str::<Value>(text).expect("JSON");
        let secrets = ["/variants/on", "/variants/a~1b/pin", "/description", "/metadata/pin"];

        for default in [None, Some("/defaultVariant")] {
            let public = public_kill(&killed, secrets.into_iter().chain(default)).expect("a public flag");
            assert_eq!(value(&public), value(&expected));
            let parsed = crate::Flag::parse(&public).expect("a valid flag");
            let result = parsed.evaluate("cart", &crate::FlagContext::default(), 0).expect("a result");
            assert_eq!((result.variant, result.reason), ("off", crate::FlagReason::TargetingMatch));
        }
    }

    #[test]
    fn a_public_kill_needs_a_kill_and_a_variant_without_secrets() {
        let killed = || kill("off", &rule());
        let is_public = |edits: &[Value], secret| public_kill(&flag(edits), [secret]).is_some();

        assert!(is_public(&[killed()], "/variants/on"));
        assert!(is_public(
            &[json!({ "targeting": { "if": ["killed, rule inherited", "off", 1] } })],
            "/variants/on"
        ));
        assert!(!is_public(&[], "/variants/on"));
        assert!(!is_public(&[killed(), json!({ "state": "DISABLED" })], "/variants/on"));
        for secret in
            ["/variants/off", "/variants/off/pin", "/variants", "/state", "/targeting", "/targeting/if"]
        {
            assert!(!is_public(&[killed()], secret), "{secret}");
        }
    }

    #[test]
    fn a_plain_kill_changes_nothing_else() {
        let described = json!({ "description": "the new cart" });
        let killed = || kill("off", &rule());

        check(&[], &[kill("off", &json!({ "fractional": [["on", 100]] }))], false);
        check(&[], &[kill("off", &Value::Null)], false);
        check(&[json!({ "targeting": {} })], &[killed()], false);
        check(&[], &[killed(), json!({ "variants": { "on": true, "off": true } })], false);
        check(&[], &[killed(), json!({ "defaultVariant": "on" })], false);
        check(&[], &[killed(), described.clone()], false);
        check(&[described], &[killed()], false);
        check(&[], &[json!({ "targeting": { "if": ["killed", "off", rule()], "var": "plan" } })], false);
    }
}
