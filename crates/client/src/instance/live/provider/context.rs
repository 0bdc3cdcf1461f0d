//! Converts an evaluation context to what the server would get in JSON.

use flag_rules::{Flag, FlagContext};
use open_feature::{EvaluationContext, EvaluationContextFieldValue as Field};
use serde_json::Value;

const TARGETING_KEY: &str = "targetingKey";

/// Converts only the attributes that the flag reads.
pub(super) fn for_rules(context: &EvaluationContext, flag: &Flag) -> FlagContext {
    let fields = &context.custom_fields;
    let with = |rules: FlagContext, name: &str| match fields.get(name).and_then(json) {
        Some(value) => rules.with(name, value),
        None => rules,
    };
    let user = context
        .targeting_key
        .as_deref()
        .map_or_else(|| with(FlagContext::default(), TARGETING_KEY), FlagContext::new);

    let is_attribute = |name: &&str| *name != TARGETING_KEY;
    match flag.attributes() {
        Some(names) => names.iter().map(|name| &**name).filter(is_attribute).fold(user, with),
        None => fields.keys().map(String::as_str).filter(is_attribute).fold(user, with),
    }
}

/// `None` for a struct of an unknown type. It may be meant for a hook, so it must not fail the evaluation.
fn json(field: &Field) -> Option<Value> {
    Some(match field {
        Field::Bool(value) => (*value).into(),
        Field::Int(value) => (*value).into(),
        Field::Float(value) => (*value).into(),
        Field::String(value) => value.as_str().into(),
        Field::DateTime(value) => value.unix_timestamp().into(),
        Field::Struct(value) => value.downcast_ref::<Value>()?.clone(),
    })
}
