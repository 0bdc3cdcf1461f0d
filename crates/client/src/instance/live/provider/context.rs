//! Converts an evaluation context to the JSON that the server would get.

use flag_rules::FlagContext;
use open_feature::{EvaluationContext, EvaluationContextFieldValue as Field};
use serde_json::{Map, Value};

/// Fails beyond the limits of the server.
pub(super) fn for_rules(context: &EvaluationContext) -> Result<FlagContext, String> {
    let fields = context.custom_fields.iter().filter_map(|(name, field)| Some((name.clone(), json(field)?)));
    let mut members: Map<String, Value> = fields.collect();
    if let Some(key) = &context.targeting_key {
        members.insert("targetingKey".to_owned(), key.as_str().into());
    }
    FlagContext::parse(&Value::Object(members).to_string())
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
